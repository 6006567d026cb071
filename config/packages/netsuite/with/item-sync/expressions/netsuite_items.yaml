# An item of NetSuite.

expressions:
  netsuite_item_select(): >-
    item_fields().map(name, 'r.' + name + ', ').join('')
    + "r.itemid, r.displayname, r.itemtype, r.subtype FROM item r WHERE (r.itemtype = 'InvtPart' OR r.itemtype IN ('NonInvtPart', 'Service') AND r.subtype IN ('Sale', 'Resale'))"

  # Its type in the record service, such as nonInventorySaleItem.
  netsuite_item_type(row): "row.itemtype == 'InvtPart' ? 'inventoryItem' : (row.itemtype == 'Service' ? 'service' : 'nonInventory') + row.subtype + 'Item'"

  netsuite_to_item(row): >-
    {'id': row.id, 'changed_at': netsuite_read_time(row.changed_at), 'sku': row.itemid, 'name': default(row.displayname, row.itemid),
     'archived': row.isinactive == 'T', 'extra': item_extra(row)}

  netsuite_item_values(input): "merge(extra_values(input, null), changed_fields(input, {'itemId': 'sku', 'displayName': 'name', 'isInactive': 'archived'}, null))"
