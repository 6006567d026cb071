# The names of products, from a polled table.

source: products
title: Products
owner: {team: logistics, escalate: "#logistics"}
poll:
  call: warehouse.list_products
  every: 5s
  start: {version: 0, sku: ""}
  items: result.rows
  cursor: {version: last.version, sku: last.sku}
  more: "size(result.rows) == 500"
  message: product

messages:
  product:
    send:
      - event: stock.named
        to: {process: stock, key: body.sku}
        map: {name: body.name}
