# The topics of one account in Amazon SNS.

connector: sns
title: Amazon SNS
owner: {team: platform, escalate: "#platform"}
base_url: {ref: "env:SNS_URL", default: "https://sns.eu-central-1.amazonaws.com/123456789012"}       # ends with the account
auth:
  scheme: aws_sigv4
  region: eu-central-1
  service: sns
  access_key: {ref: "env:AWS_ACCESS_KEY_ID"}
  secret_key: {ref: "env:AWS_SECRET_ACCESS_KEY"}
limits: {concurrency: 32}

operations:
  publish_event:
    publish: {topic: order-events.fifo, key: "{input.partitionkey}"}
    headers: {type: input.type}     # an attribute, by which subscriptions can filter
