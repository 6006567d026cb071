# Steps that book money. They write the ledger moves themselves, as drafts first, so that a repeat finds each by its reference.

extends: tryton

operations:
  # Posts a move with the description `reference`, unless there is one, and returns it. `journal` and the `account` of each line are an
  # id or a code. A line's `amount` is in `currency`, positive for a debit. `obstacle` is a reason not to book a new move.
  book_move:
    steps:
      lines: {result: "input.lines.filter(line, line.amount != 0)"}
      found:
        call: find
        known: "default(input.hint.is_new, false) ? {'rows': []} : null"
        with:
          model: "'account.move'"
          domain: "[['description', '=', input.reference], ['company', '=', tryton_company()]]"
          order: "[['state', 'DESC'], ['id', 'ASC']]"
          fields: tryton_move_fields()
        expect:
          - {that: "size(result.rows) > 0 || default(input.obstacle, '') == ''", else: "default(input.obstacle, '')"}
          - {that: "size(steps.lines) > 0", else: "'the amount is zero'"}
      new: {result: "size(steps.found.rows) == 0"}
      parties: {when: "!steps.new", result: "steps.lines.map(line, default(line.party, null) != null, line.party)"}
      ours:
        each: "steps.new || size(steps.parties) == 0 ? [] : steps.found.rows[0].lines.filter(line, default(line.party, null) != null)"
        when: "item.party != int(steps.parties[0])"
        call: confirm_customer
        with: {kind: "'move'", reference: input.reference, party: item.party, customer_id: "steps.parties[0]"}
      period:
        when: steps.new
        call: find
        cache: 10m
        with:
          model: "'account.period'"
          domain: tryton_period_domain(input.date)
          context: {date: tryton_date(input.date)}
          fields: "'company.currency.code company.currency.rate company.currency.digits'"
        expect: [{that: "size(result.rows) > 0", else: "'Tryton has no open period for ' + input.date"}]
        result: result.rows[0]
      foreign:
        when: "steps.new && steps.period.company.currency.code != input.currency"
        call: find
        cache: 10m
        with: {model: "'currency.currency'", domain: "[['code', '=', input.currency]]", context: {date: tryton_date(input.date)}, fields: "'rate'"}
        expect:
          - that: "size(result.rows) == 1 && tryton_number(result.rows[0].rate) > 0 && tryton_number(steps.period.company.currency.rate) > 0"
            else: "'Tryton has no rate between ' + input.currency + ' and ' + steps.period.company.currency.code + ' for ' + input.date"
        result: result.rows[0]
      codes: {result: "distinct(steps.lines.map(line, line.account).filter(account, type(account) == string))"}
      accounts:
        when: "steps.new && size(steps.codes) > 0"
        call: find
        cache: 10m
        with: {model: "'account.account'", domain: tryton_account_domain(steps.codes), fields: "'code'"}
        expect:
          - {that: "steps.codes.all(code, !code.startsWith('tables/'))", else: "steps.codes.filter(code, code.startsWith('tables/'))[0]"}
          - that: "size(result.rows) == size(steps.codes) && steps.codes.all(code, result.rows.exists(row, row.code == code))"
            else: "'Tryton does not have exactly one open account for each of the codes ' + steps.codes.join(', ')"
        result: "index_by(result.rows, 'code')"
      journal:
        when: "steps.new && type(input.journal) == string"
        call: find
        cache: 10m
        with: {model: "'account.journal'", domain: "[['code', '=', input.journal]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton does not have exactly one journal with the code ' + input.journal"}]
        result: result.rows[0].id
      created:
        unless: "!steps.new"
        call: create
        with:
          model: "'account.move'"
          values:
            description: input.reference
            date: tryton_date(input.date)
            period: steps.period.id
            journal: default(steps.journal, input.journal)
            origin?: input.origin
            lines: "[['create', tryton_move_lines(steps.lines, steps.accounts, steps.period.company.currency, steps.foreign)]]"
          fields: tryton_move_fields()
      move: {result: "steps.new ? steps.created : steps.found.rows[0]"}
      exact:
        expect:
          - that: "steps.move.lines.exists(line, tryton_line_amount(line) == money(steps.lines[0].amount, input.currency))"
            else: "'the move ' + input.reference + ' in Tryton has no line of ' + money(steps.lines[0].amount, input.currency)"
      posted:
        unless: "steps.move.state == 'posted'"
        call: press
        with: {model: "'account.move'", id: steps.move.id, button: "'post'"}
        expect: [{that: "result.state == 'posted'", else: "'Tryton has not posted the move ' + input.reference"}]
    result: steps.move

  # Counts the ledger lines `lines` as payments of the invoice or credit note `id`. Once nothing is open, reconciles it, which marks
  # it as paid and books the exchange difference.
  settle:
    steps:
      loose: {result: "input.lines.filter(line, line.invoice_payment == null && line.reconciliation == null).map(line, line.id)"}
      linked:
        when: "size(steps.loose) > 0"
        call: write
        with: {model: "'account.invoice'", id: input.id, values: {payment_lines: "[['add', steps.loose]]"}, fields: tryton_balance_fields()}
      unchanged: {when: "steps.linked == null", call: read, with: {model: "'account.invoice'", id: input.id, fields: tryton_balance_fields()}}
      invoice: {result: "default(steps.linked, steps.unchanged)"}
      # The wizard "Pay Invoice" reconciles when it pays zero. "Reconcile Lines" is open only to administrators in a new database.
      reconciled:
        unless: >-
          steps.invoice.state != 'posted' || tryton_number(steps.invoice.amount_to_pay) != 0
          || steps.invoice.lines_to_pay.all(line, line.reconciliation != null)
        call: run_wizard
        with:
          name: "'account.invoice.pay'"
          state: "'choice'"
          model: "'account.invoice'"
          ids: "[steps.invoice.id]"
          forms: {start: {amount: tryton_decimal(0), currency: steps.invoice.currency, payee: steps.invoice.party}}
      paid:
        when: "steps.reconciled != null"
        call: read
        with: {model: "'account.invoice'", id: input.id, fields: "'number reconciled'"}
        expect: [{that: "result.reconciled != null", else: "'Tryton has not reconciled ' + result.number"}]
    result: {}

  # Returns what is open of an invoice or credit note that is to get money in `currency`.
  read_balance:
    steps:
      invoice:
        call: read
        with: {model: "'account.invoice'", id: input.id, fields: "'number account party journal currency.code amount_to_pay'"}
        expect:
          - {that: "result.number != null", else: "'the invoice ' + string(input.id) + ' is not posted'"}
          - {that: "result.currency.code == input.currency", else: "result.number + ' is in ' + result.currency.code + ', not in ' + input.currency"}
    result: "merge(steps.invoice, {'open': tryton_number(steps.invoice.amount_to_pay)})"
