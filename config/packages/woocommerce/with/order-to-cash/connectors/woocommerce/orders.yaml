# Reads the orders that have changed; a key that may only read is enough. The parameters are those of `prepare_objects_query` in
# plugins/woocommerce/includes/rest-api/Controllers of github.com/woocommerce/woocommerce. `dp: 6` gives amounts before their rounding.

extends: woocommerce
response_max: 8388608

operations:
  get_setting:
    method: GET
    path: "/settings/general/{input.name}"
    receives: {value: text}
    outcomes:
      - {when: "status == 200", is: ok, result: {value: body.value}}
      - {when: "status in [400, 403, 404]", is: failed, detail: "default(body.message, 'status ' + string(status))"}

  # `since` is in UTC without a `Z`, with which WordPress would convert it to the shop's time zone.
  find_orders:
    method: GET
    path: /orders
    query:
      modified_after?: input.since
      dates_are_gmt: "'true'"
      exclude?: input.exclude
      include?: input.id
      after?: input.from
      before?: input.before
      page?: input.page
      orderby: "has(input.page) ? 'id' : 'modified'"
      order: input.order
      per_page: "'20'"
      dp: "'6'"
      include_meta: "(['_stripe_intent_id', '_wcpay_mode'] + vat_number_fields() + order_fields()).join(',')"
      _fields: >-
        'id,number,status,currency,prices_include_tax,total,total_tax,customer_id,billing,shipping,payment_method,transaction_id,meta_data,'
        + 'date_created,date_created_gmt,date_modified_gmt,date_paid,date_paid_gmt,date_completed,date_completed_gmt,'
        + 'line_items,shipping_lines,fee_lines,tax_lines,refunds,customer_note'
    receives: [woocommerce_order]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {orders: body, more: "int(headers['x-wp-totalpages']) > default(input.page, 1)"}}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "default(body.message, 'the answer is no list of orders')"}

  list_refunds:
    method: GET
    path: "/orders/{input.id}/refunds"
    query: {per_page: "'100'", dp: "'6'"}
    receives: [woocommerce_refund]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {id: input.id, refunds: body}}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "default(body.message, 'the answer is no list of refunds')"}

  # Page numbers would skip orders when others change. So a page starts `at` the last second of the one before, without the ids `seen` in it.
  list_changed_orders:
    steps:
      place: {result: "default(input.cursor.after, {'at': input.cursor.since, 'seen': ''})"}
      page:
        call: find_orders
        with:
          since: "format_time(timestamp(steps.place.at) - duration('1s'), '%Y-%m-%dT%H:%M:%S')"
          exclude: or_null(steps.place.seen)
          order: "'asc'"
      decimals: {when: "size(steps.page.orders) > 0", call: get_setting, with: {name: "'woocommerce_price_num_decimals'"}, result: int(result.value)}
      refunds: {each: steps.page.orders, when: "size(default(item.refunds, [])) > 0", call: list_refunds, with: {id: item.id}}
    result:
      orders: >-
        cel.bind(refunds, index_by(steps.refunds, 'id'), steps.page.orders.map(order,
        {'order': order, 'refunds': default(refunds[string(order.id)][0].refunds, []), 'decimals': steps.decimals}))
      more: steps.page.more
      next: >-
        !steps.page.more ? null : cel.bind(at, last(steps.page.orders).date_modified_gmt, {'at': at + 'Z',
          'seen': ((at + 'Z' == steps.place.at && steps.place.seen != '' ? [steps.place.seen] : [])
            + steps.page.orders.map(one, one.date_modified_gmt == at, string(one.id))).join(',')})

  # For a person: one order by its id, which is its number unless a plugin gives others, or those that were placed in some days.
  fetch_orders:
    steps:
      asked: {expect: [{that: "default(input.number, '1').matches('^[0-9]+$')", else: "'give the order by its id, which has only digits'"}]}
      page:
        call: find_orders
        with:
          id?: input.number
          from?: "has(input.from) ? format_time(timestamp(input.from) - duration('1s'), '%Y-%m-%dT%H:%M:%S') : null"
          before?: "has(input.before) ? format_time(timestamp(input.before), '%Y-%m-%dT%H:%M:%S') : null"
          page: "default(input.after, 1)"
          order: "'asc'"
      decimals: {when: "size(steps.page.orders) > 0", call: get_setting, with: {name: "'woocommerce_price_num_decimals'"}, result: int(result.value)}
      refunds: {each: steps.page.orders, when: "size(default(item.refunds, [])) > 0", call: list_refunds, with: {id: item.id}}
    result:
      items: >-
        cel.bind(refunds, index_by(steps.refunds, 'id'), steps.page.orders.map(order,
        {'order': order, 'refunds': default(refunds[string(order.id)][0].refunds, []), 'decimals': steps.decimals}))
      next: "steps.page.more ? default(input.after, 1) + 1 : null"
