# Each order keeps its state and its data, and no system is called.

process: order
from: 1
to: 2
same: [new, checking, unbalanced, deciding, identifying, taxing, booking, dispatching, refused, retrying, stopped_before, delivering,
       undelivered, incomplete, stock_booked, invoicing, misbooked, invoiced, paying, refunded, changed_late, change_booked, stopping,
       unbooking, closing_order, voiding_tax, returning, restocking, awaiting_shipment, awaiting_payment, awaiting_refund, not_refunded,
       paid, reversed, withdrawn]
pending: carry
