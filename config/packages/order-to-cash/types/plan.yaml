# The arguments and the result of `plan_sale(facts, postings, erp)`, which is in actors/books/planner.rs.

types:
  # Its days are the company's.
  sale_facts:
    reference: text            # of its first document
    edition: text              # differs after each edit
    order: order
    changed_on: date
    edited_on?: date
    first?: first_order
    shipped_on?: date
    shipments?: [shipment]
    prepaid_on?: date          # of a transfer that has named it before it had an invoice
    cancelled_on?: date
    payments: [payment]
    refunds: [refund]
    withdrawn?: [withdrawal]
    incomplete?: bool
    since?: date

  # The operations that the ERP's connector has, and what is known of the ERP.
  erp_view:
    find_documents: bool
    book_order: bool
    reduce_order: bool
    deliver_goods: bool
    return_order: bool
    return_goods: bool
    ships: bool                # people ship there
    bills_parts?: bool         # and each day's shipments get an invoice
    found?: [found_document]   # absent until it is searched
    customer_id?: text
    not_before?: date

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
    topic?: text               # of a question: change, stock, return, documents or go_live. functions/questions.yaml has more
    cause?: text
    reason?: text
