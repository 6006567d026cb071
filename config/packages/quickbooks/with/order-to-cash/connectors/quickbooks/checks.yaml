# What the company must have.

extends: quickbooks

checks:
  services:
    call: read_setup
    fix: Add the service under Sales, Products and services, or correct tables/quickbooks.csv.

  credits are not applied automatically:
    call: query
    with: {kind: "'Preferences'"}
    expect: [{that: "!default(result.rows[0].SalesFormsPrefs.AutoApplyCredit, false)", else: "'credit memos would go to the oldest open invoice'"}]
    fix: Turn off "Automatically apply credits" under Settings, Account and settings, Advanced, Automation.

  currency of the books:
    when: "company_currency() != null"
    call: query
    with: {kind: "'Preferences'"}
    expect:
      - that: "result.rows[0].CurrencyPrefs.HomeCurrency.value == default(company_currency(), '')"
        else: "'the books are kept in ' + result.rows[0].CurrencyPrefs.HomeCurrency.value"
    fix: Correct `currency` in company.yaml, or connect the right company.

  accounts:
    each: "table('quickbooks').filter(row, row.name.matches('^(bank|clearing|fees)(_|$)'))"
    call: query
    with: {kind: "'Account'", where: "'FullyQualifiedName = ' + quickbooks_quote(item.value)"}
    expect:
      - that: "result.rows.exists(row, item.name.startsWith('fees') ? row.Classification == 'Expense' : row.AccountType == 'Bank')"
        else: "'there is no ' + (item.name.startsWith('fees') ? 'expense' : 'bank') + ' account named ' + item.value + ' for ' + item.name"
    fix: Add it under Settings, Chart of accounts, or correct tables/quickbooks.csv. A subaccount is written Parent:Name.

  tax codes:
    call: read_setup
    expect:
      - that: "!result.uses_tax || size(quickbooks_unknown_codes(result)) == 0"
        else: >-
          'there is no tax code ' + quickbooks_unknown_codes(result).map(row, row.code + ' of ' + row.rate + ' %').join(', no ')
          + '. There are: ' + result.codes.map(code, code.name).join(', ')
      - that: "!result.uses_tax || !result.is_us || quickbooks_tax_code(result, {'country': 'US'}, 0) != null"
        else: "'the company has no default tax code, and the table no row with the country US and the rate *'"
    fix: >-
      Correct tables/quickbooks_taxes.csv, whose rows are those of the UK. A US company uses only the rows that name a country, and its
      default tax code otherwise.
