types:
  # What is read of a line of `format: statement` (docs/guides/statements.md#lines).
  statement_line:
    date: date
    amount: number
    currency: text
    kind: text
    code: text
    returns?: text
    name: text
    party_account: text
    text: text
    details: text
    reference: text
    information: text
    documents: [payment_share]

  settled_payout: {number: text, lines: number, until: date, converted?: money}

  # Money that has come in, or with a minus has gone back.
  received_payment:
    channel: text
    payer: text
    text: text
    date: date
    amount: money
    invoices: [text]
    payout?: bool
    found?: [invoice_match]
    shares?: [payment_share]
    account?: text
    provider?: text
    booked_in?: text           # the invoice or order that has it already
    payer_key?: text           # stands for the payer's account
    doubt?: text               # why it pays nothing until a person says so
    returns?: text             # the key of the payment that it takes back
    may_be_refund?: bool       # a debit is first offered to the invoices that wait for a refund
    settled_by?: text          # the provider whose settlement files may have it

  # Money that has left the bank account. `debit` is the id of its record.
  bank_debit: {debit: text, amount: money, date: date}
