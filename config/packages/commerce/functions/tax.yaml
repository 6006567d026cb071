# The tax code of a line, by a table with the columns `country`, `rate`, `supply` and `code` (docs/guides/tax.md).

functions:
  tax_place:
    takes: {order: order}
    returns: tax_place
    is:
      country: tax_country(order)
      tax_id: "or_null(default(order.customer.tax_id, null))"
      is_outside?: "!has(order.taxed_in) && is_outside_vat_area(coalesce(order.ship_to, order.customer.address, {})) ? true : null"

  # The territories of Article 6 of Directive 2006/112/EC that shops file under their member state, by postal code: the Canary Islands,
  # Ceuta, Melilla, Heligoland, Büsingen, Åland, the French overseas departments, Mount Athos, Livigno and Campione.
  is_outside_vat_area:
    takes: {address: map}
    returns: bool
    is: >-
      (default(address.country, '') + regex.replace(default(address.postal_code, ''), '[^0-9]', ''))
      .matches('^(ES(35|38|51|52)[0-9]{3}|DE(27498|78266)|FI22[0-9]{3}|FR97[0-9]{3}|GR6308[67]|IT(23041|22061))$')
    examples:
      - {address: {country: ES, postal_code: "35001"}, is: true}
      - {address: {country: DE, postal_code: D-27498}, is: true}
      - {address: {country: ES, postal_code: "28001"}, is: false}
      - {address: {country: DE, postal_code: "35001"}, is: false}

  # The same for the lines of an order that have one tax.
  tax_key:
    takes: {line: line}
    returns: text
    is: "'%.6f '.format([default(line.tax_rate, 0)]) + default(line.country, '')"

  # The taxes that an order states, each with its `key`, `place`, `rate` and the amount of `tax`. A line of a summary has its own country.
  list_rates:
    takes: {order: order}
    returns: list
    let:
      groups: "index_by(order.lines.map(line, has(line.tax) && !has(line.liability), {'key': tax_key(line), 'line': line}), 'key')"
    is: >-
      groups.transformList(key, same, {'key': key, 'rate': same[0].line.tax_rate, 'tax': sum(same.map(one, one.line.tax.amount)),
      'place': has(same[0].line.country) ? {'country': same[0].line.country} : tax_place(order)})

  # The member states on 2026-01-01 (european-union.europa.eu, "EU countries").
  is_in_eu:
    takes: {country: text}
    returns: bool
    is: "country.matches('^(AT|BE|BG|CY|CZ|DE|DK|EE|ES|FI|FR|GR|HR|HU|IE|IT|LT|LU|LV|MT|NL|PL|PT|RO|SE|SI|SK)$')"

  # The country of the rows with the supply `home`; empty if there are none.
  find_home:
    takes: {rows: list}
    returns: text
    is: "(rows.map(row, default(row.supply, '') == 'home' && has(row.country), row.country) + [''])[0]"

  # home, reverse_charge or export; empty for any other sale abroad, which needs a row for its country.
  find_supply:
    takes: {home: text, place: tax_place, rate: number}
    returns: text
    is: >-
      home == '' ? '' : rate == 0 && has(place.is_outside) ? 'export' : place.country in ['', home] ? 'home' : rate != 0 ? ''
      : !(is_in_eu(home) && is_in_eu(place.country)) ? 'export'
      : default(place.tax_id, '') != '' && !place.tax_id.upper().startsWith(home == 'GR' ? 'EL' : home) ? 'reverse_charge' : ''
    examples:
      - {home: DE, place: {country: CY}, rate: 19, is: ""}
      - {home: DE, place: {country: NL, tax_id: NL123456782B01}, rate: 0, is: reverse_charge}
      - {home: DE, place: {country: NL, tax_id: DE123456789}, rate: 0, is: ""}
      - {home: DE, place: {country: NL}, rate: 0, is: ""}
      - {home: DE, place: {country: CH}, rate: 0, is: export}
      - {home: NL, place: {country: ES, tax_id: ESB12345678, is_outside: true}, rate: 0, is: export}
      - {home: GB, place: {country: IE, tax_id: IE1234567T}, rate: 0, is: export}

  # Null if no row fits. A row that names the country wins, and then one that names the rate. The country `*` is for older tables.
  # A row without a supply was asked for by a sale that is no reverse charge, so it does not cover one.
  find_tax_row:
    takes: {rows: list, place: tax_place, rate: number}
    returns?: map
    let:
      home: find_home(rows)
      supply: "find_supply(home, place, rate)"
      rated: "rows.filter(row, row.rate != '*' && dec(row.rate) == rate) + rows.filter(row, row.rate == '*')"
      named: "rated.filter(row, default(row.country, '-') == (place.country == '' ? home : place.country))"
      fitting: >-
        named.filter(row, default(row.supply, '-') == supply) + named.filter(row, !has(row.supply) && supply != 'reverse_charge')
        + rated.filter(row, !has(row.country) && default(row.supply, '-') == supply) + rated.filter(row, default(row.country, '') == '*')
    is: "size(fitting) > 0 ? fitting[0] : null"
    examples:
      - {rows: [{country: DE, rate: "19", supply: home, code: A}], place: {country: CY}, rate: 19, is: null}
      - rows: [{country: DE, rate: "19", supply: home, code: A}, {country: CY, rate: "19", code: B}]
        place: {country: CY}
        rate: 19
        is: {country: CY, rate: "19", code: B}
      - rows: [{country: DE, rate: "0", supply: home, code: A}, {rate: "0", supply: export, code: B}]
        place: {country: CH}
        rate: 0
        is: {rate: "0", supply: export, code: B}
      - rows: [{country: NL, rate: "21", supply: home, code: A}, {country: ES, rate: "0", code: EX}, {rate: "0", supply: reverse_charge, code: EU}]
        place: {country: ES, tax_id: ESB12345678}
        rate: 0
        is: {rate: "0", supply: reverse_charge, code: EU}
      - {rows: [{country: "*", rate: "19", code: A}], place: {country: CY}, rate: 19, is: {country: "*", rate: "19", code: A}}

  # For an ERP that taxes by account or item, whoever the customer is: false if an order without tax must take its code from the table.
  is_taxed_as_at_home:
    takes: {rows: list, place: tax_place}
    returns: bool
    let:
      home: find_home(rows)
    is: "home == '' ? !rows.exists(row, default(row.country, '') == place.country && row.rate == '*') : place.country in ['', home]"

  # It names nothing of one order, so that all orders of a case wait under one cause.
  describe_missing_tax:
    takes: {file: text, rows: list, place: tax_place, rate: number}
    returns: text
    let:
      supply: "find_supply(find_home(rows), place, rate)"
    is: >-
      file + ' has no row for ' + string(rate) + (place.country == '' ? ' % without a country' : ' % in the country "' + place.country + '"')
      + (supply != '' ? ' with the supply ' + supply
      : rate == 0 && is_in_eu(place.country) && default(place.tax_id, '') == '' ? ', for a customer without a VAT number' : '')
    examples:
      - {file: t.csv, rows: [], place: {country: CY}, rate: 19, is: 't.csv has no row for 19 % in the country "CY"'}

  # The row that `describe_missing_tax` asks for, with the ERP's taxes of that rate to choose from.
  offer_tax:
    takes: {text: text, taxes: [{value: text, label: text, rate?: number}]}
    returns: row_offer
    let:
      rate: "regex.extractAll(text, ' row for ([0-9.]+) %')[0]"
      supply: "(regex.extractAll(text, ' with the supply ([a-z_]+)') + [''])[0]"
      country: "(regex.extractAll(text, ' in the country \"([A-Z]+)\"') + [''])[0]"
      fitting: "taxes.filter(tax, !has(tax.rate) || tax.rate == dec(rate))"
    is:
      title: "'Tax code for ' + rate + ' %' + (country == '' ? '' : ' in ' + country) + (supply == '' ? '' : ' (' + supply.replace('_', ' ') + ')')"
      table: name_table(text)
      key: {country: "supply in ['reverse_charge', 'export'] ? '' : country", rate: rate, supply: supply}
      column: "'code'"
      choices: "fitting.map(tax, {'value': tax.value, 'label': tax.label})"
    examples:
      - text: 'tables/t.csv has no row for 20 % in the country "FR"'
        taxes: [{value: A, label: a, rate: 20}, {value: B, label: b, rate: 19}]
        is: {title: Tax code for 20 % in FR, table: t, key: {country: FR, rate: "20", supply: ""}, column: code, choices: [{value: A, label: a}]}
