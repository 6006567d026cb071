# Salesforce, as it sends through a signed webhook relay: confirmed, amended and cancelled opportunities.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: crm
title: Salesforce
owner: {team: sales-operations, escalate: "#sales-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
preset: standard-webhooks
secrets:
  - {id: current, ref: "env:SYNCLINE_CRM_SECRET"}
  - {id: previous, ref: "env:SYNCLINE_CRM_SECRET_OLD", optional: true}
intake: 256 MiB

messages:
  opportunity.confirmed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": crm/opportunity.confirmed.v1.json}
    send:
      - event: order.confirmed
        to: {process: order, key: "body.data.OrderNumber__c"}
        time: "body.timestamp"
        map:
          opportunity_id: "body.data.Id"
          account_id: "body.data.AccountId"
          contract?: "body.data.ContractNumber__c"
          currency: "body.data.CurrencyIsoCode"
          amount: "dec(body.data.Amount)"
          contact_email: "body.data.ContactEmail__c"
          requested_date: "body.data.RequestedDate__c"
          billing:
            {street: "body.data.BillingAddress.street", city: "body.data.BillingAddress.city",
             postal_code: "body.data.BillingAddress.postalCode", country: "body.data.BillingAddress.countryCode"}
          shipping:
            name?: "body.data.ShipToName__c"
            street: "body.data.ShippingAddress.street"
            city: "body.data.ShippingAddress.city"
            region?: "body.data.ShippingAddress.stateCode"
            postal_code: "body.data.ShippingAddress.postalCode"
            country: "body.data.ShippingAddress.countryCode"
          lines:
            each: body.data.OpportunityLineItems
            as: item
            map:
              sku: "item.ProductCode"
              quantity: "dec(item.Quantity)"
              unit_price: "less_percent(item.UnitPrice, default(item.Discount, 0))"
              tax_class?: "item.TaxClass__c"
          purchase_order?: "body.data.PoNumber__c"
    must:
      # Less is a discount on the whole order. Salesforce may round each line, or only their sum.
      the amount may not be more than its lines add up to: >-
        dec(body.data.Amount) <= round_to(sum(body.data.OpportunityLineItems.map(item,
        cel.bind(exact, dec(item.Quantity) * less_percent(item.UnitPrice, default(item.Discount, 0)),
        math.greatest(round_to(exact, body.data.CurrencyIsoCode), exact)))), body.data.CurrencyIsoCode)

  opportunity.amended:
    version: "default(body.schema_version, 1)"
    schemas: {"1": crm/opportunity.amended.v1.json}
    send:
      - event: order.amended
        to: {process: order, key: "body.data.OrderNumber__c"}
        time: "body.timestamp"
        map:
          account_id?: "body.data.AccountId"
          lines?:
            each: body.data.OpportunityLineItems
            as: item
            map:
              sku: "item.ProductCode"
              quantity: "dec(item.Quantity)"
              unit_price: "less_percent(item.UnitPrice, default(item.Discount, 0))"
              tax_class?: "item.TaxClass__c"

  opportunity.cancelled:
    version: "default(body.schema_version, 1)"
    schemas: {"1": crm/opportunity.cancelled.v1.json}
    send:
      - command: order.cancel
        to: {process: order, key: "body.data.OrderNumber__c"}
        time: "body.timestamp"
        map:
          reason: "default(body.data.Reason__c, 'cancelled in the CRM')"

  # Outbound messages bring the latest values, in any order: `SystemModstamp` tells which are newer.
  account.changed:
    version: "default(body.schema_version, 1)"
    schemas: {"1": crm/account.changed.v1.json}
    send:
      - event: customer.changed
        to: {process: customer, key: "body.data.Id"}
        time: "body.timestamp"
        map:
          revision: "body.data.SystemModstamp"
          name: "body.data.Name"
          email??: "body.data.Email__c"
          phone??: "body.data.Phone"
          parent?: "body.data.ParentId"
          legal_entity?: "body.data.LegalEntity__c"
          billing?:
            street: "body.data.BillingAddress.street"
            city: "body.data.BillingAddress.city"
            postal_code: "body.data.BillingAddress.postalCode"
            country: "body.data.BillingAddress.countryCode"
          shipping?:
            street: "body.data.ShippingAddress.street"
            city: "body.data.ShippingAddress.city"
            postal_code: "body.data.ShippingAddress.postalCode"
            country: "body.data.ShippingAddress.countryCode"
          ids: {crm: "body.data.Id"}

  contract.changed:
    schemas: {"1": crm/contract.changed.v1.json}
    send:
      - event: contract.changed
        to: {process: contract, key: "body.data.ContractNumber"}
        when: "body.data.Status in ['Activated', 'Terminated']"
        time: "body.timestamp"
        map:
          revision: "body.data.SystemModstamp"
          account_id: "body.data.AccountId"
          start_date: "body.data.StartDate"
          end_date: "body.data.EndDate"
          terminated: "body.data.Status == 'Terminated'"
          mandate: >-
            default(body.data.DebitMethod__c, '') == '' ? null
            : {'customer': body.data.DebitCustomer__c, 'payment_method': body.data.DebitMethod__c}

body_max: 4 MiB                # 10,000 lines
