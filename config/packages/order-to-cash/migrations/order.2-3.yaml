# Each order keeps its state and its data. One that a row of tables/skus.csv has stopped goes on.

process: order
from: 2
to: 3
same: [new, posting, waiting, held, refused, asking, skipped, awaiting_shipment, awaiting_payment, awaiting_refund, paid, reversed, withdrawn]
fields:
  migrated: has(order.sale)
drop: [question, hint, shares, answered]
pending: carry
