# Tryton's values, for all packages.

functions:
  # Values as trytond/protocols/jsonrpc.py writes them. On SQLite a Boolean is 0 or 1, and a missing rate is a plain 0.
  tryton_decimal:
    takes: {number: number}
    returns: map
    is: "{'__class__': 'Decimal', 'decimal': string(number)}"

  tryton_number:
    takes: {value: any}
    returns: number
    is: "type(value) == map ? dec(value.decimal) : value"

  tryton_money:
    takes: {value: any, currency: text}
    returns: money
    is: "money(round(tryton_number(value), decimals(currency)), currency)"

  tryton_is_set:
    takes: {value: any}
    returns: bool
    is: "string(value) in ['true', '1']"

  tryton_date:
    takes: {day: date}
    returns: map
    is:
      __class__: "'date'"
      year: "int(day.substring(0, 4))"
      month: "int(day.substring(5, 7))"
      day: "int(day.substring(8, 10))"

  tryton_to_date:
    takes: {value: map}
    returns: date
    is: "[pad(string(value.year), 4, '0'), pad(string(value.month), 2, '0'), pad(string(value.day), 2, '0')].join('-')"

  tryton_write_time:
    takes: {time: any}
    returns: map
    let:
      at: timestamp(time)
    is: >-
      {'__class__': 'datetime', 'year': at.getFullYear(), 'month': at.getMonth() + 1, 'day': at.getDate(),
       'hour': at.getHours(), 'minute': at.getMinutes(), 'second': at.getSeconds(), 'microsecond': 0}

  tryton_to_time:
    takes: {value: map}
    returns: text
    is: >-
      tryton_to_date(value) + 'T' + [value.hour, value.minute, value.second].map(part, pad(string(part), 2, '0')).join(':')
      + '.' + pad(string(value.microsecond), 6, '0') + 'Z'

  # A pattern for `ilike` that fits at least this text in lower case. It may fit others, so the rows must be compared again.
  tryton_pattern:
    takes: {text: text}
    returns: text
    is: "regex.replace(text, '[^a-z0-9@.+ -]', '_')"

  tryton_is_eu_vat:
    takes: {id: text}
    returns: bool
    is: "id.matches('^(AT|BE|BG|CY|CZ|DE|DK|EE|EL|ES|FI|FR|HR|HU|IE|IT|LT|LU|LV|MT|NL|PL|PT|RO|SE|SI|SK|XI)[0-9A-Z]{2,12}$')"

  # The forms in which Tryton may have a tax id. It keeps a national VAT number without the country's letters.
  tryton_tax_ids:
    takes: {given: text, compact: text}
    returns: [text]
    is: "distinct([given.trim(), compact] + (tryton_is_eu_vat(compact) ? [compact.substring(2)] : []))"

  # Rounds half to even, as Tryton does.
  tryton_round:
    takes: {number: number, places: number}
    returns: number
    is: "round(number * 2, places) == number * 2 && round(number, places) != number ? round(number / 2, places) * 2 : round(number, places)"
    examples:
      - {number: 0.125, places: 2, is: 0.12}
      - {number: 0.135, places: 2, is: 0.14}
