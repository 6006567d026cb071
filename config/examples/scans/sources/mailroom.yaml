# The mailroom uploads each scanned invoice as a form:
#   curl -u "$MAILROOM_SECRET" -F id=S-1 -F type=scanned -F scan=@invoice.pdf http://127.0.0.1:7171/hooks/mailroom

source: mailroom
title: Mailroom
owner: {team: accounts-payable, escalate: "#payables"}
preset: basic
secrets:
  - {id: current, ref: "env:MAILROOM_SECRET"}      # user:password
intake: 256 MiB
format: {kind: multipart, blobs: [scan]}
body_max: 20 MiB

messages:
  scanned:
    send:
      - event: scan.received
        to: {process: scan, key: body.id}
        map: {file: body.scan}
