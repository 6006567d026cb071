# Certinia Revenue Management, which runs in a Salesforce org.
#
#   CERTINIA_URL                                 https://your-domain.my.salesforce.com
#   CERTINIA_CLIENT_ID, CERTINIA_CLIENT_SECRET   of an app with the client credentials flow
#
# Written from Certinia's help ("Identifying Fields on Source Objects", and Template__c in its data dictionary). The sign-in and the
# upsert have the form of those that were compared with JSforce (tests/vendors/calls/revenue_certinia.mjs). No org was called.
# Not checked: what Certinia computes from the records, that it takes a negative Total Revenue, and the prefix `ffrr__` of its objects.

connector: certinia
title: Certinia
owner: {team: revenue-accounting, escalate: "#revenue"}
class: {latency: minutes, criticality: normal, failure_tolerance: 1h}
base_url: {ref: "env:CERTINIA_URL"}
auth:
  scheme: oauth2_client_credentials
  token_url: /services/oauth2/token
  client_id: {ref: "env:CERTINIA_CLIENT_ID"}
  client_secret: {ref: "env:CERTINIA_CLIENT_SECRET"}
limits: {concurrency: 2, rate: 5/s}
timeout: 60s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
receives: [certinia_error]

outcomes:
  - {when: "status == 403 && default(body[0].errorCode, '') == 'REQUEST_LIMIT_EXCEEDED'", is: throttled, wait: "300"}
  - {when: "status >= 400 && status < 500 && default(body[0].errorCode, '') == 'UNABLE_TO_LOCK_ROW'", is: busy}
  - {when: "status in [300, 400, 403, 404]", is: failed, detail: "default(body[0].message, 'status ' + string(status))"}

operations:
  query:
    method: GET
    path: /services/data/v62.0/query
    query: {q: input.query}
    receives: {records: [certinia_row]}
    result: {records: body.records}

# The objects that the system sends, with the members that we read.
# The columns that our queries select. They are not checked against a description.
objects:
  certinia_error: {errorCode: REQUEST_LIMIT_EXCEEDED | UNABLE_TO_LOCK_ROW | ..., message: text}
  certinia_row: {"Id, Name, CurrencyIsoCode": text, Amount__c: number}
