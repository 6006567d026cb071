# The account's description of its records, with which `syncline connectors check` compares the fields that we write.
#
# The request and `properties` are those of NetSuite's help, "Working with JSON Schema Metadata" (section_1545129726). It includes custom
# fields. `readOnly` is a keyword of JSON Schema, which that page does not show. Sublists and SuiteQL's columns are not compared.
# No account was called.

extends: netsuite

operations:
  describe_object:
    input: {object: text}
    method: GET
    path: /services/rest/record/v1/metadata-catalog/{input.object}
    headers: {Accept: "'application/schema+json'"}
    receives: {properties: {"*": {readOnly: bool}}}
    result:
      fields: >-
        body.properties.transformList(name, field, cel.bind(is_open, !default(field.readOnly, false),
        {'name': name, 'can_create': is_open, 'can_update': is_open}))

  # The requests that write name a record's `type` and its `values`.
  describe_request:
    steps:
      given: {result: input.with}
    result:
      object: "default(steps.given.type, null)"
      creates: "input.method == 'PATCH' ? null : default(steps.given.values, null)"
      updates: "input.method == 'PATCH' ? default(steps.given.values, null) : null"
