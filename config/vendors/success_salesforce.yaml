# Salesforce as `success` of the shipped processes: entitlements to support, and forecasts of renewals.
#
#   SALESFORCE_URL                                   https://your-domain.my.salesforce.com: the org of `crm`, whose account ids are sent
#   SALESFORCE_CLIENT_ID, SALESFORCE_CLIENT_SECRET   an app with the client credentials flow
#
# The org needs Entitlement Management, and these fields. Subscription__c is a unique external id in both objects.
#   Entitlement          Subscription__c, Level__c, State__c (text)
#   RenewalForecast__c   Subscription__c, Account__c, Amount__c, Currency__c (text), RenewalDate__c; its name is an auto number
#
# Salesforce computes an entitlement's own Status from its dates. So your rules for cases must read State__c: active, suspended or ended.
#
# Checked against JSforce (tests/vendors/calls/success_salesforce.mjs). Not checked: names of fields, limits, and the address for reading
# and deleting by external id, for which JSforce has no function; it is the one of its upsert.

connector: success
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Salesforce entitlements
owner: {team: customer-success, escalate: "#customer-success"}
base_url: {ref: "env:SALESFORCE_URL"}
auth:
  scheme: oauth2_client_credentials
  token_url: /services/oauth2/token
  client_id: {ref: "env:SALESFORCE_CLIENT_ID"}
  client_secret: {ref: "env:SALESFORCE_CLIENT_SECRET"}
limits: {concurrency: 4, rate: 5/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
# `active`, sent once more after a lost answer, must not arrive after `ended`.
ordered: true

operations:
  upsert_entitlement:
    method: PATCH
    path: "/services/data/v62.0/sobjects/Entitlement/Subscription__c/{input.subscription}"
    body:
      Name: input.subscription
      AccountId: input.account_id
      Level__c: input.level
      State__c: input.status
      StartDate: input.start_date
      EndDate: input.end_date
    idempotency: natural
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.id}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403, 404]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  delete_entitlement:
    method: DELETE
    path: "/services/data/v62.0/sobjects/Entitlement/Subscription__c/{input.subscription}"
    idempotency: natural
    outcomes:
      - {when: "status in [204, 404]", is: ok, result: {}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  read_entitlement:
    method: GET
    path: "/services/data/v62.0/sobjects/Entitlement/Subscription__c/{input.subscription}"
    query: {fields: "'AccountId,Level__c,State__c,StartDate,EndDate'"}
    outcomes:
      - when: "status == 200"
        is: ok
        result: {account: body.AccountId, level: body.Level__c, status: body.State__c, start_date: body.StartDate, end_date: body.EndDate}
      - {when: "status == 404", is: failed, detail: "'there is no entitlement for ' + input.subscription"}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  upsert_forecast:
    method: PATCH
    path: "/services/data/v62.0/sobjects/RenewalForecast__c/Subscription__c/{input.subscription}"
    body:
      Account__c: input.account_id
      Amount__c: input.amount
      Currency__c: input.currency
      RenewalDate__c: input.renewal_date
    idempotency: natural
    outcomes:
      - {when: "status in [200, 201]", is: ok, result: {id: body.id}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403, 404]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}
    expect: []                                        # a forecast books nothing

  delete_forecast:
    method: DELETE
    path: "/services/data/v62.0/sobjects/RenewalForecast__c/Subscription__c/{input.subscription}"
    idempotency: natural
    outcomes:
      - {when: "status in [204, 404]", is: ok, result: {}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  read_forecast:
    method: GET
    path: "/services/data/v62.0/sobjects/RenewalForecast__c/Subscription__c/{input.subscription}"
    query: {fields: "'Account__c,Amount__c,Currency__c,RenewalDate__c'"}
    outcomes:
      - when: "status == 200"
        is: ok
        result: {account: body.Account__c, amount: body.Amount__c, currency: body.Currency__c, renewal_date: body.RenewalDate__c}
      - {when: "status == 404", is: failed, detail: "'there is no forecast for ' + input.subscription"}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.subscription"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}
