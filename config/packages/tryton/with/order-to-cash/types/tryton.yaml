# The shapes that Tryton's functions pass to each other.

types:
  # The lines of an invoice that have the same taxes, with their tax lines as `rows`. `key` is made of the taxes' names.
  tryton_group: {key: text, lines: list, taxes: [number], rows: list}

  # A line of a move that is to be booked. `account` is an id or a code, and a debit is positive.
  tryton_posting: {account: any, party?: number, amount: number, text?: text}
