# The books of an order, and the plan that says what is still to be posted. The planner is in actors/books/planner.rs.

types:
  # The amounts are in the currency of its posting.
  posted_line: {sku?: text, quantity: number, net?: number, tax?: number, tax_rate?: number, shipping?: bool, liability?: text}

  # The kinds that the ERP gets are sales_order, closing, reduction, delivery, part_delivery, return, part_return, invoice, credit (for an
  # edit), refund, rest (for a cancellation) and payment. The kinds edit, waiver, goods_back, own_delivery and note are only remembered.
  posting:
    kind: text
    date: date
    amount: money
    reference?: text           # these three are its own, or those of the sales order or invoice that it concerns
    id?: text
    number?: text
    fact?: text                # the id of its payment or refund, or the edition of the order
    key?: text                 # tells it from other postings of that fact
    lines?: [posted_line]
    goods?: [posted_line]

  # `next` is the kind of the postings, or search, identify (the customer), record (they need no call), ask, leave_out or nothing.
  plan:
    next: text
    postings: [posting]        # of a question: what is recorded if the person agrees
    order?: map                # for the documents of an edit or of a partial shipment: their date, lines, tax and total
    topic?: text               # of a question. It decides which choices are offered
    cause?: text
    reason?: text
