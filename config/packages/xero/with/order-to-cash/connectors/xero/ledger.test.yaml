connector: xero

cases:
  - name: a draft that Xero has taxed differently is not approved
    operation: issue_invoice
    input:
      reference: shop-1001
      customer_id: c-7
      date: "2025-11-24"
      order:
        number: "1001"
        date: "2025-11-24"
        customer: {name: Acme, address: {country: GB}}
        lines: [{sku: MUG, description: Mug, quantity: 3, unit_price: 33.333333 GBP, net: 100.00 GBP, tax: 20.00 GBP, tax_rate: 20}]
        tax: 20.00 GBP
        total: 120.00 GBP
    calls:
      - {step: booked.found.named, answer: {body: {Invoices: []}}}
      - {step: booked.sale.defaults.contact, answer: {body: {Contacts: [{ContactID: c-7}]}}}
      - step: booked.sale.saved
        request:
          body:
            Invoices:
              - Status: DRAFT
                CurrencyCode: GBP
                LineAmountTypes: Exclusive
                LineItems: [{Quantity: 3, UnitAmount: 33.3333, AccountCode: "200", TaxType: OUTPUT2}]
        answer:
          body: {Invoices: [{InvoiceID: i-1, InvoiceNumber: INV-1, Contact: {ContactID: c-7}, Status: DRAFT, CurrencyCode: GBP, Total: 105.00, TotalTax: 5.00}]}
    dead: the draft INV-1 has 105.00 GBP with 5.00 GBP tax in Xero, not 120.00 GBP with 20.00 GBP tax

  - name: a payout empties the clearing account into the bank and the fees
    operation: book_payout
    input: {reference: po_1, date: "2025-11-24", amount: 97.10 GBP, fees: 2.90 GBP}
    calls:
      - {step: booked.found.payout.found.1, answer: {body: {BankTransfers: []}}}
      - {step: booked.found.payout.found.2, answer: {body: {BankTransactions: []}}}
      - {step: booked.entry.clearing.accounts, answer: {body: {Accounts: [{Code: "092", CurrencyCode: GBP}]}}}
      - {step: booked.entry.bank.accounts, answer: {body: {Accounts: [{Code: "090", CurrencyCode: GBP}]}}}
      - step: booked.entry.transfer
        request: {body: {BankTransfers: [{FromBankAccount: {Code: "092"}, ToBankAccount: {Code: "090"}, Amount: 97.10}]}}
        answer: {body: {BankTransfers: [{BankTransferID: t-1, Amount: 97.10}]}}
      - step: booked.entry.fees
        request:
          body: {BankTransactions: [{Type: SPEND, BankAccount: {Code: "092"}, LineItems: [{Quantity: 1, UnitAmount: 2.90, AccountCode: "404"}]}]}
        answer: {body: {BankTransactions: [{BankTransactionID: b-1, Type: SPEND, Total: 2.90}]}}
    result: {id: t-1}
