# Products as items: product code and name. The user must create and edit products. Prices are in price books, and do not travel.
# An item that is deleted elsewhere becomes inactive here.
#
# Names are validated against JSforce's standard schema (tests/systems/described/test_sync.py). Not checked: a real org, and the grammar
# of the queries.

extends: salesforce

checks:
  right to read products:
    call: scan_items
    with: {cursor: {since: now}}
    fix: Let the user read, create and edit products.

operations:
  read_item:
    steps:
      found: {call: query_all, with: {type: "'Product2'", fields: salesforce_product_fields(), id: input.id}}
    result: {record: "default(salesforce_to_items(steps.found.rows)[0], null)"}

  scan_items:
    steps:
      page: {call: query_all, with: {type: "'Product2'", fields: salesforce_product_fields(), cursor?: input.cursor}}
    result: {records: salesforce_to_items(steps.page.rows), next: steps.page.next}

  add_item:
    input: item_change
    method: POST
    path: /services/data/v62.0/sobjects/Product2
    body: salesforce_item_values(input)
    receives: {id: text}
    result: {id: body.id}
    probe:
      method: GET
      path: /services/data/v62.0/query
      query: {q: "'SELECT Id FROM Product2 WHERE ProductCode = ' + salesforce_text(input.sku)"}
      receives: salesforce_page
      found: "status == 200 && size(body.records) == 1"
      absent: "status == 200 && body.records == []"
      result: {id: "body.records[0].Id"}

  change_item:
    input: item_change
    steps:
      written: {call: update_record, with: {type: "'Product2'", id: input.id, revision?: input.revision, values: salesforce_item_values(input)}}
    result: {id: input.id}

subscribes:
  item:
    when: "default(item.ids.salesforce, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
