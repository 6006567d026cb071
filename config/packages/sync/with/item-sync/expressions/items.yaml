# Prices and SKUs.

expressions:
  item_currency(): "lookup('items', 'currency', 'value')"

  # Many systems cannot tell "no price" from 0, so 0 is read as none. Otherwise an item without a price would become free elsewhere.
  to_price(value): "value == null || value == '' || dec(value) == 0 ? null : dec(value)"

  # The address of a new product in a shop.
  to_slug(sku): "regex.replace(sku.lower(), '[^a-z0-9]+', ' ').trim().replace(' ', '-') + '-' + sha256(sku).substring(0, 6)"

  # An item is created elsewhere once it has a SKU, by which it is found after a lost answer.
  is_new_item(sku, archived): "sku != '' && !archived"
