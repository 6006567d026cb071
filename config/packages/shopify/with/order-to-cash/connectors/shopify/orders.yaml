# Reads the orders that have changed. Each order is a query of its own, because Shopify limits the cost of one query.

extends: shopify

operations:
  list_changed_orders:
    steps:
      page:
        call: query
        with:
          query: >-
            'query($search: String!, $after: String) { shop { ianaTimezone }
            orders(first: 25, query: $search, after: $after, sortKey: UPDATED_AT) { nodes { id } pageInfo { hasNextPage endCursor } } }'
          variables:
            search: "\"updated_at:>='\" + format_time(timestamp(input.cursor.since), '%Y-%m-%dT%H:%M:%SZ') + \"'\""
            after: "default(input.cursor.after, null)"
      orders: {each: steps.page.orders.nodes, call: read_order, with: {id: item.id, timezone: steps.page.shop.ianaTimezone}}
    result:
      orders: "steps.orders.filter(one, one.order != null)"        # null: deleted since it was listed
      more: steps.page.orders.pageInfo.hasNextPage
      next: steps.page.orders.pageInfo.endCursor

  # For a person: one order, or those that were placed in some days.
  fetch_orders:
    steps:
      page:
        call: query
        with:
          query: >-
            'query($search: String!, $after: String) { shop { ianaTimezone }
            orders(first: 5, query: $search, after: $after, sortKey: CREATED_AT) { nodes { id } pageInfo { hasNextPage endCursor } } }'
          variables:
            search: >-
              has(input.number) ? 'name:' + regex.replace(input.number, '[^A-Za-z0-9_-]', '')
              : "created_at:>='" + input.from + "' created_at:<'" + input.before + "'"
            after: "default(input.after, null)"
      orders: {each: steps.page.orders.nodes, call: read_order, with: {id: item.id, timezone: steps.page.shop.ianaTimezone}}
    result:
      items: "steps.orders.filter(one, one.order != null)"
      next: "steps.page.orders.pageInfo.hasNextPage ? steps.page.orders.pageInfo.endCursor : null"

  read_order:
    steps:
      first:
        call: query
        with: {query: shopify_order_query(), variables: {id: input.id}}
      rest:
        when: "steps.first.order != null && steps.first.order.lineItems.pageInfo.hasNextPage"
        call: add_twenty_pages
        with: {id: input.id, lines: {nodes: "[]", pageInfo: steps.first.order.lineItems.pageInfo}}
    result: {order: steps.first.order, more_lines: "default(steps.rest.lines, null)", timezone: input.timezone}

  # Steps have no loop. Each of these adds pages to `lines`, as far as there are any.
  add_page:
    steps:
      page:
        when: input.lines.pageInfo.hasNextPage
        call: query
        with: {query: shopify_lines_query(), variables: {id: input.id, after: input.lines.pageInfo.endCursor}}
        result: result.order.lineItems
    result: {lines: "steps.page == null ? input.lines : {'nodes': input.lines.nodes + steps.page.nodes, 'pageInfo': steps.page.pageInfo}"}

  add_five_pages:
    steps:
      a: {call: add_page, with: {id: input.id, lines: input.lines}}
      b: {call: add_page, with: {id: input.id, lines: steps.a.lines}}
      c: {call: add_page, with: {id: input.id, lines: steps.b.lines}}
      d: {call: add_page, with: {id: input.id, lines: steps.c.lines}}
      e: {call: add_page, with: {id: input.id, lines: steps.d.lines}}
    result: {lines: steps.e.lines}

  add_twenty_pages:
    steps:
      a: {call: add_five_pages, with: {id: input.id, lines: input.lines}}
      b: {call: add_five_pages, with: {id: input.id, lines: steps.a.lines}}
      c: {call: add_five_pages, with: {id: input.id, lines: steps.b.lines}}
      d: {call: add_five_pages, with: {id: input.id, lines: steps.c.lines}}
    result: {lines: steps.d.lines}
