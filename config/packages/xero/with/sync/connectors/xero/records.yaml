# Requests for a sync (XeroAPI/Xero-OpenAPI, xero_accounting.yaml). `kind` is Contacts or Items.
#
# Writes are joined, 50 in a request, as Xero's documentation advises. With `summarizeErrors=false`, the answer has each record in its
# place, with its own errors. Xero refuses a key with another body, so the body is part of the key.

extends: xero

operations:
  # PUT only creates. POST would change a contact that has the same name. `unique` is a filter that finds the record after a lost answer.
  create_record:
    method: PUT
    path: "/api.xro/2.0/{input.kind}"
    headers: {Idempotency-Key: "sha256(key + string(input))"}
    query: {unitdp?: "input.kind == 'Items' ? 4 : null"}
    body: "{input.kind: [input.record]}"
    receives: xero_answer
    outcomes:
      - {when: "status == 200 && xero_errors(body[input.kind][0]) != ''", is: failed, detail: "xero_errors(body[input.kind][0])"}
    result: {row: "body[input.kind][0]"}
    probe:
      method: GET
      path: "/api.xro/2.0/{input.kind}"
      query: {where: input.unique, unitdp?: "input.kind == 'Items' ? 4 : null", page?: "input.kind == 'Contacts' ? 1 : null"}
      receives: xero_answer
      found: "status == 200 && size(body[input.kind]) == 1"
      absent: "status == 200 && body[input.kind] == []"
      result: {row: "body[input.kind][0]"}
    batch:
      size: 50
      by: input.kind
      method: PUT
      path: "/api.xro/2.0/{items[0].input.kind}"
      headers: {Idempotency-Key: "sha256(key + string(items.map(item, item.input)))"}
      query: {summarizeErrors: "'false'", unitdp?: "items[0].input.kind == 'Items' ? 4 : null"}
      body: "{items[0].input.kind: items.map(item, item.input.record)}"
      parts: "coalesce(body.Contacts, body.Items)"
      answer: {body: "{input.kind: [part]}"}

  # The record has its id. Members that it lacks stay as they are.
  update_record:
    method: POST
    path: "/api.xro/2.0/{input.kind}"
    query: {unitdp?: "input.kind == 'Items' ? 4 : null"}
    body: "{input.kind: [input.record]}"
    idempotency: natural
    receives: xero_answer
    outcomes:
      - {when: "status == 200 && xero_errors(body[input.kind][0]) != ''", is: failed, detail: "xero_errors(body[input.kind][0])"}
    result: {row: "body[input.kind][0]"}
    batch:
      size: 50
      by: input.kind
      method: POST
      path: "/api.xro/2.0/{items[0].input.kind}"
      query: {summarizeErrors: "'false'", unitdp?: "items[0].input.kind == 'Items' ? 4 : null"}
      body: "{items[0].input.kind: items.map(item, item.input.record)}"
      parts: "coalesce(body.Contacts, body.Items)"
      answer: {body: "{input.kind: [part]}"}
