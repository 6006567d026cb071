# Each debtor keeps its state and its data, and no system is called.

process: debtor
from: 2
to: 3
same: [known, finding, answered, answering]
pending: carry
