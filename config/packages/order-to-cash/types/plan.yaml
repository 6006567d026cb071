# The books of an order, and the plan that says what is still to be posted. The planner is in actors/books/planner.rs.

types:
  # The amounts are in the currency of its posting.
  posted_line: {sku?: text, quantity: number, net?: number, tax?: number, tax_rate?: number, shipping?: bool, liability?: text}

  # A credit is for an edit, and a rest for a cancellation. The last five kinds are only remembered, and the ERP does not get them.
  posting:
    kind: >-
      sales_order | closing | reduction | delivery | part_delivery | return | part_return | invoice | credit | refund | rest | payment |
      edit | waiver | goods_back | own_delivery | note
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
    # Of a question. It decides which choices are offered.
    topic?: change | stock | return | documents | go_live | balance | customer | shipment | unshipped | delivery | refund | leftover
    cause?: text
    reason?: text
