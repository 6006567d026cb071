# Jira Cloud: issues, comments and transitions.
#
#   JIRA_URL                https://your-site.atlassian.net
#   JIRA_USER, JIRA_TOKEN   an e-mail address, and its API token (id.atlassian.com, Security)
#
# Checked against a library that is made from Atlassian's OpenAPI description (tests/vendors/calls/jira.mjs). Not checked: limits, which
# fields your project requires, and how soon a search finds a new issue.

connector: jira
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
title: Jira
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:JIRA_URL"}
auth: {scheme: basic, username: {ref: "env:JIRA_USER"}, password: {ref: "env:JIRA_TOKEN"}}
limits: {concurrency: 4, rate: 5/s}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true

operations:
  # `reference` is a number without spaces. It becomes a label, by which the issue is found again.
  create_issue:
    method: POST
    path: /rest/api/2/issue
    body:
      fields:
        project: {key: input.project}
        issuetype: {name: input.type}
        summary: input.summary
        description?: "escape(input.description, 'jira')"
        labels: ["'syncline'", input.reference]
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id, key: body.key}}
      - {when: "status in [400, 403, 404]", is: failed, detail: "(body.errorMessages + keys(body.errors).map(name, name + ': ' + body.errors[name])).join('; ')"}
    probe:
      method: GET
      path: /rest/api/2/search/jql
      query:
        jql: "'project = \"' + input.project + '\" AND labels = \"syncline\" AND labels = \"' + input.reference + '\"'"
        maxResults: "2"
        fields: "'summary'"
      found: "status == 200 && size(body.issues) == 1"
      absent: "status == 200 && size(body.issues) == 0"
      result: {id: "body.issues[0].id", key: "body.issues[0].key"}
      after: 30s

  get_issue:
    method: GET
    path: "/rest/api/2/issue/{input.key}"
    query: {fields: "'summary,status'"}
    outcomes:
      - when: "status == 200"
        is: ok
        result: {id: body.id, key: body.key, summary: body.fields.summary, status: body.fields.status.name}
      - {when: "status in [400, 403, 404]", is: failed, detail: "(body.errorMessages + keys(body.errors).map(name, name + ': ' + body.errors[name])).join('; ')"}

  add_comment:
    method: POST
    path: "/rest/api/2/issue/{input.key}/comment"
    body: {body: "escape(input.text, 'jira')"}
    idempotency: harmless
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}
      - {when: "status in [400, 403, 404]", is: failed, detail: "(body.errorMessages + keys(body.errors).map(name, name + ': ' + body.errors[name])).join('; ')"}

  # `transition` is the number of a step of the project's workflow. Jira refuses it if the issue has taken it already, so after a lost
  # answer a person decides.
  move_issue:
    method: POST
    path: "/rest/api/2/issue/{input.key}/transitions"
    body: {transition: {id: input.transition}}
    idempotency: none
    outcomes:
      - {when: "status == 204", is: ok, result: {key: input.key}}
      - {when: "status in [400, 403, 404, 409]", is: failed, detail: "(body.errorMessages + keys(body.errors).map(name, name + ': ' + body.errors[name])).join('; ')"}
