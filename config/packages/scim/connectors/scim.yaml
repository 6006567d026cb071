# A directory, through SCIM 2.0 (RFC 7643 and 7644).
#
#   SCIM_URL     the address before /Users, e.g. https://directory.example.com/scim/v2
#   SCIM_TOKEN   a bearer token that may read, create and change users
#
# The directory must have the enterprise extension for users, PATCH, and filters with `or`. For a server in your own network, write
# `connectors: {scim: {allow_private: true}}` in company.yaml.
#
# Run against scim2-server 0.8.3 (tests/systems/real/employee_test.py). Not run: any vendor's directory, the further attributes that it may
# require, and its limits. `syncline connectors verify scim` is your proof.

connector: scim
title: Directory
owner: {team: identity, escalate: "#identity"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
base_url: {ref: "env:SCIM_URL"}
auth: {scheme: bearer, token: {ref: "env:SCIM_TOKEN"}}
limits: {concurrency: 4, rate: 10/s, burst: 10}
timeout: 30s
retry: {base: 1s, cap: 1m, within: 24h}
breaker: {failures: 10, open_for: 10s}
strict: true
response_max: 8388608
receives: scim_failure

outcomes:
  - {when: "status in [400, 403]", is: failed, detail: "default(body.detail, 'the directory has answered ' + string(status))"}

operations:
  # `Resources` may be left out of an empty list (RFC 7644, 3.4.2).
  search:
    method: GET
    path: /Users
    query: {filter?: input.filter, startIndex?: input.first, count: "200"}
    receives: {Resources: [scim_user], totalResults: number}
    outcomes:
      - {when: "status == 200 && has(body.totalResults)", is: ok, result: {users: "default(body.Resources, [])", total: body.totalResults}}

  read:
    method: GET
    path: /Users/{input.id}
    receives: scim_user
    outcomes:
      - {when: "status == 200", is: ok, result: {user: body, id: body.id}}
      - {when: "status == 404 && string(default(body.status, '')) == '404'", is: ok, result: {user: null}}

  create:
    method: POST
    path: /Users
    headers: {Content-Type: "'application/scim+json'"}
    body: input.user
    idempotency: none
    receives: scim_user
    outcomes:
      - {when: "status == 201", is: ok, result: {user: body, id: body.id}}
      - {when: "status == 409", is: ok, result: {user: null}}

  # A 404 counts only with SCIM's own error, since a wrong address must not read as a deleted account.
  patch:
    method: PATCH
    path: /Users/{input.id}
    headers: {Content-Type: "'application/scim+json'"}
    body: {schemas: "['urn:ietf:params:scim:api:messages:2.0:PatchOp']", Operations: input.operations}
    idempotency: natural
    receives: scim_user
    outcomes:
      - {when: "status == 204 || status == 200 && has(body.id)", is: ok, result: {status: "'done'"}}
      - {when: "status == 409", is: ok, result: {status: "'taken'"}}
      - {when: "status == 404 && string(default(body.status, '')) == '404'", is: ok, result: {status: "'gone'"}}

checks:
  users:
    call: search
    with: {filter: "'userName eq \"nobody\" or externalId eq \"nobody\" or emails.value eq \"nobody\" or displayName eq \"nobody\"'"}
    fix: Check SCIM_URL, which ends before /Users, and that the token may read users.

# The objects that the system sends, with the members that we read.
# They are not checked against a description; the tests run the connector against a real server.
objects:
  scim_failure: {"detail, status": text}
  scim_user:
    id, externalId, userName, displayName, title: text
    active: bool
    name: {"formatted, givenName, familyName": text}
    emails: [{value: text, type: work | ..., primary: bool}]
    "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User": {department: text}
