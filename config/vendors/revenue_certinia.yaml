# Certinia Revenue Management as `revenue` of the shipped processes: one source record in Salesforce for each subscription.
#
#   SALESFORCE_URL                                   https://your-domain.my.salesforce.com: the org of `crm`, whose account ids are sent
#   SALESFORCE_CLIENT_ID, SALESFORCE_CLIENT_SECRET   an app with the client credentials flow
#
# Certinia recognises revenue from records of an object that you choose. Create the object RevenueTreatment__c, and make it a source object
# (Certinia's help, "Setting up Revenue Management"). The org must have several currencies enabled. In the recognition settings, map:
#
#   Amount__c (currency)               Total Revenue
#   Active__c (checkbox)               Active Field
#   StartDate__c, EndDate__c           Start Date, End Date
#   Account__c (lookup)                Account
#   Method__c (text)                   `ratable` or `ended`. As Completed Field, if the rest is to be recognised when a subscription ends
#   ffrrtemplate__c (lookup)           the recognition template; write the id of yours into tables/company.csv
#   Subscription__c, Lines__c          not mapped: a unique external id, and a long text with the amount of each product as JSON
#
# Name the accounts of the ledger in the settings too. A call only stores the record: revenue is posted by your next recognition run, for the
# subscription as a whole and not by product.
#
# Checked against JSforce (tests/vendors/calls/revenue_certinia.mjs); the fields follow Certinia's help, "Identifying Fields on Source
# Objects". Not checked: what Certinia computes from them, limits, and the address for reading and deleting by external id.

connector: revenue
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Certinia Revenue Management
owner: {team: revenue-accounting, escalate: "#revenue"}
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
ordered: true

operations:
  # Account and currency come with the first call for a subscription, and stay.
  set_treatment:
    steps:
      written: {call: write_treatment, with: input}
      booked:
        call: read_treatment
        with: {contract: input.contract}
        expect:
          - that: "result.amount == dec(input.amount)"
            else: "'sent ' + string(input.amount) + ', but the treatment has ' + string(result.amount)"
    result: steps.written

  write_treatment:
    method: PATCH
    path: "/services/data/v62.0/sobjects/RevenueTreatment__c/Subscription__c/{input.contract}"
    body:
      Name: input.contract
      Account__c?: input.account_id
      CurrencyIsoCode?: input.currency
      ffrrtemplate__c: "lookup('company', 'certinia_template', 'value')"
      Active__c: true
      Method__c: input.method
      Amount__c: input.amount
      StartDate__c: input.start_date
      EndDate__c: input.end_date
      Lines__c: string(input.lines)
    idempotency: natural
    outcomes:
      - {when: "status in [200, 201] && body.success", is: ok, result: {contract: input.contract}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.contract"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403, 404]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  # Only a subscription whose activation fails is withdrawn.
  withdraw_treatment:
    method: DELETE
    path: "/services/data/v62.0/sobjects/RevenueTreatment__c/Subscription__c/{input.contract}"
    idempotency: natural
    outcomes:
      - {when: "status in [204, 404]", is: ok, result: {contract: input.contract}}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.contract"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status >= 400 && status < 500 && body[0].errorCode == 'UNABLE_TO_LOCK_ROW'", is: busy}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}

  read_treatment:
    method: GET
    path: "/services/data/v62.0/sobjects/RevenueTreatment__c/Subscription__c/{input.contract}"
    query: {fields: "'Method__c,Amount__c,StartDate__c,EndDate__c,Lines__c'"}
    outcomes:
      - when: "status == 200"
        is: ok
        result: {method: body.Method__c, amount: body.Amount__c, start_date: body.StartDate__c, end_date: body.EndDate__c, lines: json(body.Lines__c)}
      - {when: "status == 404", is: failed, detail: "'there is no revenue treatment for ' + input.contract"}
      - {when: "status == 300", is: failed, detail: "'several records have the subscription ' + input.contract"}
      - {when: "status == 403 && body[0].errorCode == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "60"}
      - {when: "status in [400, 403]", is: failed, detail: "body[0].errorCode + ': ' + body[0].message"}
