# A numbered file per hundred shipments, or 15 minutes after the first. Those that arrive during a write wait for the next file.

process: shipment_file
version: 1
title: Shipment files
owner: {team: logistics, escalate: "#logistics"}
initial: new
fields: {rows: list, number: number}
messages:
  shipment.collected: {is: event, starts: true}
effects:
  write:
    call: initech.write_shipments
    with: {number: shipment_file.number, rows: shipment_file.rows}
    failure: exception
states:
  new:
    on:
      shipment.collected: {set: {rows: "[data]", number: 1}, to: collecting}
  collecting:
    on:
      shipment.collected:
        - {when: "size(shipment_file.rows) + 1 >= 100", set: {rows: "shipment_file.rows + [data]"}, to: writing}
        - {set: {rows: "shipment_file.rows + [data]"}}
    after:
      15m: {to: writing}
  writing:
    call: [write]
    on:
      write.ok: {set: {rows: "[]", number: "shipment_file.number + 1"}, to: empty}
  empty:
    on:
      shipment.collected: {set: {rows: "[data]"}, to: collecting}
    after:
      400d: {to: closed}
  closed: {end: completed}
