# Writes shipments and stock, for the settings `send_shipments_to` and `send_stock_to` of order to cash. The key must then be able to write.
#
# WooCommerce has neither shipments nor tracking numbers. So each shipment is a note to the customer, and the last completes the order.
# Written from the REST API's documentation (woocommerce.github.io/woocommerce-rest-api-docs). Not checked: a real shop.

extends: woocommerce

operations:
  report_shipments:
    input: {key: text, number: text, shipments: [sent_shipment], complete: bool}
    steps:
      orders:
        call: search_shop
        with: {kind: "'orders'", search: input.number, fields: "'id,number,status'"}
        result: "result.rows.filter(row, row.number == input.number)"
      known: {expect: [{that: "size(steps.orders) == 1", else: "'the search of WooCommerce does not find the one order ' + input.number"}]}
      notes: {call: list_notes, with: {id: "steps.orders[0].id"}}
      noted:
        each: "input.shipments.transformList(i, one, woocommerce_is_news(one), woocommerce_describe_shipment(one, i + 1))"
        unless: "steps.notes.rows.exists(row, row.note.startsWith(item.split(':')[0] + ':'))"
        call: add_order_note
        with: {id: "steps.orders[0].id", text: item}
      completed:
        when: "input.complete && input.shipments.exists(one, woocommerce_is_news(one)) && steps.orders[0].status in ['pending', 'on-hold', 'processing']"
        call: update_order
        with: {id: "steps.orders[0].id", status: "'completed'"}
    result: {}
    expect: []                                        # it books no money

  # A SKU that WooCommerce lacks, or whose stock it does not manage, is left alone.
  set_stock:
    input: {sku: text, available: number}
    steps:
      products: {call: search_shop, with: {kind: "'products'", sku: input.sku, fields: "'id,parent_id,sku,manage_stock,stock_quantity'"}}
      changed: {result: "steps.products.rows.filter(row, row.sku == input.sku && row.manage_stock == true && row.stock_quantity != input.available)"}
      simple: {each: steps.changed, when: "item.parent_id == 0", call: write_stock, with: {id: item.id, quantity: input.available}}
      varied:
        each: steps.changed
        when: "item.parent_id != 0"
        call: write_variation_stock
        with: {product: item.parent_id, id: item.id, quantity: input.available}
    result: {}

  search_shop:
    method: GET
    path: "/{input.kind}"
    query: {search?: input.search, sku?: input.sku, per_page: "'100'", _fields: input.fields}
    receives: ["woocommerce_kinds[input.kind]"]
    result: {rows: "body.filter(row, row.id > 0)"}

  list_notes: {method: GET, path: "/orders/{input.id}/notes", receives: [woocommerce_note], result: {rows: "body.filter(row, row.id > 0)"}}

  write_stock:
    method: PUT
    path: "/products/{input.id}"
    body: {stock_quantity: input.quantity}
    idempotency: natural
    receives: woocommerce_product
    result: {id: body.id}

  write_variation_stock:
    method: PUT
    path: "/products/{input.product}/variations/{input.id}"
    body: {stock_quantity: input.quantity}
    idempotency: natural
    receives: woocommerce_product
    result: {id: body.id}
