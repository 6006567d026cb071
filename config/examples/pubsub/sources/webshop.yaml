# The web shop publishes its orders to a topic, to which this subscription belongs.

source: webshop
title: Web shop
owner: {team: commerce, escalate: "#shop"}
consume: {connector: pubsub, subscription: orders}

messages:
  order.placed:
    send:
      - event: order.placed
        to: {process: order, key: body.number}
        map: {customer: body.customer, total: "dec(body.total)"}
