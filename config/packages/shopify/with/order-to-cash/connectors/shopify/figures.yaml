# Shopify's own figures for the tie-out: the orders that have changed since the first day. The app needs the scope read_orders and access
# to customers' names and addresses. It also needs read_all_orders, because the tie-out reads months that began more than 60 days ago.
#
# A page has 250 orders. Those with refunds, edits or gift cards are read again with their sales agreements, 33 in a query. Only an order
# with more than 50 lines, with many changes, or that leaves in parts before it is paid, takes a query of its own.
#
# A query may cost 1,000 points (shopify.dev/docs/api/usage/limits). Shopify says that a connection costs by the logarithm of its size, but
# keeps the formula to itself (community.shopify.dev/t/24364). These queries cost under 900 by an estimate that fits a published answer
# (community.shopify.dev/t/23101). If Shopify counts more, it refuses the query and says so.
#
# Validated against Shopify's GraphQL schema 2026-10 (tests/systems/described/test_figures_sources.py), and compared with a recorded order
# that has three refunds and an exchange (github.com/estuary/connectors, source-shopify-native).
# Not checked: a real shop, the real cost, the syntax of the search, and agreements with edits, gift cards, taxes, adjustments or fees.

extends: shopify

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      since: {result: "timestamp(input.from + 'T00:00:00', input.zone)"}
      page:
        call: query
        with:
          query: shopify_figures_query()
          variables:
            search: "\"updated_at:>='\" + format_time(timestamp(steps.since), '%Y-%m-%dT%H:%M:%SZ') + \"'\""
            after: "default(input.cursor, null)"
      sees_all: {result: "steps.page.currentAppInstallation.accessScopes.exists(scope, scope.handle == 'read_all_orders')"}
      orders:
        expect:
          - that: "steps.sees_all || timestamp(steps.since) > now - duration('60d')"
            else: "'Shopify hides orders that are older than 60 days from this app, and the tie-out reads further back: give it read_all_orders'"
        result: "steps.page.orders.nodes.filter(order, !order.test)"
      batches:
        each: "shopify_id_searches(steps.orders.map(order, shopify_needs_agreements(order), order.legacyResourceId))"
        call: query
        with: {query: shopify_agreements_query(), variables: {search: item}}
        result: result.orders.nodes
      agreements: {result: "index_by(flatten(steps.batches), 'id')"}
      large:
        each: "steps.orders.map(order, !shopify_has_all_figures(order, default(steps.agreements[order.id][0].agreements, null)), order.id)"
        call: query
        with: {query: shopify_large_order_query(), variables: {id: item}}
        expect:
          - {that: "result.order != null", else: "'an order was deleted while it was read: run the tie-out again'"}
          - that: "result.order == null || shopify_has_all_money(result.order, result.order.agreements)"
            else: "'order ' + result.order.name + ' has more than 33 changes, or more than 250 lines in one of them, and cannot be read'"
        result: result.order
      whole:
        result: >-
          cel.bind(large, index_by(steps.large, 'id'), steps.orders.map(order, order.id in large ? large[order.id][0]
          : order.id in steps.agreements ? merge(order, steps.agreements[order.id][0]) : order))
      parted:
        each: "steps.whole.map(order, shopify_is_billed_in_parts(order), order.id)"
        call: query
        with: {query: shopify_shipments_query(), variables: {id: item}}
        expect: [{that: "result.order != null", else: "'an order was deleted while it was read: run the tie-out again'"}]
        result: {id: item, parts: shopify_stated_parts(result.order)}
      parts: {result: "index_by(steps.parted, 'id')"}
    result:
      sales: "steps.whole.map(order, shopify_stated_sale(order.id in steps.parts ? merge(order, steps.parts[order.id][0]) : order))"
      limits: >-
        (default(input.cursor, null) == null ? shopify_figures_limits(steps.sees_all) : [])
        + flatten(steps.whole.map(order, has(order.agreements), shopify_order_limits(order)))
      next: "steps.page.orders.pageInfo.hasNextPage ? steps.page.orders.pageInfo.endCursor : null"
