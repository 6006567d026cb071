# Requests for a sync. `kind` is Customer or Item.

extends: quickbooks

operations:
  # Without a condition on `Active`, a query leaves out inactive records.
  search_records:
    method: GET
    path: /query
    query:
      query: >-
        'select * from ' + input.kind + ' where Active in (true, false)' + (has(input.id) ? ' and Id = ' + quickbooks_text(input.id) : '')
        + (cursor_since(input) == null ? '' : ' and MetaData.LastUpdatedTime >= ' + quickbooks_text(cursor_since(input)))
        + ' orderby Id startposition ' + default(cursor_after(input), '1') + ' maxresults 500'
      minorversion: "75"
    receives: quickbooks_answer
    result:
      rows: "input.kind in body.QueryResponse ? body.QueryResponse[input.kind] : []"
      next: "size(default(body.QueryResponse[input.kind], [])) < 500 ? null : string(int(default(cursor_after(input), '1')) + 500)"

  # `unique` is a condition that finds the record after a lost answer.
  create_record:
    method: POST
    path: "/{input.kind.lower()}"
    query: {requestid: "sha256(key + string(input.record)).substring(0, 50)", minorversion: "75"}
    body: input.record
    receives: quickbooks_answer
    result: {row: "body[input.kind]"}
    probe:
      method: GET
      path: /query
      query: {query: "'select * from ' + input.kind + ' where ' + input.unique", minorversion: "75"}
      receives: quickbooks_answer
      found: "status == 200 && size(default(body.QueryResponse[input.kind], [])) == 1"
      absent: "status == 200 && has(body.QueryResponse) && size(default(body.QueryResponse[input.kind], [])) == 0"
      result: {row: "body.QueryResponse[input.kind][0]"}

  # A sparse update cannot clear every field (intuit/QuickBooks-V3-DotNET-SDK, issue 113), so the whole record is sent back. QuickBooks
  # refuses it unless its `SyncToken` is the newest, and so also refuses a repeat.
  replace_record:
    method: POST
    path: "/{input.kind.lower()}"
    query: {minorversion: "75"}
    body: "merge(input.record, {'sparse': false})"
    idempotency: natural
    receives: quickbooks_answer
    result: {row: "body[input.kind]"}

  read_for_change:
    steps:
      found:
        call: search_records
        with: {kind: input.kind, id: input.id}
        expect:
          - {that: "size(result.rows) == 1", else: "'QuickBooks has no record with the id ' + input.id"}
          - that: "default(input.revision, result.rows[0].SyncToken) == result.rows[0].SyncToken"
            else: "'somebody has just changed the record in QuickBooks'"
    result: {row: "steps.found.rows[0]"}
