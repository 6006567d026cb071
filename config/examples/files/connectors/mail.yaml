# The mail server that sends our invoices.

connector: mail
title: Mail server
owner: {team: billing, escalate: "#billing"}
base_url: {ref: "env:MAIL_SERVER", default: "smtp://127.0.0.1:2525"}
auth: {scheme: none}                     # usually {scheme: basic, username: …, password: {ref: "env:MAIL_PASSWORD"}}

operations:
  send_invoice:
    mail:
      from: "'Acme Billing <billing@acme.example>'"
      to: input.email
      subject: "'Invoice ' + input.number"
      text: |
        Hello {{ input.customer }},

        here is invoice {{ input.number }} over {{ input.total }} {{ input.currency }}.
      html: |
        <p>Hello {{ input.customer }},</p>
        <p>here is invoice <b>{{ input.number }}</b> over {{ input.total }} {{ input.currency }}.</p>
      attachments:
        - name: "input.number + '.csv'"
          format: csv
          body: [{number: input.number, total: input.total, currency: input.currency}]

  forward_invoice:
    mail:
      from: "'Acme Purchasing <purchasing@acme.example>'"
      to: "'accounting@acme.example'"
      subject: "'Invoice from ' + input.supplier"
      text: Please book this invoice.
      attachments:
        - {file: input.document}         # a reference: the file is read from the store when the mail is sent
