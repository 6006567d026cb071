# Requests that the steps are made of, through Odoo's JSON-2 API. Each is one transaction.

extends: odoo

# An error of Python's own, such as an unknown field, has the status 500 and is rolled back.
outcomes:
  - {when: "status == 500 && default(body.name, '').startsWith('builtins.')", is: failed, detail: body.message}

operations:
  search:
    method: POST
    path: /json/2/{input.model}/search_read
    body: {domain: input.domain, fields: input.fields, order: "default(input.order, 'id')", limit?: input.limit, context?: odoo_company_context()}
    idempotency: read
    receives: ["odoo_models[input.model]"]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  # Calls a method that changes nothing.
  ask:
    method: POST
    path: /json/2/{input.model}/{input.method}
    body: "merge(input.arguments, has(input.ids) ? {'ids': input.ids} : {})"
    idempotency: read
    receives: odoo_methods[input.method]
    result: {answer: body}

  create:
    method: POST
    path: /json/2/{input.model}/create
    body: {vals_list: "[input.values]", context: odoo_context()}
    idempotency: none
    receives: [number]
    result: {id: "body[0]"}

  # Creates a record, and returns its `fields`, and the `line_fields` of its `lines` (`web_save` in web/models/models.py).
  save:
    method: POST
    path: /json/2/{input.model}/web_save
    body:
      vals: input.values
      specification: "merge(odoo_specify(input.fields), has(input.lines) ? {input.lines: {'fields': odoo_specify(input.line_fields)}} : {})"
      context: odoo_context()
    idempotency: none
    receives: ["odoo_models[input.model]"]
    result:
      id: "body[0].id"
      row: "odoo_to_row(body[0])"
      lines: "has(input.lines) ? body[0][input.lines].map(line, odoo_to_row(line)) : []"

  # Fills in a dialog, which does nothing until its button is pressed. Odoo deletes it later.
  open_form:
    method: POST
    path: /json/2/{input.model}/create
    body: {vals_list: "[input.values]", context?: odoo_company_context()}
    idempotency: harmless
    receives: [number]
    result: {id: "body[0]"}

  write:
    method: POST
    path: /json/2/{input.model}/write
    body: {ids: input.ids, vals: input.values, context: "merge(odoo_context(), default(input.context, {}))"}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body == true", is: ok, result: {}}

  # Presses a button. The answer may be a dialog instead of success, so the steps read the record afterwards.
  run:
    method: POST
    path: /json/2/{input.model}/{input.method}
    body: {ids: input.ids, context: odoo_context()}
    idempotency: none
    result: {is_done: "body == true"}
