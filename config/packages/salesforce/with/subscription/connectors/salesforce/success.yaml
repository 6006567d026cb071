# Entitlements and forecasts of renewals. The org needs Entitlement Management, and these fields, of which Subscription__c is a unique
# external id in both objects:
#
#   Entitlement          Subscription__c, Level__c, State__c (text)
#   RenewalForecast__c   Subscription__c, Account__c, Amount__c, Currency__c (text), RenewalDate__c; its name is an auto number
#
# Salesforce computes an entitlement's own Status from its dates, so your rules for cases must read State__c: active, suspended or ended.
# The requests are those of JSforce's upsert (tests/vendors/calls/success_salesforce.mjs). No org was called.

extends: salesforce

operations:
  save_entitlement:
    method: PATCH
    path: "/services/data/v62.0/sobjects/Entitlement/Subscription__c/{input.id}"
    body: {Name: input.id, AccountId: input.account, Level__c: input.level, State__c: input.state, StartDate: input.from, EndDate: "default(input.until, null)"}
    idempotency: natural
    outcomes:
      - {when: "status in [200, 201] && has(body.id)", is: ok, result: {}}

  save_forecast:
    method: PATCH
    path: "/services/data/v62.0/sobjects/RenewalForecast__c/Subscription__c/{input.id}"
    body: {Account__c: input.account, Amount__c: input.amount.amount, Currency__c: input.amount.currency, RenewalDate__c: input.renews_on}
    idempotency: natural
    expect: []                                        # a forecast books nothing
    outcomes:
      - {when: "status in [200, 201] && has(body.id)", is: ok, result: {}}
