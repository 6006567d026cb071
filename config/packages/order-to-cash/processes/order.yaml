# An order of a shop or CRM: it is booked, taxed, delivered and invoiced, and follows its payments, refunds and cancellation.
# The rules `order` decide, and actors/order/fields.rs explains the fields. This file has its settings, texts, holds and deadlines.

process: order
version: 3
title: Order
owner: {team: order-management, escalate: "#order-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new
usual_path: [new, posting, awaiting_shipment, awaiting_payment, paid, completed]
amount: {field: total}
fields:
  number: {type: text, search: true}
  customer: {type: text, search: true}
  total: {type: money, search: true}
  report: order_report
  sale: {type: order, search_by: [customer.email]}
  digest: text
  edition: text
  checked: bool
  called_off: bool
  cancelled_on: date
  cancel_reason: text
  migrated: bool
  books: {type: [posting], large: true}
  found: [found_document]
  plan: plan
  step: >-
    search | find_customer | identify | credit_check | calculate_tax | void_tax | sales_order | address | reduction | closing | invoice |
    own_payment | payment | ship_order | stop_shipment | read_warehouse | read_deliveries | tell_shop | delivery | part_delivery | return |
    part_return | sync | items | hold | edit | ask
  paying: posting
  leftovers: [text]
  not_before: date
  taxed: text
  sales_order_id: text
  sales_order: {type: text, search: true}
  invoice: {type: text, search: true}
  country: text
  statuses: map
  summarized: bool
  summaries: {type: [text], search: true}
  prepaid_on: date
  claims: [text]
  customer_id: text
  known_id: text
  promised: money
  promised_by: text
  granted: text
  hook_reason: text
  released: text
  agreed: text
  trouble: text
  items_since: text
  shipped: bool
  shipped_on: date
  has_moved: bool
  misaddressed: [text]
  shipment_id: text
  stopped_id: text
  left_warehouse: bool
  tracking: {type: {carrier?: text, tracking?: text}}
  without_warehouse: bool
  requested: [{sku: text, quantity: number}]
  services: [text]
  deliveries: [sales_order_delivery]
  delivery_at: text
  shipment_times: [text]
  most_sent: number
  told: text
  told_status: text

personal:
  of: "'debtor/' + debtor_key(shop_of(entity.key), order.sale.customer)"
  fields: [customer, sale.customer.name, sale.customer.email, sale.customer.tax_id, sale.customer.address, sale.ship_to]
  also: [report.order.customer, report.order.ship_to, report.refunds.reason, report.shop_goods.refunds.reason, cancel_reason, trouble, hook_reason,
         sale.extra, sale.lines.extra, report.order.extra, report.order.lines.extra, report.first.lines.extra, plan.order]
  erase_in: [paid, reversed, withdrawn, skipped]

messages:
  order.reported: {is: event, starts: true, data: order_report, revision: data.changed_at, out_of_turn: hold}
  order.cancel: {is: command, data: {reason: text}}
  order.take_back: {is: command, data: {date: date}}          # the goods that it asks about came back on that day
  order.recheck: {is: command, data: {reason?: text}}
  order.claim: {is: command, data: {amount: money, payer: text, date: date}, out_of_turn: ignore}      # from a transfer that names it
  order.shipped: {is: event, out_of_turn: ignore}
  order.delivery_changed: {is: event, data: {at?: text}, out_of_turn: hold}
  credit.judged: {is: event, data: {refusal?: text}, out_of_turn: ignore}
  customer.lookup: {is: event, data: {record: text, id: text}, out_of_turn: ignore}
  debtor.found: {is: event, data: {id: text}, out_of_turn: ignore}
  debtor.refused: {is: event, data: {why: text}, out_of_turn: ignore}
  payment.booked: {is: event, out_of_turn: ignore}
  invoice.status_changed: {is: event, data: {status: text}, out_of_turn: ignore}

head:
  Customer: order.customer
  Total: order.total
  Sales order: order.sales_order
  Invoices: "default(order.summarized, false) ? null : list_postings(order.books, 'invoice').map(one, 'invoice/' + to_key(one.number))"
  Summaries: "order.summaries.map(key, 'summary/' + key)"

page:
  number: order.number
  status: "entity.status == 'awaiting_refund' ? 'being credited' : entity.status == 'asking' ? 'needs a decision' : null"
  party: order.customer
  total: order.total
  summary: >-
    has(order.cancel_reason) && !default(order.report.cancelled, false) ? 'It is cancelled here, and not yet in the system that it came from.'
    : entity.status in ['skipped', 'left_out'] ? 'It is left out: ' + order.hook_reason
    : describe_wait(entity.status, default(order.step, ''), default(order.summarized, false))
  details:
    Ordered: order.sale.date
    Email: order.sale.customer.email
    Buyer: "has(order.customer_id) ? 'debtor/' + debtor_key(shop_of(entity.key), order.sale.customer) : null"
    Items: "order.sale.lines.map(line, describe_line(line))"
    Tax: order.sale.tax
    Extra fields: "size(default(order.sale.extra, {})) == 0 ? null : describe_extra(order.sale.extra)"
    Foreign currency: >-
      company_currency() in [null, order.total.currency] ? null : order.total.currency + '; the books are kept in ' + default(company_currency(), '')
  systems:
    book_order:
      label: Sales order
      amount: input.order.total
      ours: "result.id == order.sales_order_id && order.invoice == null && has(order.report.order.tax) ? order.report.order.total : null"
      status: "order.books.exists(one, one.kind == 'closing' && one.id == result.id) ? 'cancelled' : null"
    ship_order: {label: Shipment, status: "order.shipped ? 'shipped' : result.id == order.shipment_id ? 'requested' : 'stopped'"}
    book_payment: {label: Payment, number: input.reference, amount: input.amount}
    issue_invoice: {label: Invoice as issued, amount: result.total, ours: "input.order.total + (has(input.order.tax) ? 0 : result.tax)"}
  history:
    order.reported: >-
      'The order was reported with ' + data.order.total + (default(data.cancelled, false) ? ', as cancelled.' : default(data.shipped, false) ? ', as shipped.' : '.')
    order.shipped: "'The warehouse shipped it.'"
    find_documents.ok: >-
      cel.bind(known, order.books.map(one, has(one.number), one.number), cel.bind(new, result.documents.map(one, !(one.number in known), one.number),
      size(new) == 0 ? null : system + ' has ' + new.join(' and ') + ' with its number already.'))
    book_order.ok: "system + ' booked sales order ' + result.number + '.'"
    deliver_order.ok: "system + ' took the goods out of stock.'"
    deliver_goods.ok: "system + ' took some of the goods out of stock.'"
    order.claim: "'A transfer of ' + data.amount + ' named it.'"
    issue_invoice.ok: "system + ' issued invoice ' + result.number + ' for ' + result.total + '.'"
    book_payment.ok: >-
      system + ' booked a payment of ' + input.amount + ' for invoice '
      + list_postings(order.books, 'invoice').filter(one, one.id == input.invoice_id)[0].number + '.'
    cancel_order.ok: "system + ' cancelled the sales order.'"
    correct_address.ok: "system + ' gave the delivery its corrected address.'"
    reduce_order.ok: "system + ' took goods off the sales order.'"
    return_order.ok: "system + ' took the goods back into stock.'"
    return_goods.ok: "system + ' took goods back into stock.'"
    add_to_summary.ok: "'It was added to ' + input.to.replace('/', ' ') + '.'"
    tell_shop.ok: "system + ' was told of its shipment.'"

actions:
  Cancel order:
    when: rules.can_cancel
    command: order.cancel
    ask: reason
    confirm:
      amount: order.total
      text: >-
        'Order ' + order.number + ' of ' + order.customer + ' over ' + amount + ' will be cancelled in the ERP'
        + (order.invoice == null ? '' : ', and what is open of invoice ' + order.invoice + ' will be credited')
        + '. That cannot be undone. Nothing is paid back, and the shop or CRM is not told: cancel it there too.'
  Check again: {when: "entity.status == 'skipped'", command: order.recheck}

rules:
  use: order
  edition: 2
  given:
    # The company and its systems.
    zone: company_zone()
    prefix: company_prefix()
    shop: shop_of(entity.key)
    erp: "system_for('receivables')"
    has_sales_orders: "has_role('sales_orders')"
    has_tax: "has_role('tax')"
    has_warehouse: "has_role('warehouse')"
    has_support: "has_role('support')"
    can_read_warehouse: "has_role('warehouse.read_deliveries')"
    can_find_documents: "has_role('receivables.find_documents')"
    can_find_customer: "has_role('receivables.find_customer')"
    can_reduce: "has_role('sales_orders.reduce_order')"
    can_correct_address: "has_role('sales_orders.correct_address')"
    can_deliver_some: "has_role('sales_orders.deliver_goods')"
    can_return_all: "has_role('sales_orders.return_order')"
    can_return_some: "has_role('sales_orders.return_goods')"
    can_note_status: "has_role('support.note_status')"
    # The settings.
    erp_ships: erp_ships()
    summarizes: daily_summary()
    checks_credit: check_credit()
    syncs_customers: "joins_sync(entity.key, systems_of('customer-sync'))"
    syncs_items: "joins_sync(entity.key, systems_of('item-sync'))"
    shop_gets_stock: shop_of(entity.key) in send_stock_to()
    shop_gets_status: shop_of(entity.key) in send_status_to()
    shop_gets_shipments_since: >-
      shop_of(entity.key) in send_shipments_to() ? math.greatest([switched_on('erp_ships'), switched_on('send_shipments_to/' + shop_of(entity.key))]) : null
    erp_ships_since: "switched_on('erp_ships')"
    has_warehouse_since: "switched_on('warehouse')"
    maps_skus: "size(table('skus')) > 0"
    find_erp_sku: "default(lookup('skus', sku, 'erp_sku'), null)"
    # The hooks.
    find_skip: or_null(skip_order(order))
    find_hold: "coalesce(or_null(hold_order(order)), or_null(doubt_tax_country(order)), null)"
    fits_summary: is_consumer(order)
    find_limit: credit_limit(order)
    find_class: dunning_class(order)
    find_mandate: mandate(order)
    # The rules that other processes and connectors share.
    is_news: "is_news(report, known)"
    to_buyer: "to_buyer(entity.key, order)"
    find_country: tax_country(order)
    add_up_parts: add_up_parts(parts)
    name_payment: "'payment/' + key"
    name_invoice: "'invoice/' + key"
    # The texts.
    describe_old_order: "'It was placed before the go-live.'"
    describe_late_edit: "'It was changed after the warehouse got it'"
    describe_kept_goods: "'The customer has ' + goods + '. If they keep that, restore the deal in the CRM, lowered to what was ever shipped'"
    describe_refusal: "with_missing_sku(refusal, order)"
    describe_payment: "'Order ' + number"
    describe_credit: >-
      {'refund': 'Refund of order %s', 'credit': 'Order %s was changed', 'rest': 'Order %s was cancelled', 'return': 'Return of order %s'}[kind].format([number])
    describe_invoice: "'Order ' + number + ', invoice ' + invoice + ', ' + total"
    describe_goods: describe_goods(goods)
    describe_deal: describe_deal(deal)
    # The questions that do not come from the planner. Each reason continues "order 1001 …".
    ask_balance:
      cause: "'Order does not add up'"
      reason: >-
        (is_invoiced ? 'has a change that is not booked: ' : 'is not booked: ')
        + describe_imbalance(fault, sum, order) + '. Correct the order, or the mapping in its source'
    ask_customer:
      cause: "'Customer not synced'"
      reason: "'is not booked, because the customer sync has not brought ' + name + ' to the ERP'"
    ask_tax:
      cause: "'Order changed after booking'"
      reason: "'is invoiced for ' + invoiced + ', and now goes to ' + country + ' for ' + total + ': book the difference and its tax in the ERP'"
    ask_invoice:
      cause: "'Invoice differs from its order'"
      reason: "'differs from its invoice ' + invoice + ' in its total or tax: correct that to ' + total"
    ask_refund:
      cause: "'Cancelled without a refund'"
      reason: >-
        (is_cancelled ? 'is cancelled, and invoice ' + invoice + ' is not credited in full'
        : 'has cancelled goods, and invoice ' + invoice + ' is not credited for them') + ': refund it in the shop, or credit it'
    ask_leftover:
      cause: "'Refused document left in the ERP'"
      reason: "'may have left a draft or document with the reference ' + references.join(' or ') + ' in the ERP, and no longer needs it: delete or cancel it'"
    ask_release:
      cause: "'Stopped shipment to release'"
      reason: "'was reopened or edited: release its shipment ' + shipment + ' in the warehouse, as it is now'"
    ask_unshipped:
      cause: "'Shipment cancelled by the shop'"
      reason: "'has a shipment that the shop has cancelled. Its invoice and its stock move stay: ship the goods again in the shop, or cancel them there'"
    ask_unnamed:
      cause: "'Goods without a SKU'"
      reason: >-
        'has shipped ' + lines.map(line, string(line.quantity) + ' × ' + line.description).join(', ')
        + ' without a SKU: take that out of stock in the ERP, and give it one in the shop'
    ask_short:
      cause: "'Shipped short'"
      reason: >-
        is_warehouse ? 'lacks ' + goods + ', which the warehouse has cancelled: try again to ask for that anew, or take it off the order in the shop or CRM'
        : 'has nothing left to ship in the ERP, and lacks ' + goods + ': ship that, or take it off the order in the shop'
    ask_payer:
      cause: "'Payer changed after an invoice'"
      reason: >-
        'now has the payer ' + payer + ', but is invoiced to ' + invoiced + ': restore that payer in the CRM. What has not left can then move to a new deal'
    ask_lowered:
      cause: "'Deal lowered after a return'"
      reason: "'was lowered by ' + goods + ', although a return of that is credited already: restore the quantity in the CRM'"
    ask_excess:
      cause: "'Shipped too many'"
      reason: "'has shipped ' + goods + ' more than was ordered: get that back, or invoice it in the ERP'"
    ask_return:
      cause: "'Return to credit'"
      reason: >-
        'got back ' + goods + ': credit that on its invoice' + (is_warehouse ? ' if it is invoiced and not credited yet, and check its stock in the ERP' : '')

effects:
  ask_customer_sync: {send: {to: {process: xref, key: "shop_of(entity.key) + ':customer:' + item"}, event: xref.passed}, failure: exception}
  ask_debtor: {send: {to: {process: debtor, key: "debtor_key(shop_of(entity.key), order.sale.customer)"}, event: debtor.wanted}, failure: exception}
  find_customer: {call: receivables.find_customer}
  ask_for_credit: {send: {to: {process: credit, key: item}, event: credit.wanted}, failure: exception}
  settle_credit: {send: {to: {process: credit, key: item}, event: credit.used}, failure: exception}
  calculate_tax: {call: tax.calculate_tax}
  commit_tax: {call: tax.commit_tax, failure: exception}
  void_tax: {call: tax.void_tax, failure: exception}
  find_documents: {call: receivables.find_documents}
  book_order: {call: sales_orders.book_order}
  correct_address: {call: sales_orders.correct_address}
  reduce_order: {call: sales_orders.reduce_order}
  cancel_order: {call: sales_orders.cancel_order}
  issue_invoice: {call: receivables.issue_invoice}
  open_invoice: {send: {to: {process: invoice, key: item}, event: invoice.issued}, failure: exception}
  pass_credit: {send: {to: {process: invoice, key: item}, event: invoice.credit_due}, failure: exception}
  add_to_summary: {send: {to: {process: summary, key: item}, event: summary.add}, failure: exception}
  book_payment: {call: receivables.book_payment}
  pass_payment: {send: {to: {process: payment, key: item}, event: payment.received}, failure: exception}
  note_own_payment: {send: {to: {process: payment, key: item}, event: payment.received}, failure: exception}
  note_payment: {send: {to: {process: payment, key: item}, event: payment.received}, failure: exception}
  note_refund: {send: {to: {process: payment, key: item}, event: payment.refund_booked}, failure: exception}
  answer_claims: {send: {to: {process: payment, key: "item.split('/')[1]"}, event: order.invoiced}, failure: exception}
  ship_order: {call: warehouse.ship_order}
  stop_shipment: {call: warehouse.stop_shipment, failure: exception}
  read_warehouse: {call: warehouse.read_deliveries}
  read_deliveries: {call: sales_orders.read_deliveries}
  deliver_order: {call: sales_orders.deliver_order}
  deliver_goods: {call: sales_orders.deliver_goods}
  return_order: {call: sales_orders.return_order}
  return_goods: {call: sales_orders.return_goods}
  doubt_stock: {send: {to: {process: stock, key: "name_stock(shop_of(entity.key), item)"}, event: stock.doubted}, failure: ignore}
  tell_shop: {call: {connector: "shop_of(entity.key)", operation: "'report_shipments'"}}
  tell_status: {send: {to: {process: deal, key: entity.key}, event: deal.changed}, failure: exception}
  note_order: {call: support.note_order, failure: exception}

states:
  new: {}

  posting:
    call: [ask_debtor, ask_for_credit, find_documents, find_customer, calculate_tax, void_tax, ship_order, stop_shipment, read_warehouse,
           read_deliveries, tell_shop, book_order, cancel_order, correct_address, reduce_order, deliver_order, deliver_goods, return_order,
           return_goods, issue_invoice, book_payment, pass_payment]
    waits_for: [debtor.found, debtor.refused, credit.judged, payment.booked]

  invoiced: {}

  # For the sync of its customer, or of its items.
  waiting:
    interrupts: posting
    call: [ask_customer_sync]
    at:
      - {time: "order.step == 'items' ? now + duration('1m') : null", due: items}
      - {time: "order.step == 'sync' ? now + duration('1h') : null", due: customer}

  held:
    interrupts: posting
    hold:
      cause: "default({'credit_check': 'Over the credit limit', 'edit': 'Deal changed after its release'}[order.step], 'Order on hold')"
      reason: >-
        'order ' + order.number + ' is on hold: ' + order.hook_reason + (default(order.report.cancelled, false) || has(order.cancel_reason)
        ? '. It is cancelled, but was paid or shipped: release it, and it is invoiced and credited' : '')
      owner_by: "order.step == 'credit_check' ? 'accounts-receivable' : 'order-management'"
      choices:
        Release it: {answer: release, ask: reason}
        Check again: {retry: true}
        # To refuse a change of an invoiced deal, a person takes it back in the CRM.
        Cancel the order: {when: "!default(order.report.deal, false) || order.invoice == null", command: order.cancel, ask: reason}
        It is booked by hand: {answer: booked_by_hand, ask: reason}

  # A row that a table lacks is a cause of its own, so that one decision tries all its orders again.
  refused:
    interrupts: posting
    hold:
      cause: "default(or_null(regex.extractAll(default(order.trouble, ''), '^(?:step `[^`]*`: |.*, and )*(tables/.*)').join('')), describe_step(order.step))"
      reason: >-
        'order ' + order.number + (order.invoice != null ? ' waits' : ' has no invoice') + ', because '
        + describe_refusal(order.step, without_step(default(order.trouble, 'see its history')))
      owner_by: >-
        order.step in ['address', 'closing', 'reduction', 'delivery', 'part_delivery', 'return', 'part_return', 'read_warehouse', 'read_deliveries',
        'tell_shop'] ? 'logistics' : 'order-management'
      fix: {not_before: {label: Book no earlier than, help: Only if the period of its own day is locked.}}
      choices:
        Try again: {retry: true}
        It is booked by hand: {answer: booked_by_hand, ask: reason}
    # An order that is migrated here may find the row that it lacked.
    at:
      - {time: "default(order.migrated, false) && order.step in ['sales_order', 'invoice'] && size(table('skus')) > 0 ? now : null", due: sku_row}

  asking:
    interrupts: posting
    hold:
      cause: order.plan.cause
      reason: "'order ' + order.number + ' ' + order.plan.reason"
      owner_by: >-
        order.plan.topic in ['stock', 'return', 'shipment', 'delivery', 'unshipped'] ? 'logistics'
        : order.plan.topic in ['balance', 'customer'] ? 'order-management' : 'accounts-receivable'
      choices:
        Search again: {when: "order.plan.topic in ['documents', 'go_live']", retry: true}
        Try again: {when: "order.plan.topic == 'delivery'", retry: true}
        Take them over; any difference is booked by hand: {when: "order.plan.topic == 'documents'", answer: agree, ask: reason}
        They are for something else: {when: "order.plan.topic == 'documents'", answer: pass_over, ask: reason}
        Book all of it: {when: "order.plan.topic == 'go_live'", answer: agree, ask: reason}
        The goods are back: {when: "order.plan.topic == 'return'", answer: goods_back}
        They came back earlier: {when: "order.plan.topic == 'return'", command: order.take_back, ask: {date: {label: Day, help: "Such as 2027-01-31."}}}
        They do not come back: {when: "order.plan.topic == 'return'", answer: agree}
        Keep waiting: {when: "order.plan.topic == 'customer'", answer: keep_waiting}
        Book it without the sync: {when: "order.plan.topic == 'customer'", answer: skip_sync, ask: reason}
        It is released: {when: "order.plan.topic == 'shipment'", answer: shipment_released}
        Leave it as booked: {when: "order.plan.topic == 'unshipped'", answer: keep_shipment, ask: reason}
        It is removed from the ERP: {when: "order.plan.topic == 'leftover'", answer: agree, ask: reason}
        We keep the money: {when: "order.plan.topic == 'refund'", answer: keep_money, ask: reason}
        It is booked by hand: {when: "order.plan.topic in ['change', 'stock', 'go_live', 'balance', 'delivery']", answer: booked_by_hand, ask: reason}

  skipped: {interrupts: posting, at: [{time: "now + end_after()", due: end}]}

  awaiting_shipment: {waits_for: [order.reported, order.shipped, order.delivery_changed]}
  awaiting_payment: {waits_for: [order.reported, invoice.status_changed]}
  awaiting_refund: {after: {3d: {due: refund}}}

  # Refunds and returns come late. One that comes after the end reopens the order.
  paid: {at: [{time: "now + end_after()", due: end}]}
  reversed: {at: [{time: "now + end_after()", due: end}]}
  withdrawn: {at: [{time: "now + end_after()", due: end}]}

  completed: {end: completed, reopen: {order.reported: paid, order.delivery_changed: paid, invoice.status_changed: paid}}
  booked_by_hand: {end: completed}
  cancelled: {end: cancelled, reopen: {order.reported: reversed, invoice.status_changed: reversed}}
  left_out: {end: cancelled, reopen: {order.reported: skipped}}

milestones:
  booked: {reached_in: [awaiting_shipment, invoiced, withdrawn, skipped, booked_by_hand], within: 4h}
  invoiced: {reached_in: [invoiced], counts: Orders invoiced}
  paid: {reached_in: [paid], counts: Orders paid}
goal: paid

# An order counts from the day of its shipment, even if it cannot be booked.
# One that is on hold counts at once, and so does one that is still `new` because a hook has failed.
close:
  company: company_name()
  zone: company_zone()
  when: >-
    (default(order.shipped, false) || default(order.left_warehouse, false) || default(order.report.shipped, false)
    || entity.status in ['new', 'held'])
    && (order.invoice != null || !(entity.status in ['withdrawn', 'cancelled']))
  day: default(order.shipped_on, null)
  interface: "'shop'"
  currency: order.total.currency
  total: order.total
  parts:
    invoiced: "order.total * (order.invoice != null ? 1 : 0)"
    booked_by_hand: "order.total * (order.invoice == null && entity.status == 'booked_by_hand' ? 1 : 0)"
    unbilled: "order.total * (order.invoice == null && !(entity.status in ['booked_by_hand', 'held', 'skipped', 'left_out']) ? 1 : 0)"
    on_hold: "order.total * (entity.status == 'held' && order.invoice == null ? 1 : 0)"
    left_out: "order.total * (entity.status in ['skipped', 'left_out'] ? 1 : 0)"
  open_items: {unbilled: Unbilled shipments, on_hold: Orders on hold}
  unsettled:
    held: {with: erp, why: it waits for its release}
    refused: {with: erp, why: it is shipped and not booked in full}
    asking: {with: erp, why: a question about it is open}
