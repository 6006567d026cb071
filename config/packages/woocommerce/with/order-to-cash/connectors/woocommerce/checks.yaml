extends: woocommerce

checks:
  settings:
    call: get_setting
    with: {name: "'woocommerce_price_num_decimals'"}
    fix: Create the key for a user who is a shop manager, under WooCommerce, Settings, Advanced, REST API.

  filter by time of change:
    call: find_orders
    with: {since: "format_time(now + duration('2d'), '%Y-%m-%dT%H:%M:%S')", order: "'asc'"}
    expect: [{that: "size(result.orders) == 0", else: "'the shop ignores `modified_after`'"}]
    fix: Update WooCommerce, and exclude /wp-json from any cache.

  payment methods:
    call: find_orders
    with: {order: "'desc'"}
    expect:
      - that: "result.orders.all(order, woocommerce_paid_to(order) != 'unknown')"
        else: >-
          'recent orders were paid by ' + distinct(result.orders.map(order, woocommerce_paid_to(order) == 'unknown', order.payment_method)).join(', ')
    fix: Add each to tables/woocommerce_methods.csv.

  statuses:
    call: find_orders
    with: {order: "'desc'"}
    expect:
      - that: "result.orders.all(order, woocommerce_stage(order) != 'unknown')"
        else: "'recent orders have the status ' + distinct(result.orders.map(order, woocommerce_stage(order) == 'unknown', order.status)).join(', ')"
    fix: Add each to tables/woocommerce_statuses.csv.
