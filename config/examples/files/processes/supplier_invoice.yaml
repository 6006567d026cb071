# An invoice of a supplier, with its PDF. It is passed on to the accountants by mail.

process: supplier_invoice
version: 1
title: Supplier invoices
owner: {team: purchasing, escalate: "#purchasing"}
initial: new

fields: {supplier: text, subject: text, document: map}

messages:
  supplier_invoice.received: {is: event, starts: true, out_of_turn: ignore}

effects:
  forward:
    call: mail.forward_invoice
    with: {supplier: supplier_invoice.supplier, document: supplier_invoice.document}
    failure: exception

states:
  new:
    on:
      supplier_invoice.received:
        set: {supplier: data.supplier, subject: data.subject, document: data.document}
        to: forwarding
  forwarding:
    call: [forward]
    on:
      forward.ok: {to: forwarded}
  forwarded: {end: completed}
