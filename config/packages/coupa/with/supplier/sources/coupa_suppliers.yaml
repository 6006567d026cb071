# The suppliers that have changed in Coupa; the first time, all of them. Only an active one is approved.

source: coupa_suppliers
title: Coupa's suppliers
owner: {team: procurement, escalate: "#procurement"}
class: {latency: minutes, criticality: high, failure_tolerance: 1h}
poll:
  call: coupa.list_suppliers
  every: 5m
  start: "1970-01-01T00:00:00Z"
  items: result.items
  by: {time: item.changed_at, id: item.id, order: time}
  more: result.more
  message: supplier

messages:
  supplier:
    send:
      - event: supplier.reported
        to: {process: supplier, key: body.id}
        map: {supplier: coupa_to_supplier(body.row), read_at: body.changed_at, changed_by?: "body.row['updated-by'].login"}
