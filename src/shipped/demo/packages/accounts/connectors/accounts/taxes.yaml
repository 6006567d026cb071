# The tax of each line comes from tables/accounts_taxes.csv, as with a real ERP. The simulated one names a tax like `DE 19 %`.

extends: accounts

operations:
  save_sale:
    steps:
      taxes:
        each: list_rates(input.order)
        result: "merge(item, {'code': default(find_tax_row(table('accounts_taxes'), item.place, item.rate).code, null)})"
      known:
        each: steps.taxes
        expect:
          - that: "item.code != null"
            else: "describe_missing_tax('tables/accounts_taxes.csv', table('accounts_taxes'), item.place, item.rate)"
      found: {call: list_taxes, cache: 10m}
      fitting:
        each: steps.taxes
        expect: [{that: "item.code in steps.found.taxes", else: "'Simulated ERP has no tax named ' + item.code"}]
      saved:
        call: post_invoice
        with: "merge(input, {'taxes': steps.taxes.map(tax, {'rate': tax.rate, 'name': tax.code})})"
    result: steps.saved
  post_invoice: {method: POST, path: /v2/issue_invoice, body: input, idempotency: natural, result: body.result}

  offer_row:
    steps:
      taxes:
        when: "find_lack(input.text, '', 'tables/accounts_taxes.csv') == 'tax'"
        call: list_taxes
        result: "offer_tax(input.text, result.taxes.map(name, {'value': name, 'label': name, 'rate': dec(name.split(' ')[1])}))"
    result: {offer: "default(steps.taxes, null)"}

  # A trial books no sales order, and goes on to the invoice.
  stand_in_for_book_order:
    steps:
      none: {result: "'SO-000000'"}
    result: {id: steps.none, number: steps.none}
