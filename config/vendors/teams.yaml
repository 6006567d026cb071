# Microsoft Teams: messages in one channel.
#
# In the channel, choose Workflows, "Send webhook alerts to a channel", and copy the link.
#
#   TEAMS_URL         the link before /triggers/
#   TEAMS_SIGNATURE   the link after sig=
#
# Teams accepts a message before the workflow runs: if none appears, look at the workflow's runs. After a lost answer a message is sent
# again, so it may appear twice.
#
# The card is checked against the types of Microsoft's library (tests/vendors/calls/teams.mjs). Not checked, because that library does not
# call workflows: the address, the message around the card, errors and limits.

connector: teams
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Microsoft Teams
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:TEAMS_URL"}
auth: {scheme: none, query: {sig: {ref: "env:TEAMS_SIGNATURE"}}}
limits: {concurrency: 1, rate: 5/m, burst: 5}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 12h}
breaker: {failures: 10, open_for: 30s}
strict: true

operations:
  # `text` is plain text, so data cannot become markup. A line that is only an address becomes a link.
  post:
    method: POST
    path: /triggers/manual/paths/invoke
    query: {api-version: "'1'", sp: "'/triggers/manual/run'", sv: "'1.0'"}
    body:
      type: "'message'"
      attachments:
        - contentType: "'application/vnd.microsoft.card.adaptive'"
          content:
            type: "'AdaptiveCard'"
            version: "'1.4'"
            body: >-
              input.text.split('\n').map(line, {'type': 'RichTextBlock', 'inlines': [line.matches('^ *https?://[^ ]+$')
                ? {'type': 'TextRun', 'text': 'Open', 'selectAction': {'type': 'Action.OpenUrl', 'url': line.trim()}}
                : {'type': 'TextRun', 'text': line}]})
    idempotency: harmless
    outcomes:
      - {when: "status == 202 || status == 200 && body == null", is: ok, result: {}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.error.message}
