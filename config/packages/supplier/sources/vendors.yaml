# The vendors that the ERP would pay, once a day. Each is compared with what its supplier allows.

source: vendors
title: Vendors with bills to pay
owner: {team: accounts-payable, escalate: "#payables"}
class: {latency: batch, criticality: normal, failure_tolerance: 1d}
poll:
  call: payables.list_payable_vendors
  every: 1d
  start: 0
  items: result.vendors
  cursor: result.next
  more: result.more
  pages: 1000
  message: vendor

messages:
  vendor:
    send:
      - {event: payee.seen, to: {process: payee, key: body.id}, map: {}}
