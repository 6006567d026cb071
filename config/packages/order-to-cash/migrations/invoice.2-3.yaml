# Each invoice keeps its state and its data, and no system is called.

process: invoice
from: 2
to: 3
same: [new, reading, unreadable, other_invoice, paying, payment_refused, reversing, checking_reversal, not_reversed, crediting, credit_refused,
       miscredited, paying_back, booking_refund, refund_due, linking, no_link, awaiting_debit, debiting, disputed,
       open, overdue, reminding, unpaid, settled]
drop: [losses]
pending: carry
