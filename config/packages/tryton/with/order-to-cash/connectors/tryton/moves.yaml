# Steps that book money. They write the ledger moves themselves, as drafts first, so that a repeat finds each by its reference.

extends: tryton

operations:
  # Creates the draft of a move with the description `reference`. `journal` is an id; without it, the journal for payments is used.
  # A line's `account` is an id or a code. Its `amount` is in `currency`, positive for a debit.
  create_move:
    idempotency: none
    steps:
      period: {call: read_period, with: {date: input.date}}
      rates: {call: read_rates, with: {date: input.date, own: steps.period.company.currency.code, foreign: input.currency}}
      codes: {result: "distinct(input.lines.map(line, line.account).filter(account, type(account) == string))"}
      accounts:
        when: "size(steps.codes) > 0"
        call: find
        cache: 10m
        with: {model: "'account.account'", domain: tryton_account_domain(steps.codes), fields: "'code'"}
        expect:
          - {that: "steps.codes.all(code, !code.startsWith('tables/'))", else: "steps.codes.filter(code, code.startsWith('tables/'))[0]"}
          - that: "size(result.rows) == size(steps.codes) && steps.codes.all(code, result.rows.exists(row, row.code == code))"
            else: "'Tryton does not have exactly one open account for each of the codes ' + steps.codes.join(', ')"
        result: "index_by(result.rows, 'code')"
      journal:
        when: "!has(input.journal)"
        call: find
        cache: 10m
        with: {model: "'account.journal'", domain: "[['code', '=', lookup('tryton', 'journal', 'value')]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton does not have exactly one journal with the code ' + lookup('tryton', 'journal', 'value')"}]
        result: result.rows[0].id
      created:
        call: create
        with:
          model: "'account.move'"
          values:
            description: input.reference
            date: tryton_date(input.date)
            period: steps.period.id
            journal: default(input.journal, steps.journal)
            origin?: input.origin
            lines: "[['create', tryton_move_lines(input.lines, steps.accounts, steps.rates)]]"
          fields: tryton_move_fields()
    result: tryton_move(steps.created)

  # Counts the ledger lines `lines` as payments of the invoice or credit note `id`. Once nothing is open, reconciles it, which marks
  # it as paid and books the exchange difference.
  settle:
    steps:
      loose: {result: "input.lines.map(line, tryton_is_unmatched(line), line.id)"}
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

  # Posts the opposite move. An invoice that is paid in full is unreconciled first, which needs the group Accounting Administration.
  # The two moves cancel out on the customer's account, where they stay open until somebody runs Reconcile Accounts.
  reverse_payment:
    steps:
      invoice: {call: read, with: {model: "'account.invoice'", id: input.invoice_id, fields: tryton_balance_fields()}}
      found:
        call: find
        with:
          model: "'account.move'"
          domain: "tryton_move_domain(input.reference) + [['state', '=', 'posted']]"
          fields: "tryton_move_fields() + ' journal period.state'"
        result: "result.rows.map(row, tryton_move(row))"
      wanted: {result: {kind: "'payment'", reference: input.reference, total: input.amount}}
      move:
        call: compare_booking
        with: {wanted: steps.wanted, bookings: "steps.found.map(move, move.description == input.reference, tryton_move_booking(move, steps.wanted))"}
        expect: [{that: has(result.booking), else: "'Tryton has no posted move ' + input.reference"}]
        result: result.booking.hint.move
      paying: {result: "steps.move.lines.filter(line, line.invoice_payment == steps.invoice.id)"}
      reconciled: {result: "steps.move.lines.filter(line, line.reconciliation != null)"}
      possible:
        expect:
          - {that: "steps.move.period.state == 'open'", else: "'the period of the move ' + input.reference + ' is closed'"}
          - that: "steps.reconciled.all(line, steps.invoice.lines_to_pay.exists(owed, owed.reconciliation == line.reconciliation))"
            else: "'somebody has reconciled the move ' + input.reference + ' with something else in Tryton'"
          - that: "steps.reconciled.all(line, line.second_currency == null)"
            else: "'the invoice is settled in a foreign currency, so an exchange difference may have to be reversed too'"
          - that: "size(steps.paying) > 0 || steps.found.exists(move, move.description != input.reference)"
            else: "'somebody has taken the move ' + input.reference + ' off the invoice in Tryton'"
      unreconciled:
        unless: "size(steps.reconciled) == 0"
        call: rpc
        with: {method: "'model.account.move.reconciliation.delete'", arguments: "[distinct(steps.reconciled.map(line, line.reconciliation))]"}
      opposite:
        call: book
        with:
          kind: "'entry'"
          reference: "input.reference + '-reversed'"
          date: input.date
          total: input.amount
          hint:
            journal: steps.move.journal
            lines: "steps.move.lines.map(line, {'account': line.account.id, 'party': line.party, 'amount': -line.amount, 'text': 'Reversal'})"
      unlinked:
        when: "size(steps.paying) > 0"
        call: write
        with: {model: "'account.invoice'", id: input.invoice_id, values: {payment_lines: "[['remove', steps.paying.map(line, line.id)]]"}}
    result: {id: steps.opposite.booking.id}
