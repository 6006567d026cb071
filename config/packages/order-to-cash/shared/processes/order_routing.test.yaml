process: order_routing

data:
  order.reported:
    changed_at: "2025-11-24T10:00:00Z"
    order: {number: 1, date: "2025-11-24", customer: {name: Ada}, lines: [], total: 952 EUR}

cases:
  - name: an order that names no company waits with its newest report
    steps:
      - {when: order.reported, then: {calls: [], exceptions: [{summary: it names no company}]}}
      - {when: order.reported, data: {changed_at: "2025-11-24T12:00:00Z", shipped: true}}
      - {when: order.reported, data: {changed_at: "2025-11-24T11:00:00Z"}, then: {verdict: ignored}}
      - {decide: Check again, then: {state: unassigned, fields: {report: {shipped: true}}}}
      - {decide: It is booked by hand, reason: a sample, then: {ended: completed}}
