# A tax engine, for orders that arrive without tax. Without this role, the ERP computes their tax.

role: tax

operations:
  # Returns the tax of each line, in their order, and keeps a draft under the reference.
  calculate_tax:
    input: {reference: text, customer_id: text, order: order}
    returns: {lines: [{tax: money, tax_rate: number}]}

  # Makes the draft count for the tax return.
  commit_tax:
    input: {reference: text}
    returns: {}

  void_tax:
    input: {reference: text}
    returns: {}

  # Takes back a share of a committed document: `amount` of `total`, both with tax.
  refund_tax:
    input: {reference: text, document: text, date: date, amount: money, total: money}
    returns: {}

verify:
  sample: {currency: USD, country: US, tax_rate: 0, region: WA, postal_code: "98110"}
  steps:
    order: {result: "sample_order(input)"}
    taxed:
      call: calculate_tax
      with: {reference: input.run, customer_id: input.run, order: steps.order}
      expect: [{that: "size(result.lines) == size(steps.order.lines)", else: "'not every line has its tax'"}]
    voided: {call: void_tax, with: {reference: input.run}}
