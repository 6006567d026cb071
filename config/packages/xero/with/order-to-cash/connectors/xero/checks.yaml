# What the organisation must have.

extends: xero

checks:
  revenue accounts:
    each: "['sales', 'shipping']"
    call: search
    with: {kind: "'Accounts'"}
    expect:
      - that: "result.rows.exists(row, default(row.Code, '') == xero_setting(item) && row.Status == 'ACTIVE' && row.Class == 'REVENUE')"
        else: "'there is no revenue account with the code ' + xero_setting(item) + ' for ' + item"
    fix: Look up its code under Accounting, Chart of accounts, and correct tables/xero.csv.

  bank accounts:
    each: "table('xero').filter(row, row.name.matches('^(bank|clearing)(_|$)'))"
    call: search
    with: {kind: "'Accounts'", where: "'Type==\"BANK\"'"}
    expect:
      - that: "result.rows.exists(row, default(row.Code, '') == item.value && row.Status == 'ACTIVE')"
        else: "'there is no bank account with the code ' + item.value + ' for ' + item.name"
    fix: Add it under Accounting, Bank accounts, and give it this code in the chart of accounts; or correct tables/xero.csv.

  account for fees:
    call: search
    with: {kind: "'Accounts'"}
    expect:
      - that: "result.rows.exists(row, default(row.Code, '') == xero_setting('fees') && row.Status == 'ACTIVE' && row.Class == 'EXPENSE')"
        else: "'there is no expense account with the code ' + xero_setting('fees')"
    fix: Look up its code under Accounting, Chart of accounts, and correct tables/xero.csv.

  account for the balances of subscribers:
    when: "size(systems_of('subscription')) > 0 && system_for('receivables') == system_name()"
    call: search
    with: {kind: "'Accounts'"}
    expect:
      - {that: "xero_account('gift_card', {}).value != ''", else: "'tables/xero.csv has no gift_card_account'"}
      - that: >-
          result.rows.exists(row, default(row.Code, '') == xero_account('gift_card', {}).value && row.Status == 'ACTIVE'
          && (row.Type == 'BANK' || default(row.EnablePaymentsToAccount, false)))
        else: "'there is no account with the code ' + xero_account('gift_card', {}).value + ' for gift_card_account to which payments are enabled'"
    fix: >-
      A billing system's customer balances are booked as gift cards are. Add a liability account under Accounting, Chart of accounts, enable
      payments to it, and write its code into tables/xero.csv as gift_card_account.

  tax rates:
    each: "table('xero_taxes')"
    call: search
    with: {kind: "'TaxRates'"}
    expect:
      - that: >-
          result.rows.exists(row, row.TaxType == item.code && row.Status == 'ACTIVE' && row.CanApplyToRevenue
          && (item.rate == '*' || row.EffectiveRate == dec(item.rate)))
        else: >-
          'there is no tax type ' + item.code + ' of ' + item.rate + ' % for sales. There are: ' + result.rows.map(row,
          row.Status == 'ACTIVE' && row.CanApplyToRevenue, '%s (%s, %s)'.format([row.TaxType, row.Name, row.EffectiveRate])).join(', ')
    fix: >-
      Correct tables/xero_taxes.csv, whose rows are those of the UK, or add the rate in Xero's tax settings. The rate * stands for any rate,
      as sales taxes in the US need it.

  currency of the books:
    when: "company_currency() != null"
    call: read_currency
    expect:
      - that: "result.currency == default(company_currency(), '')"
        else: "'the books are kept in ' + result.currency"
    fix: Correct `currency` in company.yaml, or connect the right organisation.

  permissions:
    each: "['Contacts', 'Invoices', 'CreditNotes', 'Payments', 'BankTransactions']"
    call: search
    with: {kind: item, page: 1, page_size: 1}
    fix: >-
      Give the app the scopes accounting.contacts, accounting.invoices, accounting.payments, accounting.banktransactions and
      accounting.settings.read, and authorise it again.
