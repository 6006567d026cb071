# E-mail: plain-text mails through your mail server.
#
#   SMTP_URL                   smtps://smtp.acme.example (port 465), or smtp://smtp.acme.example (STARTTLS, port 587)
#   SMTP_USER, SMTP_PASSWORD   an account that may send under the address in `from`
#
# This file signs in with a password; docs/files.md shows OAuth. For a server in your own network, write
# `connectors: {smtp: {allow_private: true}}` in company.yaml, or add that key to your own copy of this file.
#
# A test checks the mail that is made of a notice. Not checked: any provider's server, and its limits.

connector: smtp
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
title: E-mail
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:SMTP_URL"}
auth: {scheme: basic, username: {ref: "env:SMTP_USER"}, password: {ref: "env:SMTP_PASSWORD"}}
limits: {concurrency: 2, rate: 30/m, burst: 5}
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}

operations:
  # `to` is one address or a list.
  send:
    mail:
      from: input.from
      to: input.to
      subject: input.subject
      text: "{{ input.text }}"
