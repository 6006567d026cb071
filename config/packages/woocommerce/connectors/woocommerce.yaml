# WooCommerce: customers, orders, refunds, prices and stock. New orders come as webhooks (preset `woocommerce`), or are listed.
#
#   WOOCOMMERCE_URL                         https://your-shop.example/wp-json/wc/v3
#   WOOCOMMERCE_KEY, WOOCOMMERCE_SECRET     a key that may read and write (WooCommerce, Settings, Advanced, REST API)
#
# A customer is known by its e-mail address, so one without is not sent. Let the shop make passwords (Settings, Accounts & Privacy).
# Checked against WooCommerce's own library for paths and sign-in, and its schemas for names (tests/vendors/calls/woocommerce.mjs).
# Not checked: what plugins of your shop change.

connector: woocommerce
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
title: WooCommerce
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:WOOCOMMERCE_URL"}
auth: {scheme: basic, username: {ref: "env:WOOCOMMERCE_KEY"}, password: {ref: "env:WOOCOMMERCE_SECRET"}}
limits: {concurrency: 2, rate: 5/s}                   # there are no limits but your server
timeout: 30s
links: {order: "../../../wp-admin/post.php?action=edit&post={order.id}"}
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true
receives: {"code, message, status": text}    # a customer has no `status`, but is read like a product, which can be in the trash

operations:
  create_customer:
    method: POST
    path: /customers
    body:
      email: input.email
      billing:
        company: input.name
        email: input.email
        phone?: input.phone
        address_1?: input.street
        city?: input.city
        postcode?: input.postal_code
        country?: input.country
      meta_data: [{key: "'customer_number'", value: input.number}]
    idempotency: none
    uncertain: probe
    ask_first: true                                   # who has bought something already is taken over as is, until the next change
    receives: woocommerce_customer
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}
    probe:
      method: GET
      path: /customers
      query: {email: input.email, role: "'all'"}
      receives: [woocommerce_customer]
      found: "status == 200 && size(body) == 1"
      absent: "status == 200 && body == []"
      result: {id: "body[0].id"}

  # Writes the members that `changed` names, and clears those without a value. Without `changed`, writes all that have one.
  update_customer:
    input: {id: any, changed?: [text], number: text, name: text, email?: text, phone?: text, street?: text, city?: text, postal_code?: text, country?: text}
    method: PUT
    path: "/customers/{input.id}"
    body:
      email?: "cel.bind(all, input, 'email' in default(all.changed, ['email']) ? all.email : null)"
      billing: >-
        {'company': 'name', 'email': 'email', 'phone': 'phone', 'address_1': 'street', 'city': 'city', 'postcode': 'postal_code', 'country': 'country'}
        .transformMap(field, member, member in default(input.changed, keys(input).filter(name, input[name] != null)), default(input[member], ''))
      meta_data: [{key: "'customer_number'", value: input.number}]
    idempotency: natural
    receives: woocommerce_customer
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # pending, processing, on-hold, completed, cancelled, refunded or failed
  update_order:
    method: PUT
    path: "/orders/{input.id}"
    body: {status: input.status}
    idempotency: natural
    receives: woocommerce_order
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id, status: body.status}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # The customer gets it by e-mail.
  add_order_note:
    method: POST
    path: "/orders/{input.id}/notes"
    body: {note: "escape(input.text, 'html')", customer_note: true}
    idempotency: harmless
    receives: woocommerce_note
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # Pays the money back. `reason` is your number of the refund, by which it is found again.
  refund_order:
    method: POST
    path: "/orders/{input.id}/refunds"
    body: {amount: "'%.2f'.format([dec(input.amount)])", reason: input.reason, api_refund: true}
    idempotency: none
    uncertain: probe
    receives: woocommerce_refund
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.id, amount: dec(body.amount)}}
      - {when: "status == 500 && body.code == 'woocommerce_rest_cannot_create_order_refund'", is: failed, detail: body.message}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}
    expect:
      - that: "result.amount == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but ' + string(result.amount) + ' was refunded'"
    probe:
      method: GET
      path: "/orders/{input.id}/refunds"
      query: {per_page: "100"}
      receives: [woocommerce_refund]
      found: "status == 200 && size(body.filter(one, one.reason == input.reason)) == 1"
      absent: "status == 200 && type(body) == list && size(body.filter(one, one.reason == input.reason)) == 0"
      result:
        id: "body.filter(one, one.reason == input.reason)[0].id"
        amount: "dec(body.filter(one, one.reason == input.reason)[0].amount)"

  update_product:
    method: PUT
    path: "/products/{input.id}"
    body: {regular_price: "'%.2f'.format([dec(input.price)])", manage_stock: true, stock_quantity: input.stock}
    idempotency: natural
    receives: woocommerce_product
    outcomes:
      - {when: "status == 200", is: ok, result: {id: body.id}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # What has changed since a time, the oldest change first. Poll it with `by: {time: item.changed_at, id: item.id, order: time}`.
  list_orders:
    method: GET
    path: /orders
    query:
      modified_after: "format_time(timestamp(input.cursor.since), '%Y-%m-%dT%H:%M:%S')"
      dates_are_gmt: "true"
      orderby: "'modified'"
      order: "'asc'"
      per_page: "100"
      offset: "default(input.cursor.skip, 0)"
    receives: [woocommerce_order]
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          orders: >-
            body.map(one, {'id': one.id, 'number': one.number, 'status': one.status, 'currency': one.currency, 'total': one.total,
            'changed_at': one.date_modified_gmt})
          more: size(body) == 100
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

subscribes:
  customer:
    when: "default(customer.email, '') != ''"
    create: create_customer
    operation: update_customer
    with:
      number: entity.key
      name: customer.name
      email: customer.email
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
    id: result.id

# The objects that the system sends, with the members that we read.
# An order's members are in the types of @woocommerce/data 7.0, but for its times and `rate_percent`. Those and the other objects are not checked.
objects:
  woocommerce_kinds: {customers: woocommerce_customer, orders: woocommerce_order, products: woocommerce_product}
  woocommerce_address: {"first_name, last_name, company, address_1, address_2, city, state, postcode, country, email, phone": text}
  woocommerce_meta: {key: text, value: any}
  woocommerce_note: {id: number, note: text}
  woocommerce_customer:
    id: number
    email, first_name, last_name, date_created_gmt, date_modified_gmt: text
    billing: woocommerce_address
  woocommerce_product:
    id, parent_id, stock_quantity: number
    name, sku, regular_price, date_modified_gmt: text
    manage_stock: any
    status: draft | pending | private | publish | trash | ...
    type: simple | grouped | external | variable | ...
    attributes: [{option: text}]
    variations: [number]
  woocommerce_order:
    id, customer_id: number
    number, currency, total, total_tax, customer_note, transaction_id: text
    date_created, date_created_gmt, date_modified_gmt, date_paid, date_paid_gmt, date_completed, date_completed_gmt: text
    prices_include_tax: bool
    status: pending | processing | on-hold | completed | cancelled | refunded | failed | trash | ...
    payment_method: cod | ...
    billing, shipping: woocommerce_address
    line_items, shipping_lines, fee_lines: [woocommerce_line]
    tax_lines: [woocommerce_tax_line]
    meta_data: [woocommerce_meta]
    refunds: [{id: number}]
  woocommerce_refund:
    id, parent_id: number
    amount, reason, date_created, date_created_gmt: text
    line_items, shipping_lines, fee_lines: [woocommerce_line]
    tax_lines: [woocommerce_tax_line]
    meta_data: [woocommerce_meta]

  # Goods, shipping or a fee.
  woocommerce_line:
    name, method_title, sku, subtotal, subtotal_tax, total, total_tax: text
    quantity: number
    method_id: local_pickup | legacy_local_pickup | pickup_location | ...
    taxes: [{id: number, total: text}]
    meta_data: [woocommerce_meta]
  woocommerce_tax_line: {"rate_code, tax_total, shipping_tax_total": text, "rate_id, rate_percent": number, compound: bool}
