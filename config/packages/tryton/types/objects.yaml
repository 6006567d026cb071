# The objects that the system sends, with the members that we read.
# The fields are those of the models of a real Tryton 8.2; `credit_limit_amount` comes with the module account_credit_limit. A related object
# is its id unless its fields are asked for, and `search_read` has it under its name with a dot.

objects:
  tryton_models:
    account.account: tryton_account
    account.configuration: tryton_account_configuration
    account.invoice: tryton_invoice
    account.invoice.deferred: tryton_invoice_deferred
    account.invoice.line: tryton_invoice_line
    account.invoice.payment.mean: tryton_invoice_payment_mean
    account.invoice.payment_term: tryton_invoice_payment_term
    account.journal: tryton_journal
    account.move: tryton_move
    account.move.line: tryton_move_line
    account.payment: tryton_payment
    account.period: tryton_period
    account.tax: tryton_tax
    account.tax.rule.line: tryton_tax_rule_line
    bank: tryton_bank
    bank.account: tryton_bank_account
    company.company: tryton_company
    company.employee: tryton_company_employee
    country.country: tryton_country
    currency.currency: tryton_currency
    ir.action.wizard: tryton_ir_action_wizard
    ir.model.field: tryton_ir_model_field
    ir.module: tryton_ir_module
    ir.note: map
    party.address: tryton_party_address
    party.category: tryton_party_category
    party.party: tryton_party
    product.category: tryton_product_category
    product.product: tryton_product
    product.template: tryton_product_template
    product.uom: tryton_product_uom
    purchase.purchase: tryton_purchase
    res.group: tryton_res_group
    sale.line: tryton_sale_line
    sale.sale: tryton_sale
    stock.location: tryton_stock_location
    stock.move: tryton_stock_move
    stock.shipment.out: tryton_stock_shipment_out
    stock.shipment.out.return: tryton_stock_shipment_out_return
  tryton_account:
    code, name, rec_name: text
    id: number
    party_required: bool
    balance, credit, debit: tryton_decimal
    replaced_by: any
    type: {expense: bool, receivable: bool}
  tryton_account_configuration:
    currency_exchange_credit_account, currency_exchange_debit_account, currency_exchange_journal: any
    default_account_payable, default_account_receivable, default_category_account_expense: any
    default_category_account_revenue, default_customer_tax_rule: any
    deferred_account_revenue: tryton_account
  tryton_invoice:
    description, number, reference, sale_exception_state: text
    id: number
    account, accounting_date, invoice_address, party_tax_identifier: any
    amount_to_pay, tax_amount, total_amount, untaxed_amount: tryton_decimal
    cancel_move, cancel_move., move: tryton_move
    company: tryton_company
    currency, currency.: tryton_currency
    invoice_date, reconciled, write_date: tryton_time
    journal: tryton_journal
    line_lines, lines: [tryton_invoice_line]
    lines_to_pay, payment_lines, reconciliation_lines: [tryton_move_line]
    origin_invoices: [tryton_invoice]
    party, party.: tryton_party
    payment_term: tryton_invoice_payment_term
    sales: [tryton_sale]
    taxes: [{account: any, amount: tryton_decimal, base: tryton_decimal, description: text, tax: tryton_tax}]
    state: draft | validated | posted | paid | cancelled
    type: out | in
  tryton_invoice_deferred:
    id: number
    amount: tryton_decimal
    currency: tryton_currency
    invoice_line: tryton_invoice_line
    moves: [tryton_move]
    state: draft | running | closed
  tryton_invoice_line:
    description, origin: text
    id, quantity: number
    account, account.: tryton_account
    amount: tryton_decimal
    create_date: tryton_time
    invoice, invoice.: tryton_invoice
    origin.: {create_date: tryton_time}
    party, unit: any
    product, product.: tryton_product
    taxes: [tryton_tax]
  tryton_invoice_payment_mean: {id: number, instrument: text, invoice: any}
  tryton_invoice_payment_term: {id: number}
  tryton_journal: {code: text, id: number}
  tryton_move:
    description, number, origin: text
    id: number
    company: tryton_company
    date: tryton_time
    journal: tryton_journal
    lines: [tryton_move_line]
    state: draft | posted
  tryton_move_line:
    description: text
    id: number
    payment_blocked: bool
    account: tryton_account
    amount, reconciliation: any
    amount_second_currency, credit, debit: tryton_decimal
    currency, second_currency: tryton_currency
    invoice_payment: tryton_invoice
    invoice_payments: [tryton_invoice]
    journal: tryton_journal
    maturity_date: tryton_time
    move: tryton_move
    party: tryton_party
    payments: [tryton_payment]
    reconciliations_delegated: [{lines: [tryton_move_line]}]
    tax_lines: [{tax: any}]
  tryton_payment:
    id: number
    sepa_payable_bank_account_number: tryton_bank_account_number
    state: draft | submitted | approved | processing | succeeded | failed
  tryton_period:
    id: number
    company: tryton_company
    end_date, start_date: tryton_time
  tryton_tax:
    name: text
    id: number
    childs: [tryton_tax]
    credit_note_account, group, invoice_account: any
    parent: tryton_tax
    rate: tryton_decimal
    type: percentage | fixed | none
  tryton_tax_rule_line:
    keep_origin: bool
    group, origin_tax, tax: any
  tryton_bank: {id: number}
  tryton_bank_account:
    id: number
    active: bool
    numbers: [tryton_bank_account_number]
    owners: list
  tryton_company: {currency: tryton_currency, party: tryton_party, timezone: text}
  tryton_company_employee: {party: any}
  tryton_country: {code: text, id: number}
  tryton_currency:
    code: text
    digits, id: number
    rate: tryton_decimal
  tryton_ir_action_wizard: {groups: list, model: text}
  tryton_ir_model_field: {name: text}
  tryton_ir_module: {name: account_invoice_defer | account_rule | ...}
  tryton_party_address:
    city, party_name, postal_code, street: text
    id: number
    active, delivery, invoice: bool
    country: tryton_country
    last_modified_at: tryton_time
  tryton_party_category: {id: number, name: text}
  tryton_party:
    __name__, _timestamp, code, email, name: text
    id: number
    active: bool
    account_payable, account_receivable, customer_payment_term, replaced_by, supplier_payment_term, tax_identifier: any
    addresses: [tryton_party_address]
    bank_accounts: [tryton_bank_account]
    categories: [tryton_party_category]
    contact_mechanisms: [tryton_party_contact_mechanism]
    credit_limit_amount, receivable: tryton_decimal
    currency: tryton_currency
    customer_tax_rule: {id: number, name: text}
    identifiers: [tryton_party_identifier]
    last_modified_at: tryton_time
  tryton_product_category:
    name: text
    id: number
    account_parent: bool
    account_expense: any
    account_revenue: tryton_account
    customer_taxes_used: [tryton_tax]
    parent, parent.: tryton_product_category
    write_date: tryton_time
  tryton_product:
    code, description, name, rec_name: text
    id, quantity: number
    active: bool
    account_category, account_category.: tryton_product_category
    default_uom, sale_uom: any
    last_modified_at: tryton_time
    list_price: tryton_decimal
    list_prices: [tryton_product_list_price]
    template, template.: tryton_product_template
    type: goods | assets | service
  tryton_product_template:
    name: text
    id: number
    active, salable: bool
    account_category: tryton_product_category
    default_uom: tryton_product_uom
    last_modified_at, write_date: tryton_time
    list_price: tryton_decimal
    list_prices: [tryton_product_list_price]
    products: list
    type: goods | assets | service
  tryton_product_uom: {factor: number, id: number, symbol: text}
  tryton_purchase:
    currency: tryton_currency
    invoice_party, party: any
    invoices: [tryton_invoice]
    line_lines: [tryton_purchase_line]
  tryton_res_group: {name: text}
  tryton_sale_line:
    description: text
    id, quantity: number
    moves: [tryton_stock_move]
    product: any
    taxes: list
  tryton_sale:
    description, number, origin, reference: text
    id: number
    to_invoice, to_ship: bool
    currency: tryton_currency
    invoice_address: tryton_party_address
    invoice_party, shipment_address: any
    invoices: [tryton_invoice]
    line_lines: [tryton_sale_line]
    moves: [tryton_stock_move]
    party: tryton_party
    sale_date: tryton_time
    shipments: [tryton_stock_shipment_out]
    tax_amount, total_amount, untaxed_amount: tryton_decimal
    invoice_state: none | pending | awaiting payment | partially paid | paid | exception
    shipment_state: none | waiting | partially shipped | sent | exception
    state: draft | quotation | confirmed | processing | done | cancelled
  tryton_stock_location:
    id: number
    input_location, storage_location: any
    type: supplier | customer | lost_found | warehouse | storage | production | drop | rental | view
  tryton_stock_move:
    origin, shipment: text
    id, internal_quantity, quantity: number
    create_date, effective_date, write_date: tryton_time
    currency, unit_price: any
    from_location, to_location: tryton_stock_location
    product, product.: tryton_product
    sale: tryton_sale
    unit: tryton_product_uom
    sale_exception_state: ignored | recreated
    state: staging | draft | assigned | done | cancelled
  tryton_stock_shipment_out:
    number, reference: text
    id: number
    customer, delivery_address, warehouse_output, warehouse_storage: any
    effective_date: tryton_time
    warehouse: tryton_stock_location
    state: draft | waiting | assigned | picked | packed | shipped | done | cancelled
  tryton_stock_shipment_out_return:
    number, reference: text
    id: number
    state: draft | received | done | cancelled
  tryton_decimal: {decimal: text}
  tryton_time:
    day, hour, microsecond, minute, month, second, year: number
  tryton_bank_account_number: {active: bool, id: number, number: text}
  tryton_party_contact_mechanism:
    name, value: text
    id: number
    active: bool
    last_modified_at: tryton_time
    comment: Contact person | ...
    type: phone | mobile | fax | email | website | skype | sip | irc | jabber | other
  tryton_party_identifier:
    code, code_compact: text
    id: number
    active: bool
    last_modified_at: tryton_time
    type: eu_vat | ...
  tryton_product_list_price: {last_modified_at: tryton_time}
  tryton_purchase_line:
    id, quantity: number
    invoice_lines: [tryton_invoice_line]
    moves: [tryton_stock_move]
    product: tryton_product
    unit: tryton_product_uom
    unit_price: tryton_decimal

  # The answers of the methods that `get` calls.
  tryton_methods: {get_preferences: tryton_user}
  tryton_user: {company: number, groups: [number], administrator: any}
