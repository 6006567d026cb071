source: bank

cases:
  - name: money that comes in is a payment for the invoices that it names, or a payout
    file: statement.csv
    text: |
      id,date,amount,currency,name,text
      L/1,2026-12-23,119.00,EUR,Stripes Ltd,"INV/2026/00001, inv-0042"
      L-2,2026-12-23,+98.09,EUR,Stripe Payments Europe,
      L-3,2026-12-23,1.250,KWD,,
    then:
      - event: payment.received
        to: payment/L-1
        data:
          channel: transfer
          payer: Stripes Ltd
          text: INV/2026/00001, inv-0042
          date: "2026-12-23"
          amount: {amount: 119.00, currency: EUR}
          invoices: [INV/2026/00001, INV-0042]
          payout: false
      - {event: payment.received, to: payment/L-2, data: {amount: {amount: 98.09, currency: EUR}, payout: true}}
      - {event: payment.received, to: payment/L-3, data: {amount: {amount: 1.250, currency: KWD}, payer: unknown, invoices: []}}

  - name: money that leaves counts if it is a reversal or reads like one, and a transfer of ours that comes back pays no invoice
    file: statement.csv
    text: |
      id,date,amount,currency,name,text,reversal
      L-1,2026-12-23,-119.00,EUR,Acme,INV771,TRUE
      L-2,2026-12-23,-20.00,EUR,Acme,Rücklastschrift INV772,
      L-3,2026-12-23,-320.00,EUR,Globex,Rent,false
      L-4,2026-12-23,30.00,EUR,Initech,INV773,true
    then:
      - {event: payment.received, to: payment/L-1, data: {amount: {amount: -119.00, currency: EUR}, invoices: [INV771]}}
      - {event: payment.received, to: payment/L-2, data: {amount: {amount: -20.00, currency: EUR}, invoices: [INV772]}}
      - {event: payment.received, to: payment/L-4, data: {amount: {amount: 30.00, currency: EUR}, invoices: []}}

  - name: only a row that is known to be booked pays, and one that cannot be read is refused with its cell
    file: statement.csv
    text: |
      id;date;amount;currency;State
      L-1;2026-12-23;20.00;EUR;COMPLETED
      L-2;2026-12-23;21.00;EUR;REVERTED
      L-3;2026-12-23;22.00;EUR;ON HOLD
      L-4;2026-12-23;1.250;EUR;COMPLETED
      2.02612E+15;2026-12-23;23.00;EUR;COMPLETED
    then:
      - {event: payment.received, to: payment/L-1}
      - quarantined: "`ON HOLD` in the column `State`"
      - quarantined: "line 5: `1.250` in the column `amount`"
      - quarantined: a spreadsheet has rounded

  - name: a debit that takes a payment back counts whatever its words, and a type that is no transfer pays nothing
    file: umsatz.csv
    text: |
      Buchung;Valuta;Auftraggeber/Empfänger;Buchungstext;Verwendungszweck;Betrag;Währung
      04.12.2026;04.12.2026;Acme GmbH;Lastschrift;Widerspruch;-119,00;EUR
      03.12.2026;03.12.2026;Globex;Lastschrift;Miete;-119,00;EUR
      02.12.2026;02.12.2026;Bank;Abschluss;INV2;5,00;EUR
      01.12.2026;01.12.2026;Acme GmbH;Gutschrift;INV1;119,00;EUR
    then:
      - {event: payment.received, to: payment/f0e3cc6bc9c97ececdddcaf2, data: {payer: Acme GmbH, invoices: [INV1]}}
      - {event: payment.received, to: payment/52a4c79907aafd4cdb2b490c, data: {payer: Bank, doubt: the bank marks it as no payment of a customer (Abschluss)}}
      - {event: payment.received, to: payment/a6d8cff4b86b9e4e50e3d3ca, data: {payer: Acme GmbH, amount: {amount: -119.00, currency: EUR}}}

  - name: notations that have one meaning are read
    file: statement.csv
    text: |
      id;date;amount;currency
      000471;3.12.2026;26,00;EUR
      L-2;27.12.2026;1.250,5;EUR
      L-3;2026-12-27;1,250.00;EUR
    then:
      - {event: payment.received, to: payment/471, data: {date: "2026-12-03", amount: {amount: 26.00, currency: EUR}}}
      - {event: payment.received, to: payment/L-2, data: {date: "2026-12-27", amount: {amount: 1250.50, currency: EUR}}}
      - {event: payment.received, to: payment/L-3, data: {amount: {amount: 1250.00, currency: EUR}}}

  - name: a settlement file gives its lines and its payout
    file: settlement.csv
    text: |
      Date,Payment method,Currency,Amount,Status,ID,Description,Settlement currency,Settlement amount,Settlement reference
      2026-12-14 09:12:40,ideal,EUR,50.00,paidout,tr_a,Order 1001 of ann1@example.com,EUR,50.00,7654321.2612.02
      2026-12-16 04:10:00,,EUR,-0.35,,,Withheld fees,EUR,-0.35,7654321.2612.02
    then:
      - event: settlement.listed
        to: settlement_line/mollie-b96823ffa1d51332bc10
        data: {kind: charge, amount: {amount: 50.00, currency: EUR}, references: [tr_a, "1001"], payout: mollie-7654321.2612.02-EUR}
      - {event: settlement.listed, to: settlement_line/mollie-18f021acb051f695c0f7, data: {kind: fee}}
      - {event: payout.paid, to: payout/mollie-7654321.2612.02-EUR, data: {amount: {amount: 49.65, currency: EUR}, fees: {amount: 0.35, currency: EUR}}}
