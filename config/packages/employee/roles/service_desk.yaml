# The desk that hands equipment out, and takes it back.

role: service_desk

operations:
  # Opens a ticket, unless one with this reference is open.
  open_ticket:
    input: desk_ticket
    returns: {id: text}

  # Closes it with a note, unless it is closed.
  close_ticket:
    input: {id: text, text: text}
    returns: {}

verify:
  steps:
    opened: {call: open_ticket, with: {reference: input.run, title: "'Test of the connector'", text: "'Nothing is to be done.'"}}
    closed: {call: close_ticket, with: {id: steps.opened.id, text: "'The test has ended.'"}}
