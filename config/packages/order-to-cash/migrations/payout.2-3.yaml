# Each payout keeps its state and its data, and no system is called.

process: payout
from: 2
to: 3
same: [new, expected, missing, summing, unbooked, booking, failed]
pending: carry
