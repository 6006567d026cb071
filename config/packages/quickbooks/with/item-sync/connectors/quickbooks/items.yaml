# Products and services as items, without categories and bundles. Prices are in the company's home currency.
#
# Names are unique in QuickBooks. A new item is of the type Non-inventory. One that is deleted elsewhere becomes inactive here.
#
# Names are validated against python-quickbooks, which is not Intuit's (tests/systems/described/test_sync.py). Not checked: a real company,
# and the queries, which are from its documentation.

extends: quickbooks

checks:
  income account: {call: find_income_account, fix: Correct tables/quickbooks_items.csv.}

  currency of prices:
    when: sync_prices()
    call: read_home_currency
    expect: [{that: "result.currency == item_currency()", else: "'the company keeps its prices in ' + result.currency"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: search_records, with: {kind: "'Item'", id: input.id}}
    result: {record: "default(steps.found.rows.map(row, quickbooks_to_item(row))[0], null)"}

  scan_items:
    steps:
      page: {call: search_records, with: {kind: "'Item'", cursor?: input.cursor}}
    result: {records: "steps.page.rows.filter(row, !(row.Type in ['Category', 'Group'])).map(row, quickbooks_to_item(row))", next: steps.page.next}

  add_item:
    input: item_change
    steps:
      account: {call: find_income_account}
      created:
        call: create_record
        with:
          kind: "'Item'"
          record: "quickbooks_item({'Type': 'NonInventory', 'IncomeAccountRef': {'value': steps.account.id}}, input)"
          unique: "'Sku = ' + quickbooks_text(input.sku)"
    result: {id: steps.created.row.Id, record: quickbooks_to_item(steps.created.row)}

  change_item:
    input: item_change
    steps:
      found: {call: read_for_change, with: {kind: "'Item'", id: input.id, revision?: input.revision}}
      written: {call: replace_record, with: {kind: "'Item'", record: "quickbooks_item(steps.found.row, input)"}}
    result: {id: input.id, record: quickbooks_to_item(steps.written.row)}

  find_income_account:
    method: GET
    path: /query
    query:
      query: "'select * from Account where FullyQualifiedName = ' + quickbooks_text(lookup('quickbooks_items', 'income_account', 'value'))"
      minorversion: "75"
    receives: quickbooks_answer
    outcomes:
      - {when: "status == 200 && body.QueryResponse == {}", is: failed, detail: "'QuickBooks has no account with the name in tables/quickbooks_items.csv'"}
    result: {id: "body.QueryResponse.Account[0].Id"}

  read_home_currency:
    method: GET
    path: /preferences
    query: {minorversion: "75"}
    receives: quickbooks_answer
    result: {currency: body.Preferences.CurrencyPrefs.HomeCurrency.value}

subscribes:
  item:
    when: "default(item.ids.quickbooks, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
    read: read_item
    list: scan_items
    create: add_item
    operation: change_item
    with:
      sku: "default(item.sku, null)"
      name: item.name
      price: "sync_prices() ? default(item.price, null) : null"
      archived: "default(item.archived, false)"
      values: "item_values(default(item.extra, {}))"
    id: result.id
