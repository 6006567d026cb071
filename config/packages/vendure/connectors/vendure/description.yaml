# Vendure's GraphQL schema, with which `syncline connectors check` compares the fields that we read and write.
#
# The query is that of the GraphQL specification, October 2021, section 4 (Introspection).
# A shop that has switched introspection off refuses it, and nothing is compared.

extends: vendure

operations:
  describe_object:
    input: {object: text}
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: >-
        'query($name: String!) { __type(name: $name) { fields(includeDeprecated: true) { name isDeprecated type { ...kind } }
        inputFields { name type { ...kind } } } } fragment kind on __Type { name ofType { name ofType { name ofType { name } } } }'
      variables: {name: input.object}
    receives:
      data: {__type: {"fields, inputFields": [{name: text, isDeprecated: bool, type: map}]}}
      errors: [{message: text, extensions: {code: text}}]
    outcomes:
      - {when: "status in [200, 400] && has(body.errors)", is: failed, detail: "body.errors[0].message"}
      - {when: "status == 200 && default(body.data.__type, null) == null", is: failed, detail: "'the schema has no such type'"}
    result:
      fields: >-
        coalesce(body.data.__type.fields, body.data.__type.inputFields, []).map(one, {
        'name': one.name, 'is_deprecated': default(one.isDeprecated, false),
        'object': coalesce(one.type.name, one.type.ofType.name, one.type.ofType.ofType.name, one.type.ofType.ofType.ofType.name, null)})

  describe_request:
    steps:
      query: {result: "default(input.body.query, '')"}
    result:
      object: "steps.query == '' ? null : steps.query.startsWith('mutation') ? 'Mutation' : 'Query'"
      graphql: steps.query
      variables: "default(input.body.variables, null)"
