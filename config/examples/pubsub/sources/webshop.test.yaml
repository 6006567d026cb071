source: webshop

cases:
  - name: an order is placed
    headers: {message-id: m-1}
    body: {number: WEB-1, customer: Anna, total: "49.90"}
    then: [{event: order.placed, to: order/WEB-1, data: {total: 49.90}}]
