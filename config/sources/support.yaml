# Zendesk: tickets that are escalated, and resolved again. Make one trigger for each, which calls the webhook with this body:
#
#   {"id": "{{ticket.id}}-escalated-{{ticket.updated_at_with_timestamp}}", "type": "case.escalated", "timestamp": "{{ticket.updated_at_with_timestamp}}",
#    "data": {"ticket": "{{ticket.id}}", "subject": "{{ticket.title}}", "account": "{{ticket.organization.external_id}}"}}
#
# In the second, write `resolved` for `escalated`. The external id of an organization is the CRM's id of the account.

source: support
title: Zendesk
owner: {team: customer-care, escalate: "#care"}
class: {latency: realtime, criticality: low, failure_tolerance: 4h}
preset: zendesk
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_SUPPORT_SECRET"}
intake: 256 MiB

messages:
  case.escalated:
    schemas: {"1": support/case.v1.json}
    send:
      - event: case.escalated
        to: {process: customer, key: "body.data.account"}
        when: "body.data.account != ''"
        time: "body.timestamp"
        map: {ticket: "body.data.ticket", subject: "body.data.subject", at: "string(timestamp(body.timestamp))"}

  case.resolved:
    schemas: {"1": support/case.v1.json}
    send:
      - event: case.resolved
        to: {process: customer, key: "body.data.account"}
        when: "body.data.account != ''"
        time: "body.timestamp"
        map: {ticket: "body.data.ticket", at: "string(timestamp(body.timestamp))"}
