# The stock that a shop is sent.

functions:
  # The SKU's record in the process `stock`.
  name_stock:
    takes: {shop: text, sku: text}
    returns: text
    is: "shop + '-' + to_key(sku).substring(0, 60) + '-' + sha256(sku).substring(0, 6)"

  # A level is not kept up to date while its shop is switched off, so only a newer one may be sent again.
  is_stock_current:
    takes: {shop: text, counted_at: text}
    returns: bool
    is: "shop in send_stock_to() && timestamp(counted_at) >= switched_on('send_stock_to/' + shop)"

  # The SKUs under which a shop may sell a product of the ERP: those that are mapped to it, and its own unless that has a row.
  list_shop_skus:
    takes: {sku: text}
    returns: [text]
    is: "table('skus').map(row, row.erp_sku == sku, row.sku) + (default(lookup('skus', sku, 'erp_sku'), '') == '' ? [sku] : [])"
