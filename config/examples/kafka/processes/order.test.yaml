process: order

data:
  order.placed: {customer: Anna, total: 49.90}
  order.shipped: {tracking: "1Z999"}

answers:
  accept: {}
  report_shipment: {}

cases:
  - name: the shop gets each status
    key: WEB-1
    steps:
      - when: order.placed
        then: {state: accepted, calls: {accept: {order: WEB-1, status: accepted}}}
      - run: true
      - when: order.shipped
        then: {state: shipped, calls: {report_shipment: {order: WEB-1, status: shipped}}}
      - run: true
        then: {state: done, ended: completed, fields: {tracking: "1Z999"}}
  - name: an order that is delivered twice is placed once
    key: WEB-1
    steps:
      - when: order.placed
      - when: order.placed
        then: {verdict: ignored, calls: []}
  - name: an order is withdrawn before it is shipped
    key: WEB-1
    steps:
      - when: order.placed
      - run: true
      - when: order.withdrawn
        then: {state: withdrawn}
