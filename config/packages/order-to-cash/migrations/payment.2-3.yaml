# Each payment keeps its state and its data, and no system is called.

process: payment
from: 2
to: 3
same: [new, received, finding, deciding, offering, releasing, released, not_released, order_told, expecting, suggesting,
       unapplied, leaving, booking_on_account, settled_by_hand, applied, contested, awaiting_credit, uncovered, asking_for_credit,
       awaiting_refund, not_paid_back, explained_by_hand, withdrawn, reported_twice, finding_payout, matching_payout, telling_payout,
       paid_out]
states: {checking: deciding}    # no payment rests there
pending: carry
