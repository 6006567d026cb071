# Requests for a sync. The paths are those of version 2026-09 in github.com/HubSpot/HubSpot-public-api-spec-collection, which also says
# that an empty text clears a property. `type` is companies or products.

extends: hubspot
response_max: 8388608

outcomes:
  - {when: "status in [400, 403, 404, 409]", is: failed, detail: "default(body.message, 'status ' + string(status))"}

operations:
  # The id of a record that was merged leads to the survivor.
  read_object:
    method: GET
    path: "/crm/objects/2026-09/{input.type}/{input.id}"
    query: {properties: "input.properties.join(',')"}
    receives: hubspot_object
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {row: body}}
      - {when: "status == 404", is: ok, result: {row: "null"}}
    batch:
      size: 100
      by: input.type
      method: POST
      path: "/crm/objects/2026-09/{items[0].input.type}/batch/read"
      body: {inputs: "items.map(item, {'id': item.input.id})", properties: "items[0].input.properties", propertiesWithHistory: "[]"}
      parts: body.results
      match: part.id == input.id
      answer: {status: "200"}

  # By id, because a search ends after 10,000 results, and its own pages shift when records change.
  search_objects:
    method: POST
    path: "/crm/objects/2026-09/{input.type}/search"
    body:
      filterGroups:
        - filters: >-
            [{'propertyName': 'hs_object_id', 'operator': 'GT', 'value': default(cursor_after(input.page), '0')}]
            + (cursor_since(input.page) == null ? []
            : [{'propertyName': 'hs_lastmodifieddate', 'operator': 'GTE', 'value': string(format_time(timestamp(cursor_since(input.page)), 'epoch_ms'))}])
      sorts: ["'hs_object_id'"]
      properties: input.properties
      limit: 200
    idempotency: read
    receives: hubspot_objects
    result: {rows: body.results, next: "body.total > size(body.results) ? last(body.results).id : null"}

  # `unique` names one of the properties. A repeat finds the record by it.
  upsert_object:
    method: POST
    path: "/crm/objects/2026-09/{input.type}/batch/upsert"
    body: {inputs: [{id: "input.properties[input.unique]", idProperty: input.unique, properties: input.properties}]}
    idempotency: natural
    receives: hubspot_objects
    outcomes:
      - {when: "status == 207", is: failed, detail: "body.errors[0].message"}
    result: {id: "body.results[0].id"}
    batch:
      size: 100
      by: input.type
      method: POST
      path: "/crm/objects/2026-09/{items[0].input.type}/batch/upsert"
      body: {inputs: "items.map(item, item.body.inputs[0])"}
      parts: body.results
      match: "part.properties[input.unique] == input.properties[input.unique]"
      answer: {status: "200", body: "{'results': [part]}"}

  update_object:
    method: PATCH
    path: "/crm/objects/2026-09/{input.type}/{input.id}"
    body: {properties: input.properties}
    idempotency: natural
    receives: hubspot_object
    result: {id: body.id}
    batch:
      size: 100
      by: input.type
      method: POST
      path: "/crm/objects/2026-09/{items[0].input.type}/batch/update"
      body: {inputs: "items.map(item, {'id': item.input.id, 'properties': item.input.properties})"}
      parts: body.results
      match: part.id == input.id
      answer: {status: "200"}

  # Moves it to the recycling bin.
  archive_object:
    method: DELETE
    path: "/crm/objects/2026-09/{input.type}/{input.id}"
    idempotency: natural
    outcomes:
      - {when: "status in [204, 404]", is: ok, result: {}}
