# What `syncline load` sends: confirmed opportunities, as a CRM would, of about 500 bytes.

source: load
title: Load generator
owner: {team: performance, escalate: "#performance"}
preset: standard-webhooks
intake: 1 GiB   # a minute of 16,000 a second
secrets:
  - {id: current, ref: "env:SYNCLINE_LOAD_SECRET"}

messages:
  opportunity.confirmed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": load/opportunity.confirmed.v1.json}
    send:
      - event: touch.confirmed
        to: {process: touch, key: "body.data.OrderNumber__c"}
        time: "body.timestamp"
        map:
          opportunity_id: "body.data.Id"
          amount: "dec(body.data.Amount)"
