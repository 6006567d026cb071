# The values of the role `ledger`. The bookkeeper passes on each `hint` and `context`, and reads none.

types:
  # `known_id` is the customer that the customer sync keeps. `is_name_taken`: an active candidate has the buyer's name.
  ledger_buyer: {reference: text, customer: party, currency: text, known_id?: text, is_name_taken?: bool, context?: map}

  ledger_customer:
    id: text
    name: text
    code?: text                # by which people tell it from a namesake
    is_archived?: bool
    is_branch?: bool           # a contact person or a sub-customer, whose name is not a firm's
    stands_for?: text          # the customer that gets its bookings: its company, or its successor after a merge
    marks?: [text]             # the texts in the field where `save_customer` writes the reference
    tax_ids?: [text]
    tax_id_ending?: text       # if the ERP shows no more of it
    emails?: [text]
    postal_codes?: [text]
    hint?: map

  # `mark` and `name` are the buyer's reference and name as the ERP would store them, if that differs.
  ledger_customers: {customers: [ledger_customer], mark?: text, name?: text, context?: map}

  # Its amounts are positive, also those of a credit note or a refund.
  ledger_booking:
    id: text
    number?: text
    standing: draft | posted | cancelled | reopened      # reopened: a person has reset it to a draft
    customer_id?: text         # the one that was asked for, if it is the same under another id; required unless money pays its target
    total: money
    tax?: money                # of an invoice, a credit note or a sales order
    fees?: money               # of a payout
    applied?: money            # against the target; absent if only `apply_booking` can tell
    other_target?: text        # names the document that it is set against instead of the target
    is_unfinished?: bool       # `apply_booking` has work left, whatever is applied
    details?: [{what: text, sent: any, booked: any}]      # further pairs that must be equal, such as the tax of each line
    advice?: text              # a sentence for people if it differs
    invoice?: invoice          # of a posted invoice; it spares `show_invoice`
    hint?: map

  # The invoice that a payment or a credit note is for, or the credit note of a refund. Without a `standing` it is posted.
  ledger_target: {number: text, open: money, customer_id?: text, standing?: draft | posted | cancelled | reopened, hint?: map}

  ledger_bookings:
    bookings: [ledger_booking]
    is_partial?: bool          # the ERP could not be searched in full
    target?: ledger_target
    source?: ledger_booking    # the sales order that an ERP without drafts will bill; it is compared first
    context?: map

  # A booking that is wanted. The members are those of the call to `receivables`.
  ledger_request:
    kind: invoice | credit_note | payment | on_account | refund | payout | entry | sales_order
    reference: text
    customer_id?: text
    date?: date
    total?: money              # before tax if an invoice or a sales order has no `tax`
    tax?: money
    fees?: money
    target_id?: text
    apply?: money              # against the target
    order?: order
    sales_order_id?: text
    is_part?: bool
    parts?: [part]
    goods?: [credited_goods]
    price_cuts?: [credited_goods]
    purpose?: text             # discount or write_off for `parts`; of a payout, disputes or exchange: the account that gets its `fees`
    reason?: text
    account?: text
    provider?: text
    text?: text
    hint?: map
    # The bookkeeper adds these after `find_bookings`.
    booking?: ledger_booking   # as it was last returned
    target?: ledger_target
    context?: map
    rest?: money               # of `apply`, for `apply_booking`; it may be zero

  # A booking that was decided here, and that no shop or provider reports. It explains its own difference in the tie-out.
  decided_booking: {reference: text, amount: money, kind: text}
