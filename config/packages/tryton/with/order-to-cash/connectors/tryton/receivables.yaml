# The searches, the poll and the other operations of `receivables` that the bookkeeper leaves to each ERP.

extends: tryton

operations:
  # The limit is a field of the module account_credit_limit, which was not run.
  read_credit:
    steps:
      field:
        call: find
        cache: 10m
        with: {model: "'ir.model.field'", domain: "[['model', '=', 'party.party'], ['name', '=', 'credit_limit_amount']]", fields: "'name'"}
      party:
        call: read
        with: {model: "'party.party'", id: input.customer_id, fields: "(['receivable', 'currency.code'] + steps.field.rows.map(row, row.name)).join(' ')"}
    result:
      owed: "tryton_money(steps.party.receivable, steps.party.currency.code)"
      limit: "default(steps.party.credit_limit_amount, null) == null ? null : tryton_money(steps.party.credit_limit_amount, steps.party.currency.code)"

  # A clerk may have written the order's number as "Reference" or as "Description". A return has its sale's reference, and a negative total.
  find_documents:
    steps:
      buyer: {when: has(input.buyer), call: match_customer, with: input.buyer}
      named:
        result: >-
          [['company', '=', tryton_company()], ['OR', ['reference', 'in', [input.reference] + spell_number(input.number)],
           ['reference', 'like', input.reference + '/%'], ['description', 'in', spell_number(input.number)]]]
      fields: {result: "'number reference description state party.replaced_by currency.code untaxed_amount total_amount '"}
      invoices:
        call: find
        with: {model: "'account.invoice'", domain: "steps.named + [['type', '=', 'out']]", fields: "steps.fields + 'invoice_date'"}
      sales:
        when: input.sales_orders
        call: find
        with: {model: "'sale.sale'", domain: steps.named, fields: "steps.fields + 'sale_date invoice_state shipment_state'"}
      booked:
        result: >-
          (default(steps.sales.rows, []).filter(row, row.sale_date != null && (!(row.state in ['draft', 'quotation']) || is_own_reference(default(row.reference, ''), input.reference)))
          + steps.invoices.rows.filter(row, row.number != null && row.invoice_date != null)).filter(row, tryton_number(row.total_amount) >= 0)
    result:
      customer_id?: steps.buyer.id
      hint: {is_new: "size(default(steps.sales.rows, []) + steps.invoices.rows) == 0"}
      documents: >-
        steps.booked.filter(row, is_own_reference(default(row.reference, ''), input.reference)
        || !is_other_source(default(row.reference, ''), input.reference, input.number)
        && spell_number(input.number).exists(number, number in [row.reference, row.description])).map(row, tryton_found(row))

  find_invoices:
    steps:
      found:
        call: search_read
        with:
          model: "'account.invoice'"
          domain: "tryton_posted_domain() + [['number', 'in', input.numbers]]"
          fields: "'number party.name currency.code amount_to_pay'"
    result: {invoices: "steps.found.rows.map(row, tryton_match(merge(row, {'party': row['party.'], 'currency': row['currency.']})))"}

  # Tryton cannot search by the open amount. Of the invoices that are paid in part, the newest 200 are looked at.
  suggest_invoices:
    steps:
      found:
        each: >-
          [['OR', ['total_amount_cache', '=', tryton_decimal(input.amount.amount)]] + default(input.endings, []).map(end, ['number', 'like', '%' + end]),
          [['total_amount_cache', '>', tryton_decimal(input.amount.amount)], ['payment_lines', '!=', null]]]
        call: find
        with:
          model: "'account.invoice'"
          domain: "tryton_posted_domain() + [['state', '=', 'posted'], ['currency.code', '=', input.amount.currency], item]"
          order: "[['id', 'DESC']]"
          limit: "200"
          fields: "'number party.name currency.code amount_to_pay'"
        result: "result.rows.map(row, tryton_match(row)).filter(match, match.open == input.amount || default(input.endings, []).exists(end, match.number.endsWith(end)))"
    result: {invoices: "distinct(flatten(steps.found)).transformList(i, match, i < 200, match)"}

  # A payment, also of a part, writes the invoice; a credit note stands for the invoices that it credits.
  list_changed_invoices:
    steps:
      since: {result: "default(input.cursor.after.at, string(timestamp(input.cursor.since))).replace('Z', '')"}
      found:
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            [['type', '=', 'out'], ['company', '=', tryton_company()], ['number', '!=', null], ['write_date', '>=', steps.since],
             ['OR', ['write_date', '>', steps.since], ['id', '>', default(input.cursor.after.id, 0)]]]
          order: "[['write_date', 'ASC'], ['id', 'ASC']]"
          limit: "200"
          fields: "'number state write_date total_amount'"
        result: {rows: result.rows, credit_notes: "result.rows.filter(row, tryton_number(row.total_amount) < 0).map(row, row.id)"}
      credits:
        when: "size(steps.found.credit_notes) > 0"
        call: find
        with: {model: "'account.invoice'", domain: "[['id', 'in', steps.found.credit_notes]]", fields: "'write_date origin_invoices.number'"}
    result:
      changes: >-
        steps.found.rows.filter(row, tryton_number(row.total_amount) >= 0).map(row, tryton_change(row, row))
        + flatten(default(steps.credits.rows, []).map(note, note.origin_invoices.filter(one, one.number != null).map(one, tryton_change(one, note))))
      more: size(steps.found.rows) == 200
      next?: "size(steps.found.rows) == 200 ? {'at': tryton_to_time(last(steps.found.rows).write_date), 'id': last(steps.found.rows).id} : null"

  # The link becomes a note of the invoice. It is not on the printed invoice, which Tryton stores when it posts.
  add_pay_link:
    steps:
      note: {result: {resource: "'account.invoice,' + input.invoice_id", message: "'Pay online: ' + input.url"}}
      found:
        call: find
        with: {model: "'ir.note'", domain: "[['resource', '=', steps.note.resource], ['message', '=', steps.note.message]]", fields: "'id'"}
      created: {unless: "size(steps.found.rows) > 0", call: create, with: {model: "'ir.note'", values: steps.note}}
