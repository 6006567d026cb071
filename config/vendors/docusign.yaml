# Docusign: sends envelopes from a template, and reads and voids them. What became of them comes as a webhook (preset `docusign`).
#
#   DOCUSIGN_URL         https://demo.docusign.net/restapi/v2.1/accounts/ACCOUNT, or live with the host of your account, e.g. eu.docusign.net
#   DOCUSIGN_CLIENT_ID   the integration key
#   DOCUSIGN_USER_ID     the user for whom envelopes are sent. It must have allowed the integration once, in a browser:
#                        https://account.docusign.com/oauth/auth?response_type=code&scope=signature%20impersonation&client_id=KEY&redirect_uri=URI
#   DOCUSIGN_KEY         the private RSA key of the integration, in PEM
#   only for demo accounts: DOCUSIGN_TOKEN_URL=https://account-d.docusign.com/oauth/token and DOCUSIGN_AUDIENCE=account-d.docusign.com
#
# Checked against Docusign's own library (tests/vendors/calls/docusign.mjs). Not checked: limits, and how soon an envelope is found.

connector: docusign
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Docusign
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:DOCUSIGN_URL"}
auth:
  scheme: oauth2_jwt_bearer
  token_url: {ref: "env:DOCUSIGN_TOKEN_URL", default: "https://account.docusign.com/oauth/token"}
  client_id: {ref: "env:DOCUSIGN_CLIENT_ID"}
  subject: {ref: "env:DOCUSIGN_USER_ID"}
  assertion: {algorithm: RS256, key: {ref: "env:DOCUSIGN_KEY"}, audience: {ref: "env:DOCUSIGN_AUDIENCE", default: account.docusign.com}}
  scope: signature impersonation
limits: {concurrency: 4, rate: 2900/h, burst: 20}     # 3,000 an hour, and 500 in 30 seconds
timeout: 60s
retry: {base: 1s, cap: 10m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true

operations:
  # `role` is the name of the role in the template.
  send_envelope:
    method: POST
    path: /envelopes
    body:
      templateId: input.template
      emailSubject: input.subject
      status: "'sent'"
      transactionId: sha256(key)
      templateRoles: [{roleName: input.role, name: input.name, email: input.email}]
      customFields: {textCustomFields: [{name: "'reference'", value: input.reference}]}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.envelopeId, status: body.status}}
      - {when: "status == 400 && body.errorCode.endsWith('APIINVOCATION_LIMIT_EXCEEDED')", is: throttled, wait: "60"}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}
    probe:
      method: GET
      path: /envelopes
      query: {transaction_ids: sha256(key)}
      found: "status == 200 && size(default(body.envelopes, [])) == 1"
      absent: "status == 200 && body.resultSetSize == '0'"
      result: {id: "body.envelopes[0].envelopeId", status: "body.envelopes[0].status"}
      after: 30s

  get_envelope:
    method: GET
    path: "/envelopes/{input.id}"
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.envelopeId, status: body.status}}
      - {when: "status == 400 && body.errorCode.endsWith('APIINVOCATION_LIMIT_EXCEEDED')", is: throttled, wait: "60"}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  void_envelope:
    method: PUT
    path: "/envelopes/{input.id}"
    body: {status: "'voided'", voidedReason: input.reason}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.envelopeId}}
      - {when: "status == 400 && body.errorCode.endsWith('APIINVOCATION_LIMIT_EXCEEDED')", is: throttled, wait: "60"}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}
    probe:
      method: GET
      path: "/envelopes/{input.id}"
      found: "status == 200 && body.status == 'voided'"
      absent: "status == 200 && body.status != 'voided'"
      result: {id: body.envelopeId}
