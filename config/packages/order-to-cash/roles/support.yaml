# A support desk, which learns of each invoiced order so that its agents have the numbers at hand.

role: support

operations:
  note_order:
    input: {reference: text, customer: party, text: text}
    returns: {id: text}

verify:
  sample: {currency: EUR, country: DE, tax_rate: 19}
  steps:
    noted:
      call: note_order
      with: {reference: input.run, customer: "sample_order(input).customer", text: "'Test of the connector'"}
