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

  - name: amounts, dates and ids that a spreadsheet has changed are refused with the cause
    file: statement.csv
    text: |
      id;date;amount;currency
      L-1;2026-12-23;1.250;EUR
      L-2;2026-12-23;1,250;EUR
      L-3;11/12/2026;20.00;EUR
      L-4;46349;20.00;EUR
      L-5;2026-02-30;20.00;EUR
      2.02612E+15;2026-12-23;20.00;EUR
      NOTPROVIDED;2026-12-23;20.00;EUR
      ;2026-12-23;20.00;EUR
    then:
      - quarantined: no separator of thousands
      - quarantined: no separator of thousands
      - quarantined: the column `date`
      - quarantined: the column `date`
      - quarantined: the column `date`
      - quarantined: a spreadsheet has rounded
      - quarantined: the bank's own id
      - quarantined: the bank's own id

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

  - name: a debit that a column marks is no payment, and a mark that is unknown or contradicts the amount is refused
    file: statement.csv
    text: |
      id;date;amount;currency;text;soll/haben
      L-1;23.12.2026;119,00;EUR;INV1;H
      L-2;23.12.2026;20,00;EUR;Miete;S
      L-3;23.12.2026;119,00;EUR;Rücklastschrift INV1;Soll
      L-4;23.12.2026;5,00;EUR;INV2;X
      L-5;23.12.2026;-5,00;EUR;INV2;H
    then:
      - {event: payment.received, to: payment/L-1, data: {amount: {amount: 119.00, currency: EUR}}}
      - {event: payment.received, to: payment/L-3, data: {amount: {amount: -119.00, currency: EUR}}}
      - {quarantined: "must say S, H"}
      - {quarantined: "must say S, H"}

  - name: a mark of debit or of a pending line is refused in any column, and so is a sign behind the amount or an id with decimals
    file: statement.csv
    text: |
      id;date;amount;currency;Details
      L-1;23.12.2026;250,00;EUR;Deposit
      L-2;23.12.2026;250,00;EUR;S
      L-3;23.12.2026;250,00;EUR;ATM Withdrawal
      L-4;23.12.2026;250,00;EUR;Umsatz vorgemerkt
      L-5;23.12.2026;250,00-;EUR;
      L-6;23.12.2026;(250.00);EUR;
      L-7;23.12.2026;250,00 S;EUR;
      900.0;23.12.2026;250,00;EUR;
    then:
      - {event: payment.received, to: payment/L-1}
      - {quarantined: "marks debits"}
      - {quarantined: "marks debits"}
      - {quarantined: "is pending"}
      - {quarantined: "its sign in front"}
      - {quarantined: "its sign in front"}
      - {quarantined: "its sign in front"}
      - {quarantined: "given decimals"}
