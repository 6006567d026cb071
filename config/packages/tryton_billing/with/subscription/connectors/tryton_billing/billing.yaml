# All posted customer invoices of the company, with the credit notes that were made from them. A product's code is its SKU, and a
# subscription's Reference is its account in the CRM.
#
# Payments and write-offs that are entered here are not read, since the money comes with the bank's statement. Tryton does not prorate,
# so there is no `change_quantity`. An invoice line has the period of its consumptions: enter use on a line without a recurrence.

extends: tryton_billing

checks:
  subscriptions:
    call: find
    with: {model: "'sale.subscription'", domain: "[]", fields: "'state'", limit: 1}
    fix: Activate the module sale_subscription, and add the key's user to the group Sales.
  invoices:
    call: find
    with: {model: "'account.invoice'", domain: "[]", fields: "'state'", limit: 1}
    fix: Add the key's user to the group Accounting.
  company:
    call: find
    with: {model: "'account.fiscalyear'", domain: "[['company', '=', company_id()]]", fields: "'name'", limit: 1}
    expect: [{that: "size(result.rows) > 0", else: "'the user sees no fiscal year of the company ' + string(company_id())"}]
    fix: Set `company_id` to a company for which the key's user works.

operations:
  # `fields` are names with blanks between them, and may follow relations (trytond/protocols/rest.py).
  find:
    method: GET
    path: /rest/model/{input.model}
    headers: {X-Tryton-Context: "base64_encode(string({'company': company_id()}))"}
    query:
      d: base64_encode(string(input.domain))
      o: "base64_encode(string([[default(input.order, 'id'), 'ASC']]))"
      f: "input.fields.split(' ')"
      s?: string(input.limit)
    receives: ["tryton_billing_models[input.model]"]
    outcomes:
      - {when: "status == 200 && type(body) == list", is: ok, result: {rows: body}}

  # Reads the subscriptions and then the invoices that meet `domains[kind]`, a page at a time. `place` is null at first.
  list_page:
    steps:
      kind: {result: "default(input.place.kind, 'subscription')"}
      page:
        call: find
        with:
          model: "steps.kind == 'invoice' ? 'account.invoice' : 'sale.subscription'"
          domain: "(steps.kind == 'invoice' ? tryton_issued() : [['company', '=', company_id()]]) + [input.domains[steps.kind], ['id', '>', default(input.place.id, 0)]]"
          fields: "'create_date write_date' + (steps.kind == 'invoice' ? ' origin_invoices' : '')"
          limit: 200
    result:
      records: "steps.page.rows.map(row, tryton_to_change(steps.kind, row))"
      next: "size(steps.page.rows) == 200 ? {'kind': steps.kind, 'id': last(steps.page.rows).id} : steps.kind == 'subscription' ? {'kind': 'invoice'} : null"

  list_billing_changes:
    steps:
      changed: {result: tryton_changed_since(timestamp(input.cursor.since))}
      page: {call: list_page, with: {place?: input.cursor.after, domains: {subscription: steps.changed, invoice: steps.changed}}}
    result: {changes: steps.page.records, next?: steps.page.next, more: "steps.page.next != null"}

  # A subscription ends without being written, so those that have just ended are listed too.
  list_billed:
    steps:
      page:
        call: list_page
        with:
          place: input.cursor
          domains:
            subscription: "[['state', '!=', 'cancelled'], ['OR', ['end_date', '=', null], ['end_date', '>=', tryton_date(date(now - duration('45d')))]]]"
            invoice: "tryton_changed_since(now - duration('45d'))"
    result:
      records: "steps.page.records.map(one, {'kind': one.kind, 'subject': one.subject, 'read_at': string(now)})"
      next: "default(steps.page.next, {})"
      more: "steps.page.next != null"

  read_billed_invoice:
    steps:
      found: {call: find, with: {model: "'account.invoice'", domain: "tryton_issued() + [['id', '=', int(input.id)]]", fields: tryton_invoice_fields()}}
      notes:
        call: find
        with:
          model: "'account.invoice'"
          domain: "tryton_issued() + [['origin_invoices', 'in', [int(input.id)]], ['state', '!=', 'cancelled']]"
          fields: tryton_invoice_fields()
        result: "result.rows.filter(note, size(note.origin_invoices) == 1)"
      consumed:
        call: find
        with:
          model: "'sale.subscription.line.consumption'"
          domain: "[['invoice_line.invoice', '=', int(input.id)], ['line.consumption_recurrence', '!=', null]]"
          fields: "'date invoice_line line.consumed_until line.subscription.end_date'"
          order: "'date'"
      periods:
        each: "index_by(steps.consumed.rows, 'invoice_line').transformList(id, rows, rows)"
        call: find
        with:
          model: "'sale.subscription.line.consumption'"
          domain: "[['line', '=', item[0].line.id], ['date', '>', last(item).date]]"
          fields: "'date'"
          order: "'date'"
          limit: 1
        result: "tryton_to_period(item, result.rows)"
    result:
      invoice?: "size(steps.found.rows) == 0 ? null : tryton_to_invoice(steps.found.rows[0], steps.notes, index_by(steps.periods, 'line'))"

  read_subscription:
    steps:
      found:
        call: find
        with: {model: "'sale.subscription'", domain: "[['id', '=', int(input.id)]]", fields: tryton_subscription_fields()}
        expect:
          - {that: "size(result.rows) == 1", else: "'Tryton no longer has it'"}
          - {that: "result.rows.all(row, row.lines.all(line, or_null(line.service.product.code) != null))", else: "'one of its products has no code'"}
    result: "tryton_to_subscription(steps.found.rows[0], date(now, company_zone()))"
