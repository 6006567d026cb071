# What Tryton must have: `syncline connectors check tryton`.

extends: tryton

checks:
  company:
    call: get
    with: {model: "'res.user'", method: "'get_preferences'", arguments: {context_only: "true"}}
    expect:
      - that: "default(result.value.company, 0) == tryton_company()"
        else: "'the user works for the company with the id ' + string(default(result.value.company, 'none')) + ', not ' + string(tryton_company())"
    fix: Set the user's current company under Administration, Users, or correct `company` in tables/tryton.csv.

  currency of the books:
    when: "company_currency() != null"
    call: read_company
    expect: [{that: "result.currency == default(company_currency(), '')", else: "'the books are kept in ' + result.currency"}]
    fix: Correct `currency` in company.yaml, or `company` in tables/tryton.csv.

  password:
    call: get_date_by_rpc
    expect: [{that: result.accepted, else: "'Tryton does not accept TRYTON_USER and TRYTON_PASSWORD'"}]
    fix: Set the password of the key's user under Administration, Users.

  module sale:
    call: find
    with: {model: "'ir.module'", domain: "[['name', '=', 'sale'], ['state', '=', 'activated']]", fields: "'name'"}
    expect: [{that: "size(result.rows) == 1", else: "'the module sale is not activated'"}]
    fix: Install trytond_sale, and activate it under Administration, Modules.

  groups:
    each: "['account.group_account', 'sale.group_sale', 'sale.group_sale_admin', 'stock.group_stock', 'stock.group_stock_force_assignment']"
    call: find_membership
    with: {group: item}
    expect: [{that: result.member, else: "'the user is not in the group ' + result.name"}]
    fix: Add the group to the user under Administration, Users, Access Permissions.

  accounts:
    each: "table('tryton').filter(row, row.name.matches('^(bank|clearing|fees)_account') || row.name == 'gift_card_account' && has(row.value))"
    call: find
    with: {model: "'account.account'", domain: "tryton_account_domain([default(item.value, '')])", fields: "'party_required'"}
    expect:
      - {that: "size(result.rows) == 1", else: "item.name + ': there is not exactly one open account with the code ' + default(item.value, '')"}
      - {that: "result.rows.all(row, !tryton_is_set(row.party_required))", else: "item.name + ': the account requires a party'"}
    fix: Create it under Financial, Configuration, General Account, Accounts, or correct tables/tryton.csv.

  journal for payments:
    call: find
    with: {model: "'account.journal'", domain: "[['code', '=', lookup('tryton', 'journal', 'value')]]", fields: "'id'"}
    expect: [{that: "size(result.rows) == 1", else: "'there is not exactly one journal with the code ' + lookup('tryton', 'journal', 'value')"}]
    fix: Create it under Financial, Configuration, Journals, or correct tables/tryton.csv.

  journal for invoices:
    call: find
    with: {model: "'account.journal'", domain: "[['type', '=', 'revenue']]", fields: "'id'"}
    expect: [{that: "size(result.rows) > 0", else: "'there is no journal of the type Revenue'"}]
    fix: Create one under Financial, Configuration, Journals.

  default accounts:
    call: read_defaults
    expect:
      - {that: "result.default_account_receivable != null", else: "'there is no default account receivable'"}
      - {that: "result.default_category_account_revenue != null", else: "'there is no default account revenue, which lines without a product need'"}
    fix: Set them under Financial, Configuration, Configuration.

  taxes:
    each: "table('tryton_taxes')"
    call: find
    with: {model: "'account.tax'", domain: "tryton_tax_domain([item.code])", fields: "'rate childs.rate'"}
    expect:
      - that: "item.rate != '*' && size(result.rows.filter(tax, tryton_has_rate(tax, dec(item.rate)))) == 1"
        else: "'there is not exactly one sales tax named ' + item.code + ' with the rate ' + item.rate + ' %'"
    fix: Create it under Financial, Configuration, Taxes, or correct tables/tryton_taxes.csv.

  open period:
    call: find
    with: {model: "'account.period'", domain: tryton_period_domain(date(now)), fields: "'id'"}
    expect: [{that: "size(result.rows) > 0", else: "'no period is open for today'"}]
    fix: Create the fiscal year, with its invoice sequences and its periods, under Financial, Configuration, Fiscal Years.

  other currencies:
    call: find_exchange_settings
    expect:
      - {that: "size(result.rated) <= 1 || result.complete", else: "'there is no journal or no account for exchange differences'"}
      - {that: "size(result.rated) == 0 || result.own in result.rated", else: "'the currency of the company, ' + result.own + ', has no rate'"}
    fix: Set the journal and both accounts for currency exchange under Financial, Configuration, Configuration, and rates under Currencies.

  countries:
    call: find
    with: {model: "'country.country'", domain: "[]", fields: "'code'", limit: "1"}
    expect: [{that: "size(result.rows) > 0", else: "'there are no countries, which addresses need'"}]
    fix: Run trytond_import_countries on the server.

  warehouse:
    call: find
    with: {model: "'stock.location'", domain: tryton_warehouse_domain(), fields: "'code'"}
    expect: [{that: "size(result.rows) == 1", else: "string(size(result.rows)) + ' warehouses fit, not one'"}]
    fix: Put the code of the warehouse that ships the orders into tables/tryton.csv.

  products:
    call: find
    with: {model: "'product.product'", domain: "[['salable', '=', true], ['account_category', '=', null]]", fields: "'rec_name'", limit: "10"}
    expect: [{that: "size(result.rows) == 0", else: "'these have no account category: ' + result.rows.map(row, row.rec_name).join(', ')"}]
    fix: Give each product that is sold an account category, and the shop's SKU as its code.

operations:
  # A new customer is not created, so their order is planned as one of the company itself.
  stand_in_for_ensure_customer:
    steps:
      company: {call: read, with: {model: "'company.company'", id: tryton_company(), fields: "'party.id'"}}
    result: {id: string(steps.company.party.id)}

  get_date_by_rpc:
    method: POST
    path: /rpc/
    auth: {scheme: basic, username: {ref: "env:TRYTON_USER"}, password: {ref: "env:TRYTON_PASSWORD"}}
    body: {id: "1", method: "'model.ir.date.today'", params: "[{}]"}
    idempotency: read
    receives: {"id, result": any}
    outcomes:
      - {when: "status in [401, 429] || status == 200 && has(body.id)", is: ok, result: {accepted: "status == 200 && 'result' in body"}}

  find_membership:
    steps:
      user: {call: get, with: {model: "'res.user'", method: "'get_preferences'", arguments: {context_only: "true"}}}
      id: {call: get, with: {model: "'ir.model.data'", method: "'get_id'", arguments: {module: input.group}}}
      group: {call: read, with: {model: "'res.group'", id: steps.id.value, fields: "'name'"}}
    result: {name: steps.group.name, member: "steps.id.value in steps.user.value.groups || tryton_is_set(steps.user.value.administrator)"}

  find_exchange_settings:
    steps:
      company: {call: read_company}
      rated: {call: find, with: {model: "'currency.currency'", domain: "[['rates', '!=', null]]", fields: "'code'"}}
      settings:
        call: read
        with:
          model: "'account.configuration'"
          id: "1"
          fields: "'currency_exchange_journal currency_exchange_debit_account currency_exchange_credit_account'"
    result:
      own: steps.company.currency
      rated: steps.rated.rows.map(row, row.code)
      complete: "keys(steps.settings).all(name, steps.settings[name] != null)"
