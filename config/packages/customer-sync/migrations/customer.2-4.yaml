# Each customer keeps its state and its data, and no system is called.

process: customer
from: 2
to: 4
same: [new, changing, ready]
pending: carry
