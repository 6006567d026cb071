# The order in a webhook. Its members are named as our expressions read them, and are not checked against a description by Shopify.

objects:
  shopify_webhook_order:
    name, email, note, tags, po_number, currency, presentment_currency, created_at, processed_at, updated_at, cancelled_at: text
    total_price, total_tax, total_outstanding, total_tip_received: text
    id: number
    test, taxes_included, duties_included: bool
    total_price_set, total_tax_set, original_total_additional_fees_set: shopify_webhook_money
    financial_status: pending | authorized | partially_paid | paid | partially_refunded | refunded | voided | ...
    fulfillment_status: fulfilled | partial | ...
    payment_gateway_names: [text]
    note_attributes: [{"name, value": text}]
    customer: {id: number, "email, first_name, last_name": text}
    billing_address, shipping_address: shopify_webhook_address
    line_items, shipping_lines: [shopify_webhook_line]
    fulfillments: [{created_at: text, status: success | ..., line_items: [shopify_webhook_line]}]
    refunds: [shopify_webhook_refund]
  shopify_webhook_address: {"name, company, address1, address2, city, zip, province_code, country_code": text}
  shopify_webhook_money: {presentment_money: {amount: text}}

  # Goods, shipping or a duty.
  shopify_webhook_line:
    name, title, sku, vendor, price: text
    id, quantity: number
    gift_card, is_removed: bool
    price_set: shopify_webhook_money
    properties: [{name: text, value: any}]
    duties: [shopify_webhook_line]
    discount_allocations: [{amount: text, amount_set: shopify_webhook_money}]
    tax_lines: [{price: text, price_set: shopify_webhook_money, rate: number, channel_liable: bool}]
  shopify_webhook_refund:
    id: number
    note, processed_at: text
    order_adjustments: [{kind: shipping_refund | ..., "amount, tax_amount": text, "amount_set, tax_amount_set": shopify_webhook_money}]
    refund_line_items:
      - line_item_id, quantity: number
        restock_type: text
        subtotal, total_tax: any
        subtotal_set, total_tax_set: shopify_webhook_money
    transactions: [{"amount, gateway": text, kind: refund | ..., status: pending | success | failure | error}]
