# The queues of one account in Amazon SQS.

connector: sqs
title: Amazon SQS
owner: {team: platform, escalate: "#platform"}
base_url: {ref: "env:SQS_URL", default: "https://sqs.eu-central-1.amazonaws.com/123456789012"}       # ends with the account
auth:
  scheme: aws_sigv4
  region: eu-central-1
  service: sqs
  access_key: {ref: "env:AWS_ACCESS_KEY_ID"}
  secret_key: {ref: "env:AWS_SECRET_ACCESS_KEY"}
limits: {concurrency: 32}
ordered: true

operations:
  request_picking:
    publish: {queue: picking.fifo, key: "{input.order}"}
    headers: {type: "'picking.requested'"}
    body: {order: input.order}
