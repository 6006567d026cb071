# What billing says. It computes all amounts, also those of prorations. Its days are the company's.

types:
  # `from` and `until` are the first and the last day of the service. `of` is the net amount of the line that it credits.
  billed_line: {sku?: text, description: text, net: money, tax: money, tax_rate: number, from?: date, until?: date, of?: money}

  # Its amounts are positive. Its total is paid back (`refunds`), put on the customer's balance, or else taken off what they owe.
  billed_credit: {id: text, number: text, date: date, lines: [billed_line], total: money, refunds: [{id: text, amount: money}], to_balance: money}

  billed_invoice:
    number: text
    date: date
    at: text
    customer: party
    lines: [billed_line]
    total: money
    from_balance: money        # what the customer's balance has paid of it; negative if it has added to that
    payments: [payment]        # those that billing has collected. A transfer comes with the bank's statement
    credits: [billed_credit]
    voided_on?: date
    is_written_off: bool
    obstacle?: text            # why the rest is not all that billing says of it. A person then books it

  # `state` is pending, active, suspended or ended. `price` is for one in a period, and absent if there is no such price.
  # `term_ends_at` is when billing stops invoicing unless the contract is renewed, although it keeps the subscription active.
  subscription_facts:
    customer: party
    account?: text
    currency: text
    state: text
    starts_at: text
    renews_at: text
    ends_at?: text
    term_ends_at?: text
    items: [{id: text, sku: text, quantity: number, price?: price}]

  # Of the line that has this SKU and `net`, which is negative in a credit note, this `share` is earned from `from` to `until`.
  # `date` is the day of its document. With `share_of`, that document has no such line: it names only an amount, which is divided over
  # the lines of its invoice. Its `reference` in the ERP is known if it was decided in Syncline.
  deferred_line: {sku?: text, net: money, date: date, from: date, until: date, share: number, share_of?: {id: text, net: money, reference?: text}}

  # A document that no source reports. `kind` is credit note, write-off, discount or recovery; `net` is negative unless it is a recovery.
  decided_document: {reference: text, kind: text, date: date, net: money}

  # An invoice, a credit note or a recovery, with what is deferred of it. Without a `reference`, it is a credit note of billing.
  deferred_document: {id: text, net: money, reference?: text, lines: [deferred_line]}

  # Such a document in the ERP. Its lines have the amounts that it shows, also in a credit note. `rate` turns them into the currency of the books.
  posted_document: {number: text, reference: text, customer_id?: text, day: date, rate: number, lines: [{sku?: text, net: money, account: text}]}

  # A positive amount is a debit, and `total` is their sum. Each line gets the `text`. `is_first` is true for the entry that defers.
  # `document` is the number of the posted_document.
  deferral_entry: {document: text, reference: text, date: date, text: text, total: money, lines: [{account: text, amount: number}], is_first: bool, booking?: map}
