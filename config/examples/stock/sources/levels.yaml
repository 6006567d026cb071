# Every change of the table `stock`, from PostgreSQL's log. The type of a message is the name of its table.

source: levels
title: Stock levels
owner: {team: logistics, escalate: "#logistics"}
consume: {connector: warehouse, slot: syncline, publication: syncline}

messages:
  stock:
    send:
      - event: stock.counted
        when: "body.action in ['insert', 'update']"
        to: {process: stock, key: body.new.sku}
        map: {quantity: "dec(body.new.quantity)", minimum: "dec(body.new.minimum)"}
      - event: stock.counted
        when: "body.action == 'delete'"
        to: {process: stock, key: body.old.sku}
        map: {quantity: "dec(0)", minimum: "dec(0)"}
