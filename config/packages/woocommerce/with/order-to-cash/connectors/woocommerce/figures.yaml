# WooCommerce's own figures for the tie-out: the orders that have changed since the first day. A key that may only read is enough.
# It needs WooCommerce 9.0, which lists the refunds of all orders at /refunds. A page has 100 orders, and one more request reads their refunds.
#
# The parameters are those of class-wc-rest-crud-controller.php and class-wc-rest-refunds-controller.php in github.com/woocommerce/woocommerce.
# The status `any` leaves out the trash, and overrides any other that is named with it (class-wc-rest-orders-controller.php).
# An order's names and types are validated with @woocommerce/data (tests/systems/described/test_figures_sources.py). Compared with orders and
# refunds as WooCommerce 10.5 returned them, and with recordings in github.com/NangoHQ/integration-templates.
# Not checked: these requests with a real shop, and what plugins change.

extends: woocommerce

operations:
  list_stated_orders:
    method: GET
    path: /orders
    query:
      modified_after: "format_time(timestamp(input.since) - duration('1s'), '%Y-%m-%dT%H:%M:%S')"
      status: input.status
      dates_are_gmt: "'true'"
      orderby: "'id'"
      order: "'asc'"
      offset: input.offset
      per_page: "'100'"
      dp: "'6'"
      include_meta: "'_stripe_intent_id,_stripe_refund_id,_wcpay_mode,_anonymized'"
      _fields: >-
        'id,number,status,currency,total,total_tax,billing,shipping,payment_method,transaction_id,meta_data,date_created_gmt,'
        + 'date_modified_gmt,date_paid_gmt,date_completed_gmt,line_items,shipping_lines,fee_lines,tax_lines,refunds'
    receives: [woocommerce_order]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {orders: body, more: "int(headers['x-wp-total']) > input.offset + 100"}}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "default(body.message, 'the answer is no list of orders')"}

  list_stated_refunds:
    method: GET
    path: /refunds
    query: {include: input.ids, per_page: "'100'", dp: "'6'"}
    receives: [woocommerce_refund]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {refunds: body}}
      - {when: "status == 404", is: failed, detail: "'the shop does not list its refunds: the tie-out needs WooCommerce 9.0 or later'"}
      - {when: "status in [200, 400, 403]", is: failed, detail: "default(body.message, 'the answer is no list of refunds')"}

  # The shop cannot start a page after an id. An order that is deleted meanwhile moves the later ones up, so pages overlap by five.
  # The trash is read last. Nothing in it stops the tie-out.
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      decimals:
        when: "default(input.cursor, null) == null"
        call: get_setting
        with: {name: "'woocommerce_price_num_decimals'"}
        result: int(result.value)
      place: {result: "default(input.cursor, {'offset': 0, 'last_id': 0, 'decimals': steps.decimals})"}
      status: {result: "default(steps.place.status, 'any')"}
      page:
        call: list_stated_orders
        with: {since: "timestamp(input.from + 'T00:00:00', input.zone)", status: steps.status, offset: steps.place.offset}
        expect:
          - that: "steps.place.offset == 0 || size(result.orders) > 0 && result.orders[0].id <= steps.place.last_id"
            else: "'orders were deleted while they were read: run the tie-out again'"
      orders: {result: "steps.page.orders.filter(order, order.id > steps.place.last_id && woocommerce_is_stated(order))"}
      unknown:
        when: "steps.status == 'any'"
        result:
          statuses: "distinct(steps.orders.map(order, default(table('woocommerce_statuses', order.status), null) == null, order.status))"
          methods: "distinct(steps.orders.map(order, order.date_paid_gmt != null && woocommerce_stated_route(order) == null, order.payment_method))"
      known:
        when: "steps.status == 'any'"
        expect:
          - that: "size(steps.unknown.statuses) == 0"
            else: "'add these statuses to tables/woocommerce_statuses.csv: ' + steps.unknown.statuses.join(', ')"
          - that: "size(steps.unknown.methods) == 0"
            else: "'add these payment methods to tables/woocommerce_methods.csv: ' + steps.unknown.methods.join(', ')"
      batches:
        each: "woocommerce_id_lists(flatten(steps.orders.map(order, order.refunds.map(refund, string(refund.id)))))"
        call: list_stated_refunds
        with: {ids: item}
        expect:
          - that: "steps.status == 'trash' || size(result.refunds) == size(item.split(','))"
            else: "'the shop did not list all refunds that its orders name: run the tie-out again'"
        result: result.refunds
      refunds: {result: "index_by(flatten(steps.batches), 'parent_id')"}
      # Each order has an expression's whole budget.
      sales:
        each: steps.orders
        result: "woocommerce_stated_sale(item, default(steps.refunds[string(item.id)], []), steps.place.decimals)"
    result:
      sales: steps.sales
      limits: "steps.place.offset == 0 && steps.status == 'any' ? woocommerce_figures_limits() : []"
      next: >-
        steps.page.more
        ? merge(steps.place, {'offset': steps.place.offset + 95, 'last_id': math.greatest(steps.place.last_id, default(last(steps.page.orders).id, 0))})
        : steps.status == 'any' ? merge(steps.place, {'status': 'trash', 'offset': 0, 'last_id': 0}) : null
