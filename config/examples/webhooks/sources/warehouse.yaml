# The warehouse publishes to a topic of Amazon SNS. The secret is the ARN of the topic. The subscription is confirmed by itself.

source: warehouse
title: Warehouse
owner: {team: logistics, escalate: "#logistics"}
preset: aws-sns
identify: {type: "json:/Subject"}        # the preset takes every message for a `Notification`; the rest of it stays
secrets:
  - {id: topic, ref: "env:WAREHOUSE_TOPIC_ARN"}
intake: 256 MiB

messages:
  order.shipped:
    send:
      - event: order.shipped
        to: {process: order, key: json(body.Message).order}
        map: {tracking: json(body.Message).tracking}
