# Orders of a Vendure shop, with their payments, refunds, shipping and cancellation. Vendure sends no webhooks, so it is polled.
#
# Each run reads all orders with a new `updatedAt`, and looks at up to 9,500 others for refunds and fulfilments, which leave that time as it
# is (connectors/vendure/orders.yaml). In a larger shop these arrive some runs later.
#
# An order that is modified in the shop is reported with its new lines and total. Payments by the methods that
# tables/vendure_payment_methods.csv marks `bank` or `carrier` are left out, as the bank statement has them. An order of the 180 days before
# `since` in company.yaml is reported once it is paid, shipped, refunded or cancelled after that.

source: vendure
title: Vendure
owner: {team: commerce, escalate: "#shop"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: vendure.list_changed_orders
  every: 1m
  pages: 20
  # `from` is the go-live. `since` and `swept` say when the last complete passes began, `turn` which is next.
  start: {from: "1999-12-31T00:00:00Z", since: "1999-12-31T00:00:00Z", swept: "1999-12-31T00:00:00Z", recent: {}, sweep: {}, turn: recent}
  items: "result.orders.filter(order, vendure_is_reported(order))"
  cursor: result.next
  more: result.more
  message: order.changed

messages:
  order.changed:
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + to_key(body.code)"}
        when: "body.state != 'Modifying'"             # it is read again when the change is complete
        map:
          order:
            number: body.code
            date: vendure_date(body.orderPlacedAt)
            customer: vendure_customer(body)
            ship_to?: vendure_address(body.shippingAddress)
            lines: "vendure_items(vendure_edited(body)).map(item, vendure_line(item, body))"
            tax: "vendure_money(vendure_tax(vendure_edited(body)), body)"
            total: "vendure_money(vendure_total(vendure_edited(body)), body)"
            extra?: order_extra(vendure_raw_order(body))
          changed_at: vendure_changed_at(body)
          edited_on: vendure_latest(vendure_edits(body))
          first: vendure_first(body)
          cancelled: "body.state == 'Cancelled'"
          cancelled_on: "body.state == 'Cancelled' ? vendure_latest(body.lines.map(line, default(line.updatedAt, body.updatedAt))) : null"
          shipped: vendure_is_shipped(body)
          shipped_on: "vendure_latest(body.fulfillments.map(one, one.state in ['Shipped', 'Delivered'], default(one.createdAt, one.updatedAt)))"
          shipments: vendure_shipments(body)
          withdrawn: "flatten(vendure_edited(body).lines.map(line, or_null(line.productVariant.sku) != null, vendure_withdrawals(line, body)))"
          collect: "body.payments.exists(payment, vendure_is_collected(payment)) ? false : null"
          since: "vendure_is_old(body.orderPlacedAt) ? '1999-12-31T00:00:00Z' : null"
          incomplete: vendure_is_incomplete(vendure_edited(body))
          payments: "body.payments.map(payment, payment.state == 'Settled' && !vendure_is_by_bank(payment), vendure_taken(payment, body))"
          refunds: >-
            flatten(body.payments.map(payment,
            payment.refunds.filter(refund, refund.state == 'Settled').map(refund, vendure_refund(refund, payment, body))))
