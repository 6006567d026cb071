# PagerDuty: triggers, acknowledges and resolves alerts of one service.
#
#   PAGERDUTY_ROUTING_KEY   the integration key (the service, Integrations, Events API V2)
#   PAGERDUTY_URL           only for accounts in the EU: https://events.eu.pagerduty.com
#
# Checked against PagerDuty's library (tests/vendors/calls/pagerduty.mjs). Not checked: limits, and the answers, for which it has no types.

connector: pagerduty
class: {latency: realtime, criticality: high, failure_tolerance: 5m}
title: PagerDuty
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:PAGERDUTY_URL", default: "https://events.pagerduty.com"}
auth: {scheme: none, body: {routing_key: {ref: "env:PAGERDUTY_ROUTING_KEY"}}}
limits: {concurrency: 2, rate: 100/m, burst: 10}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
# An alert must not be resolved before it is triggered.
ordered: true

operations:
  # `action` is trigger, acknowledge or resolve. Events with the same `reference` are one alert until it is resolved.
  # `severity` is critical, error, warning or info.
  send_event:
    method: POST
    path: /v2/enqueue
    body:
      event_action: input.action
      dedup_key: input.reference
      payload:
        summary: "input.summary.substring(0, 1024)"
        source: "'Syncline'"
        severity: "default(input.severity, 'error')"
        custom_details: {text?: input.text}
    idempotency: natural
    outcomes:
      - {when: "status == 202", is: ok, result: {reference: body.dedup_key}}
      - {when: "status == 400", is: failed, detail: "body.errors.join('; ')"}
