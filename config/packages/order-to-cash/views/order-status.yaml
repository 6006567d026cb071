# What a customer portal shows of an order: GET /v1/views/order-status/1?q=1001

view: order-status
version: 1
title: Order status
process: order
related:
  invoice: to_key(order.invoice)
fields:
  number: {type: text, value: order.number}
  # The portal has its own few words, so that it need not change with the process.
  state:
    type: text
    value: >-
      default(order.called_off, false) || entity.status in ['withdrawn', 'cancelled'] ? 'cancelled'
      : entity.status == 'reversed' ? 'credited'
      : entity.status in ['paid', 'completed'] ? 'completed'
      : default(order.shipped, false) ? 'shipped'
      : coalesce(order.sales_order, order.invoice, '') != '' ? 'confirmed' : 'received'
  # The warehouse system's id.
  shipment?: {type: text, value: order.shipment_id}
  shipped_on?: {type: date, value: order.shipped_on}
  invoice?: {type: text, value: order.invoice}
  open?: {type: money, value: invoice.open}
