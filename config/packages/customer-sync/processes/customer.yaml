# A customer, kept the same in every system that subscribes to it (`subscribes` in a connector's file).
#
# Edits of different fields are merged. If two systems change the same field, a person decides, unless the field has a rule such as
# `phone: {type: text, conflict: latest}` or `name: {type: text, prefer: [odoo]}`.

process: customer
version: 4
title: Customer
record: {when: "has(customer.name)"}
owner: {team: integration, escalate: "#integration"}
class: {latency: minutes, criticality: normal, failure_tolerance: 1h}
initial: new

fields:
  name: {type: text, search: true}
  email: {type: text, search: true}
  phone: text
  tax_id: {type: text, search: true}
  billing: {type: map, members: whole}  # {street, city, postal_code, country}; the street may have several lines, and the country is a code
  shipping: {type: map, members: whole} # the same, if goods go elsewhere
  contact_emails: {type: map, members: entries}      # by the person's name
  contact_phones: {type: map, members: entries}
  extra: customer_extra                 # the user's own fields, which company.yaml declares
  archived: bool
  merged_into: text                     # the key of the customer that it has become a part of
  ids: {type: map, search: true}        # its id in each system
  lookup: map                           # the last `customer.lookup` that was answered

# When records of two systems are the same customer. The first rule that fits counts.
match:
  - key
  - {same: tax_id, as: code}
  - {same: email, as: email}
  - {same: [name, billing.postal_code, billing.street], as: name}
  - {similar: name}                     # only suggested to a person

# More than this in an hour waits for a person, so that one system's accident does not reach the others.
brake: {changes: 5%, deletions: 1%}

personal:
  of: "'customer/' + customer.merged_into"
  fields: [name, email, phone, tax_id, billing, shipping, contact_emails, contact_phones, extra]

page:
  number: "default(customer.name, entity.key)"
  status: >-
    has(customer.merged_into) ? 'merged' : default(customer.archived, false) ? 'archived' : entity.status == 'ready' ? 'active' : entity.status
  details:
    Key: entity.key
    Merged into: "has(customer.merged_into) ? entity.kind + '/' + customer.merged_into : null"

actions:
  Merge:
    when: "!has(customer.merged_into)"
    command: record.merge
    ask: {into: {label: "Key of the customer that stays", help: "Its page shows it under Details."}, reason: Reason}
    confirm: {text: "'This customer becomes a part of ' + data.into + ' in every system. That cannot be undone.'"}
  Unlink:
    when: "size(list_linked(default(customer.ids, {}))) > 1"
    command: record.unlink
    ask: {system: {label: "System whose record is another customer", choices: "list_linked(customer.ids)"}, reason: Reason}

messages:
  customer.changed: {is: event, starts: true}           # from sources/customers.yaml
  customer.close: {is: command, data: {reason?: text}}
  # An order asks for the customer's id in `system`, and gets the message back with `id`. It waits here until that system has the customer.
  customer.lookup: {is: event, data: {asker: text, record: text, system: text}}

# The systems that subscribe are called without an effect.
effects:
  answer_lookup:
    send: {to: {entity: customer.lookup.asker}, event: customer.lookup}
    with: {record: customer.lookup.record, id: "customer.ids[customer.lookup.system]"}
    failure: exception

states:
  new:
    on:
      out_of_sync: {to: changing}
      in_sync: {to: ready}
  changing:
    on:
      in_sync: {to: ready}
  ready:
    waits_for: [customer.changed, customer.close]
    on:
      out_of_sync: {to: changing}
  closed: {end: completed}

anywhere:
  customer.changed:
    set:
      name: data.name
      email??: data.email
      phone??: data.phone
      tax_id??: data.tax_id
      "billing.*": "default(data.billing, {})"
      "extra.*": "default(data.extra, {})"
  customer.lookup: {when: "default(customer.ids[data.system], '') != ''", set: {lookup: data}, call: [answer_lookup]}
  customer.close: {to: closed}
