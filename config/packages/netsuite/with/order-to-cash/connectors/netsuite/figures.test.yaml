connector: netsuite

cases:
  - name: a cash sale is a sale and its payment, and has the references of its sales order
    operation: read_figures
    input:
      from: "2025-11-01"
      until: "2025-11-30"
      zone: UTC
      cursor: {list: entries, chart: {accounts: {clearing: [2]}, countries: {VAT: [DE]}, has_tax_details: true, host: "1234567"}}
    calls:
      - step: ledger.page
        answer:
          body:
            hasMore: true
            items:
              - {id: "7", type: CashSale, tranid: CS7, booked: "2025-11-24", posting: T, symbol: EUR, origin: "5", origintype: SalesOrd,
                 originrefnum: "#1001", on_revenue: "-5", on_tax: "-.95", on_clearing: "5.95", on_other: "0"}
      - {step: ledger.links, answer: {body: {hasMore: false, items: []}}}
      - {step: ledger.taxes, answer: {body: {hasMore: false, items: [{id: "7", name: VAT, taxrate: ".19", tax: "-.95", net: "5"}]}}}
    result:
      next: {list: entries, after: {id: 7}}
      entries:
        - id: "7"
          kind: invoice
          link: https://1234567.app.netsuite.com/app/accounting/transactions/transaction.nl?id=7
          references: ["#1001"]
          lines:
            - {account: receivable, amount: 5.95 EUR}
            - {account: revenue, amount: -5 EUR, tax: {rate: 19}}
            - {account: tax, amount: -0.95 EUR, tax: {name: VAT, rate: 19, countries: [DE]}}
        - id: 7-payment
          kind: other
          lines: [{account: clearing, amount: 5.95 EUR}, {account: receivable, amount: -5.95 EUR, settles: "7"}]

  - name: an account without SuiteTax is read without tax details
    operation: try_tax_details
    input: {}
    calls:
      - answer: {status: 400, body: {"o:errorDetails": [{detail: "Invalid search query. Record 'transactionTaxDetail' was not found."}]}}
    result: {exist: false}
