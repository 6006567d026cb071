# What messages from Kafka become. `syncline test config/examples/kafka` runs it.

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
  - name: a tombstone withdraws the order of its key
    headers: {message-id: m-3, key: WEB-1, tombstone: "true"}
    body: null
    then:
      - {event: order.withdrawn, to: order/WEB-1}
