extends: vendure

checks:
  rights of the key:
    call: list_order_times
    with: {take: "1", filter: "{}"}
    fix: >-
      Add `api-key` to `authOptions.tokenMethod`. Create a role with ReadOrder and ReadPaymentMethod in all channels, and an API key with that role.

  decimals of amounts:
    call: read_settings
    expect:
      - that: "result.decimals == int(lookup('vendure', 'decimals', 'value'))"
        else: "'the shop keeps amounts with ' + string(result.decimals) + ' decimals'"
    fix: Correct `decimals` in tables/vendure.csv.

  custom fields:
    when: "size(order_fields() + line_fields()) > 0"
    call: read_orders
    with: {ids: "[]"}
    fix: Correct this system's settings `order_fields` and `line_fields` in company.yaml.

  payment methods:
    call: list_payment_methods
    expect:
      - that: "result.codes.all(code, vendure_route(code) != 'unknown')"
        else: "'it is not known how the money arrives for ' + result.codes.filter(code, vendure_route(code) == 'unknown').join(', ')"
    fix: >-
      Add each to tables/vendure_payment_methods.csv: with `bank` if every payment is a line of the bank statement, with `carrier` for cash
      on delivery, and with `shop` if a payment provider collects it.
