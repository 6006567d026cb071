# The topics and subscriptions of one project in Google Pub/Sub, for a service account.

connector: pubsub
title: Google Pub/Sub
owner: {team: platform, escalate: "#platform"}
base_url: {ref: "env:PUBSUB_URL", default: "https://europe-west3-pubsub.googleapis.com/v1/projects/acme"}
auth:
  scheme: oauth2_jwt_bearer
  token_url: {ref: "env:GOOGLE_TOKEN_URL", default: "https://oauth2.googleapis.com/token"}
  client_id: {ref: "env:GOOGLE_CLIENT_EMAIL"}       # `client_email` in the account's key file
  subject: {ref: "env:GOOGLE_CLIENT_EMAIL"}
  scope: https://www.googleapis.com/auth/pubsub
  assertion: {algorithm: RS256, key: {ref: "env:GOOGLE_PRIVATE_KEY"}}       # `private_key` in that file
limits: {concurrency: 32}
ordered: true

operations:
  request_picking:
    publish: {topic: picking, key: "{input.order}"}
    headers: {type: "'picking.requested'"}
    body: {order: input.order}
