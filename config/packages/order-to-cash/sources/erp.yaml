# The ERP: invoices that somebody has posted, paid, credited or cancelled there. Each is then read again.

source: erp
title: Changes in the ERP
owner: {team: accounts-receivable, escalate: "#receivables"}
class: {latency: minutes, failure_tolerance: 30m}
poll:
  call: receivables.list_changed_invoices
  every: 5m
  start: "1999-12-31T00:00:00Z"
  items: result.changes
  by: {time: item.changed_at, next: result.next, overlap: 30m}        # longer than the longest transaction in the ERP
  more: result.more
  id: "item.id + '@' + item.revision"
  message: invoice

messages:
  invoice:
    send:
      # An invoice that was deleted has no number any more. If it was open, the reading before its first reminder fails and says so.
      - event: invoice.changed
        to: {process: invoice, key: "to_key(body.number)"}
        when: "body.number != ''"
        map: {id: body.id, paid?: body.paid}
