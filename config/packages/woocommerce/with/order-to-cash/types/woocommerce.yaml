# The values that the hooks `order_extra` and `line_extra` can read.

types:
  woocommerce_raw_order:
    number: text
    customer_note?: text
    payment_method?: text
    meta: map                  # the keys of the setting `order_fields`

  woocommerce_raw_line:
    sku?: text
    meta: map
