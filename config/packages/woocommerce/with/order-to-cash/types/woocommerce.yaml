# The shapes that WooCommerce's functions pass to each other.

types:
  # The values that the hooks `order_extra` and `line_extra` can read.
  woocommerce_raw_order:
    number: text
    customer_note?: text
    payment_method?: text
    meta: woocommerce_order_fields

  # The setting `order_fields` names its members.
  woocommerce_order_fields: {}

  woocommerce_raw_line:
    sku?: text
    meta: map

  woocommerce_tax: {rate: number, compound: bool, amount: number}

  # The share of a line that has one tax rate, before rounding.
  woocommerce_item:
    line: map                  # as the shop has sent it
    sku?: text
    description: text
    shipping: bool
    quantity: number
    net: number
    tax: number
    rate: number
    discount: number
    discount_tax: number
