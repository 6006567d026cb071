# The daily summaries. The amounts of lines are in the summary's currency.

types:
  # What one posting of an order adds to the summary of its day.
  # The amounts of `credits` are positive, and `money` is negative if it went back.
  summary_share:
    date: date
    sales: [posted_line]
    credits: [posted_line]
    money: [{payment: text, provider?: text, gift_card?: bool, amount: money}]

  # The sum of the lines with one `key`, which is also their text. A credit is negative.
  summed_line: {key: text, is_credit: bool, country: text, tax_rate: number, shipping?: bool, liability?: text, net: number, tax: number}
  summed_money: {key: text, account: text, provider?: text, received: number, returned: number}
  summary_sums: {lines: [summed_line], money: [summed_money]}

  # `kind` is identify, search, invoice, credit_note, payment, on_account or refund.
  summary_step: {kind: text, ending: text, lines?: [summed_line], account?: text, provider?: text, amount?: number}
