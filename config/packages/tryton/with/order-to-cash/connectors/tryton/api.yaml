# The requests of Tryton's REST API and of JSON-RPC (trytond/protocols). `fields` are names with blanks between them, and may follow relations.

extends: tryton

operations:
  find:
    method: GET
    path: /rest/model/{input.model}
    headers: {X-Tryton-Context: "tryton_context(default(input.context, {}))"}
    query:
      d: base64_encode(string(input.domain))
      o: "base64_encode(string(default(input.order, [['id', 'ASC']])))"
      f: "input.fields.split(' ')"
      s?: string(input.limit)
    receives: ["tryton_models[input.model]"]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  # For domains that are too long for an address. The names of related records end with a dot.
  search_read:
    method: POST
    path: /rest/model/{input.model}/search_read
    headers: {X-Tryton-Context: "tryton_context({})"}
    body: {domain: input.domain, fields_names: "input.fields.split(' ')"}
    idempotency: read
    receives: ["tryton_models[input.model]"]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  read:
    method: GET
    path: /rest/model/{input.model}/{input.id}
    headers: {X-Tryton-Context: "tryton_context({})"}
    query: {f: "input.fields.split(' ')"}
    receives: tryton_models[input.model]
    result: body

  create:
    method: POST
    path: /rest/model/{input.model}
    headers: {X-Tryton-Context: "tryton_context({})"}
    query: {f: "default(input.fields, 'id').split(' ')"}
    body: input.values
    receives: tryton_models[input.model]
    result: body

  # `values` must not create lines, since a repeat would create them again.
  write:
    method: PUT
    path: /rest/model/{input.model}/{input.id}
    headers: {X-Tryton-Context: "tryton_context({})"}
    query: {f: "default(input.fields, 'id').split(' ')"}
    body: input.values
    idempotency: natural
    receives: tryton_models[input.model]
    result: body

  # Presses a button. Tryton refuses one that the record's state does not show. With `may_refuse`, its objection is returned as `refusal`.
  press:
    method: POST
    path: /rest/model/{input.model}/{input.id}/{input.button}
    headers: {X-Tryton-Context: "tryton_context({})"}
    query: {f: "default(input.fields, 'state').split(' ')"}
    body: "{}"
    receives: tryton_models[input.model]
    outcomes:
      - {when: "has(input.may_refuse) && status == 400 && type(body) == map && has(body.message)", is: ok, result: {refusal: body.message}}
    result: body

  # Returns the values that Tryton's form would fill in after a person had entered `field`. Nothing is stored.
  get_defaults:
    method: POST
    path: /rest/model/{input.model}/{input.id}/on_change
    headers: {X-Tryton-Context: "tryton_context({})"}
    body: {fieldnames: "[input.field]"}
    idempotency: read
    receives: tryton_models[input.model]
    result: body

  # Calls a method of a model that only reads.
  get:
    method: POST
    path: /rest/model/{input.model}/{input.method}
    headers: {X-Tryton-Context: "tryton_context({})"}
    body: "default(input.arguments, {})"
    idempotency: read
    receives: tryton_methods[input.method]
    result: {value: body}

  # Calls a method by JSON-RPC, which is slow since Tryton hashes the password each time.
  # A refusal is `error`: its kind and a list of texts, of which a warning's first is its name.
  rpc:
    method: POST
    path: /rpc/
    auth: {scheme: basic, username: {ref: "env:TRYTON_USER"}, password: {ref: "env:TRYTON_PASSWORD"}}
    body: {id: "1", method: input.method, params: "input.arguments + [merge({'company': tryton_company()}, default(input.context, {}))]"}
    idempotency: harmless                   # for the methods below, whose callers first read whether the work is done
    receives: {result: any}
    outcomes:
      - {when: "status == 200 && 'result' in body", is: ok, result: {value: body.result}}
      - when: "status == 200 && body.error[0] == 'UserError' && input.method == 'model.account.move.reconciliation.delete'"
        is: failed
        detail: "body.error[1][0] + ' To unreconcile, the user needs the group Accounting Administration.'"
      - {when: "status == 200 && body.error[0] == 'UserError'", is: failed, detail: "body.error[1][0]"}
      - {when: "status == 200 && body.error[0] == 'UserWarning'", is: failed, detail: "body.error[1][1]"}
      - {when: "status == 200", is: retry, detail: "string(body.error[0])"}

  run_wizard:
    steps:
      session: {call: rpc, with: {method: "'wizard.' + input.name + '.create'", arguments: "[]"}, result: "result.value[0]"}
      executed:
        call: rpc
        with:
          method: "'wizard.' + input.name + '.execute'"
          arguments: "[steps.session, default(input.forms, {}), input.state]"
          context: {active_model: input.model, active_id: "input.ids[0]", active_ids: input.ids}
        expect: [{that: "!has(result.value.view)", else: "'the wizard ' + input.name + ' has a question that only a person can answer'"}]
      deleted: {call: rpc, with: {method: "'wizard.' + input.name + '.delete'", arguments: "[steps.session]"}}
