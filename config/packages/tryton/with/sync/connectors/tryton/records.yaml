# Requests for a sync, by Tryton's REST API and JSON-RPC (trytond/protocols). Searches include inactive records.

extends: tryton

operations:
  # `fields` are names with blanks between them, and may follow relations.
  search_records:
    method: GET
    path: /rest/model/{input.model}
    headers: {X-Tryton-Context: "base64_encode(string(merge({'active_test': false}, default(input.context, {}))))"}
    query:
      d: "base64_encode(string(input.domain)).replace('+', '-').replace('/', '_')"
      o: "base64_encode(string([['id', 'ASC']]))"
      f: "input.fields.split(' ')"
      s?: string(input.limit)
    receives: ["tryton_models[input.model]"]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  # `unique` is a search that finds the new record after a lost answer.
  create_record:
    method: POST
    path: /rest/model/{input.model}
    headers: {X-Tryton-Context: "base64_encode(string(default(input.context, {})))"}
    query: {f: "'id'"}
    body: input.values
    receives: tryton_models[input.model]
    result: {id: string(body.id)}
    probe:
      method: GET
      path: /rest/model/{input.model}
      headers: {X-Tryton-Context: "base64_encode(string({'active_test': false}))"}
      query: {d: "base64_encode(string(input.unique)).replace('+', '-').replace('/', '_')", f: "'id'"}
      receives: ["tryton_models[input.model]"]
      found: "status == 200 && size(body) == 1 && has(body[0].id)"
      absent: "status == 200 && body == []"
      result: {id: "string(body[0].id)"}

  # With `_timestamp` in the context, which only JSON-RPC reads, Tryton refuses to write a record that has changed (trytond/rpc.py).
  call_method:
    method: POST
    path: /rpc/
    auth: {scheme: basic, username: {ref: "env:TRYTON_USER"}, password: {ref: "env:TRYTON_PASSWORD"}}
    body: {id: "1", method: input.method, params: "input.arguments + [default(input.context, {})]"}
    idempotency: harmless                   # its callers first read whether the work is done
    receives: {result: any}
    outcomes:
      - {when: "status == 200 && 'result' in body", is: ok, result: {value: body.result}}
      - {when: "status == 200 && body.error[0] == 'ConcurrencyException'", is: failed, detail: somebody has just changed the record in Tryton}
      - {when: "status == 200 && body.error[0] == 'UserError'", is: failed, detail: "body.error[1][0]"}
      - {when: "status == 200 && body.error[0] == 'UserWarning'", is: failed, detail: "body.error[1][1]"}
      - {when: "status == 200", is: retry, detail: "string(body.error[0])"}

  get_user:
    method: POST
    path: /rpc/
    auth: {scheme: basic, username: {ref: "env:TRYTON_USER"}, password: {ref: "env:TRYTON_PASSWORD"}}
    body: {id: "1", method: "'model.res.user.get_preferences'", params: "[true, {}]"}
    idempotency: read
    receives: {result: tryton_user}
    outcomes:
      - {when: "status in [401, 429]", is: failed, detail: Tryton does not accept TRYTON_USER and TRYTON_PASSWORD}
    result: body.result

  # `group` is the name under which a module ships it.
  is_in_group:
    steps:
      user: {call: get_user}
      group: {call: get_shipped_id, with: {name: input.group}}
    result: {member: "steps.group.id in steps.user.groups"}

  get_shipped_id:
    method: POST
    path: /rest/model/ir.model.data/get_id
    body: {module: input.name}
    idempotency: read
    outcomes:
      - {when: "status == 200 && type(body) == int", is: ok, result: {id: body}}
