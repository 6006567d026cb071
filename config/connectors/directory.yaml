# The directory, over SCIM 2.0 (RFC 7644). It knows no keys: a user is looked for by `externalId` before it is created again.
#
# For a real directory, set SYNCLINE_DIRECTORY_URL (its address before /scim/v2) and a token. It needs the enterprise extension for users.
#
# Compared: `create_user`, `activate_user`, `deactivate_user`, `update_user`, `delete_user`
# with a library for SCIM servers (tests/vendors/calls/scim.mjs). Not checked: any one product, the attributes that it requires, and limits.

connector: directory
title: Directory
owner: {team: identity, escalate: "#identity"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_DIRECTORY_URL", default: "http://127.0.0.1:7272/directory"}
auth: {scheme: bearer, token: {ref: "env:SYNCLINE_DIRECTORY_TOKEN", default: sandbox-secret}}
limits: {concurrency: 8, rate: 200/s, burst: 100}
timeout: 10s
retry: {base: 200ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
# Switched on and off in the order in which it was decided.
ordered: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404, 409]", is: failed, detail: body.detail}

operations:
  create_user:
    method: POST
    path: /scim/v2/Users
    headers: {X-Request-Id: key, Content-Type: "'application/scim+json'"}
    body:
      schemas: "['urn:ietf:params:scim:schemas:core:2.0:User', 'urn:ietf:params:scim:schemas:extension:enterprise:2.0:User']"
      externalId: input.worker
      userName: input.user_name
      displayName: input.name
      active: false
      "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User": {department: input.department}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}
    probe:
      method: GET
      path: /scim/v2/Users
      query: {filter: "'externalId eq \"' + input.worker + '\"'"}
      found: "status == 200 && body.totalResults == 1"
      absent: "status == 200 && body.totalResults == 0"
      result: {id: "body.Resources[0].id"}
      after: 500ms
  activate_user:
    method: PATCH
    path: "/scim/v2/Users/{input.id}"
    headers: {X-Request-Id: key, Content-Type: "'application/scim+json'"}
    body:
      schemas: "['urn:ietf:params:scim:api:messages:2.0:PatchOp']"
      Operations: [{op: "'replace'", value: {active: true}}]
    idempotency: natural
    outcomes:
      - {when: "status in [200, 204]", is: ok, result: {id: input.id}}
  deactivate_user:
    method: PATCH
    path: "/scim/v2/Users/{input.id}"
    headers: {X-Request-Id: key, Content-Type: "'application/scim+json'"}
    body:
      schemas: "['urn:ietf:params:scim:api:messages:2.0:PatchOp']"
      Operations: [{op: "'replace'", value: {active: false}}]
    idempotency: natural
    outcomes:
      - {when: "status in [200, 204]", is: ok, result: {id: input.id}}
  update_user:
    method: PATCH
    path: "/scim/v2/Users/{input.id}"
    headers: {X-Request-Id: key, Content-Type: "'application/scim+json'"}
    body:
      schemas: "['urn:ietf:params:scim:api:messages:2.0:PatchOp']"
      Operations: [{op: "'replace'", value: {displayName: input.name, "urn:ietf:params:scim:schemas:extension:enterprise:2.0:User": {department: input.department}}}]
    idempotency: natural
    outcomes:
      - {when: "status in [200, 204]", is: ok, result: {id: input.id}}
  delete_user:
    method: DELETE
    path: "/scim/v2/Users/{input.id}"
    headers: {X-Request-Id: key}
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {id: input.id}}
      # Deleted before, by an attempt whose answer was lost.
      - {when: "status == 404", is: ok, result: {id: input.id}}
