# The mailbox to which suppliers send their invoices.

connector: mailbox
title: Mailbox for invoices
owner: {team: purchasing, escalate: "#purchasing"}
sandbox: true
base_url: {ref: "env:MAILBOX_SERVER", default: "imap://127.0.0.1:1143"}      # usually imaps://imap.acme.example
auth:
  scheme: basic
  username: invoices
  password: {ref: "env:MAILBOX_PASSWORD", default: sandbox}
