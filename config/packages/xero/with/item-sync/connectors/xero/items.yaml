# Items that are sold: code, name and sales price. Give the app the scope accounting.settings, and ask for it in company.yaml:
#
#   connectors:
#     xero: {auth: {scope: accounting.contacts accounting.invoices accounting.payments accounting.banktransactions accounting.settings}}
#
# Xero lists all items in one answer, so this works for up to 10,000. It cannot archive one by the API, and refuses to delete one that
# documents use. It does not say whether prices include tax.
#
# Validated against Xero's library (tests/systems/described/test_sync.py). Not checked: a real organisation.

extends: xero

checks:
  currency of prices:
    when: sync_prices()
    call: read_currency
    expect: [{that: "result.currency == item_currency()", else: "'the organisation keeps its prices in ' + result.currency"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: read_item_row, with: {id: input.id}}
    result: {record: "steps.found.row == null ? null : xero_to_item(steps.found.row)"}

  scan_items:
    method: GET
    path: /api.xro/2.0/Items
    headers: {If-Modified-Since?: cursor_since(input)}
    query: {unitdp: "4"}
    receives: xero_answer
    result: {records: "body.Items.filter(row, default(row.IsSold, true)).map(row, xero_to_item(row))", next: "null"}

  add_item:
    input: item_change
    steps:
      created: {call: create_record, with: {kind: "'Items'", record: "merge(extra_values(input, ''), xero_item({}, input))", unique: "xero_filter('Code', input.sku)"}}
    result: {id: steps.created.row.ItemID, record: xero_to_item(steps.created.row)}

  change_item:
    input: item_change
    steps:
      found:
        call: read_item_row
        with: {id: input.id}
        expect: [{that: "result.row != null", else: "'Xero has no item with the id ' + input.id"}]
      written: {call: update_record, with: {kind: "'Items'", record: "merge(merge(extra_values(input, ''), xero_item(steps.found.row, input)), {'ItemID': input.id})"}}
    result: {id: input.id, record: xero_to_item(steps.written.row)}

  remove_item:
    method: DELETE
    path: "/api.xro/2.0/Items/{input.id}"
    idempotency: natural
    outcomes:
      - {when: "status in [204, 404]", is: ok, result: {}}

  read_item_row:
    method: GET
    path: "/api.xro/2.0/Items/{input.id}"
    query: {unitdp: "4"}
    receives: xero_answer
    outcomes:
      - {when: "status == 404", is: ok, result: {row: "null"}}
    result: {row: "body.Items[0]"}

subscribes:
  item:
    when: "default(item.ids.xero, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
    read: read_item
    list: scan_items
    create: add_item
    operation: change_item
    delete: remove_item
    with:
      sku: "default(item.sku, null)"
      name: item.name
      price: "sync_prices() ? default(item.price, null) : null"
      values: "item_values(default(item.extra, {}))"
    id: result.id
    cuts: {name: 50}
