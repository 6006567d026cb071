# The values that the hooks `order_extra` and `line_extra` can read. They are the same by poll and by webhook.

types:
  shopify_raw_order:
    name: text
    note?: text
    tags: [text]
    attributes: map            # those of the cart, by name; the admin shows them as "Additional details"

  shopify_raw_line:
    sku?: text
    vendor?: text
    properties: map            # by name
