# Each item keeps its state and its data, and no system is called.

process: item
from: 2
to: 3
same: [new, changing, ready]
pending: carry
