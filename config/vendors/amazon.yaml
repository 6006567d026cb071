# Amazon Selling Partner API: orders, shipments and stock.
#
#   AMAZON_URL                               https://sellingpartnerapi-eu.amazon.com, or -na, or -fe
#   AMAZON_CLIENT_ID, AMAZON_CLIENT_SECRET   the LWA credentials of your private app
#   AMAZON_REFRESH_TOKEN                     shown when you authorize the app for your seller account
#
# Amazon answers 403 to an expired token and to a missing role alike; calls then wait. Buyers and their addresses are not read.
#
# Checked against Amazon's library (tests/vendors/calls/amazon.mjs). Not checked: limits, which differ by operation, the roles that the app
# needs, and the attribute for stock, which the library does not describe.

connector: amazon
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
title: Amazon
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:AMAZON_URL"}
auth:
  scheme: oauth2_client_credentials
  token_url: https://api.amazon.com/auth/o2/token
  token_header: x-amz-access-token
  client_id: {ref: "env:AMAZON_CLIENT_ID"}
  client_secret: {ref: "env:AMAZON_CLIENT_SECRET"}
  parameters: {grant_type: refresh_token, refresh_token: {ref: "env:AMAZON_REFRESH_TOKEN"}}
limits: {concurrency: 2, rate: 2/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
ordered: true

operations:
  # Poll it with `by: {time: item.changed_at, next: "default(result.next.page, null)"}`; `cursor: result.next` has no overlap. Amazon allows few
  # searches: poll every 15 minutes or less often.
  list_orders:
    method: GET
    path: /orders/2026-01-01/orders
    query:
      lastUpdatedAfter: input.cursor.since
      paginationToken?: "cel.bind(cursor, input.cursor, coalesce(cursor.after, cursor.page, null))"
      includedData: "'FULFILLMENT,PROCEEDS'"
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          orders: >-
            body.orders.map(one, {'id': one.orderId, 'changed_at': one.lastUpdatedTime, 'status': one.fulfillment.fulfillmentStatus,
              'marketplace': default(one.salesChannel.marketplaceId, null),
              'total': default(one.proceeds.grandTotal.amount, null), 'currency': default(one.proceeds.grandTotal.currencyCode, null),
              'lines': one.orderItems.map(line, {'id': line.orderItemId, 'sku': default(line.product.sellerSku, null), 'quantity': line.quantityOrdered})})
          more: "default(body.pagination.nextToken, '') != ''"
          next: >-
            default(body.pagination.nextToken, '') != '' ? {'since': input.cursor.since, 'page': body.pagination.nextToken}
            : {'since': default(body.lastUpdatedBefore, input.cursor.since)}
      - {when: "status == 403", is: reauthenticate, detail: "body.errors[0].message"}
      - {when: "status in [400, 404]", is: failed, detail: "body.errors[0].message"}

  # `parcel` numbers the parcels of an order. The same number again changes that parcel.
  confirm_shipment:
    method: POST
    path: "/orders/v0/orders/{input.order}/shipmentConfirmation"
    body:
      marketplaceId: input.marketplace
      packageDetail:
        packageReferenceId: "string(default(input.parcel, 1))"
        carrierCode: input.carrier
        trackingNumber: input.tracking_number
        shipDate: input.shipped_at
        orderItems: "input.lines.map(line, {'orderItemId': line.id, 'quantity': line.quantity})"
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {order: input.order}}
      - {when: "status == 403", is: reauthenticate, detail: "body.errors[0].message"}
      - {when: "status in [400, 404]", is: failed, detail: "body.errors[0].message"}

  # For goods that you ship yourself. `seller` is your merchant token.
  set_stock:
    method: PATCH
    path: "/listings/2021-08-01/items/{input.seller}/{input.sku}"
    query: {marketplaceIds: input.marketplace}
    body:
      productType: "'PRODUCT'"
      patches:
        - op: "'merge'"
          path: "'/attributes/fulfillment_availability'"
          value: [{fulfillment_channel_code: "'DEFAULT'", quantity: input.quantity}]
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.status == 'ACCEPTED'", is: ok, result: {submission: body.submissionId}}
      - {when: "status == 200", is: failed, detail: "body.issues.map(issue, issue.message).join('; ')"}
      - {when: "status == 403", is: reauthenticate, detail: "body.errors[0].message"}
      - {when: "status in [400, 404]", is: failed, detail: "body.errors[0].message"}
