# Tryton's values as trytond/protocols/jsonrpc.py writes them, and its searches and fields.

functions:
  tryton_number:
    takes: {value: any}
    returns: number
    is: "type(value) == map ? dec(value.decimal) : value"

  tryton_money:
    takes: {value: any, currency: text}
    returns: money
    is: "money(round(tryton_number(value), decimals(currency)), currency)"

  tryton_date:
    takes: {day: date}
    returns: map
    is: {__class__: "'date'", year: "int(day.substring(0, 4))", month: "int(day.substring(5, 7))", day: "int(day.substring(8, 10))"}

  tryton_to_date:
    takes: {value?: tryton_billing_time}
    returns?: date
    is: "value == null ? null : [pad(string(value.year), 4, '0'), pad(string(value.month), 2, '0'), pad(string(value.day), 2, '0')].join('-')"

  tryton_to_time:
    takes: {value: tryton_billing_time}
    returns: text
    is: >-
      tryton_to_date(value) + 'T' + [value.hour, value.minute, value.second].map(part, pad(string(part), 2, '0')).join(':')
      + '.' + pad(string(value.microsecond), 6, '0') + 'Z'

  tryton_start_of:
    takes: {day: date}
    returns: text
    is: "string(timestamp(day + 'T00:00:00', company_zone()))"

  # A record that was never changed has no `write_date`.
  tryton_changed_since:
    takes: {at: time}
    returns: list
    let:
      value: "merge(tryton_date(date(at)), {'__class__': 'datetime', 'hour': at.getHours(), 'minute': at.getMinutes(), 'second': at.getSeconds(), 'microsecond': 0})"
    is: "['OR', ['create_date', '>=', value], ['write_date', '>=', value]]"

  tryton_issued:
    returns: list
    is: "[['type', '=', 'out'], ['company', '=', company_id()], ['state', 'in', ['posted', 'paid', 'cancelled']], ['move', '!=', null]]"

  tryton_fields:
    takes: {prefix: text, names: text}
    returns: text
    is: "names.split(' ').map(name, prefix + name).join(' ')"

  tryton_invoice_fields:
    returns: text
    is: >-
      'number reference invoice_date currency.code total_amount tax_amount origin_invoices cancel_move.origin cancel_move.create_date '
      + 'party.name party.email party_tax_identifier.code taxes.tax taxes.amount '
      + tryton_fields('invoice_address.', 'street postal_code city country.code') + ' '
      + tryton_fields('line_lines.', 'amount description origin product.code product.name taxes.type taxes.rate')

  tryton_subscription_fields:
    returns: text
    is: >-
      'state reference currency.code start_date end_date next_invoice_date '
      + ['party.', 'invoice_party.'].map(party, tryton_fields(party, 'name email tax_identifier.code')).join(' ') + ' '
      + tryton_fields('invoice_address.', 'street postal_code city country.code') + ' '
      + tryton_fields('lines.', 'service.product.code quantity unit_price start_date end_date consumption_recurrence next_consumption_date')
