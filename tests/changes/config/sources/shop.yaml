source: shop
title: Shop
owner: {team: sales, escalate: "#sales"}
verify: {scheme: bearer}
secrets: [{id: current, ref: "env:SHOP_SECRET"}]
retry_span: 1d
retention: 7d
identify: {each: "json:/events", id: "json:/event", type: "json:/type"}
messages:
  order:
    send:
      - event: order.placed
        to: {process: order, key: body.id}
        map:
          total: dec(body.total)
          is_paid: body.status == 'paid'
          note: "default(body.note, null)"
          coupon: "default(body.coupon.code, null)"
          lines: "body.lines.map(line, {'sku': line.sku, 'discount': default(line.discount, '0')})"
  buyer:
    send:
      - event: customer.changed
        to: {process: customer, key: body.id}
        map: {name: body.name, email: body.email, phone: "default(body.phone, null)"}
