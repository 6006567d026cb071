# Shopify, the shop of the second company: customers as they are now, paid and cancelled orders. A refund, and an order with a line
# that has no SKU, wait in quarantine for a person.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: shop
title: Shopify
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: shopify
optional: true
body_max: 16 MiB               # a line of an order takes more than 1 KB
secrets:
  - {id: current, ref: "env:SYNCLINE_SHOP_SECRET"}
intake: 256 MiB

messages:
  customers/update:
    schemas: {"1": shop/customer.v1.json}
    send:
      - event: customer.changed
        to: {process: customer, key: "default(body.multipass_identifier, 'shop-' + string(body.id))"}
        time: "body.updated_at"
        map:
          revision: "body.updated_at"
          name: "trim(default(body.first_name, '') + ' ' + default(body.last_name, ''))"
          email?: "body.email"
          phone?: "body.phone"
          legal_entity: "'de'"
          ids: {shop: "body.admin_graphql_api_id"}

  orders/paid:
    schemas: {"1": shop/order.paid.v1.json}
    must:
      the items must add up to the subtotal: "sum(shop_lines(body).map(line, line.amount)) == shop_total(body)"
      goods, shipping and tax must add up to the total: >-
        !has(body.total_price) || shop_total(body) + dec(default(body.total_tax, 0)) == dec(body.total_price)
    send:
      - event: shop_order.paid
        to: {process: shop_order, key: "body.name"}
        map:
          shop_id: "body.admin_graphql_api_id"
          customer: shop_customer(body)
          currency: "body.currency"
          total: shop_total(body)
          lines: shop_lines(body)
      - event: customer.changed
        to: {process: customer, key: shop_customer(body)}
        when: "default(body.customer, null) != null"
        time: "body.customer.updated_at"
        map:
          revision: "body.customer.updated_at"
          name: "trim(default(body.customer.first_name, '') + ' ' + default(body.customer.last_name, ''))"
          email?: "body.customer.email"
          phone?: "body.customer.phone"
          legal_entity: "'de'"
          ids: {shop: "body.customer.admin_graphql_api_id"}
      - event: customer.changed
        to: {process: customer, key: shop_customer(body)}
        when: "default(body.customer, null) == null"
        map: {revision: "'2000-01-01T00:00:00Z'", name: "'Guests of the shop'", legal_entity: "'de'"}

  orders/cancelled:
    schemas: {"1": shop/order.cancelled.v1.json}
    send:
      - command: shop_order.cancel
        to: {process: shop_order, key: "body.name"}
        map: {reason: "default(body.cancel_reason, 'cancelled in the shop')"}
