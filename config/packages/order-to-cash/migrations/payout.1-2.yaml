# Each payout keeps its state and its data, and no system is called.

process: payout
from: 1
to: 2
same: [new, expected, missing, received, summing, unbooked, booking, failed]
pending: carry
