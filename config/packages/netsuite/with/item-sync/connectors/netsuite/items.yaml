# Inventory items, and other items and services that are sold: item name as SKU, and display name. The role must edit items; of the
# features in connectors/netsuite.yaml, a sync needs only the first three.
#
# Prices are in a matrix of levels and currencies, and do not travel. A new item is a non-inventory item for sale. One that is deleted
# elsewhere becomes inactive here. Items with lots or serial numbers can only be read.
#
# Written from its documentation, and run only against a fake (tests/systems/described/test_sync.py). Least certain: the queries, and
# what your account requires of a new item. Try it in a sandbox account first.

extends: netsuite

checks:
  right to read items:
    call: scan_items
    with: {cursor: {since: now}}
    fix: Give the role the permissions Items and SuiteAnalytics Workbook.

operations:
  read_item:
    steps:
      found: {call: search_records, with: {select: netsuite_item_select(), id: input.id}}
    result: {record: "default(steps.found.rows.map(row, netsuite_to_item(row))[0], null)"}

  scan_items:
    steps:
      page: {call: search_records, with: {select: netsuite_item_select(), cursor?: input.cursor}}
    result: {records: "steps.page.rows.map(row, netsuite_to_item(row))", next: steps.page.next}

  add_item:
    input: item_change
    steps:
      own: {result: {externalId: netsuite_external_id(input.sku), incomeAccount: {id: "lookup('netsuite_items', 'income_account', 'value')"}}}
      created: {call: create_record, with: {type: "'nonInventorySaleItem'", values: "merge(netsuite_item_values(input), steps.own)"}}
    result: steps.created

  change_item:
    input: item_change
    steps:
      found:
        call: search_records
        with: {select: netsuite_item_select(), id: input.id}
        expect: [{that: "size(result.rows) == 1", else: "'NetSuite has no item with the id ' + input.id"}]
      written: {call: update_record, with: {type: "netsuite_item_type(steps.found.rows[0])", id: input.id, values: netsuite_item_values(input)}}
    result: {id: input.id}

subscribes:
  item:
    when: "default(item.ids.netsuite, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
    read: read_item
    list: scan_items
    create: add_item
    operation: change_item
    with:
      sku: "default(item.sku, null)"
      name: item.name
      archived: "default(item.archived, false)"
      values: "item_values(default(item.extra, {}))"
    id: result.id
