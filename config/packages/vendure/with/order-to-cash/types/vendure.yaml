# The shapes of an order. Amounts are whole numbers in the shop's precision.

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

  # An order as `read_orders` asks for it.
  vendure_order:
    id: text
    code: text
    state: text
    orderPlacedAt: text
    updatedAt: text
    currencyCode: text
    total: number
    totalWithTax: number
    channels: [vendure_channel]
    taxSummary: [{taxRate: number}]
    customer?: {id: text, firstName: text, lastName: text, emailAddress: text, user?: map}
    billingAddress?: vendure_address
    shippingAddress?: vendure_address
    lines: [vendure_order_line]
    surcharges: [{id: text, description: text, price: number, priceWithTax: number, taxRate: number}]
    modifications: [vendure_modification]
    history?: {items: [{createdAt?: text, data: {lines: [{orderLineId: any, quantity: number}], reason?: text}}]}      # its cancellations
    shippingLines: [vendure_shipping_line]
    payments: [vendure_payment]
    fulfillments: [{createdAt?: text, updatedAt: text, state: text, lines: [vendure_quantity]}]
    customFields?: map

  vendure_order_line:
    id: text
    updatedAt?: text
    productVariant: {sku: text, name: text}
    quantity: number
    orderPlacedQuantity: number
    first?: number             # its quantity when the order was placed, if the one above counts what was added later
    taxRate: number
    unitPrice: number
    unitPriceWithTax: number
    proratedLinePrice: number
    proratedLinePriceWithTax: number
    discounts: list
    customFields?: map

  vendure_modification: {createdAt?: text, priceChange: number, surcharges?: [{id: text}], lines?: [vendure_quantity], refund?: {id: text}}

  vendure_shipping_line:
    shippingMethod: {name: text}
    discountedPrice: number
    discountedPriceWithTax: number
    discounts: [{adjustmentSource: text, amount: number, amountWithTax: number}]

  vendure_address:
    {fullName?: text, company?: text, streetLine1?: text, streetLine2?: text, city?: text, province?: text, postalCode?: text, countryCode?: text}
  vendure_channel: {code: text, pricesIncludeTax: bool}
  vendure_quantity: {orderLineId: text, quantity: number}
  vendure_payment: {id: text, updatedAt: text, state: text, method: text, amount: number, transactionId?: text, refunds: [vendure_refund]}
  vendure_refund:
    {id: text, updatedAt: text, state: text, total: number, shipping: number, reason?: text, transactionId?: text, lines: [vendure_quantity]}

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
