# Prices and SKUs.

functions:
  item_currency:
    returns: text
    is: "lookup('items', 'currency', 'value')"

  # Many systems cannot tell "no price" from 0, so 0 is read as none. Otherwise an item without a price would become free elsewhere.
  to_price:
    takes: {value: any}
    returns?: number
    is: "value == null || value == '' || dec(value) == 0 ? null : dec(value)"
    examples:
      - {value: "19.90", is: 19.90}
      - {value: "0.00", is: null}
      - {value: "", is: null}

  # The address of a new product in a shop.
  to_slug:
    takes: {sku: text}
    returns: text
    let: {words: "regex.replace(sku.lower(), '[^a-z0-9]+', ' ').trim()"}
    is: "words.replace(' ', '-') + '-' + sha256(sku).substring(0, 6)"
    examples:
      - {sku: MUG/Blue 2, is: mug-blue-2-d0285a}

  # An item is created elsewhere once it has a SKU, by which it is found after a lost answer.
  is_new_item:
    takes: {sku: text, archived: bool}
    returns: bool
    is: "sku != '' && !archived"
    examples:
      - {sku: A-1, archived: false, is: true}
      - {sku: "", archived: false, is: false}
      - {sku: A-1, archived: true, is: false}

  # Translates between the columns `unit` and `name` of a system's table of units. One that it lacks keeps its name.
  translate_unit:
    takes: {rows: list, from: text, to: text, value: text}
    returns: text
    is: "(rows.map(row, row[from] == value, row[to]) + [value])[0]"
    examples:
      - {rows: [{unit: piece, name: u}], from: name, to: unit, value: u, is: piece}
      - {rows: [], from: name, to: unit, value: crate, is: crate}

  # A member that a system cannot state is absent, and so says nothing.
  drop_unknown:
    takes: {values: map}
    returns: map
    is: "values.transformMap(name, value, value != null, value)"
