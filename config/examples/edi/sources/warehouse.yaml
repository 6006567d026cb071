# The warehouse says what it has shipped. A source of any other kind would do.

source: warehouse
title: Warehouse
owner: {team: logistics, escalate: "#logistics"}
preset: basic
secrets:
  - {id: current, ref: "env:WAREHOUSE_SECRET"}
intake: 256 MiB

messages:
  order.shipped:
    send:
      - {event: order.shipped, to: {process: purchase, key: body.order}, map: {}}
