# A payout as one journal entry, for the connectors of ERPs. A credit is a negative debit.

functions:
  list_payout_debits:
    takes: {payout: map}
    returns: list
    is: >-
      [['bank', payout.total], [default(payout.purpose, 'fees'), payout.fees], ['clearing', -(payout.total + payout.fees)]]
      .map(one, one[1] != 0, {'use': one[0], 'debit': one[1].amount})

  name_payout_cost:
    takes: {payout: map}
    returns: text
    is: "{'fees': 'Fees', 'disputes': 'Chargeback', 'exchange': 'Exchange difference'}[default(payout.purpose, 'fees')]"

  # Returns the `total` and the `fees` that the `lines` of an entry book. `accounts` are those of `list_payout_debits`, each with its `id`.
  # The bank's line comes first, since one account may serve as bank and as clearing account.
  sum_payout_debits:
    takes: {lines: list, accounts: list, currency: text}
    returns: map
    let:
      bank: "accounts.map(one, one.use == 'bank', one.id)"
      clearing: "accounts.map(one, one.use == 'clearing', one.id)"
    is:
      total: "money(default(lines.filter(line, line.id in bank)[0].debit, 0), currency)"
      fees: "money(sum(lines.map(line, !(line.id in bank + clearing), line.debit)), currency)"
    examples:
      - lines: [{id: "1", debit: 97}, {id: "3", debit: 3}, {id: "1", debit: -100}]
        accounts: [{use: bank, id: "1"}, {use: fees, id: "3"}, {use: clearing, id: "1"}]
        currency: EUR
        is: {total: 97 EUR, fees: 3 EUR}
