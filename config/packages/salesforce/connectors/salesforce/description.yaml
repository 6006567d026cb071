# The org's description of its objects, with which `syncline connectors check` compares the fields that we read and write.
#
# The request is that of JSforce's `Connection.describe`, and the members are those of its type `DescribeSObjectResult`
# (src/types/common.ts). That a field is required if it is `createable`, and neither `nillable` nor `defaultedOnCreate`, is our reading of
# those names. No org was called.

extends: salesforce

operations:
  describe_object:
    input: {object: text}
    method: GET
    path: /services/data/v62.0/sobjects/{input.object}/describe
    receives:
      fields: [{"name, type, relationshipName": text, referenceTo: [text], "createable, updateable, nillable, defaultedOnCreate": bool}]
    result:
      fields: >-
        body.fields.map(one, {'name': one.name, 'can_create': one.createable, 'can_update': one.updateable,
        'is_required': one.createable && !one.nillable && !one.defaultedOnCreate})
        + body.fields.map(one, default(one.relationshipName, '') != '', {'name': one.relationshipName, 'object': default(one.referenceTo[0], null)})

  # A path with an external id is an upsert, which may create or update. Of a query, only the outer columns are compared.
  describe_request:
    steps:
      parts: {result: "input.path.contains('/sobjects/') ? input.path.split('/sobjects/')[1].split('/') : []"}
      query:
        result: >-
          default(input.with.type, '') != '' && default(input.with.fields, '') != '' ? 'SELECT ' + input.with.fields + ' FROM ' + input.with.type
          : regex.replace(default(input.with.query, ''), '[(]SELECT [^()]*([(][^()]*[)][^()]*)*[)]', '')
      columns: {result: "regex.extractAll(steps.query, '^SELECT (.*?) FROM ').join(',').split(',').map(name, name.trim())"}
      object: {result: "(steps.parts + regex.extractAll(steps.query, ' FROM ([A-Za-z0-9_]+)') + ['*'])[0]"}
      key: {result: "size(steps.parts) == 3 ? {steps.parts[1]: null} : {}"}
    result:
      object: "steps.object == '*' ? null : steps.object"
      reads: "steps.columns.filter(name, name.matches('^[A-Za-z0-9_.]+$')) + keys(steps.key)"
      creates: "input.body != null && (input.method == 'POST' || size(steps.parts) == 3) ? merge(input.body, steps.key) : null"
      updates: "input.method == 'PATCH' ? input.body : null"
