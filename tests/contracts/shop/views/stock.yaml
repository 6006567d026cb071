view: stock
version: 1
title: Free stock
call: depot.read_stock
input: {sku: text}
fields:
  free: {type: number, value: result.free}
