source: market
title: Market
owner: {team: sales, escalate: "#sales"}
poll: {call: market.list_orders, every: 1s, items: result.orders, cursor: result.next, more: "size(result.orders) > 0", message: order}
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
