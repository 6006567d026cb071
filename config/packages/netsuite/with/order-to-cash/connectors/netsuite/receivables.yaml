# The searches and the poll of NetSuite's invoices.

extends: netsuite

operations:
  find_invoices:
    steps:
      pages:
        each: "netsuite_lists(distinct(input.numbers.map(number, number.upper())))"
        call: query
        with: {sql: "netsuite_invoice_query() + ' AND UPPER(t.tranid) IN ' + item"}
        result: result.rows
    result: {invoices: "flatten(steps.pages).map(row, netsuite_invoice_match(row))"}

  suggest_invoices:
    steps:
      found:
        call: query_page
        with:
          limit: "200"
          sql: >-
            netsuite_invoice_query() + ' AND c.symbol = ' + netsuite_text(input.amount.currency)
            + ' AND t.foreignamountunpaid = ' + string(input.amount.amount) + ' ORDER BY t.id'
    result: {invoices: "steps.found.rows.map(row, netsuite_invoice_match(row))"}

  # An invoice counts as changed when it is saved, and when a payment or credit memo that is applied to it is.
  # The first condition is there for the index, and allows for any time zone.
  list_changed_invoices:
    steps:
      since: {result: "netsuite_text(format_time(timestamp(default(input.cursor.after.at, input.cursor.since)), '%Y-%m-%d %H:%M:%S'))"}
      recent: {result: "\"lastmodifieddate >= TO_DATE('\" + date(add_days(input.cursor.since, -1)) + \"', 'YYYY-MM-DD')\""}
      page:
        call: query_page
        with:
          limit: "200"
          sql: >-
            "SELECT t.id, t.tranid, t.status, t.foreignamountunpaid, c.changed FROM transaction t JOIN ("
            + "SELECT i.id, TO_CHAR(SYS_EXTRACT_UTC(i.lastmodifieddate), 'YYYY-MM-DD HH24:MI:SS') AS changed FROM transaction i"
            + " WHERE i.type = 'CustInvc' AND i." + steps.recent
            + " UNION SELECT k.previousdoc AS id, TO_CHAR(SYS_EXTRACT_UTC(p.lastmodifieddate), 'YYYY-MM-DD HH24:MI:SS') AS changed"
            + " FROM nextTransactionLineLink k JOIN transaction p ON p.id = k.nextdoc WHERE p." + steps.recent
            + ") c ON c.id = t.id WHERE t.type = 'CustInvc'" + netsuite_own_transactions() + " AND (c.changed > " + steps.since
            + " OR (c.changed = " + steps.since + " AND t.id > " + string(int(default(input.cursor.after.id, 0))) + ")) ORDER BY c.changed, t.id"
    result:
      changes: >-
        steps.page.rows.map(row, {'id': row.id, 'number': row.tranid, 'changed_at': string(parse_time(row.changed, '%Y-%m-%d %H:%M:%S')),
        'revision': row.changed + ' ' + row.status + ' ' + string(default(row.foreignamountunpaid, 0))})
      more: steps.page.more
      next?: >-
        steps.page.more ? {'at': string(parse_time(last(steps.page.rows).changed, '%Y-%m-%d %H:%M:%S')), 'id': int(last(steps.page.rows).id)} : null

  # In the invoice's Customer Message, which its template must print.
  add_pay_link:
    steps:
      message: {call: read, with: {type: "'invoice'", id: input.invoice_id}, result: "default(result.record.message, '')"}
      saved:
        unless: "steps.message.contains(input.url)"
        call: update_record
        with:
          type: "'invoice'"
          id: input.invoice_id
          values: {message: "(regex.replace(steps.message, '\\\\s*Pay online: \\\\S+', '') + '\\nPay online: ' + input.url).trim()"}
