# Which of a customer's orders fit their credit limit.

functions:
  with_claim:
    takes: {claims: [credit_claim], order: text, amount: money, status: text}
    returns: [credit_claim]
    let:
      counted: "claims.map(one, one.order == order && one.status == 'accepted' && status == 'accepted' && one.amount.amount > amount.amount, one.amount)"
      had_room: "claims.exists(one, one.order == order && one.status == 'accepted')"
    is: "claims.filter(one, one.order != order) + [{'order': order, 'amount': (counted + [amount])[0], 'next': amount, 'status': status, 'was_accepted': had_room}]"

  # Judges up to a hundred orders. One that is edited keeps its place before those that are held. One that is held hears only when it fits.
  judge_credit:
    takes: {claims: [credit_claim], owed: money, limit?: money}
    returns: [{order: text, refusal?: text}]
    let:
      used: "owed + sum(claims.map(one, one.status == 'accepted' && one.amount.currency == owed.currency, one.amount))"
      is_comparable: "limit != null && limit.currency == owed.currency && claims.all(one, one.status != 'accepted' || one.amount.currency == owed.currency)"
      new: "claims.filter(one, one.status == 'new').transformList(i, one, i < 100, one)"
      waiting: "new.filter(one, default(one.was_accepted, false)) + claims.filter(one, one.status == 'held') + new.filter(one, !default(one.was_accepted, false))"
      small: "waiting.filter(one, is_comparable && one.amount.currency == owed.currency && used + one.amount <= limit).transformList(i, one, i < 100, one)"
      fitting: "small.transformList(i, one, used + sum(small.transformList(j, other, j <= i, other.amount)) <= limit, one)"
      taken: "used + sum(fitting.map(one, one.amount))"
    is: >-
      waiting.map(one, limit == null || one in fitting || one.status == 'new',
      limit == null || one in fitting ? {'order': one.order} : {'order': one.order, 'refusal': describe_excess(one.amount, taken, limit, is_comparable)})

  describe_excess:
    takes: {amount: money, used: money, limit: money, is_comparable: bool}
    returns: text
    is: >-
      is_comparable && amount.currency == limit.currency ? amount + ' do not fit the credit limit of ' + limit + ', of which ' + used + ' are used'
      : 'the credit limit is ' + limit + ', and the customer has orders or debts in another currency'

  with_verdicts:
    takes: {claims: [credit_claim], judged: [{order: text, refusal?: text}]}
    returns: [credit_claim]
    let:
      verdicts: "index_by(judged, 'order')"
    is: "claims.map(one, one.order in verdicts ? merge(one, {'status': has(verdicts[one.order][0].refusal) ? 'held' : 'accepted'}) : one)"
