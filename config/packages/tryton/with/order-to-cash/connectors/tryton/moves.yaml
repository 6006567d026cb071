# Steps that book money. They write the ledger moves themselves, as drafts first, so that a repeat finds each by its reference.

extends: tryton

operations:
  # Creates the draft of a move with the description `reference`. `journal` is an id; without it, the journal for payments is used.
  # A line's `account` is an id or a code. Its `amount` is in `currency`, positive for a debit, and is converted at the rate of `rated_on` or `date`.
  create_move:
    idempotency: none
    steps:
      period: {call: read_period, with: {date: input.date}}
      rates: {call: read_rates, with: {date: "default(input.rated_on, input.date)", own: steps.period.company.currency.code, foreign: input.currency}}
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

  # The two moves cancel out on the customer's account, where they stay open until somebody runs Reconcile Accounts.
  reverse_payment:
    steps:
      undone: {call: undo_payment, with: "merge(input, {'payment': input.reference, 'reference': input.reference + '-reversed', 'text': 'Reversal'})"}
    result: {id: steps.undone.id}

  # Only administrators may run "Reconcile Lines" until its action has a group (`check_access` in wizard/wizard.py), so that is asked first.
  book_return:
    steps:
      user: {call: get, with: {model: "'res.user'", method: "'get_preferences'", arguments: {context_only: "true"}}, result: result.value}
      allowed:
        call: find
        with: {model: "'ir.action.wizard'", domain: "[['wiz_name', '=', 'account.move.reconcile_lines']]", fields: "'groups'"}
        expect:
          - that: "tryton_is_set(steps.user.administrator) || result.rows.exists(row, row.groups.exists(group, group in steps.user.groups))"
            else: "'the user may not run Reconcile Lines in Tryton: give that wizard one of its groups under Administration, User Interface, Actions, Wizards'"
      undone: {call: undo_payment, with: "merge(input, {'text': 'Returned by the bank'})"}
      reconciled:
        unless: "size(steps.undone.open_lines) == 0"
        call: run_wizard
        with:
          name: "'account.move.reconcile_lines'"
          state: "'start'"
          model: "'account.move.line'"
          ids: steps.undone.open_lines
          forms: "{'writeoff': {'writeoff': null, 'date': null, 'description': null}}"
    result: {id: steps.undone.id}
    expect: []                                        # `undo_payment` compares the amount

  # Takes the move `payment` off its invoice, and posts the opposite one under `reference`, at the same exchange rate. An invoice that
  # is paid in full is unreconciled first, which needs the group Accounting Administration.
  undo_payment:
    steps:
      invoice: {call: read, with: {model: "'account.invoice'", id: input.invoice_id, fields: tryton_balance_fields()}}
      found:
        call: find
        with:
          model: "'account.move'"
          domain: "[['OR', tryton_move_domain(input.payment), tryton_move_domain(input.reference)], ['state', '=', 'posted']]"
          fields: "tryton_move_fields() + ' journal date'"
        result: "result.rows.map(row, tryton_move(row))"
      wanted: {result: {kind: "'payment'", reference: input.payment, total: input.amount}}
      move:
        call: compare_booking
        with: {wanted: steps.wanted, bookings: "steps.found.map(move, move.description == input.payment, tryton_move_booking(move, steps.wanted))"}
        expect: [{that: has(result.booking), else: "'Tryton has no posted move ' + input.payment"}]
        result: result.booking.hint.move
      undoing: {result: "flatten(steps.found.map(move, move.description == input.reference, move.lines))"}
      paying: {result: "steps.move.lines.filter(line, line.invoice_payment == steps.invoice.id)"}
      reconciled: {result: "steps.move.lines.filter(line, line.reconciliation != null && !steps.undoing.exists(one, one.reconciliation == line.reconciliation))"}
      period: {when: "size(steps.undoing) == 0", call: read_period, with: {date: input.date}}
      # The line of an exchange difference has no second currency (`_get_exchange_move` in account/move.py).
      differences:
        when: "steps.reconciled.exists(line, line.second_currency != null)"
        call: find
        with:
          model: "'account.move.line'"
          domain: "[['reconciliation', 'in', steps.reconciled.map(line, line.reconciliation)], ['second_currency', '=', null]]"
          fields: "'id'"
      possible:
        expect:
          - that: "steps.reconciled.all(line, steps.invoice.lines_to_pay.exists(owed, owed.reconciliation == line.reconciliation))"
            else: "'somebody has reconciled the move ' + input.payment + ' with something else in Tryton'"
          - that: "size(default(steps.differences.rows, [])) == 0"
            else: "'the invoice is settled with an exchange difference, which has to be reversed too'"
          - that: "size(steps.paying) > 0 || size(steps.undoing) > 0"
            else: "'somebody has taken the move ' + input.payment + ' off the invoice in Tryton'"
      unreconciled:
        unless: "size(steps.reconciled) == 0"
        call: rpc
        with: {method: "'model.account.move.reconciliation.delete'", arguments: "[distinct(steps.reconciled.map(line, line.reconciliation))]"}
      opposite:
        call: book
        with:
          kind: "'entry'"
          reference: input.reference
          date: input.date
          total: input.amount
          hint:
            journal: steps.move.journal
            rated_on: tryton_to_date(steps.move.date)
            lines: "steps.move.lines.map(line, {'account': line.account.id, 'party': line.party, 'amount': -line.amount, 'text': input.text})"
        result: result.booking
      unlinked:
        when: "size(steps.paying) > 0"
        call: write
        with: {model: "'account.invoice'", id: input.invoice_id, values: {payment_lines: "[['remove', steps.paying.map(line, line.id)]]"}}
    result:
      id: steps.opposite.id
      open_lines: >-
        (steps.move.lines + steps.opposite.hint.move.lines).map(line, line.party != null && (line.reconciliation == null || line in steps.reconciled), line.id)
