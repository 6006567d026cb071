connector: xero

cases:
  - name: the first page has the chart, and says what the connection may not read
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC}
    calls:
      - {step: fresh.organisation, answer: {body: {Organisations: [{BaseCurrency: GBP, CountryCode: GB}]}}}
      - step: fresh.accounts
        answer:
          body:
            Accounts:
              - {AccountID: a-1, Code: "610", Type: CURRENT, SystemAccount: DEBTORS}
              - {AccountID: a-2, Code: "429", Type: OVERHEADS}
              - {AccountID: a-3, Code: "205", Type: SALES}
      - {step: fresh.rates, answer: {body: {TaxRates: []}}}
      - step: page
        request: {path: /api.xro/2.0/ManualJournals, query: {where: "Date>=DateTime(2025,11,01) AND Date<DateTime(2025,12,01)"}}
        answer: {status: 401, body: {Title: Unauthorized}}
    result: {entries: [], clearing_before: null, next: {list: 1, chart: {uses: {"610": receivable, "205": revenue, "429": null}}}}

  - name: a refund settles its credit note, and a payment to a supplier touches no receivable
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC, cursor: {list: 3, chart: {uses: {"090": bank}}}}
    calls:
      - step: page
        request: {path: /api.xro/2.0/Payments, query: {order: PaymentID ASC, page: "1", pageSize: "1000"}}
        answer:
          body:
            pagination: {pageCount: 2, itemCount: 1001}
            Payments:
              - {PaymentID: p-1, PaymentType: ARCREDITPAYMENT, Status: AUTHORISED, Date: /Date(1763942400000+0000)/, Amount: 30,
                 Account: {Code: "090"}, Invoice: {InvoiceID: n-1, CurrencyCode: GBP, Contact: {Name: Acme}}}
              - {PaymentID: p-2, PaymentType: ACCPAYPAYMENT, Status: DELETED, Date: /Date(1763942400000+0000)/, Amount: 5,
                 Account: {Code: "090"}, Invoice: {InvoiceID: b-1, CurrencyCode: GBP, Contact: {Name: Globex}}}
    result:
      next: {list: 3, page: 2, count: 1001}
      entries:
        - day: "2025-11-24"
          customer: {name: Acme}
          lines: [{account: bank, amount: -30 GBP}, {account: receivable, amount: 30 GBP, settles: n-1}]
        - {void: true, customer: null, lines: [{account: bank, amount: -5 GBP}, {account: other, settles: null}]}

  - name: a list that has shrunk between two pages begins again
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC, cursor: {list: 6, page: 2, count: 1001, chart: {}}}
    calls:
      - {step: page, answer: {body: {pagination: {pageCount: 1, itemCount: 1000}, Invoices: []}}}
    result: {next: {list: 6, page: 1, count: null}}
