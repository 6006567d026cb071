# Items: number as SKU, description and unit price, in the company's own currency. An archived one is blocked, as is one that is deleted
# elsewhere. A new SKU renames the item in all documents. A new item gets the posting groups of the template in API Setup.
#
# Names are from the source of Microsoft's API pages, and the rest from its documentation. Run only against a fake (tests/systems/described/test_sync.py).

extends: business_central

checks:
  currency of prices:
    when: sync_prices()
    call: list_records
    with: {kind: "'companyInformation'"}
    expect: [{that: "result.rows[0].currencyCode == item_currency()", else: "'the company keeps its prices in ' + result.rows[0].currencyCode"}]
    fix: Correct tables/items.csv, or turn off this system's setting `sync_prices` in company.yaml.

operations:
  read_item:
    steps:
      found: {call: read_record, with: {kind: "'items'", id: input.id}}
    result: {record: "steps.found.row == null ? null : business_central_to_item(steps.found.row)"}

  scan_items:
    steps:
      page: {call: list_records, with: {kind: "'items'", cursor?: input.cursor}}
    result: {records: "steps.page.rows.map(row, business_central_to_item(row))", next: steps.page.next}

  add_item:
    input: item_change
    steps:
      created: {call: create_record, with: {kind: "'items'", values: business_central_item_values(input), unique: "['number']"}}
    result: {id: steps.created.id, record: business_central_to_item(steps.created.row)}

  change_item:
    input: item_change
    steps:
      found:
        when: "sync_prices() && is_changed(input, ['price'])"
        call: read_record
        with: {kind: "'items'", id: input.id}
        expect: [{that: "!default(result.row.priceIncludesTax, false)", else: "'the price of this item includes tax in Business Central: change it there'"}]
      written: {call: update_record, with: {kind: "'items'", id: input.id, revision?: input.revision, values: business_central_item_values(input)}}
    result: {id: input.id, record: business_central_to_item(steps.written.row)}

subscribes:
  item:
    when: "default(item.ids.business_central, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
