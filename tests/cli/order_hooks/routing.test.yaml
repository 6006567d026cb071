process: order_routing

data:
  order.reported:
    changed_at: "2025-11-24T10:00:00Z"
    shipped: false
    order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD,
            lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}

cases:
  - name: all reports go to the company that was named first
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {company: us},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}}
        then: {calls: {pass_report: {to: order_us/shop-1}}}
      - {run: true}
      - {wait: 800d, then: {ended: completed}}
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {company: de},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}, cancelled: true}
        then: {calls: {pass_report: {to: order_us/shop-1, data: {cancelled: true}}}}

  - name: a person names the company, which gets the newest report
    key: shop-1
    steps:
      - when: order.reported
        data: {order: {number: 1, date: 2025-11-24, customer: {id: "7", name: Ada}, total: 100 USD, extra: {company: fr},
                       lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100 USD, net: 100 USD}]}}
        then: {calls: [], exceptions: [{summary: there is no company fr}]}
      - {when: order.reported, data: {shipped: true}, then: {exceptions: [{summary: it names no company}]}}
      - {decide: Check again, then: {state: unassigned}}
      - {decide: Book it there, data: {company: de}, then: {calls: {pass_report: {to: order/shop-1, data: {shipped: true}}}, exceptions: []}}
