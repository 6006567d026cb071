# Each order keeps its state and its data, and no system is called.

process: order_routing
from: 1
to: 2
same: [new, choosing, unassigned, routed]
pending: carry
