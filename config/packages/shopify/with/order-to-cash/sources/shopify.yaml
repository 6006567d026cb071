# Shopify's webhooks bring orders at once. They are optional: shopify_poll.yaml finds every order, and says how orders are booked.
#
#   SHOPIFY_WEBHOOK_SECRET   shown under Settings, Notifications, Webhooks. There, send "Order payment" and "Order update" as JSON
#                            to https://<your node>/hooks/shopify, which ends with the system's name in company.yaml
#
# A webhook that does not say enough is left to the poll: payments in parts or by Stripe, removed items, import fees, tips.
# Written from the vendor's documentation; a test compares a webhook's order with that of the poll.

source: shopify
title: Shopify
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: shopify
optional: true
body_max: 16 MiB               # a line of an order takes more than 1 KB
secrets:
  - {id: current, ref: "env:SHOPIFY_WEBHOOK_SECRET"}
intake: 256 MiB

messages:
  orders/paid:
    receives: shopify_webhook_order
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + to_key(body.name)"}
        when: shopify_webhook_is_enough(body)
        map: shopify_report(shopify_webhook_sale(body, string(now)))
  orders/updated:
    receives: shopify_webhook_order
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + to_key(body.name)"}
        when: shopify_webhook_is_enough(body)
        map: shopify_report(shopify_webhook_sale(body, string(now)))

ignore: [orders/*]             # the poll reads every change of an order, also cancellations and refunds
