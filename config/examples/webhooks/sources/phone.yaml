# Text messages that customers send to a number of Twilio, beginning with their order number. The secret is the auth token of the account.

source: phone
title: Text messages
owner: {team: support, escalate: "#support"}
preset: twilio
public_base: https://hooks.acme.example  # Twilio signs the address that it calls
secrets:
  - {id: account, ref: "env:TWILIO_AUTH_TOKEN"}
intake: 256 MiB

messages:
  message:
    send:
      - event: customer.replied
        to: {process: order, key: "body.Body.split(' ')[0]"}
        map: {text: body.Body}
