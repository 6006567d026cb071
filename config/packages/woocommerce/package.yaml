package: woocommerce
version: 2
kind: system
about: Orders, payments, refunds, customers and items of a WooCommerce shop.
copy_only: [subscribes]

settings:
  order_fields:
    about: The keys of an order's metadata that the hook `order_extra` can read.
    with: order-to-cash
    type: [text]
    default: []
    members_of: woocommerce_order_fields
  sync_prices:
    about: >-
      Whether prices travel to and from this system. If its prices include tax or are in another currency, turn this off before the first
      sync.
    with: item-sync
    type: bool
    default: true

hooks:
  order_extra:
    about: >-
      The extra fields of an order. `raw` has its `number`, `customer_note`, `payment_method`, and in `meta` the keys that `order_fields`
      names.
    with: order-to-cash
    takes: {raw: woocommerce_raw_order}
    returns?: order_extra
    default: "null"
  line_extra:
    about: The extra fields of a line with a product. `raw` has its `sku`, and its metadata in `meta`.
    with: order-to-cash
    takes: {raw: woocommerce_raw_line}
    returns?: line_extra
    default: "null"

changes:
  - version: 2
    note: >-
      Hooks fill the extra fields of orders and lines. It can be used twice, because the keys of its orders begin with its name in
      company.yaml.
