# An order of a shop that sells for several companies. The hook `company_of` or a person names its company once, and all its reports go there.
#
# A report has all that the shop knows, so while the order waits for a company, the newest one stands for those before it.

process: order_routing
version: 2
title: Order routing
owner: {team: order-management, escalate: "#order-desk"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new
amount: {field: total}
fields:
  number: {type: text, search: true}
  total: money
  report: order_report                       # the newest
  named: text                                # by the hook or a person
  company: text                              # it never changes: a second company would book the order again

personal:
  of: >-
    has(order_routing.company) ? [process_of('order', order_routing.company) + '/' + entity.key]
    : company_names().map(name, process_of('debtor', name) + '/' + debtor_key(entity.key.split('-')[0], order_routing.report.order.customer))
  fields: [report.order.customer.name, report.order.customer.email, report.order.customer.tax_id, report.order.customer.address, report.order.ship_to]
  also: [report.refunds.reason, report.order.extra, report.order.lines.extra]
  erase_in: [routed]

messages:
  order.reported: {is: event, starts: true, data: order_report, revision: data.changed_at, out_of_turn: hold}
  order.assign: {is: command, data: {company: text}}

head:
  Customer: order_routing.report.order.customer.name
  Total: order_routing.total
  Company: order_routing.company
  Order: "process_of('order', order_routing.company) + '/' + entity.key"

effects:
  pass_report:
    send: {to: {entity: "process_of('order', order_routing.company) + '/' + entity.key"}, event: order.reported}
    with: order_routing.report
    failure: exception

states:
  new:
    on:
      order.reported: {set: {report: data, named: company_of(data.order)}, to: choosing}

  choosing:
    set: {number: order_routing.report.order.number, total: order_routing.report.order.total, named: or_null(order_routing.named)}
    always:
      - {when: "order_routing.named in company_names()", set: {company: order_routing.named}, to: routed}
      - to: unassigned

  unassigned:
    hold:
      cause: "'Order without a company'"
      reason: >-
        'order ' + order_routing.number + ' is not booked, because '
        + (order_routing.named == null ? 'it names no company' : 'there is no company ' + order_routing.named)
      choices:
        Book it there: {command: order.assign, ask: {company: {choices: company_names()}}}
        Check again: {retry: true}
        It is booked by hand: {to: booked_by_hand, ask: reason}
    on:
      order.assign: {when: "data.company in company_names()", set: {named: data.company}, to: choosing}
      retry: {set: {named: company_of(order_routing.report.order)}, to: choosing}
      order.reported:
        - {when: "is_news(data, order_routing.report)", set: {report: data, named: company_of(data.order)}, to: choosing}
        - {set: {report: data}}

  # It outlasts the order, which ends 400 days after it is paid.
  routed:
    call: [pass_report]
    on:
      order.reported: {set: {report: data, total: data.order.total}, to: routed}
    after:
      800d: {to: completed}

  completed: {end: completed, reopen: {order.reported: routed}}
  booked_by_hand: {end: completed}

# Once it has a company, the order counts there.
close:
  when: "entity.status in ['new', 'unassigned']"
  day: order_routing.report.order.date
  interface: "'shop'"
  currency: order_routing.total.currency
  total: order_routing.total
  parts: {unassigned: order_routing.total}
  open_items: {unassigned: Orders without a company}
  unsettled:
    unassigned: {with: erp, why: it names no company}
