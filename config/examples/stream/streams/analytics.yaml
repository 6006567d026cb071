# Every business event of orders, as CloudEvents.

stream: analytics
call: events.post
source: https://acme.example/syncline

processes:
  order:
    fields: [customer, iban, total, tracking]       # not `email`; `iban` is masked
