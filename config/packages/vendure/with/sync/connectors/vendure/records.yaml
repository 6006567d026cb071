# Requests for a sync, by the Admin API.

extends: vendure

operations:
  ask:
    method: POST
    path: /admin-api
    idempotency: read
    body: {query: input.query, variables?: input.variables}
    receives: {data: vendure_data}
    result: body.data

  # The mutation's field has the alias `done`. Vendure returns a refusal as its value.
  change:
    method: POST
    path: /admin-api
    idempotency: natural                    # callers that create first read whether it is there
    body: {query: input.query, variables: input.variables}
    receives: {data: vendure_data}
    outcomes:
      - {when: "status == 200 && type(default(body.data.done, null)) == map && has(body.data.done.errorCode)", is: failed, detail: body.data.done.message}
      - {when: "status == 200 && type(default(body.data.done, null)) == map && default(body.data.done.result, '') == 'NOT_DELETED'", is: failed, detail: body.data.done.message}
      - {when: "status == 200 && has(body.data.done) && !has(body.errors)", is: ok, result: {done: body.data.done}}

  # Ids cannot be compared in a filter, and a deletion would shift pages. So a page begins at a time of creation: `after` is that time,
  # and the ids that were already read at it.
  read_page:
    steps:
      after: {result: "default(input.after, '1970-01-01T00:00:01Z').split(' ')"}
      seen: {result: "steps.after.transformList(i, id, i > 0, id)"}
      page:
        call: ask
        with:
          query: >-
            'query($options: ' + input.options + ') { list: ' + input.list + '(options: $options) { items { createdAt ' + input.fields + ' } } }'
          variables:
            options:
              take: "100"
              sort: "{'createdAt': 'ASC'}"
              filter:
                createdAt: {after: "timestamp(steps.after[0]) - duration('1ms')"}
                id: {notIn: steps.seen}
                updatedAt?: {after: "timestamp(input.since) - duration('1s')"}
        result: result.list.items
    result:
      rows: steps.page
      next: >-
        size(steps.page) < 100 ? null : cel.bind(at, last(steps.page).createdAt,
        ([at] + (at == steps.after[0] ? steps.seen : []) + steps.page.filter(row, row.createdAt == at).map(row, row.id)).join(' '))
