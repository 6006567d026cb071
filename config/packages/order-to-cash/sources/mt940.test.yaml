source: mt940

cases:
  - name: a transfer and a payout are payments, and a fee is ignored
    body: |
      :20:STARTUMS
      :25:37040044/532013000
      :28C:7/1
      :60F:C261222EUR10,
      :61:2612231223CR119,00NTRFNONREF
      :86:166?00GUTSCHRIFT?20SVWZ+INV-771, INV772?32Acme GmbH
      :61:2612231223CR98,09NTRFNONREF
      :86:166?00GUTSCHRIFT?20SVWZ+STR00000001?32Stripe Payments
      :61:2612231223DR0,09NCHGNONREF
      :62F:C261223EUR227,00
    then:
      - event: payment.received
        data: {payer: Acme GmbH, amount: {amount: 119.00, currency: EUR}, date: "2026-12-23", invoices: [INV-771, INV772], payout: false}
      - {event: payment.received, data: {amount: {amount: 98.09, currency: EUR}, payout: true}}
  - name: a reversed credit names its invoice, and a reversed debit pays none
    body: |
      :20:STARTUMS
      :25:37040044/532013000
      :60F:C261222EUR10,
      :61:261223RC119,00NTRFNONREF
      :86:INV771
      :61:261223RD119,00NTRFNONREF
      :86:INV772
      :62F:C261223EUR10,
    then:
      - {event: payment.received, data: {amount: {amount: -119.00, currency: EUR}, invoices: [INV771]}}
      - {event: payment.received, data: {amount: {amount: 119.00, currency: EUR}, invoices: []}}
  - name: a statement that lacks a line is kept for a person
    body: |
      :20:STARTUMS
      :25:37040044/532013000
      :60F:C261222EUR10,
      :62F:C261223EUR227,00
    quarantined: do not add up to the closing balance
  - name: an invoice is found in other dialects, and in the reference if the text names none
    body: |
      :20:STARTUMS
      :25:37040044/532013000
      :60F:C261222EUR0,
      :61:261223C1,00NTRFINV9
      :86:000>100987654321>20INV1>310390123456
      :61:261223C2,00NTRFINV2//B2
      :86:Thank you
      :61:261223C3,00N541EREF
      :86:/EREF/INV3/ORDP//NAME/Acme/REMI/Thank you
      :62F:C261223EUR6,00
    then:
      - {event: payment.received, data: {invoices: [INV1]}}
      - {event: payment.received, data: {invoices: [INV2]}}
      - {event: payment.received, data: {invoices: [INV3]}}
