# Requests that the steps are made of, through JSON-RPC. Each is one transaction. `auth.body` fills in the first three arguments.

extends: odoo

operations:
  search:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, "'search_read'", "[input.domain]",
               {fields: input.fields, order: "default(input.order, 'id')", limit?: input.limit, context?: odoo_company_context()}]
    idempotency: read
    receives: {result: ["odoo_models[input.model]"]}
    result: {rows: body.result}

  # Calls a method that changes nothing.
  ask:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, input.method, "has(input.ids) ? [input.ids] : []", input.arguments]
    idempotency: read
    receives: {result: "odoo_methods[input.method]"}
    result: {answer: body.result}

  create:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, "'create'", "[[input.values]]", {context: odoo_context()}]
    idempotency: none
    receives: {result: [number]}
    result: {id: "body.result[0]"}

  # Odoo 16 has no `web_save`, so the steps read a new record themselves.
  save:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, "'create'", "[[input.values]]", {context: odoo_context()}]
    idempotency: none
    receives: {result: [number]}
    result: {id: "body.result[0]"}

  # Fills in a dialog, which does nothing until its button is pressed. Odoo deletes it later.
  open_form:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, "'create'", "[[input.values]]", {context?: odoo_company_context()}]
    idempotency: harmless
    receives: {result: [number]}
    result: {id: "body.result[0]"}

  write:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, "'write'", "[input.ids, input.values]", {context: "merge(odoo_context(), default(input.context, {}))"}]
    idempotency: natural
    receives: {result: any}
    result: {}

  # Presses a button. The answer may be a dialog instead of success, so the steps read the record afterwards.
  run:
    method: POST
    path: /jsonrpc
    body:
      jsonrpc: "'2.0'"
      method: "'call'"
      params:
        service: "'object'"
        method: "'execute_kw'"
        args: [~, ~, ~, input.model, input.method, "[input.ids]", {context: odoo_context()}]
    idempotency: none
    receives: {result: any}
    result: {}
