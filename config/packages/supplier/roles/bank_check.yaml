# The service that asks a bank whether an IBAN has this holder.

role: bank_check

operations:
  # The verdict is match, close_match, no_match or not_available. With a close match, `name` is the one that the bank has.
  check_holder:
    input: {iban: text, holder: text}
    returns: {verdict: text, name?: text}
