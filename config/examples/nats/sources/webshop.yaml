# The web shop puts its orders into a stream of NATS. Each message has the header `type`.

source: webshop
title: Web shop
owner: {team: commerce, escalate: "#shop"}
consume: {connector: nats, stream: SHOP, subject: "orders.>"}

messages:
  order.placed:
    schemas: {"1": webshop/order.placed.v1.json}
    send:
      - event: order.placed
        to: {process: order, key: body.number}
        map: {customer: body.customer, total: "dec(body.total)"}
  order.shipped:
    send:
      - event: order.shipped
        to: {process: order, key: body.number}
        map: {tracking: body.tracking}
