# The shipments that the ERP or a warehouse has made, as facts of an order and as news for its shop.

functions:
  # An order from before the go-live may have no sales order of ours, so its shop's word counts.
  is_shipped_by_erp:
    takes: {order: order_progress}
    returns: bool
    is: "erp_ships() && !has(order.report.since) && has_goods(order.sale)"

  list_sales_orders:
    takes: {books: [posting]}
    returns: [text]
    let:
      closed: "books.map(one, one.kind == 'closing', one.id)"
    is: "books.map(one, one.kind == 'sales_order' && !(one.id in closed), one.id)"

  list_unread_orders:
    takes: {order: order_progress}
    returns: [text]
    is: "is_shipped_by_erp(order) ? list_sales_orders(order.books).filter(id, !default(order.deliveries, []).exists(one, one.id == id)) : []"

  list_shipments:
    takes: {order: order_progress}
    returns: [sent_shipment]
    let:
      read: "default(order.deliveries, []).map(one, one.id in list_sales_orders(order.books), one.shipments)"
      goods: "order.sale.lines.map(line, has(line.sku), {'sku': line.sku, 'quantity': line.quantity})"
    is: "order.left_warehouse ? [merge(default(order.tracking, {}), {'date': order.shipped_on, 'goods': goods})] : flatten(read)"

  digest_shipments:
    takes: {order: order_progress}
    returns: text
    is: "size(list_shipments(order)) == 0 ? '' : sha256(string([list_shipments(order), has_left(order, true)])).substring(0, 16)"

  # The report with the ERP's shipments in place of the shop's. An unpaid order keeps its one sales order, so its parts are left out.
  with_deliveries:
    takes: {order: order_progress}
    returns: order_report
    let:
      ids: list_sales_orders(order.books)
      is_done: "size(ids) > 0 && ids.all(id, default(order.deliveries, []).exists(one, one.id == id && one.complete))"
      parts: "list_shipments(order).map(one, {'date': one.date, 'goods': one.goods})"
      facts:
        shipped: is_done
        shipped_on: "is_done ? {'date': math.greatest([order.sale.date] + parts.map(one, one.date))} : null"
        shipments: "is_done || size(default(order.report.payments, [])) == 0 && !has(order.prepaid_on) ? [] : parts"
    is: "is_shipped_by_erp(order) ? merge(order.report, facts) : order.report"
