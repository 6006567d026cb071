# Writes for a sync, by the GraphQL Admin API.

extends: shopify

operations:
  # The mutation's field has the alias `done`, and selects `userErrors`.
  mutate:
    method: POST
    path: /admin/api/2026-10/graphql.json
    body: {query: input.query, variables: input.variables}
    idempotency: natural                    # callers that create first read whether it is there
    receives: shopify_answer
    outcomes:
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'THROTTLED'", is: throttled, wait: "5"}
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'INTERNAL_SERVER_ERROR'", is: retry}
      - {when: "status == 200 && has(body.errors)", is: failed, detail: "body.errors[0].message"}
      - {when: "status == 200 && body.data.done.userErrors != []", is: failed, detail: "body.data.done.userErrors.map(one, one.message).join('. ')"}
      - {when: "status == 200", is: ok, result: body.data.done}
      - {when: "status in [400, 402, 403, 404, 423]", is: failed}
