package: order-to-cash
version: 3
kind: processes
about: Books the orders of shops and CRMs in the ERP, with their invoices, payments, refunds and payouts.
needs: [commerce, texts]
per_company: true
routes: {order: order_routing}

extra:
  order: Your own fields of an order. A shop's hook `order_extra` fills them, and an ERP's hooks can write them.
  line: Your own fields of an order's line. A shop's hook `line_extra` fills them.

settings:
  remind_after:
    about: >-
      The wait before each reminder. The first counts from the due date, and each further one from the reminder before it.
      When the last wait has passed once more, a person decides. An empty list turns off both.
    type: [duration]
    default: [7d, 7d, 7d]
  cash_discount:
    about: >-
      The percent that a customer may take off a transfer within `cash_discount_within`. It gets a credit note. An invoice's own terms in
      Odoo come first.
    type: number
    default: 0
  cash_discount_within:
    about: The time for that, from the day of the invoice.
    type: duration
    default: 14d
  tolerance:
    about: For each currency, the most by which a transfer may fall short. The rest gets a credit note.
    type: [money]
    default: []
  daily_summary:
    about: Books the orders that consumers pay in the shop as one invoice a day, with a payment for each tender. They move no stock in the ERP.
    type: bool
    default: false
  erp_ships:
    about: Orders are shipped in the ERP, and what the shop says of shipping does not count.
    type: bool
    default: false
  send_shipments_to:
    about: The shops that are told what the ERP or the warehouse has shipped, with its tracking number. Earlier shipments are not told.
    type: [text]
    default: []
  send_stock_to:
    about: The shops that get the free stock of each SKU, from the warehouse if it reports that, and else from the ERP.
    type: [text]
    default: []
  send_status_to:
    about: The CRMs that get the ERP's ids and the status of each of their deals.
    type: [text]
    default: []
  send_escalations_to:
    about: The CRMs whose accounts get a note when a case of theirs is escalated in the support desk, and when that ends.
    type: [text]
    default: []
  pause_reminders:
    about: An account gets no reminders while one of its cases is escalated. It needs `send_escalations_to`.
    type: bool
    default: false
  review_pause_after:
    about: How long a case may pause reminders before a person is asked.
    type: duration
    default: 30d
  check_credit:
    about: Holds an unpaid order that would take its customer over their credit limit, until they pay.
    type: bool
    default: false
  second_person_from:
    about: For each currency, the amount from which a second person must approve a credit note, a write-off and the like.
    type: [money]
    default: []
  own_shops:
    about: The beginnings of the keys of orders from sources of your own, such as `shop` for `shop-1001`, so that a transfer can name them.
    type: [text]
    default: []
  end_after:
    about: How long a settled order, invoice or payment waits before it ends, and can be archived. A later report of its system reopens it.
    type: duration
    default: 400d
  finance_group:
    about: The group that may decide about money, besides admins.
    type: text
    default: finance

hooks:
  hold_order:
    about: Why a person must release an order before it is booked, or null. A released order is held again only if it is edited.
    takes: {order: order}
    returns?: text
    default: "null"
  doubt_tax_country:
    about: >-
      The same for an order whose shop has charged the tax of another country than that of its addresses. Once released, it is booked with
      the shop's country. Make it `null` if your shop rightly charges your own tax abroad.
    takes: {order: order}
    returns?: text
    default: describe_other_tax_country(order)
  skip_order:
    about: Why an order is left out, or null. An order that was booked before is never left out.
    takes: {order: order}
    returns?: text
    default: "null"
  is_consumer:
    about: True if an order may go into a daily summary.
    takes: {order: order}
    returns: bool
    default: "!has(order.customer.tax_id) && !default(order.customer.company, false)"
  credit_limit:
    about: The limit of an order's customer in the company's currency, or null for the one in the ERP.
    takes: {order: order}
    returns?: money
    default: "null"
  mandate:
    about: The payment provider's id of the mandate by which an order's invoices are debited on their due date, or null.
    takes: {order: order}
    returns?: text
    default: "null"
  dunning_class:
    about: The class of an order's invoices for `reminder_waits`, or null for the setting `remind_after`.
    takes: {order: order}
    returns?: text
    default: "null"
  reminder_waits:
    about: The waits before the reminders of a class, such as from a table of yours.
    takes: {class: text}
    returns: [duration]
    default: remind_after()
  is_day_off:
    about: True for a day on which no reminder goes out. It is then sent on the next day that is none.
    takes: {day: date}
    returns: bool
    default: "false"
  company_of:
    about: The company that books an order of a shop without a `company`. If it is null or unknown, a person decides.
    takes: {order: order}
    returns?: text
    default: "null"
  reminder_subject:
    about: The subject of a reminder. `reminder` counts from 1, and `link` is the address for paying, or null.
    takes: {invoice: invoice, reminder: number, link?: text}
    returns: text
    default: "'Reminder: invoice ' + invoice.number"
  reminder_text:
    about: The whole text of a reminder.
    takes: {invoice: invoice, reminder: number, link?: text}
    returns: text
    default: describe_debt(invoice, link)
  link_subject:
    about: The subject of the mail with the link for paying an invoice.
    takes: {invoice: invoice, link: text}
    returns: text
    default: "'Invoice ' + invoice.number"
  link_text:
    about: The whole text of the mail with the link for paying an invoice.
    takes: {invoice: invoice, link: text}
    returns: text
    default: describe_debt(invoice, link)
  invoice_numbers:
    about: The words in a transfer's text that may be numbers of invoices. The ERP says which of them are.
    takes: {text: text}
    returns: [text]
    default: find_invoice_numbers(text)
  order_numbers:
    about: The words in a transfer's text that may be numbers of orders. An order takes it only if the amount or the payer fits.
    takes: {text: text}
    returns: [text]
    default: find_order_numbers(text)
  is_provider:
    about: True if a payer on the bank statement is a payment provider, so that the line is a payout.
    takes: {name: text}
    returns: bool
    default: "name.upper().matches('^(STRIPE|SHOPIFY)($|[ ,])')"

changes:
  - version: 3
    fixes: money
    note: >-
      Goods of two invoices were credited on one, a cut price came off all revenue accounts, and a quantity that was raised after a partial
      shipment could get an invoice for a cent.
  - version: 3
    fixes: money
    note: >-
      After a deal's first invoice, a higher total passed the credit limit unchecked, a new payer was ignored, and a cancellation credited goods
      that the customer kept. A person is now asked.
  - version: 3
    note: With `send_escalations_to`, an escalated case of the support desk reaches its account in the CRM. With `pause_reminders`, it pauses reminders.
  - version: 3
    note: A transfer that is no customer's money, or was imported by mistake, can be discarded with a reason.
  - version: 3
    note: Orders are found by their total and their email address, and invoices and payments by their amount. An invoice shows its date, and an order its buyer.
  - version: 3
    note: Its types list the words for steps, topics and kinds, so `lint` finds misspelt ones.
  - version: 3
    note: Settlement files of Mollie, Adyen and PayPal give payouts and fees. A provider's payment methods can share its row of the ERP's table.
  - version: 3
    fixes: money
    note: >-
      A payout with converted payments left their exchange difference on the clearing account, and now asks for it. The money of an open
      chargeback moves to an account of its own. A payment after a write-off takes it back, and a debit on the statement settles the refund that
      an invoice waits for.
  - version: 3
    fixes: money
    note: >-
      If a paid order was edited while it waited, a shop that records no amount had its new total booked as paid. The first total now counts. An
      order with the tax of another country than that of its addresses waits for a person, unless it is picked up.
  - version: 3
    note: >-
      One bookkeeper chooses the customer, and finds and compares each booking, for every ERP that fills the role `ledger`. `connectors verify`
      also tests namesakes, repeated bookings and the look-up by reference.
  - version: 3
    note: >-
      Built-in rules decide for orders, invoices, payments and payouts, and book as before. Running records are migrated without a call. States
      that a record only passed through, and fields that only served those, are gone.
  - version: 3
    fixes: money
    note: >-
      A shop got the stock of a mapped product under the ERP's SKU, so it could sell too many. It now gets it under its own SKUs. A corrected
      row in tables/skus.csv applies to the lines that are not booked yet, and to no others.
  - version: 3
    fixes: money
    note: >-
      One row in tables/skus.csv stopped the orders for all products without a row. Those orders go on when they are migrated.
  - version: 3
    fixes: money
    note: >-
      Switching on `send_shipments_to` wrote to the customers of past orders. It now begins when it is switched on, and so do
      `send_status_to`, `remind_after` and the roles `mail`, `payments`, `support` and `warehouse`. A shop that leaves `send_stock_to` gets no
      more levels.
  - version: 3
    fixes: money
    note: >-
      A bank layout that was confirmed with release 0.4 may have booked debits as receipts, or a fee as the amount. For each layout of your
      own, run `syncline statement import FILE --layout LAYOUT` with a recent export, which stores nothing, and compare money in and money
      out with your bank's. If they differ, correct the layout and check the payments that it has booked: the update does not undo them.
  - version: 3
    note: >-
      A line without a product, such as shipping, could not be credited. The rest of an overpayment that was booked at the second try named the
      first refusal as its reason.
  - version: 3
    note: A warehouse can report partial shipments, returns and its stock, with three optional operations of its role.
  - version: 3
    note: An order's history names the invoice of a payment, and no longer its sales order.
  - version: 2
    note: >-
      Adds settings, hooks, extra fields and companies. Days follow the company's zone.
      Running invoices and payments move to the new versions without a booking, and running orders finish under their own.
      An overdue invoice begins the wait for its next reminder anew.
  - version: 2
    note: Exporting or erasing a person now also reaches the payments of their invoices.
  - version: 2
    fixes: money
    note: >-
      Documents have the day of their fact instead of the day of processing, and their references survive a restore. Edits after the invoice
      are booked, and a partial refund has the shop's own sales tax.
  - version: 2
    fixes: money
    note: >-
      A debt that is written off in Odoo or Tryton no longer counts as paid. An unpaid order gets an invoice for each partial shipment, and a
      transfer may name its order.
  - version: 2
    note: >-
      Adds daily summaries, shipping in the ERP, shipments and stock for shops, credit limits, classes of reminders, disputes, direct debit,
      a second person, and the status of deals for CRMs. Each is off until you set it.
  - version: 2
    fixes: money
    note: A refund of shipping comes off the account for shipping, and a person is asked if a shop cancels a shipment that is booked.
  - version: 2
    fixes: money
    note: >-
      The source `bank` reads statements as banks give them. A failed transfer no longer pays, a returned one is noticed, and a transfer from
      another payer than the invoice's customer waits for a person, whose decision teaches that payer.
