# Requests for a sync (REST API Developer Guide: "QueryAll", "sObject Rows", "Conditional Requests").

extends: salesforce

operations:
  # Also finds what is in the recycle bin. Salesforce may answer with fewer records than the limit.
  query_all:
    method: GET
    path: /services/data/v62.0/queryAll
    query:
      q: >-
        'SELECT Id, IsDeleted, LastModifiedDate, SystemModstamp, ' + input.fields + ' FROM ' + input.type + ' WHERE '
        + (has(input.id) ? 'Id = ' + salesforce_text(input.id) : cursor_after(input) == null ? 'Id != null' : 'Id > ' + salesforce_text(cursor_after(input)))
        + (cursor_since(input) == null ? '' : ' AND SystemModstamp >= ' + format_time(timestamp(cursor_since(input)), '%Y-%m-%dT%H:%M:%SZ'))
        + ' ORDER BY Id LIMIT 500'
    receives: salesforce_page
    result: {rows: body.records, next: "body.done && size(body.records) < 500 ? null : last(body.records).Id"}

  # The condition has whole seconds.
  update_record:
    method: PATCH
    path: "/services/data/v62.0/sobjects/{input.type}/{input.id}"
    headers: {If-Unmodified-Since?: "format_time(timestamp(input.revision), '%a, %d %b %Y %H:%M:%S GMT')"}
    body: input.values
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {}}
      - {when: "status == 412", is: failed, detail: somebody has just changed the record in Salesforce}
