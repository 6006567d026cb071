# The stock of one product. When it falls below its minimum, it is reordered once, until it has recovered.

process: stock
version: 1
title: Stock
owner: {team: logistics, escalate: "#logistics"}
initial: enough

fields: {name: text, quantity: number, minimum: number, reorder_id: number}

messages:
  stock.counted: {is: event, starts: true}
  stock.named: {is: event, starts: true}
  stock.discontinue: {is: command}

effects:
  reorder:
    call: warehouse.reorder
    with: {sku: entity.key, quantity: "stock.minimum * dec(2) - stock.quantity"}
    keep: {reorder_id: result.id}
    failure: exception

anywhere:
  stock.named: {set: {name: data.name}}
  stock.discontinue: {to: discontinued}

states:
  enough:
    waits_for: [stock.counted]
    on:
      stock.counted:
        - {when: "data.quantity < data.minimum", set: {quantity: data.quantity, minimum: data.minimum}, to: low}
        - {set: {quantity: data.quantity, minimum: data.minimum}}
  low:
    call: [reorder]
    waits_for: [stock.counted]
    on:
      stock.counted:
        - {when: "data.quantity >= data.minimum", set: {quantity: data.quantity, minimum: data.minimum}, to: enough}
        - {set: {quantity: data.quantity, minimum: data.minimum}}
  discontinued: {end: completed}
