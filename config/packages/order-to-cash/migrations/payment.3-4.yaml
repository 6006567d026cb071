# Each payment keeps its state and its data, and no system is called.

process: payment
from: 3
to: 4
same: [new, finding, offering, releasing, not_released, claiming, recalling, expecting, suggesting, unapplied, booking_on_account, applied,
       contested, awaiting_credit, uncovered, awaiting_refund, not_paid_back, withdrawn, reported_twice, finding_payout, telling_payout,
       paid_out]
pending: carry
