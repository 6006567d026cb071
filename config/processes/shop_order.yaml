# An order of the second company's shop: when its customer is a business partner in S/4HANA, the sales order is booked there and the
# shop is told its number. A cancelled one is closed again.

process: shop_order
version: 5
title: Shop order
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: received
amount: {field: total, currency: currency}
fields:
  shop_id: {type: text, search: true}
  customer: {type: text, search: true}
  currency: text
  total: number
  lines: list                  # {sku, quantity, amount}
  sold_to: text                # the business partner
  sales_order_id: {type: text, search: true}
  cancel_reason: text

personal:
  fields: [customer]
  also: [cancel_reason]

messages:
  shop_order.paid: {is: event, starts: true, business_key: "data.shop_id", out_of_turn: ignore}
  shop_order.cancel: {is: command, data: {reason: text}}
  customer.ready: {is: event, out_of_turn: ignore}

effects:
  ask_customer:
    send: {to: {process: customer, key: "shop_order.customer"}, event: customer.wanted}
    with: {reason: "'shop order ' + entity.key"}
    failure: ignore
  book:
    call: s4.create_sales_order
    with:
      external_id: "entity.key"
      sold_to: "shop_order.sold_to"
      currency: "shop_order.currency"
      total: "shop_order.total"
      lines: "shop_order.lines"
    keep: {sales_order_id: "result.id"}
    undo: close
    failure: exception
  close:
    call: s4.close_sales_order
    with: {id: "step.result.id"}
    failure: exception
  report_booked:
    call: shop.update_order
    with: {id: "shop_order.shop_id", status: "'booked'", note: "'SAP order ' + shop_order.sales_order_id"}
    failure: exception

states:
  received:
    on:
      shop_order.paid:
        set:
          shop_id: "data.shop_id"
          customer: "data.customer"
          currency: "data.currency"
          total: "data.total"
          lines: "data.lines"
        to: partner

  partner:
    call: [ask_customer]
    on:
      ask_customer.ok:
        - when: "result.status == 'closed'"
          to: partner_hold
        - {}
      ask_customer.failed: {to: partner_hold}
      ask_customer.dead: {to: partner_hold}
      customer.ready:
        - when: "default(data.ids.s4, '') != ''"
          set: {sold_to: "data.ids.s4"}
          to: booking
        - to: partner_hold
    after:
      30m: {to: partner_hold}

  partner_hold:
    hold:
      cause: "'Customer missing in S/4HANA'"
      reason: "'customer ' + shop_order.customer + ' is no business partner in S/4HANA'"
      missing: "['the business partner of ' + shop_order.customer]"
      owner: master-data
      choices:
        Ask again: {retry: true}
        Cancel the order: {command: shop_order.cancel, ask: reason}
    on:
      customer.ready:
        - when: "default(data.ids.s4, '') != ''"
          set: {sold_to: "data.ids.s4"}
          to: booking
        - {}
      retry: {to: partner}

  booking:
    call: [book]
    on:
      book.ok: {to: reporting}

  reporting:
    call: [report_booked]
    on:
      report_booked.ok: {to: booked}

  booked: {end: completed}

  cancelling:
    on:
      compensated: {to: cancelled}

  cancelled: {end: cancelled}

anywhere:
  shop_order.cancel:
    except: [cancelling]
    set: {cancel_reason: "data.reason"}
    undo: "shop_order.cancel_reason"
    to: cancelling

milestones:
  booked: {reached_in: [reporting], within: 1h}

close:
  company: "'Second company'"
  interface: "'shop'"
  currency: shop_order.currency
  total: shop_order.total
  parts:
    booked: "entity.status != 'cancelled' && has(shop_order.sales_order_id) ? shop_order.total : 0"
    cancelled: "entity.status == 'cancelled' ? shop_order.total : 0"
    not_booked: "entity.status != 'cancelled' && !has(shop_order.sales_order_id) ? shop_order.total : 0"
  unsettled:
    partner: {with: s4, why: it is paid and not booked yet}
    partner_hold: {with: s4, why: it is paid and cannot be booked}
