# Requests to QuickBooks Online. `kind` is the name of an entity, such as Invoice.
#
# QuickBooks repeats its first answer to a `requestid`, whatever the body. So the id covers the body, and for a document the `revision` of the
# company's settings: a retry after either was corrected is a new request.

extends: quickbooks

operations:
  query:
    method: GET
    path: /query
    query:
      query: >-
        'select * from ' + input.kind + (has(input.where) ? ' where ' + input.where : '') + (has(input.order) ? ' orderby ' + input.order : '')
        + ' maxresults 1000'
      minorversion: "75"
    receives: quickbooks_answer
    result: {rows: "input.kind in body.QueryResponse ? body.QueryResponse[input.kind] : []"}

  # Creates a record, or changes the one whose id it has. With `operation: delete`, deletes it.
  save:
    method: POST
    path: "/{input.kind.lower()}"
    query:
      requestid: "sha256(key + string(input.record) + default(input.revision, '')).substring(0, 50)"
      operation?: input.operation
      minorversion: "75"
    body: input.record
    idempotency: header
    key_kept: 1h                                      # a guess, as Intuit names no time; each step that writes looks for its record first
    receives: quickbooks_answer
    result: {row: "body[input.kind]"}

  read_exchange_rate:
    method: GET
    path: /exchangerate
    query: {sourcecurrencycode: input.currency, asofdate: input.date, minorversion: "75"}
    receives: quickbooks_answer
    result: {rate: body.ExchangeRate.Rate}

  find_marked:
    steps:
      all: {call: query, with: {kind: input.kind, where: input.where}, result: result.rows}
      marked: {result: "steps.all.filter(row, default(row.PrivateNote, '').contains(quickbooks_mark(input.reference)))"}
    result: {rows: steps.marked, is_partial: "size(steps.marked) == 0 && size(steps.all) == 1000"}

  find_account:
    steps:
      row: {result: "find_account_row(table('quickbooks'), input.use, input.request)"}
      name: {result: "steps.row.value != '' ? steps.row.value : '(the row ' + steps.row.name + ')'"}
      found:
        call: query
        cache: 10m
        with: {kind: "'Account'", where: "'FullyQualifiedName = ' + quickbooks_quote(steps.name)"}
        expect: [{that: "size(result.rows) == 1", else: "'QuickBooks has no account named ' + steps.name + ': correct tables/quickbooks.csv'"}]
    result: {value: "steps.found.rows[0].Id"}

  # Returns the members that give a document this currency. They include the rate of the day, so that none is assumed.
  read_currency:
    steps:
      preferences:
        call: query
        cache: 10m
        with: {kind: "'Preferences'"}
        expect:
          - that: "result.rows[0].CurrencyPrefs.HomeCurrency.value == input.currency || result.rows[0].CurrencyPrefs.MultiCurrencyEnabled"
            else: "'the company keeps only ' + result.rows[0].CurrencyPrefs.HomeCurrency.value + ': turn on multicurrency for ' + input.currency"
        result: "result.rows[0]"
      exchange:
        when: "steps.preferences.CurrencyPrefs.HomeCurrency.value != input.currency && has(input.date)"
        call: read_exchange_rate
        with: {currency: input.currency, date: input.date}
        expect: [{that: "result.rate > 0", else: "'QuickBooks has no exchange rate for ' + input.currency + ' on ' + input.date"}]
    result:
      CurrencyRef: {value: input.currency}
      ExchangeRate?: steps.exchange.rate

  read_setup:
    steps:
      company: {call: query, cache: 10m, with: {kind: "'CompanyInfo'"}, result: "result.rows[0]"}
      preferences: {call: query, cache: 10m, with: {kind: "'Preferences'"}, result: "result.rows[0]"}
      names: {result: "[quickbooks_setting('item'), quickbooks_setting('shipping_item')]"}
      items:
        call: query
        cache: 10m
        with: {kind: "'Item'", where: "quickbooks_in('FullyQualifiedName', steps.names)"}
        result: "steps.names.map(name, result.rows.filter(row, row.FullyQualifiedName.lower() == name.lower() && row.Type in ['Service', 'NonInventory']))"
      known:
        expect:
          - that: "steps.items.all(rows, size(rows) == 1)"
            else: "'QuickBooks has no service named ' + steps.names[size(steps.items[0]) == 1 ? 1 : 0] + ': correct tables/quickbooks.csv'"
      uses_tax: {result: "default(steps.preferences.TaxPrefs.UsingSalesTax, false)"}
      codes: {when: steps.uses_tax, call: query, cache: 10m, with: {kind: "'TaxCode'"}, result: result.rows}
      rates: {when: "steps.uses_tax && steps.company.Country != 'US'", call: query, cache: 10m, with: {kind: "'TaxRate'"}, result: "index_by(result.rows, 'Id')"}
    result:
      is_us: "steps.company.Country == 'US'"
      revision: "default(steps.preferences.SyncToken, '')"
      uses_tax: steps.uses_tax
      default_code: "default(steps.preferences.TaxPrefs.TaxGroupCodeRef.value, null)"
      has_own_numbers: "default(steps.preferences.SalesFormsPrefs.CustomTxnNumbers, false)"
      applies_credits: "default(steps.preferences.SalesFormsPrefs.AutoApplyCredit, false)"
      item: "steps.items[0][0]"
      shipping_item: "steps.items[1][0]"
      codes: >-
        default(steps.codes, []).map(code, {'id': code.Id, 'name': code.Name, 'rates': steps.rates == null ? []
        : default(code.SalesTaxRateList.TaxRateDetail, []).map(one, {'id': one.TaxRateRef.value,
          'percent': default(steps.rates[one.TaxRateRef.value][0].RateValue, 0)})})

  find_document:
    steps:
      found:
        call: query
        with: {kind: input.kind, where: "'Id = ' + quickbooks_quote(input.id)"}
        expect:
          - that: "size(result.rows) == 1"
            else: >-
              'QuickBooks has no ' + (input.kind == 'Invoice' ? 'invoice' : 'credit memo') + ' with the id ' + input.id
              + '. Its audit log says who deleted it; a voided one would count as cancelled'
    result: "steps.found.rows[0]"

  save_booking:
    idempotency: none
    steps:
      currency: {call: read_currency, with: {currency: input.request.total.currency, date: input.request.date}}
      created:
        call: save
        with:
          kind: input.kind
          revision?: input.revision
          record: "merge(merge(steps.currency, {'TxnDate': input.request.date, 'PrivateNote': quickbooks_mark(input.request.reference)}), input.record)"
    result: steps.created.row

  # Creates an invoice or a credit memo of these `lines` and further `members`, and returns its booking.
  save_document:
    idempotency: none
    steps:
      setup: {call: read_setup}
      is_invoice: {result: "input.request.kind == 'invoice'"}
      tax: {result: "default(input.request.tax, null)"}
      place: {result: "steps.setup.is_us && input.place.country == '' ? {'country': 'US'} : input.place"}
      lines: {result: "quickbooks_code_lines(steps.setup, steps.place, input.lines)"}
      taxed: {result: "steps.lines.filter(line, line.code == 'TAX')"}
      code:
        when: "size(steps.taxed) > 0"
        result: "coalesce(input.code, quickbooks_tax_code(steps.setup, steps.place, default(steps.taxed[0].tax_rate, 0)), null)"
      uncoded: {when: steps.setup.uses_tax, result: "default(steps.lines.filter(line, line.code == null)[0], null)"}
      possible:
        expect:
          - that: "steps.is_invoice || !steps.setup.applies_credits"
            else: "'QuickBooks would apply the credit to the oldest invoice: turn off \"Automatically apply credits\" in its advanced settings'"
          - that: "!steps.taxed.exists(line, has(line.country))"
            else: "'in the US, QuickBooks takes the sales tax of one address for a document, so it cannot book a summary with tax: turn daily_summary off'"
          - that: "steps.setup.uses_tax || default(steps.tax, 0) == 0"
            else: "'there is tax of ' + steps.tax + ', but the company has not set up tax'"
          - that: "size(steps.taxed) == 0 || steps.code != null || default(steps.tax, 0) == 0"
            else: "'the company has no default tax code: name one in tables/quickbooks_taxes.csv, with the country ' + steps.place.country + ' and the rate *'"
          - that: "steps.uncoded == null || steps.tax != null || !is_taxed_as_at_home(quickbooks_tax_rows(steps.setup), steps.place)"
            else: "'the order has no tax, and the service that tables/quickbooks.csv names has no tax code'"
          - that: steps.uncoded == null
            else: >-
              describe_missing_tax('tables/quickbooks_taxes.csv', quickbooks_tax_rows(steps.setup), quickbooks_place(steps.uncoded, steps.place),
              default(steps.uncoded.tax_rate, 0)) + ', or names no tax code that exists'
      taxing: {result: "quickbooks_taxing(steps.setup, steps.lines, steps.tax, steps.code)"}
      record:
        result:
          CustomerRef: {value: "default(input.request.target.customer_id, input.request.customer_id)"}
          DocNumber?: "!steps.setup.has_own_numbers ? null : steps.is_invoice ? 'AUTO_GENERATE' : quickbooks_short(input.request.reference)"
          Line: "steps.lines.map(line, quickbooks_line(line))"
      row:
        call: save_booking
        with:
          kind: quickbooks_entity(input.request.kind)
          request: input.request
          revision: steps.setup.revision
          record: "merge(merge(steps.record, steps.taxing), input.members)"
      hint: {result: "steps.row.transformMap(name, value, name in ['Id', 'DocNumber', 'CurrencyRef', 'Balance'], value)"}
      invoice:
        when: steps.is_invoice
        result: "merge(quickbooks_invoice(steps.setup, steps.row, 0), {'hint': merge(steps.hint, {'CustomerRef': steps.record.CustomerRef})})"
    result: "merge(quickbooks_booking(steps.row, input.request, []), {'invoice': steps.invoice, 'details': quickbooks_rate_details(steps.taxing, steps.row)})"
