# Slack: messages in channels.
#
#   SLACK_TOKEN   the bot token (xoxb-…) of an app with the scope chat:write (api.slack.com/apps, OAuth & Permissions)
#
# Invite the app to each channel. After a lost answer a message is sent again, so it may appear twice.
#
# Checked against Slack's library (tests/vendors/calls/slack.mjs), which sends the same arguments as a form. Not checked: limits.

connector: slack
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Slack
owner: {team: integration, escalate: "#integration"}
base_url: https://slack.com
auth: {scheme: bearer, token: {ref: "env:SLACK_TOKEN"}}
limits: {concurrency: 2, rate: 1/s, burst: 5}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 12h}
breaker: {failures: 10, open_for: 30s}
strict: true

# `text` stays text, so a name cannot become a link or a mention. To format a message, pass Slack's notation as `markup` too.
operations:
  post:
    method: POST
    path: /api/chat.postMessage
    body:
      channel: input.channel
      text: "default(input.markup, escape(string(input.text), 'slack'))"
      mrkdwn: "has(input.markup)"
      blocks?: input.blocks
    idempotency: harmless
    outcomes:
      - {when: "status == 200 && body.ok", is: ok, result: {channel: body.channel, ts: body.ts}}
      - {when: "status == 200 && body.error == 'ratelimited'", is: throttled}
      - {when: "status == 200 && body.error in ['internal_error', 'fatal_error', 'service_unavailable']", is: retry}
      - {when: "status == 200 && body.error in ['invalid_auth', 'not_authed', 'token_revoked', 'token_expired', 'account_inactive']", is: reauthenticate}
      - {when: "status == 200", is: failed, detail: body.error}

  # `channel` and `ts` are those that `post` returned.
  update:
    method: POST
    path: /api/chat.update
    body: {channel: input.channel, ts: input.ts, text: "default(input.markup, escape(string(input.text), 'slack'))", blocks?: input.blocks}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.ok", is: ok, result: {}}
      - {when: "status == 200 && body.error == 'ratelimited'", is: throttled}
      - {when: "status == 200 && body.error in ['internal_error', 'fatal_error', 'service_unavailable']", is: retry}
      - {when: "status == 200 && body.error in ['invalid_auth', 'not_authed', 'token_revoked', 'token_expired', 'account_inactive']", is: reauthenticate}
      - {when: "status == 200", is: failed, detail: body.error}

  # A message that only one person in the channel sees.
  tell_one:
    method: POST
    path: /api/chat.postEphemeral
    body: {channel: input.channel, user: input.user, text: "default(input.markup, escape(string(input.text), 'slack'))"}
    idempotency: harmless
    outcomes:
      - {when: "status == 200 && body.ok", is: ok, result: {}}
      - {when: "status == 200 && body.error == 'ratelimited'", is: throttled}
      - {when: "status == 200 && body.error in ['internal_error', 'fatal_error', 'service_unavailable']", is: retry}
      - {when: "status == 200 && body.error in ['invalid_auth', 'not_authed', 'token_revoked', 'token_expired', 'account_inactive']", is: reauthenticate}
      - {when: "status == 200", is: failed, detail: body.error}
