connector: quickbooks

cases:
  - name: an invoice has the order's net amount and its tax
    operation: issue_invoice
    input:
      reference: shop-1001
      customer_id: "7"
      date: "2025-11-24"
      order:
        number: "1001"
        date: "2025-11-24"
        customer: {name: Acme}
        ship_to: {country: GB}
        lines: [{sku: MUG, description: Mug, quantity: 3, unit_price: 33.333333 GBP, net: 100.00 GBP, tax: 20.00 GBP, tax_rate: 20}]
        tax: 20.00 GBP
        total: 120.00 GBP
    calls:
      - {step: booked.found.found.all, answer: {body: {QueryResponse: {}}}}
      - {step: booked.sale.saved.setup.company, answer: {body: {QueryResponse: {CompanyInfo: [{Country: GB}]}}}}
      - {step: booked.sale.saved.setup.preferences, answer: {body: {QueryResponse: {Preferences: [{TaxPrefs: {UsingSalesTax: true}}]}}}}
      - {step: booked.sale.saved.setup.items, answer: {body: {QueryResponse: {Item: [{Id: "1", FullyQualifiedName: Services, Type: Service}]}}}}
      - step: booked.sale.saved.setup.codes
        answer:
          body: {QueryResponse: {TaxCode: [{Id: "3", Name: 20.0% S, SalesTaxRateList: {TaxRateDetail: [{TaxRateRef: {value: "4"}}]}}]}}
      - {step: booked.sale.saved.setup.rates, answer: {body: {QueryResponse: {TaxRate: [{Id: "4", RateValue: 20}]}}}}
      - step: booked.sale.saved.row.currency.preferences
        answer:
          body: {QueryResponse: {Preferences: [{CurrencyPrefs: {HomeCurrency: {value: GBP}}}]}}
      - step: booked.sale.saved.row.created
        request:
          path: /invoice
          body:
            ShipAddr: {Country: GB}
            GlobalTaxCalculation: TaxExcluded
            Line: [{Amount: 100.00, SalesItemLineDetail: {Qty: 3, UnitPrice: 33.33333, TaxCodeRef: {value: "3"}}}]
            TxnTaxDetail: {TotalTax: 20.00, TaxLine: [{Amount: 20.00, TaxLineDetail: {NetAmountTaxable: 100.00}}]}
        answer:
          body:
            Invoice:
              Id: "50"
              SyncToken: "0"
              CustomerRef: {value: "7"}
              CurrencyRef: {value: GBP}
              TotalAmt: 120.00
              Balance: 120.00
              Line: [{Amount: 100.00, SalesItemLineDetail: {TaxCodeRef: {value: "3"}}}]
              TxnTaxDetail: {TotalTax: 20.00, TaxLine: [{Amount: 20.00, TaxLineDetail: {TaxRateRef: {value: "4"}}}]}
    result: {id: "50", total: 120.00 GBP, open: 120.00 GBP, parts: [{tax_rate: 20, net: 100.00 GBP, tax: 20.00 GBP}]}

  - name: a payout empties the clearing account into the bank and the fees
    operation: book_payout
    input: {reference: po_1, date: "2025-11-24", amount: 97.10 GBP, fees: 2.90 GBP}
    calls:
      - {step: booked.found.found.all, answer: {body: {QueryResponse: {}}}}
      - {step: booked.found.accounts.1.found, answer: {body: {QueryResponse: {Account: [{Id: "31"}]}}}}
      - {step: booked.found.accounts.2.found, answer: {body: {QueryResponse: {Account: [{Id: "32"}]}}}}
      - {step: booked.found.accounts.3.found, answer: {body: {QueryResponse: {Account: [{Id: "33"}]}}}}
      - step: booked.entry.saved.currency.preferences
        answer: {body: {QueryResponse: {Preferences: [{CurrencyPrefs: {HomeCurrency: {value: GBP}}}]}}}
      - step: booked.entry.saved.created
        request:
          body:
            Line:
              - {Amount: 97.10, JournalEntryLineDetail: {PostingType: Debit, AccountRef: {value: "31"}}}
              - {Amount: 2.90, JournalEntryLineDetail: {PostingType: Debit, AccountRef: {value: "32"}}}
              - {Amount: 100.00, JournalEntryLineDetail: {PostingType: Credit, AccountRef: {value: "33"}}}
        answer:
          body:
            JournalEntry:
              Id: "60"
              CurrencyRef: {value: GBP}
              Line:
                - {Amount: 97.10, JournalEntryLineDetail: {PostingType: Debit, AccountRef: {value: "31"}}}
                - {Amount: 2.90, JournalEntryLineDetail: {PostingType: Debit, AccountRef: {value: "32"}}}
                - {Amount: 100.00, JournalEntryLineDetail: {PostingType: Credit, AccountRef: {value: "33"}}}
    result: {id: "60"}
