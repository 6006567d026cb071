# Requests for a sync. `kind` is customers or products. An empty text clears a field, as Stripe's library says of `metadata` and `address`.

extends: stripe

operations:
  read_record:
    method: GET
    path: "/v1/{input.kind}/{input.id}"
    receives: stripe_kinds[input.kind]
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {row: "default(body.deleted, false) ? null : body"}}
      # Stripe keeps a trace of a deleted customer. One that it has never known means that the key is of another account or mode.
      - {when: "status == 404 && input.kind == 'products' && body.error.code == 'resource_missing'", is: ok, result: {row: "null"}}

  # The newest first.
  list_records:
    method: GET
    path: "/v1/{input.kind}"
    query: {limit: "100", starting_after?: input.after}
    receives: {data: ["stripe_kinds[input.kind]"], has_more: bool}
    result: {rows: body.data, next: "body.has_more ? last(body.data).id : null"}

  # Lists cannot be filtered by the time of a change, but events can. Stripe keeps them for 30 days.
  list_events:
    method: GET
    path: /v1/events
    query:
      "types[0]": "input.type + '.created'"
      "types[1]": "input.type + '.updated'"
      "types[2]": "input.type + '.deleted'"
      "created[gte]": int(timestamp(input.cursor.since))
      limit: "100"
      starting_after?: input.cursor.after
    receives: {data: [stripe_event], has_more: bool}
    result: {events: body.data, next: "body.has_more ? last(body.data).id : null"}

  update_object:
    method: POST
    path: "/v1/{input.kind}/{input.id}"
    form:
      name?: input.values.name
      email?: input.values.email
      phone?: input.values.phone
      address?: input.values.address
      active?: input.values.active
      metadata?: input.values.metadata
    idempotency: natural
    receives: stripe_kinds[input.kind]
    result: {id: body.id, row: body}
