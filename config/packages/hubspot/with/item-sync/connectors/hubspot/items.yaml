# Products as items: SKU, name and the price in the account's currency. The token needs the scopes crm.objects.products.read and .write.
# An item that is deleted elsewhere goes to the recycling bin; an archived one stays.
#
# Validated against HubSpot's library (tests/systems/described/test_sync.py). Not checked: a real account, how long a search lags, and
# that `hs_sku` is unique, which its documentation says.

extends: hubspot

checks:
  currency of prices:
    when: sync_prices()
    call: read_currency
    expect: [{that: "result.currency == item_currency()", else: "'the account keeps its prices in ' + result.currency"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: read_object, with: {type: "'products'", id: input.id, properties: keys(hubspot_item_members()) + item_fields()}}
    result: {record: "steps.found.row == null ? null : hubspot_to_item(steps.found.row)"}

  scan_items:
    steps:
      found: {call: search_objects, with: {type: "'products'", page: input, properties: keys(hubspot_item_members()) + item_fields()}}
    result: {records: "steps.found.rows.map(row, hubspot_to_item(row))", next: steps.found.next}

  add_item:
    input: item_change
    steps:
      created: {call: upsert_object, with: {type: "'products'", unique: "'hs_sku'", properties: hubspot_item_values(input)}}
    result: steps.created

  change_item:
    input: item_change
    steps:
      written: {call: update_object, with: {type: "'products'", id: input.id, properties: hubspot_item_values(input)}}
    result: {id: input.id}

  remove_item:
    steps:
      deleted: {call: archive_object, with: {type: "'products'", id: input.id}}
    result: {}

  read_currency:
    method: GET
    path: /account-info/2026-09/details
    receives: hubspot_account
    result: {currency: body.companyCurrency}

subscribes:
  item:
    when: "default(item.ids.hubspot, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
