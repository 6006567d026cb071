connector: odoo

cases:
  - name: the clearing account's balance has its own journal's part of a shared outstanding account
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin}
    calls:
      - step: first.journals
        answer:
          body:
            - {id: 6, code: BNK1, type: bank, company_id: [1, Acme], country_code: DE, default_account_id: [20, Bank], suspense_account_id: false}
            - {id: 7, code: CLR, type: bank, company_id: [1, Acme], country_code: DE, default_account_id: [21, Cards], suspense_account_id: false}
      - step: first.company
        answer:
          body: [{currency_exchange_journal_id: [4, Rates], income_currency_exchange_account_id: false, expense_currency_exchange_account_id: false}]
      - {step: first.user, answer: {body: {uid: 5}}}
      - {step: first.methods, answer: {body: [{journal_id: [6, Bank], payment_account_id: [22, Outstanding]}]}}
      - {step: first.payments.found, answer: {body: [{journal_id: [7, Cards], outstanding_account_id: [22, Outstanding], state: paid}]}}
      - {step: first.accounts.found, answer: {body: [{id: 49, code: "4970"}]}}
      - {step: first.taxes, answer: {body: []}}
      - {step: first.tax_accounts, answer: {body: []}}
      - {step: first.apps, answer: {body: {}}}
      - step: first.clearing.found
        answer:
          body:
            - {journal_id: [7, Cards], account_id: [21, Cards], currency_id: [1, EUR], "amount_currency:sum": 100.10000000000001}
            - {journal_id: [7, Cards], account_id: [22, Outstanding], currency_id: [1, EUR], "amount_currency:sum": 19.0}
            - {journal_id: [6, Bank], account_id: [22, Outstanding], currency_id: [1, EUR], "amount_currency:sum": 500.0}
    result: {clearing_before: [119.10 EUR], next: {list: entries, has_stock: false}}

  - name: the books of two companies are not mixed
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin}
    calls:
      - answer: {body: [{id: 1, company_id: [1, Acme]}, {id: 9, company_id: [2, Globex]}]}
    failed: works for Acme (1), Globex (2)

  - name: a payment settles an invoice of another page, and the statement that clears it adds no money
    operation: read_figures
    input:
      from: "2025-11-01"
      until: "2025-11-30"
      zone: Europe/Berlin
      cursor:
        list: entries
        after: 0
        has_stock: true
        has_sales: true
        books: {accounts: {"20": bank, "22": bank}, in_journal: {}, taxes: {}, home: DE, exchange_journal: 4, exchange_accounts: []}
    calls:
      - step: entries.found
        answer:
          body:
            - {id: 2, name: PBNK1/1, date: "2025-11-03", ref: Order 1001, invoice_origin: false, payment_reference: false, journal_id: [6, Bank],
               partner_id: [7, Acme], origin_payment_id: [5, PBNK1/1], statement_line_id: false, move_type: entry, state: posted,
               reversed_entry_id: false, line_ids: [21, 22]}
            - {id: 3, name: BNK1/1, date: "2025-11-03", ref: Order 1001, invoice_origin: false, payment_reference: false, journal_id: [6, Bank],
               partner_id: [7, Acme], origin_payment_id: false, statement_line_id: [1, BNK1/1], move_type: entry, state: posted,
               reversed_entry_id: false, line_ids: [31, 32]}
      - step: entries.lines
        answer:
          body:
            - {id: 21, move_id: [2, PBNK1/1], account_id: [22, Outstanding], account_type: asset_current, amount_currency: 120.0, balance: 120.0,
               currency_id: [1, EUR], move_type: entry, parent_state: posted, journal_id: [6, Bank], partner_id: [7, Acme], name: false,
               tax_ids: [], tax_line_id: false, group_tax_id: false, matched_debit_ids: [], matched_credit_ids: []}
            - {id: 22, move_id: [2, PBNK1/1], account_id: [14, Debtors], account_type: asset_receivable, amount_currency: -120.0, balance: -120.0,
               currency_id: [1, EUR], move_type: entry, parent_state: posted, journal_id: [6, Bank], partner_id: [7, Acme], name: false,
               tax_ids: [], tax_line_id: false, group_tax_id: false, matched_debit_ids: [8], matched_credit_ids: []}
            - {id: 31, move_id: [3, BNK1/1], account_id: [20, Bank], account_type: asset_cash, amount_currency: 120.0, balance: 120.0,
               currency_id: [1, EUR], move_type: entry, parent_state: posted, journal_id: [6, Bank], partner_id: [7, Acme], name: false,
               tax_ids: [], tax_line_id: false, group_tax_id: false, matched_debit_ids: [], matched_credit_ids: []}
            - {id: 32, move_id: [3, BNK1/1], account_id: [22, Outstanding], account_type: asset_current, amount_currency: -120.0, balance: -120.0,
               currency_id: [1, EUR], move_type: entry, parent_state: posted, journal_id: [6, Bank], partner_id: [7, Acme], name: false,
               tax_ids: [], tax_line_id: false, group_tax_id: false, matched_debit_ids: [], matched_credit_ids: []}
      - step: entries.matches.found
        answer: {body: [{id: 8, debit_move_id: [11, INV/1], credit_move_id: [22, PBNK1/1], debit_amount_currency: 119, credit_amount_currency: 119}]}
      - step: entries.matches.others
        answer: {body: [{id: 11, move_id: [1, INV/1], move_type: out_invoice, parent_state: posted, journal_id: [1, Sales], currency_id: [1, EUR]}]}
      - {step: entries.details.partners, answer: {body: [{id: 7, commercial_partner_id: [7, Acme], email: false}]}}
      - {step: entries.details.payments, answer: {body: [{id: 5, move_id: [2, PBNK1/1], payment_reference: L1-1}]}}
    result:
      entries:
        - id: "2"
          kind: other
          references: [L1-1, Order 1001]
          customer: {name: Acme, email: null}
          lines:
            - {account: bank, amount: 120 EUR}
            - {account: receivable, amount: -119 EUR, settles: "1"}
            - {account: receivable, amount: -1 EUR, settles: null}
      next: {list: open_items}

  - name: an Odoo without Inventory ends after its open items
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin, cursor: {list: open_items, after: 0, has_stock: false}}
    calls:
      - answer: {body: []}
    result: {open_items: [], next: null}

  - name: goods that come back at night count on the company's day, with the references of their order
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin, cursor: {list: stock_moves, after: 0, has_sales: true}}
    calls:
      - step: stock_moves.found
        answer:
          body:
            - id: 4
              reference: WH/IN/1
              origin: Return of WH/OUT/1
              date: "2025-11-09 23:30:00"
              picking_id: [3, WH/IN/1]
              product_id: [31, Mug]
              location_dest_usage: internal
              quantity_product_uom: 2.0
      - {step: stock_moves.skus.found, answer: {body: [{id: 31, default_code: MUG}]}}
      - {step: stock_moves.orders, answer: {body: [{id: 50, name: S00050, origin: shop-1001, client_order_ref: "1001", picking_ids: [2, 3]}]}}
    result:
      stock_moves: [{day: "2025-11-10", sku: MUG, quantity: -2, references: [shop-1001, "1001", S00050, Return of WH/OUT/1]}]
      next: {list: services}
