functions:
  needs_two:
    takes: {amount?: money}
    returns: bool
    is: >-
      size(second_person_from()) > 0
      && (amount == null || !second_person_from().exists(limit, limit.currency == amount.currency && abs(amount.amount) < limit.amount))
