# The tool in which prices are planned.

source: planner
title: Price planner
owner: {team: commerce, escalate: "#commerce"}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:PLANNER_SECRET"}
intake: 256 MiB

messages:
  price.planned:
    send:
      - event: price.set
        to: {process: price, key: body.sku}
        map: {amount: body.amount}
