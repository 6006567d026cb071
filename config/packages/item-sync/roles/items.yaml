# The role of every connector that subscribes to `item`. A system's copy has the fields of that process.

role: items
subscribers: item

verify:
  created: {sku: "{run}", name: "Syncline {run}", price: 12.50, tax_rate: 19, type: goods}
  changed: {sku: "{run}-B", name: "Syncline {run} large", price: 14.90}
  emptied: [price, extra]
  may_fail: [price]       # a shop refuses it, because the item would be free
