# The shapes that sources, processes and connectors exchange. A member with `?` may be absent.

types:
  address:
    name?: text
    street?: text
    street2?: text
    city?: text
    region?: text
    postal_code?: text
    country?: text             # ISO 3166, two letters

  party:
    id?: text                  # in the system that the order comes from; a guest has none
    name: text
    company?: bool             # a CRM's account, or without `id` a firm that a buyer names: its name identifies it, and `email` is a contact's
    account?: bool             # a billing system's: its `id` identifies it, and others may have the same `email`
    email?: text
    tax_id?: text
    address?: address

  line:
    sku?: text                 # absent for shipping, fees, tips and other lines without a product
    shop_sku?: text            # the shop's own, if tables/skus.csv has replaced it
    description: text
    shipping?: bool
    stocked?: bool             # the shop keeps stock of it, so without a SKU a person books that
    liability?: text           # gift_card or tip, if it is no revenue; such a line has no product and no tax
    quantity: number
    unit_price: price          # net / quantity
    discount?: money           # as the customer saw it; `net` has it deducted already
    net: money                 # after all discounts, also those on the whole order, and without tax
    tax?: money                # every line has it, or none
    tax_rate?: number          # in percent; there whenever `tax` is
    country?: text             # of a line of a daily summary: the country whose tax it has
    tax_class?: text           # for a tax engine
    extra?: line_extra         # your own fields: `extra` in company.yaml

  # An order as it was placed: later refunds and cancellations take nothing off it.
  order:
    number: text
    date: date
    customer: party
    ship_to?: address
    taxed_in?: text            # the country whose tax its system has charged, if that is not where the goods go
    picked_up?: bool           # with `taxed_in`: the customer collects the goods there
    purchase_order?: text      # the customer's own number
    terms?: text               # the ERP's name for its payment terms, if they are not just the customer's
    lines: [line]
    tax?: money                # absent if nobody has taxed it yet
    total: money               # as its system states it, and never added up from the lines: they are checked against it
    extra?: order_extra        # your own fields; an absent one equals an empty one

  # All that a shop or CRM knows of an order now.
  order_report:
    order: order
    changed_at: text           # sorts by time; an older report is ignored
    deal?: bool                # its system takes no money and moves no goods, as a CRM
    edited_on?: moment         # of its last edit; without it, the day of `changed_at`
    first?: first_order
    cancelled?: bool
    cancelled_on?: moment      # without it, the day of the first report that says so; likewise `shipped_on`
    shipped?: bool             # true once nothing is left to ship; absent if the system does not track shipping
    shipped_on?: moment        # of the last shipment
    shipments?: [shipment]     # if the system names their goods
    incomplete?: bool          # some goods were cancelled or came back; without `withdrawn`, a person books the stock
    withdrawn?: [withdrawal]
    collect?: bool             # false if the shop or the carrier collects what is open, so that we do not ask the customer
    left_out?: text            # why it is not to be booked, such as a test
    since?: text               # the time of the go-live, if it was placed before it
    payments?: [payment]       # what the shop has taken itself, without what arrives on the bank statement
    refunds?: [refund]         # what it has paid back of that
    listener?: text            # the id of a record to which its invoices send `invoice.decided` and `invoice.status_changed`
    shop_goods?: shop_goods    # set by order to cash, if tables/skus.csv has replaced a SKU

  # Those members of a report with the shop's own SKUs.
  shop_goods: {shipments?: [shipment], refunds?: [refund], withdrawn?: [withdrawal]}

  # The lines that an order had when it was first paid or wholly shipped, if it was edited since, and the moment of that payment or shipment.
  first_order: {date: date, at?: text, lines: [line]}

  # `date` is the day in the system's own zone. If the company has a zone, the day is that of the time `at` there.
  moment: {date: date, at?: text}

  shipment: {date: date, at?: text, goods: [{sku: text, quantity: number}]}

  # A shipment of the ERP or a warehouse, as a shop's `report_shipments` gets it.
  sent_shipment: {date: date, at?: text, goods: [{sku: text, quantity: number}], carrier?: text, tracking?: text}

  # How far a deal has come, as its CRM's `report_status` gets it. `state` is held, booked, partly_shipped, shipped, paid or cancelled.
  deal_status:
    number: text
    state: text
    text: text
    customer: party
    customer_id?: text         # in the ERP
    sales_order?: text
    waiting: [text]            # the SKUs that are still to be shipped

  # Goods of the order's lines that were refunded or cancelled. `fate` is unsent, returned (into stock), kept, or unknown.
  withdrawal: {sku: text, quantity: number, fate: text, date: date, at?: text}

  payment:
    id: text                   # the payment provider's id if the shop has it, so that both reports are one payment
    date: date
    at?: text
    amount: money
    assumed?: bool             # the shop records no amount, so this is the order's total, and only the first report of it counts
    provider?: text            # who holds the money, in lower case, such as stripe or paypal
    gift_card?: bool           # it is taken from a gift card, and no money moves

  refund:
    id: text
    date: date
    at?: text
    amount: money              # with tax
    goods?: [credited_goods]
    reason?: text
    parts?: [part]             # by tax rate, with shipping apart, if the shop knows them
    payment?: text             # the id of the payment that it pays back
    by_bank?: bool             # the order was paid by transfer, so a person pays it back

  credited_goods: {sku: text, quantity: number, net: money}

  # The share of a document that has one tax rate.
  part:
    tax_rate?: number
    net: money
    tax: money
    shipping?: bool            # true if it has only shipping, else absent
    booking?: any              # the ERP's own account and tax code, which it gets back for a credit note

  invoice:
    id: text
    number: text
    customer_id: text
    customer?: text            # the name
    due?: date
    total: money
    tax: money
    open: money                # what is still owed; zero if it is cancelled
    credited?: money           # by the credit notes that the ERP links to it
    written_off?: money        # settled in the ERP against an expense, without money and without a credit note
    discount?: {until: date, amount: money}      # by its payment terms, if the tax falls with it
    booked?: money             # on it under the `reference` that `read_invoice` was asked for
    applied?: money            # of that, if it is a credit note, against this invoice
    cancelled: bool
    parts: [part]              # they add up to `total`
    hint?: map                 # of one that is just issued, for its payment

  buyer: {reference: text, customer: party, currency: text}

  invoice_match:
    id: text
    number: text
    customer?: text
    open: money

  # A sales order or a posted invoice that has the reference or the number of an order. `kind` is sales_order or invoice.
  found_document: {kind: text, id: text, number: text, reference: text, customer_id: text, date: date, net: money, total: money, cancelled: bool}

  # What decides the tax of a sale, besides its rate. `country` is empty if the order has no address. `is_outside`: the goods go to a
  # part of that country in which the EU's VAT does not apply.
  tax_place: {country: text, tax_id?: text, is_outside?: bool}

  # The row that a table lacks: the cells of its `key`, and the `choices` for one further `column`.
  row_offer: {title: text, table: text, key: map, column: text, choices: [{value: text, label: text}]}

tables:
  providers: {name: text, provider: code}
