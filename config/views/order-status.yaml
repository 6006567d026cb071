# What a customer portal shows of an order: GET /v1/views/order-status/1?q=SO-1001

view: order-status
version: 1
title: Order status
process: order
related:
  invoice: order.invoice_number
fields:
  number: {type: text, value: entity.key}
  # The portal has its own few words, so that it need not change with the process, and no customer reads of a credit hold.
  state:
    type: text
    value: >-
      entity.status in ['cancelling', 'cancelled'] ? 'cancelled'
      : entity.status in ['returning', 'crediting', 'reporting_return'] ? 'returning'
      : entity.status == 'returned' ? 'returned'
      : entity.status in ['paid', 'completed'] ? 'completed'
      : has(order.tracking_number) ? 'shipped'
      : has(order.sales_order_number) ? 'confirmed' : 'received'
  carrier?: {type: text, value: order.carrier}
  tracking?: {type: text, value: order.tracking_number}
  invoice?: {type: text, value: order.invoice_number}
  open?: {type: money, value: "money(invoice.open, invoice.currency)"}
