# ServiceNow: one open incident, and one open request, for one correlation id. It knows no keys, so it is asked for the correlation id
# before anything is opened (`ask_first`), and after every lost answer.
#
# For a real instance, set SYNCLINE_ITSM_URL (https://your-name.service-now.com), and id and secret of an OAuth client that may use client
# credentials. Its user must be allowed to write incident and sc_request. The groups and people that processes name must exist.
#
# Compared: `create_incident`, `update_incident`, `resolve_incident`, `create_request`, `cancel_request`, `close_request`
# with ServiceNow's library, in methods, addresses and searches (tests/vendors/calls/servicenow.mjs). Not checked: the sign-in, answers,
# names of fields and their choices, and limits.

connector: itsm
title: ServiceNow
owner: {team: service-desk, escalate: "#service-desk"}
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
sandbox: true
base_url: {ref: "env:SYNCLINE_ITSM_URL", default: "http://127.0.0.1:7272/itsm"}
auth:
  scheme: oauth2_client_credentials
  token_url: /oauth_token.do
  client_id: {ref: "env:SYNCLINE_ITSM_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_ITSM_CLIENT_SECRET", default: sandbox-secret}
limits: {concurrency: 8, rate: 50/s, burst: 50}
timeout: 10s
retry: {base: 250ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
# An incident must not be resolved before it is there.
ordered: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404]", is: failed, detail: "body.error.message + ': ' + body.error.detail"}

operations:
  create_incident:
    method: POST
    path: /api/now/table/incident
    headers: {X-Request-Id: key}
    body:
      short_description: input.title
      description: input.text
      urgency: "'2'"
      impact: "'3'"
      assignment_group: input.group
      correlation_id: input.correlation_id
      correlation_display: "'Syncline'"
    idempotency: none
    uncertain: probe
    ask_first: true
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.result.sys_id, number: body.result.number}}
    probe:
      method: GET
      path: /api/now/table/incident
      query: {sysparm_query: "'correlation_id=' + input.correlation_id + '^active=true'", sysparm_limit: "'2'"}
      found: "status == 200 && size(body.result) == 1"
      absent: "status == 200 && size(body.result) == 0"
      result: {id: "body.result[0].sys_id", number: "body.result[0].number"}
      after: 500ms

  update_incident:
    method: PATCH
    path: "/api/now/table/incident/{input.id}"
    headers: {X-Request-Id: key}
    body: {urgency: input.urgency, work_notes: input.text}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.result.sys_id}}

  resolve_incident:
    method: PATCH
    path: "/api/now/table/incident/{input.id}"
    headers: {X-Request-Id: key}
    body: {state: "'6'", close_code: "'Resolved by caller'", close_notes: input.text}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.result.sys_id}}

  # What somebody is to be given, or gives back.
  create_request:
    method: POST
    path: /api/now/table/sc_request
    headers: {X-Request-Id: key}
    body:
      short_description: input.title
      description: input.text
      requested_for: input.requested_for
      due_date: input.due
      assignment_group: input.group
      correlation_id: input.correlation_id
      correlation_display: "'Syncline'"
    idempotency: none
    uncertain: probe
    ask_first: true
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.result.sys_id, number: body.result.number}}
    probe:
      method: GET
      path: /api/now/table/sc_request
      query: {sysparm_query: "'correlation_id=' + input.correlation_id + '^active=true'", sysparm_limit: "'2'"}
      found: "status == 200 && size(body.result) == 1"
      absent: "status == 200 && size(body.result) == 0"
      result: {id: "body.result[0].sys_id", number: "body.result[0].number"}
      after: 500ms

  cancel_request:
    method: PATCH
    path: "/api/now/table/sc_request/{input.id}"
    headers: {X-Request-Id: key}
    body: {request_state: "'closed_cancelled'", work_notes: input.text}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.result.sys_id}}

  close_request:
    method: PATCH
    path: "/api/now/table/sc_request/{input.id}"
    headers: {X-Request-Id: key}
    body: {request_state: "'closed_complete'", work_notes: input.text}
    idempotency: natural
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.result.sys_id}}
