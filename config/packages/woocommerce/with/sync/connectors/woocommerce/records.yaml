# Requests for a sync (github.com/woocommerce/woocommerce-rest-api-docs). `kind` is customers or products.

extends: woocommerce
response_max: 8388608

outcomes:
  - {when: "status in [400, 403, 404]", is: failed, detail: "default(body.message, 'status ' + string(status))"}

operations:
  # Another 404, such as that of a wrong address, is no deletion.
  read_record:
    method: GET
    path: "/{input.kind}/{input.id}"
    receives: woocommerce_kinds[input.kind]
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {row: "default(body.status, '') == 'trash' ? null : body"}}
      - {when: "status == 404 && default(body.code, '').endsWith('invalid_id')", is: ok, result: {row: "null"}}

  # `unique` has the parameters that find the record after a lost answer.
  create_record:
    method: POST
    path: "/{input.kind}"
    body: input.values
    receives: woocommerce_kinds[input.kind]
    result: {id: string(body.id), row: body}
    probe:
      method: GET
      path: "/{input.kind}"
      query: {email?: input.unique.email, sku?: input.unique.sku}
      receives: ["woocommerce_kinds[input.kind]"]
      found: "status == 200 && size(body) == 1 && has(body[0].id)"
      absent: "status == 200 && body == []"
      result: {id: "string(body[0].id)", row: "body[0]"}

  update_record:
    method: PUT
    path: "/{input.kind}/{input.id}"
    body: input.values
    idempotency: natural
    receives: woocommerce_kinds[input.kind]
    result: {id: string(body.id), row: body}
