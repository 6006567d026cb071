# Salesforce CPQ, as it sends through a signed webhook relay: what was approved, amended, renewed and cancelled.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: cpq
title: Salesforce CPQ
owner: {team: deal-desk, escalate: "#deal-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: standard-webhooks
# A node that has no secret for it starts all the same.
optional: true
body_max: 4 MiB                # 10,000 lines
secrets:
  - {id: current, ref: "env:SYNCLINE_CPQ_SECRET"}
  - {id: previous, ref: "env:SYNCLINE_CPQ_SECRET_OLD", optional: true}
intake: 256 MiB

messages:
  quote.approved:
    version: "default(body.schema_version, 1)"
    schemas: {"1": cpq/quote.approved.v1.json}
    must: {the lines must add up to the amount: "adds_up(body.data.Lines, body.data.SBQQ__NetAmount__c)"}
    send:
      - event: subscription.quoted
        to: {process: subscription, key: "body.data.SubscriptionNumber__c"}
        time: "body.timestamp"
        map:
          quote_id: "body.data.Id"
          account_id: "body.data.AccountId"
          contract?: "body.data.ContractNumber__c"
          name: "body.data.AccountName"
          contact_email: "body.data.ContactEmail__c"
          currency: "body.data.CurrencyIsoCode"
          amount: "dec(body.data.SBQQ__NetAmount__c)"
          level: "body.data.SupportLevel__c"
          start_date: "body.data.SBQQ__StartDate__c"
          end_date: "body.data.SBQQ__EndDate__c"
          billing:
            street: "body.data.BillingAddress.street"
            city: "body.data.BillingAddress.city"
            postal_code: "body.data.BillingAddress.postalCode"
            country: "body.data.BillingAddress.countryCode"
          lines:
            each: body.data.Lines
            as: line
            map: {product: "line.product", quantity: "dec(line.quantity)", price: "dec(line.price)"}

  quote.amended:
    version: "default(body.schema_version, 1)"
    schemas: {"1": cpq/quote.amended.v1.json}
    must: {the lines must add up to the amount: "adds_up(body.data.Lines, body.data.SBQQ__NetAmount__c)"}
    send:
      - event: amendment.signed
        to: {process: amendment, key: "body.data.AmendmentNumber__c"}
        time: "body.timestamp"
        map:
          quote_id: "body.data.Id"
          subscription_id: "body.data.SubscriptionNumber__c"
          effective_date: "body.data.EffectiveDate__c"
          amount: "dec(body.data.SBQQ__NetAmount__c)"
          level: "body.data.SupportLevel__c"
          lines:
            each: body.data.Lines
            as: line
            map: {product: "line.product", quantity: "dec(line.quantity)", price: "dec(line.price)"}

  quote.renewed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": cpq/quote.renewed.v1.json}
    must: {the lines must add up to the amount: "adds_up(body.data.Lines, body.data.SBQQ__NetAmount__c)"}
    send:
      - event: subscription.renewed
        to: {process: subscription, key: "body.data.SubscriptionNumber__c"}
        time: "body.timestamp"
        map:
          quote_id: "body.data.Id"
          amount: "dec(body.data.SBQQ__NetAmount__c)"
          end_date: "body.data.SBQQ__EndDate__c"
          lines:
            each: body.data.Lines
            as: line
            map: {product: "line.product", quantity: "dec(line.quantity)", price: "dec(line.price)"}

  contract.cancelled:
    version: "default(body.schema_version, 1)"
    schemas: {"1": cpq/contract.cancelled.v1.json}
    send:
      - command: subscription.cancel
        to: {process: subscription, key: "body.data.SubscriptionNumber__c"}
        time: "body.timestamp"
        map:
          reason: "default(body.data.Reason__c, 'cancelled by the customer')"
          date?: "body.data.CancelDate__c"
