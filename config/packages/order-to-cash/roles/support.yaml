# A support desk, which learns of each invoiced order so that its agents have the numbers at hand.

role: support

operations:
  note_order:
    input: {reference: text, customer: party, text: text}
    returns: {id: text}

  # Keeps one ticket for a deal, and adds each new `text` to it. A deal then gets no `note_order`.
  note_status:
    optional: true
    input: {reference: text, title: text, text: text, is_done: bool}
    returns: {}

verify:
  sample: {currency: EUR, country: DE, tax_rate: 19}
  steps:
    noted:
      call: note_order
      with: {reference: input.run, customer: "sample_order(input).customer", text: "'Test of the connector'"}
