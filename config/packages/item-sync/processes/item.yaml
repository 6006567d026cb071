# An item that is sold, kept the same in every system that subscribes to it (`subscribes` in a connector's file).
#
# Edits of different fields are merged. If two systems change the same field, a person decides, unless the field has a rule such as
# `price: {type: number, prefer: [odoo]}`.

process: item
version: 3
title: Item
record: {when: "has(item.name)"}
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 4h}
initial: new

fields:
  sku: {type: text, search: true}
  name: {type: text, search: true}
  price: number                         # the list price without tax, in the currency of tables/items.csv
  tax_rate: number                      # its tax class: the percent of the tax on a sale at home
  type: text                            # goods or service
  unit: text                            # as the systems' tables of units name it
  variant_of: text                      # the name of the product, if that has several variants
  extra: item_extra                     # the user's own fields, which company.yaml declares
  archived: bool
  merged_into: text                     # the key of the item that it has become a part of
  ids: {type: map, search: true}        # its id in each system

# When records of two systems are the same item. The first rule that fits counts.
match:
  - key
  - {same: sku, as: text}
  - {same: [name, sku], as: code}       # also `mug` and `MUG`
  - {similar: name}                     # only suggested to a person

# More than this in an hour waits for a person, so that one system's accident does not reach the others.
brake: {changes: 5%, deletions: 1%}

page:
  number: "default(item.name, entity.key)"
  status: >-
    has(item.merged_into) ? 'merged' : default(item.archived, false) ? 'archived' : entity.status == 'ready' ? 'active' : entity.status
  details:
    Key: entity.key
    Variant of: "default(item.variant_of, null)"
    Merged into: "has(item.merged_into) ? entity.kind + '/' + item.merged_into : null"

actions:
  Merge:
    when: "!has(item.merged_into)"
    command: record.merge
    ask: {into: {label: "Key of the item that stays", help: "Its page shows it under Details."}, reason: Reason}
    confirm: {text: "'This item becomes a part of ' + data.into + ' in every system. That cannot be undone.'"}
  Unlink:
    when: "size(list_linked(default(item.ids, {}))) > 1"
    command: record.unlink
    ask: {system: {label: "System whose record is another item", choices: "list_linked(item.ids)"}, reason: Reason}

messages:
  item.changed: {is: event, starts: true}               # for a source of your own
  item.close: {is: command, data: {reason?: text}}

effects: {}                             # the systems that subscribe are called without one

states:
  new:
    on:
      out_of_sync: {to: changing}
      in_sync: {to: ready}
  changing:
    on:
      in_sync: {to: ready}
  ready:
    waits_for: [item.changed, item.close]
    on:
      out_of_sync: {to: changing}
  closed: {end: completed}

anywhere:
  item.changed:
    set:
      sku: data.sku
      name: data.name
      price?: data.price
      tax_rate?: data.tax_rate
      type?: data.type
      unit?: data.unit
      "extra.*": "default(data.extra, {})"
  item.close: {to: closed}
