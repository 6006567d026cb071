# The shapes that webhooks and the poll have in common.

types:
  # The values that the hooks `order_extra` and `line_extra` can read. They are the same by poll and by webhook.
  shopify_raw_order:
    name: text
    note?: text
    tags: [text]
    attributes: map            # those of the cart, by name; the admin shows them as "Additional details"

  shopify_raw_line:
    sku?: text
    vendor?: text
    properties: map            # by name

  # Amounts are in the currency in which the customer pays. An id is a number in a webhook, and text in the poll.
  shopify_sale:
    id: any
    name: text
    date: date
    changed_at: text
    cancelled_at?: text
    cancelled_on?: moment
    placed_at: text
    test: bool
    gateways: [text]
    shipments: [moment]
    shipped_goods?: [shipment] # absent if a shipment has too many lines
    purchase_order?: text
    financial_status: text
    fulfillment_status: text
    currency: text
    tax_included: bool
    total: number
    tax: number
    edited_total?: number
    customer: party
    ship_to?: address
    items: [shopify_item]
    charges: [shopify_charge]
    refunds: [shopify_refund]
    extra?: order_extra

  shopify_item:
    id: any
    sku?: text
    description: text
    shipping: bool
    gift_card?: bool
    tip?: bool
    quantity: number
    amount: number             # before the discount
    discount: number
    taxes: [shopify_tax]
    extra?: line_extra

  shopify_tax: {rate: number, amount: number, by_channel: bool}
  shopify_charge: {gateway: text, date: date, at: text, amount: number, intents: [text]}
  shopify_refunded_item: {id: any, quantity: number, net: number, tax: number, restock?: text, sku?: text}

  shopify_refund:
    id: any
    at: text
    date: date
    note?: text
    items: [shopify_refunded_item]
    transactions: [{gateway: text, status: text, amount: number}]
