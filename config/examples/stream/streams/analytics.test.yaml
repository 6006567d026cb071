# What subscribers get. `syncline test config/examples/stream` runs it.

stream: analytics

cases:
  - name: subscribers get each step of an order, without personal data
    record: order/WEB-1
    steps:
      - when: order.place
        data: {customer: Anna, email: anna@example.com, iban: DE89370400440532013000, total: 49.90}
        then:
          - {type: order.entered.new}
          - type: order.entered.accepted
            subject: WEB-1
            data: {previous: new, cause: order.place, fields: {total: 49.90, iban: "•••• 3000", email: null}}
      - when: order.change
        data: {total: 59.90}
        then: [{type: order.updated, data: {state: accepted, changed: [total]}}]
      - when: order.ship
        data: {tracking: 1Z999}
        then: [{type: order.entered.shipped, data: {ended: completed}}]
      - when: order.change
        data: {total: 1}
        then: []
