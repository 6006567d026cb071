# Odoo's description of its models, with which `syncline connectors check` compares the fields that we read and write.
#
# `fields_get` is in odoo/orm/models.py. It leaves out a field that the user may not read. `readonly` binds only forms, unless the field is
# not stored either. `required` is not used, since the field may have a default.
# Run against Odoo 19.0 (tests/systems/real/odoo_test.py).

extends: odoo

operations:
  describe_object:
    input: {object: text}
    steps:
      found:
        call: ask
        with: {model: input.object, method: "'fields_get'", arguments: {attributes: "['relation', 'readonly', 'store']"}}
        receives: {answer: {"*": {relation: text, "readonly, store": bool}}}
    result:
      fields: >-
        steps.found.answer.transformList(name, field, cel.bind(is_kept, default(field.store, true) || !default(field.readonly, false),
        {'name': name, 'object': default(field.relation, null), 'can_create': is_kept, 'can_update': is_kept}))

  # The requests name a `model`, its `fields` and `values`. `save` also reads the `line_fields` of its `lines`.
  describe_request:
    steps:
      given: {result: input.with}
    result:
      object: "default(steps.given.model, null)"
      reads: "default(steps.given.fields, []) + default(steps.given.line_fields, []).map(name, steps.given.lines + '.' + name)"
      creates: "input.operation == 'write' ? null : default(steps.given.values, null)"
      updates: "input.operation == 'write' ? default(steps.given.values, null) : null"
