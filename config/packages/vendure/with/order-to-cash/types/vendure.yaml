# The values that the hooks `order_extra` and `line_extra` can read.

types:
  vendure_raw_order:
    code: text
    channel: text              # the code of the channel in which it was placed
    customFields: map          # those of the setting `order_fields`

  vendure_raw_line:
    sku?: text
    customFields: map          # those of the setting `line_fields`
