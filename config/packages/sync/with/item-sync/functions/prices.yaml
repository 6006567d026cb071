# For a system whose prices do not travel.

functions:
  # Takes the price out of a record, or out of the fields to write. A record without that member says nothing about the price.
  keep_price:
    takes: {is_synced: bool, field: text, values: map}
    returns: map
    is: "is_synced ? values : values.transformMap(name, value, name != field, value)"
    examples:
      - {is_synced: false, field: price, values: {sku: A-1, price: 5}, is: {sku: A-1}}
