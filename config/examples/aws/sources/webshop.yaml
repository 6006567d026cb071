# The web shop sends its orders to a queue, directly or through a topic of SNS.

source: webshop
title: Web shop
owner: {team: commerce, escalate: "#shop"}
consume: {connector: sqs, queue: orders}

messages:
  order.placed:
    send:
      - event: order.placed
        to: {process: order, key: body.number}
        map: {customer: body.customer, total: "dec(body.total)"}
