# WooCommerce's orders, with their payments and refunds. They are polled: the shop never repeats a webhook, and one has no details of refunds.
# An order from before `since` in company.yaml is reported once it is paid, completed or refunded after that.
#
# tables/woocommerce_methods.csv says where each payment method's money arrives, and tables/woocommerce_statuses.csv what each status means.
# Cancel an order before you move it to the trash, where the poll does not see it. Cancel one whose payment has failed for good, too.
# The shop knows no pending refunds, so each counts at once. Only WooPayments marks test orders; those of other gateways are booked.
#
# Written from the vendor's documentation and source; the names and types of an order are validated with those of its package
# @woocommerce/data (tests/systems/described/test_woocommerce.py). Not checked: a real shop, and what plugins change. For gift cards or store
# credit that reduce only the total, see the setting `gift_cards`.

source: woocommerce
title: WooCommerce
owner: {team: commerce, escalate: "#shop"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: woocommerce.list_changed_orders
  every: 2m
  start: "1999-12-31T00:00:00Z"
  items: "result.orders.filter(one, default(one.order.date_created_gmt, null) == null || woocommerce_is_reported(one.order, one.refunds))"
  by: {next: result.next, overlap: 5m}
  more: result.more
  id: "string(item.order.id) + '@' + sha1(string(item))"
  message: order

messages:
  order:
    require:
      its status must be in tables/woocommerce_statuses.csv: "woocommerce_stage(body.order) != 'unknown'"
      its payment method must be in tables/woocommerce_methods.csv: >-
        body.order.date_paid == null || woocommerce_paid_to(body.order) in ['shop', 'stripe', 'bank']
      an order may have at most 100 refunds: "size(body.refunds) >= size(body.order.refunds)"
      a refund of an unpaid order must be credited by hand: "body.order.date_paid != null || body.refunds.all(refund, dec(refund.amount) == 0)"
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + to_key(body.order.number)"}
        map: woocommerce_report(body.order, body.refunds, body.decimals)
