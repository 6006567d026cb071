# The invoices, for the tie-out, from Tryton's own totals alone. They count as a shop's. Any invoice since the go-live may have
# revenue that is still deferred.

extends: tryton_billing

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      defers: {result: "system_for('revenue') != null"}
      since: {result: "'1999-12-31T00:00:00Z'"}
      recent: {result: "date(add_days(input.from, -400))"}
      fields:
        result: >-
          'number invoice_date currency.code total_amount tax_amount origin_invoices party.name invoice_address.country.code cancel_move.origin cancel_move.create_date'
          + (steps.defers ? ' line_lines.amount line_lines.origin line_lines.product' : '')
      page:
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            tryton_issued() + [['id', '>', default(input.cursor, 0)],
            ['invoice_date', '>=', tryton_date(steps.defers ? math.least(steps.recent, date(steps.since)) : steps.recent)]]
          fields: steps.fields
          limit: 100
      invoices: {result: "steps.page.rows.filter(row, size(row.origin_invoices) != 1)"}
      notes:
        call: find
        with:
          model: "'account.invoice'"
          domain: "tryton_issued() + [['origin_invoices', 'in', steps.page.rows.map(row, row.id)], ['state', '!=', 'cancelled']]"
          fields: steps.fields
        result: "index_by(result.rows.map(row, size(row.origin_invoices) == 1, merge(row, {'of': row.origin_invoices[0]})), 'of')"
      consumed:
        when: "steps.defers && size(steps.invoices) > 0"
        call: find
        with:
          model: "'sale.subscription.line.consumption'"
          domain: "[['invoice_line.invoice', 'in', steps.invoices.map(row, row.id)], ['line.consumption_recurrence', '!=', null]]"
          fields: "'date invoice_line line.consumed_until line.subscription.end_date'"
          order: "'date'"
      # A period lasts until the next consumption of its subscription's line.
      later:
        when: "size(default(steps.consumed.rows, [])) > 0"
        call: find
        with:
          model: "'sale.subscription.line.consumption'"
          domain: "[['line', 'in', distinct(steps.consumed.rows.map(row, row.line.id))], ['date', '>', steps.consumed.rows[0].date]]"
          fields: "'date line'"
          order: "'date'"
        result: "index_by(result.rows, 'line')"
      spans:
        result: >-
          index_by(default(steps.consumed.rows, []), 'invoice_line')
          .transformMap(id, rows, tryton_state_span(rows, default(steps.later[string(rows[0].line.id)], [])))
    result:
      service_periods?: >-
        !steps.defers ? null
        : flatten(steps.invoices.map(row, tryton_state_periods(row, default(steps.notes[string(row.id)], []), steps.spans, input, steps.since)))
      next?: "size(steps.page.rows) == 100 ? last(steps.page.rows).id : null"
      limits: "['Changes of invoices that are more than 400 days older than the period are not read.']"
      sales: "steps.invoices.map(row, tryton_to_date(row.invoice_date) >= steps.recent, tryton_state_sale(row, default(steps.notes[string(row.id)], [])))"
