# Payments of PayPal. The secret is the id of the webhook, as PayPal's dashboard shows it.

source: paypal
title: PayPal
owner: {team: finance, escalate: "#finance"}
preset: paypal
secrets:
  - {id: webhook, ref: "env:PAYPAL_WEBHOOK_ID"}
intake: 256 MiB
# These move no money. Any other type waits for a person, such as a capture that is refunded or reversed.
ignore: [CHECKOUT.*, BILLING.*, CATALOG.*, VAULT.*, PAYMENT.AUTHORIZATION.*, PAYMENT.CAPTURE.PENDING]

messages:
  PAYMENT.CAPTURE.COMPLETED:
    send:
      - event: order.paid
        to: {process: order, key: body.resource.custom_id}
        map: {capture: body.resource.id}
