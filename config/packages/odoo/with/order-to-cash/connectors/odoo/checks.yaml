# What the database must have. `syncline connectors check odoo` reads it, and changes nothing.

extends: odoo

checks:
  apps and version:
    each: >-
      [['account.payment', odoo_names().memo], ['sale.order.line', odoo_names().sale_taxes], ['stock.picking', 'sale_id'],
       ['stock.move', odoo_version() < 17 ? 'quantity_done' : 'picked']]
    call: ask
    with: {model: "item[0]", method: "'fields_get'", arguments: {allfields: "[item[1]]", attributes: "['type']"}}
    expect: [{that: "item[1] in result.answer", else: "item[0] + ' has no field ' + item[1] + ', which it has in Odoo ' + string(odoo_version())"}]
    fix: >-
      Install the apps Sales, Invoicing and Inventory. For Odoo 16 to 18, use the system odoo16, and write the version into tables/odoo_version.csv.

  rights:
    each: "['res.partner', 'account.move', 'account.payment', 'account.partial.reconcile', 'sale.order', 'stock.picking']"
    call: ask
    with: >-
      merge({'model': item}, odoo_version() < 18 ? {'method': 'check_access_rights', 'arguments': {'operation': 'create', 'raise_exception': false}}
      : {'method': 'has_access', 'ids': [], 'arguments': {'operation': 'create'}})
    expect: [{that: result.answer == true, else: "'the user may not create records of ' + item"}]
    fix: >-
      Under Settings, Users, give the key's user these rights. Sales: all documents. Accounting: invoicing. Inventory: user. Contact: creation.

  one company:
    call: search
    with: {model: "'account.journal'", domain: "[['type', '=', 'sale']]", fields: "['company_id']"}
    expect:
      - {that: size(result.rows) > 0, else: "'there is no sales journal'"}
      - that: "size(distinct(result.rows.map(row, row.company_id[0]))) <= 1"
        else: "'the user works for ' + distinct(result.rows.map(row, row.company_id[1])).join(', ')"
    fix: >-
      Choose a fiscal localization under Invoicing, Configuration, Settings. Under Settings, Users, allow the key's user only one company,
      or give this system the setting `company_id` in company.yaml.

  currency of the books:
    when: "company_currency() != null"
    call: search
    with: {model: "'res.currency'", domain: "[]", fields: "['name', 'is_current_company_currency']"}
    expect:
      - that: "result.rows.filter(row, row.is_current_company_currency)[0].name == default(company_currency(), '')"
        else: "'the books are kept in ' + result.rows.filter(row, row.is_current_company_currency)[0].name"
    fix: Correct `currency` in company.yaml, or this system's setting `company_id`.

  taxes:
    each: "table('odoo_taxes')"
    call: find_taxes
    with: {rows: "[item]"}
    fix: >-
      Write the tax's English name into tables/odoo_taxes.csv, or create a tax that is not included in prices under Invoicing, Configuration, Taxes.

  accounts:
    each: "table('odoo').map(row, row.name.endsWith('_account') && has(row.value), row.value) + table('odoo_taxes').filter(row, has(row.account)).map(row, row.account)"
    call: find_accounts
    with: {codes: "[item]"}
    fix: Write a code from Invoicing, Configuration, Chart of Accounts into tables/odoo.csv (fees_account) or tables/odoo_taxes.csv (account).

  bank journal:
    each: "['inbound', 'outbound']"
    call: find_method
    with: {account: "'bank'", type: item}
    fix: >-
      Write the journal's short code into tables/odoo.csv. Under Invoicing, Configuration, Journals, give its manual incoming and outgoing
      payments an outstanding account: the bank account itself, or Outstanding Receipts and Payments if you also import statements into Odoo.
      The Community edition shows that column only to the group Show Full Accounting Features (Settings, Groups, in developer mode).

  clearing journal:
    each: "odoo_money_journals('clearing')"
    call: search
    with:
      model: "'account.payment.method.line'"
      domain: "[['journal_id.code', '=', item.value], ['journal_id.active', '=', true], ['code', '=', 'manual']]"
      fields: "['payment_type', 'payment_account_id']"
    expect:
      - that: "size(distinct(result.rows.map(row, row.payment_type))) == 2"
        else: "'there is no journal ' + item.value + ' with manual incoming and outgoing payments'"
      - that: "result.rows.all(row, odoo_id(row.payment_account_id) != null && row.payment_account_id == result.rows[0].payment_account_id)"
        else: "'its incoming and outgoing payments do not have one outstanding account'"
    fix: >-
      Under Invoicing, Configuration, Journals, create a journal of the type Bank with the short code in tables/odoo.csv, and make its own
      account the outstanding account of its manual incoming and outgoing payments, as for the bank.

  account for the balances of subscribers:
    when: "size(systems_of('subscription')) > 0 && system_for('receivables') == system_name()"
    each: "['inbound', 'outbound']"
    call: find_balance_method
    with: {type: item}
    fix: >-
      A billing system's customer balances are booked as gift cards are. In tables/odoo.csv, write the code of a liability account as
      gift_card_account, and as gift_card_journal the short code of a bank journal whose manual payments have that outstanding account.

  services for lines without a product:
    each: "['shipping_product', 'other_product'].map(name, odoo_setting(name))"
    call: search
    with: {model: "'product.product'", domain: "[['default_code', '=', item], ['type', '=', 'service']]", fields: "['id']"}
    expect: [{that: size(result.rows) == 1, else: "'there is no service with the internal reference ' + item + ', or there are several'"}]
    fix: Create a product of the type Service under Sales, Products, or write the internal reference of yours into tables/odoo.csv.

  exchange rates and price lists:
    call: find_unusable_currencies
    expect:
      - {that: size(result.no_rate) == 0, else: "'there is no exchange rate for ' + result.no_rate.join(', ')"}
      - {that: size(result.no_list) == 0, else: "'there is no price list in ' + result.no_list.join(', ')"}
    fix: >-
      Each foreign currency that you sell in needs a rate (Invoicing, Configuration, Currencies) and a price list, which may be empty (Sales,
      Products, Pricelists, after enabling them in the settings). Deactivate a currency that you do not use.

operations:
  # A new customer is not created, so their order is planned as one of the company itself.
  stand_in_for_ensure_customer:
    steps:
      company:
        call: search
        with: {model: "'res.company'", domain: "company_id() == 0 ? [] : [['id', '=', company_id()]]", fields: "['partner_id']", limit: 1}
    result: {id: "string(steps.company.rows[0].partner_id[0])"}

  find_balance_method:
    steps:
      code: {result: "default(lookup('odoo', 'gift_card_account', 'value'), '')"}
      named: {expect: [{that: "steps.code != ''", else: "'tables/odoo.csv has no gift_card_account'"}]}
      accounts: {call: find_accounts, with: {codes: "[steps.code]"}}
      method:
        call: find_method
        with: {account: "'gift_card'", type: input.type}
        expect:
          - that: "result.account == steps.accounts[steps.code][0].id"
            else: "'the ' + input.type + ' payments of the gift_card_journal are not booked on the gift_card_account ' + steps.code"
    result: steps.method

  find_unusable_currencies:
    steps:
      foreign:
        call: search
        with: {model: "'res.currency'", domain: "[]", fields: "['name', 'is_current_company_currency', 'date']"}
        result: "result.rows.filter(row, !row.is_current_company_currency)"
      listed:
        call: search
        with: {model: "'product.pricelist'", domain: "[]", fields: "['currency_id']"}
        result: "result.rows.map(row, row.currency_id[0])"
    result:
      no_rate: "steps.foreign.filter(row, or_null(row.date) == null).map(row, row.name)"
      no_list: "steps.foreign.filter(row, !(row.id in steps.listed)).map(row, row.name)"
