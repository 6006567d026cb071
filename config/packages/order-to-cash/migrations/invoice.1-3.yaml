# Each invoice keeps its state and its data, and no system is called. An overdue one begins the wait for its next reminder anew.

process: invoice
from: 1
to: 3
same: [new, reading, unreadable, other_invoice, paying, payment_refused, reversing, checking_reversal, not_reversed, crediting, credit_refused,
       miscredited, paying_back, booking_refund, refund_due, linking, no_link, open, overdue, reminding, unpaid, settled]
drop: [links, losses]
pending: carry
