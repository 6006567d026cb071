# Shopify, by its GraphQL Admin API. Order to cash reads the orders of sources/shopify_poll.yaml, and writes only if a setting says so.
#
#   SHOPIFY_URL                                https://your-name.myshopify.com
#   SHOPIFY_CLIENT_ID, SHOPIFY_CLIENT_SECRET   of an app of your own organization (dev.shopify.com), installed in the shop, with the scopes
#                                              read_orders and read_customers. Without read_all_orders, changes to orders older than 60 days are missed
#
# Your plan must let apps read customers' names and addresses; `syncline connectors check shopify` shows whether it does.
#
# Validated against the vendor's description: queries and answers, with Shopify's GraphQL schema 2026-10 (tests/systems/described/test_shopify.py).
# Not checked: a real shop, the cost of the queries, and the syntax of the search, which the schema describes only in words.

connector: shopify
title: Shopify
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
base_url: {ref: "env:SHOPIFY_URL"}
api_version: {name: "2026-10", ends: "2027-10-01"}    # shopify.dev/docs/api/usage/versioning
auth:
  scheme: oauth2_client_credentials
  token_url: /admin/oauth/access_token
  token_header: X-Shopify-Access-Token
  client_id: {ref: "env:SHOPIFY_CLIENT_ID"}
  client_secret: {ref: "env:SHOPIFY_CLIENT_SECRET"}
limits: {concurrency: 2, rate: 4/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
response_max: 8388608

operations:
  # Errors come with status 200, at times beside a part of the data.
  query:
    method: POST
    path: /admin/api/2026-10/graphql.json
    body: {query: input.query, variables?: input.variables}
    idempotency: read
    outcomes:
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'THROTTLED'", is: throttled, wait: "5"}
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'INTERNAL_SERVER_ERROR'", is: retry}
      - {when: "status == 200 && has(body.errors)", is: failed, detail: "body.errors[0].message"}
      - {when: "status == 200", is: ok, result: body.data}
      - {when: "status in [400, 402, 403, 404, 423]", is: failed}
