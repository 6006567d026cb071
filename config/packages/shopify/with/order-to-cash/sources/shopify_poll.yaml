# Shopify's orders, with their payments and refunds, in the currency in which the customer pays. A test order is left out, and its page says so. An
# order from before `since` in company.yaml is reported once it is paid, shipped, refunded or cancelled after that.
# tables/shopify_gateways.csv says where each gateway's money arrives.
#
# Gift cards are a liability, both when they are sold and when they pay. So are tips. Duties and import fees are lines without a
# product, and are booked as revenue.
# Not checked with a real shop: how edits and exchanges show in the totals. An order whose amounts do not add up waits for a person.

source: shopify_poll
title: Shopify orders
owner: {team: commerce, escalate: "#shop"}
class: {latency: minutes, criticality: normal, failure_tolerance: 30m}
poll:
  call: shopify.list_changed_orders
  every: 2m
  start: "1999-12-31T00:00:00Z"
  items: "result.orders.filter(one, shopify_is_reported(one.order))"
  by: {next: result.next, overlap: 5m}        # the search can lag
  more: result.more
  id: "item.order.name + '@' + sha1(string(item))"
  message: order

messages:
  order:
    require:
      an order may have at most 5,250 lines, and a refund 250: shopify_is_whole(body)
      its payment gateway must be in tables/shopify_gateways.csv: >-
        default(body.order.test, false) || size(shopify_unknown_gateways(shopify_polled_charges(body.order.transactions, body.timezone).map(one, one.gateway))) == 0
      an edited order must add up with what was paid, or be booked by hand: >-
        cel.bind(sale, shopify_polled_sale(body), shopify_edits_add_up(sale) || shopify_awaits_refund(sale))
      an order whose tax a marketplace pays must be booked by hand: "!shopify_has_channel_tax(shopify_polled_sale(body).items)"
    send:
      # An edit adds up only once its refund has gone through, and the order is then listed again.
      - event: order.reported
        when: shopify_edits_add_up(shopify_polled_sale(body))
        to: {process: order, key: "system_name() + '-' + to_key(body.order.name)"}
        map: shopify_report(shopify_polled_sale(body))
