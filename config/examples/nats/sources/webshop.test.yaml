# What messages from NATS become. `syncline test config/examples/nats` runs it.

source: webshop

cases:
  - name: an order is placed
    headers: {message-id: m-1, type: order.placed}
    body: {number: WEB-1, customer: Anna, total: "49.90"}
    then:
      - {event: order.placed, to: order/WEB-1, data: {customer: Anna, total: 49.90}}
  - name: an order without a total is kept for a person
    headers: {message-id: m-2, type: order.placed}
    body: {number: WEB-1, customer: Anna}
    quarantined: '"total" is a required property'
