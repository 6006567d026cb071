# The desk that gets missing data from suppliers.

role: supplier_desk

operations:
  # Opens a ticket, unless one with this reference is open.
  open_ticket:
    input: {reference: text, title: text, text: text}
    returns: {id: text}

  # Closes it with a note, unless it is closed.
  close_ticket:
    input: {id: text, text: text}
    returns: {}
