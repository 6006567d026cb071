# The shapes of an order, beside Vendure's own in connectors/vendure.yaml. Amounts are whole numbers in the shop's precision.

types:
  # The values that the hooks `order_extra` and `line_extra` can read.
  vendure_raw_order:
    code: text
    channel: text              # the code of the channel in which it was placed
    customFields: vendure_order_fields

  vendure_raw_line:
    sku?: text
    customFields: vendure_line_fields

  # The settings `order_fields` and `line_fields` name their members.
  vendure_order_fields: {}
  vendure_line_fields: {}

  # Goods, a surcharge or shipping, as they were ordered.
  vendure_item:
    id?: text
    sku?: text
    description: text
    shipping?: bool
    quantity: number
    rate: number
    net: number
    gross: number
    open?: bool                # its discount is not known exactly
    gone?: bool                # all of it is cancelled
    listed?: number            # its price before a discount
    with_tax?: bool            # that price includes tax
    extra?: line_extra

  # The share of an item that is refunded.
  vendure_share: {sku?: text, shipping?: bool, rate: number, quantity: number, net: number, gross: number}
