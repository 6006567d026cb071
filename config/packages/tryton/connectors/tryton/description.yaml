# Tryton's description of its models, with which `syncline connectors check` compares the fields that we read and write.
#
# `fields_get` is in trytond/model/model.py. It leaves out a relation to a model that the user may not read. Its `readonly` and `required`
# are not used: a client may still set a read-only field of a new record, and a required one may have a default.
# Run against Tryton 8.2 (tests/systems/real/tryton_test.py).

extends: tryton

operations:
  describe_object:
    input: {object: text}
    method: POST
    path: /rest/model/{input.object}/fields_get
    body: "{}"
    idempotency: read
    receives: {"*": {relation: text}}
    outcomes:
      - when: "status == 500 && string(body).contains(input.object)"
        is: failed
        detail: Tryton has no such model, so its module is not activated
    result:
      fields: "body.transformList(name, field, {'name': name, 'object': default(field.relation, null)})"

  # The requests name a `model`, its `fields` with blanks between them, and `values`. Names such as `_timestamp` are no fields.
  describe_request:
    steps:
      given: {result: input.with}
    result:
      object: "default(steps.given.model, null)"
      reads: "default(steps.given.fields, '').split(' ').filter(name, name != '' && !name.matches('(^|[.])_'))"
      creates: "input.method == 'POST' ? default(steps.given.values, null) : null"
      updates: "input.method == 'PUT' ? default(steps.given.values, null) : null"
