# Each summary keeps its state and its data, and no system is called.

process: summary
from: 1
to: 2
same: [new, collecting, planning, next, posting, refused, posted]
pending: carry
