# Products as items: name, and the SKU as `sku` in the metadata. A restricted key must write products and read events.
# Prices do not travel: a price in Stripe cannot be changed, and subscriptions depend on it. An item that is deleted elsewhere is archived here.
#
# Validated against Stripe's library (tests/systems/described/test_sync.py). Not checked: a real account.

extends: stripe

checks:
  right to read events of products:
    call: poll_items
    with: {cursor: {since: now}}
    fix: Give the key the rights that the top of this file names.

operations:
  read_item:
    steps:
      found: {call: read_record, with: {kind: "'products'", id: input.id}}
    result: {record: "steps.found.row == null ? null : stripe_to_item(steps.found.row)"}

  scan_items:
    steps:
      page: {call: list_records, with: {kind: "'products'", after?: input.cursor}}
    result: {records: "steps.page.rows.map(row, stripe_to_item(row))", next: steps.page.next}

  poll_items:
    steps:
      page: {call: list_events, with: {type: "'product'", cursor: input.cursor}}
    result:
      events: >-
        steps.page.events.map(event, {'id': event.id, 'deleted': event.type.endsWith('.deleted'),
        'record': merge(stripe_to_item(event.data.object), {'changed_at': timestamp(event.created)})})
      next: steps.page.next

  add_item:
    input: item_change
    method: POST
    path: /v1/products
    headers: {Idempotency-Key: key}
    form: {name: input.name, metadata: stripe_item_metadata(input)}
    idempotency: header
    key_kept: 24h
    uncertain: resend
    receives: stripe_product
    result: {id: body.id, record: stripe_to_item(body)}

  change_item:
    input: item_change
    steps:
      written: {call: update_object, with: {kind: "'products'", id: input.id, values: stripe_item_values(input)}}
    result: {id: input.id, record: stripe_to_item(steps.written.row)}

subscribes:
  item:
    when: "default(item.ids.stripe, '') != '' || is_new_item(default(item.sku, ''), default(item.archived, false))"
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
