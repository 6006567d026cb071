# An item that is sold, canonical in the middle: the ERP owns its name, price and tax class, the warehouse knows what it weighs.
# The ERP may tell what has changed, or only that something has; then it is read.
#
# Words an expression may use: `item` (the fields below), `data` (what a message brings), `result` (what a system answered),
# `error`, `entity`, `message`, `now`.

process: item
version: 6
title: Item
record: {when: "has(item.name)"}
owner: {team: master-data, escalate: "#master-data"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: new

fields:
  name: {type: text, owner: erp, conflict: hold, search: true}
  price: {type: number, owner: erp, conflict: reject}
  currency: {type: text, owner: erp, conflict: reject}
  tax_class: {type: text, owner: erp, conflict: hold}
  weight: {type: number, owner: warehouse, conflict: accept}   # kilograms
  description: text                                            # whoever writes it well
  again: bool                                                  # something changed while it was being read
  ids: {type: map, search: true}

messages:
  item.changed: {is: event, starts: true, revision: "data.revision"}
  item.touched: {is: event, starts: true}                      # only a key: read it
  item.wanted: {is: event, starts: true}
  item.close: {is: command, data: {reason?: text}}

effects:
  read_item:
    call: erp.get_item
    with: {sku: "entity.key"}
    keep:
      name: "result.name"
      price: "dec(result.price)"
      currency: "result.currency"
      tax_class?: "result.tax_class"
      ids.erp: "result.id"

states:
  new:
    on:
      out_of_sync: {to: changing}
      in_sync: {to: ready}
      item.touched: {to: reading}
    after:
      2s: {to: reading}

  reading:
    set: {again: "false"}
    call: [read_item]
    on:
      item.touched: {set: {again: "true"}}                     # the answer on its way may be older
      read_item.ok:
        - when: "item.again"
          to: reading
        - to: changing
      read_item.failed:
        - when: "item.again"
          to: reading
        - to: missing
      read_item.dead: {to: missing}

  missing:
    hold:
      cause: "'Item missing in the ERP'"
      reason: "'the ERP did not tell of item ' + entity.key"
      missing: "[entity.key]"
      owner: finance-systems
      choices:
        Read it again: {retry: true}
        Close it: {command: item.close}
    on:
      item.touched: {to: reading}
      retry: {to: reading}

  changing:
    on:
      in_sync: {to: ready}
      item.touched: {to: reading}

  ready:
    waits_for: [item.changed, item.touched, item.wanted, item.close]
    on:
      out_of_sync: {to: changing}
      item.touched: {to: reading}
      item.wanted: {}

  closed: {end: completed}

anywhere:
  item.changed:
    set:
      name?: "data.name"
      price?: "dec(data.price)"
      currency?: "data.currency"
      tax_class?: "data.tax_class"
      weight?: "dec(data.weight)"
      description?: "data.description"
      "ids.*": "default(data.ids, {})"
  item.close: {to: closed}
