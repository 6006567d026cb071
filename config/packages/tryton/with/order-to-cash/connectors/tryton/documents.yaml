# Steps that sales, invoices and credit notes share.

extends: tryton

operations:
  prepare_address:
    steps:
      country:
        when: has(input.address.country)
        call: find
        cache: 10m
        with: {model: "'country.country'", domain: "[['code', '=', input.address.country.upper()]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no country ' + input.address.country"}]
    result: "merge(tryton_address(input.address), {'country': steps.country == null ? null : steps.country.rows[0].id})"

  # Returns the party's address that equals `address`, and adds it after the others if there is none.
  ensure_address:
    steps:
      known: {result: "input.party.addresses.filter(one, tryton_is_address(one, input.address, input.party.name))"}
      values: {when: "size(steps.known) == 0", call: prepare_address, with: {address: input.address}}
      created:
        unless: "size(steps.known) > 0"
        call: create
        with:
          model: "'party.address'"
          values: "merge(steps.values, {'party': input.party.id, 'sequence': 1000, 'party_name': tryton_addressee(input.address, input.party.name)})"
          fields: tryton_address_fields('')
    result: "steps.created == null ? steps.known[0] : steps.created"

  # A customer that was replaced since its order arrived stands for its successor. `has_own_rule` says that an order without tax is for
  # Tryton to tax, since the customer has another tax rule than every new one gets.
  read_buyer:
    steps:
      fields: {result: "'name replaced_by account_receivable customer_payment_term customer_tax_rule.name ' + tryton_address_fields('addresses.')"}
      named: {call: read, with: {model: "'party.party'", id: input.id, fields: steps.fields}}
      successor:
        when: "steps.named.replaced_by != null"
        call: read
        with: {model: "'party.party'", id: steps.named.replaced_by, fields: steps.fields}
        expect: [{that: "result.replaced_by == null", else: "'the customer ' + steps.named.name + ' was replaced twice in Tryton: try again'"}]
      party: {result: "default(steps.successor, steps.named)"}
      usual: {when: "default(steps.party.customer_tax_rule, null) != null && !has(input.order.tax)", call: read_defaults}
    result: "merge(steps.party, {'has_own_rule': steps.usual != null && default(steps.usual.default_customer_tax_rule, 0) != steps.party.customer_tax_rule.id})"

  # Returns the `currency` and the `lines` of an order, and its `party` with `invoice_address`: the one that Tryton marks for invoices, else the
  # order's, else the first. The order's terms replace the party's.
  prepare_order:
    steps:
      party: {call: read_buyer, with: {id: input.customer_id, order: input.order}}
      lines: {call: prepare_lines, with: {order: input.order, has_own_rule: steps.party.has_own_rule}}
      rule:
        when: "default(steps.party.customer_tax_rule, null) != null"
        call: confirm_rule
        with: {rule: steps.party.customer_tax_rule, taxes: steps.lines.charged, order: input.order}
      fixed: {result: "steps.party.addresses.filter(one, tryton_is_set(one.invoice)) + (has(input.order.customer.address) ? [] : steps.party.addresses)"}
      address:
        when: "size(steps.fixed) == 0"
        call: ensure_address
        with: {party: steps.party, address: "merge(default(input.order.customer.address, {}), {'name': null})"}
      terms:
        when: has(input.order.terms)
        call: find
        cache: 10m
        with: {model: "'account.invoice.payment_term'", domain: "[['name', '=', input.order.terms]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no payment terms named ' + input.order.terms + ', or several'"}]
        result: {customer_payment_term: "result.rows[0].id"}
    result:
      currency: steps.lines.currency
      lines: steps.lines.lines
      party: >-
        merge(merge(steps.party, default(steps.terms, {})), steps.address == null ? {'invoice_address': steps.fixed[0].id}
        : {'invoice_address': steps.address.id, 'addresses': steps.party.addresses + [steps.address]})

  # Returns the id of the order's currency, and the values of its lines, each with its product's revenue account if there is one.
  prepare_lines:
    steps:
      currency:
        call: find
        cache: 10m
        with: {model: "'currency.currency'", domain: "[['code', '=', input.order.total.currency]]", fields: "'id'"}
        expect: [{that: "size(result.rows) == 1", else: "'Tryton has no currency ' + input.order.total.currency"}]
      skus:
        result: "distinct(input.order.lines.filter(line, has(line.sku)).map(line, line.sku))"
      products:
        when: "size(steps.skus) > 0"
        call: search_read
        cache: 10m
        with: {model: "'product.product'", domain: "[['code', 'in', steps.skus]]", fields: tryton_product_fields()}
        result: "index_by(result.rows, 'code')"
      unknown: {result: "steps.skus.filter(sku, !(sku in steps.products) || size(steps.products[sku]) > 1)"}
      # Unless its customer has a tax rule of their own, an order for another country that states no tax takes the row of the rate 0 there.
      taxed:
        result: >-
          has(input.order.tax) || input.has_own_rule || is_taxed_as_at_home(table('tryton_taxes'), tax_place(input.order)) ? input.order
          : merge(input.order, {'lines': input.order.lines.map(line, merge(line, {'tax': line.net * 0, 'tax_rate': 0}))})
      rates: {result: tryton_list_rates(steps.taxed)}
      liabilities: {expect: [{that: "refuse_liabilities(input.order) == ''", else: refuse_liabilities(input.order)}]}
      known:
        expect:
          - that: "size(steps.unknown) == 0"
            else: "'Tryton has no active product, or several, with the code ' + steps.unknown.join(', ')"
          - that: "input.order.lines.all(line, !has(line.sku) || line.quantity >= 0)"
            else: "'a product has a negative quantity, and returns within an order are not booked'"
          - that: "steps.rates.all(one, one.name != null)"
            else: >-
              steps.rates.map(one, one.name == null, describe_missing_tax('tables/tryton_taxes.csv', table('tryton_taxes'), one.place, one.rate))[0]
      found:
        when: "size(steps.rates) > 0"
        call: find
        cache: 10m
        with:
          model: "'account.tax'"
          domain: "tryton_tax_domain(steps.rates.map(one, one.name))"
          fields: "'name rate group childs.rate'"
      taxes:
        each: steps.rates
        result: "merge(item, {'ids': steps.found.rows.map(tax, tax.name == item.name && tryton_has_rate(tax, item.rate), tax.id)})"
      fitting:
        each: steps.taxes
        expect:
          - that: "size(item.ids) == 1"
            else: "'Tryton has ' + string(size(item.ids)) + ' sales taxes named ' + item.name + ' with the rate ' + string(item.rate) + ', not one'"
    result:
      currency: steps.currency.rows[0].id
      charged: "default(steps.found.rows, []).filter(row, steps.taxes.exists(tax, tax.rate != 0 && row.id in tax.ids))"
      lines: >-
        flatten(steps.taxed.lines.map(line, tryton_lines(line, input.order, has(line.sku) ? steps.products[line.sku][0] : null,
        has(line.tax) ? steps.taxes.filter(tax, tax.key == tax_key(line))[0].ids : [])))

  # Refuses the `taxes` that a customer's tax `rule` would replace, as `TaxRule.apply` in account/tax.py does. Its lines name countries
  # only with the module account_tax_rule_country, which was not run.
  confirm_rule:
    steps:
      by_country:
        call: find
        cache: 10m
        with: {model: "'ir.model.field'", domain: "[['model', '=', 'account.tax.rule.line'], ['name', '=', 'to_country']]", fields: "'name'"}
      day: {result: tryton_date(input.order.date)}
      lines:
        call: find
        cache: 10m
        with:
          model: "'account.tax.rule.line'"
          domain: >-
            [['rule', '=', input.rule.id], ['OR', ['start_date', '=', null], ['start_date', '<=', steps.day]],
             ['OR', ['end_date', '=', null], ['end_date', '>=', steps.day]]]
            + steps.by_country.rows.map(row, ['OR', ['to_country', '=', null], ['to_country.code', '=', tax_country(input.order)]])
          fields: "'group origin_tax tax keep_origin'"
      kept:
        each: input.taxes
        expect:
          - that: >-
              cel.bind(fitting, steps.lines.rows.filter(line, line.group == item.group && line.origin_tax in [null, item.id]),
              size(fitting) == 0 || fitting.exists(line, line.tax == item.id || line.tax != null && tryton_is_set(line.keep_origin)))
            else: >-
              'the customer has the tax rule "' + input.rule.name + '" in Tryton, which replaces the tax "' + item.name + '" of the order. '
              + 'Correct the order where it was placed, tables/tryton_taxes.csv, or the party under Accounting'

  # Gives the lines of a draft `document`, which have no taxes, Tryton's own, and returns it. They depend on the customer's tax rule and on
  # the product's category or, without a product, on the revenue account, so Tryton is asked once for each.
  apply_default_taxes:
    steps:
      groups:
        result: >-
          index_by(input.document.line_lines.filter(line, size(line.taxes) == 0).map(line,
          merge(line, {'kind': string([line.product == null, default(line.product.account_category, 0), default(line.account, 0)])})), 'kind')
      changes:
        each: "keys(steps.groups).map(kind, steps.groups[kind])"
        call: get_defaults
        with:
          model: input.line_model
          id: item[0].id
          field: "item[0].product == null && input.line_model == 'account.invoice.line' ? 'account' : 'product'"
        result: "['write', item.map(line, line.id), {'taxes': [['add', default(result.taxes.add, []).map(pair, pair[1].id)]]}]"
      written: {call: write, with: {model: input.model, id: input.document.id, values: {lines: steps.changes}, fields: input.fields}}
    result: steps.written

  # Returns the company's `currency`, and Tryton's `day`: that of the company's time zone, or else of UTC (`Date.today` in company/ir.py).
  read_company:
    steps:
      company: {call: read, cache: 10m, with: {model: "'company.company'", id: tryton_company(), fields: "'timezone currency.code'"}}
    result: {currency: steps.company.currency.code, day: "date(now, default(or_null(steps.company.timezone), 'UTC'))"}

  # Returns the date to give stock moves; none for Tryton's own day. It moves no goods on a day that has not begun there.
  choose_effective_date:
    steps:
      today:
        call: read_company
        expect:
          - that: "input.date <= result.day || input.date.substring(0, 7) == result.day.substring(0, 7)"
            else: "'the goods moved on ' + input.date + ', but in Tryton it is still ' + result.day + ': give its company your time zone, or try again later'"
    result: {date?: "input.date < steps.today.day ? tryton_date(input.date) : null"}

  # Refuses a day of a closed period before anything is written.
  read_period:
    steps:
      open:
        call: find
        cache: 10m
        with: {model: "'account.period'", domain: tryton_period_domain(input.date), fields: "'company.currency.code'"}
        expect: [{that: "size(result.rows) > 0", else: "'Tryton has no open period for ' + input.date"}]
    result: steps.open.rows[0]

  # Returns the company's `own` currency and the `foreign` one with their rates of a day; nothing if they are the same.
  read_rates:
    steps:
      found:
        when: "input.own != input.foreign"
        call: find
        cache: 10m
        with:
          model: "'currency.currency'"
          domain: "[['code', 'in', [input.own, input.foreign]]]"
          context: {date: tryton_date(input.date)}
          fields: "'code rate digits'"
        expect:
          - that: "size(result.rows) == 2 && result.rows.all(row, tryton_number(row.rate) > 0)"
            else: "'Tryton has no rate between ' + input.foreign + ' and ' + input.own + ' for ' + input.date"
        result: "index_by(result.rows, 'code')"
    result: {own?: "steps.found[input.own][0]", foreign?: "steps.found[input.foreign][0]"}

  read_defaults:
    steps:
      settings:
        call: read
        cache: 10m
        with: {model: "'account.configuration'", id: "1", fields: "'default_account_receivable default_category_account_revenue default_customer_tax_rule'"}
    result: steps.settings

  # Returns a sale once Tryton has made its shipments. That happens in Tryton's queue, which may lag.
  read_sale:
    steps:
      sale: {call: read, with: {model: "'sale.sale'", id: input.id, fields: input.fields + ' state to_ship'}}
      processed:
        unless: "steps.sale.state != 'confirmed' && !(steps.sale.state == 'processing' && tryton_is_set(steps.sale.to_ship))"
        call: press
        with: {model: "'sale.sale'", id: input.id, button: "'process'", fields: input.fields + ' state to_ship'}
    result: default(steps.processed, steps.sale)

  # Creates the draft of an invoice with lines of its own. Those of a part name the `sold` lines, so their sale knows what is invoiced.
  draft_invoice:
    idempotency: none
    steps:
      order: {call: prepare_order, with: {customer_id: input.customer_id, order: input.order}}
      defaults: {call: read_defaults}
      journal:
        call: find
        cache: 10m
        with:
          model: "'account.journal'"
          domain: "[['type', '=', 'revenue']]"
          order: "[['matching_sequence', 'ASC'], ['id', 'ASC']]"
          fields: "'id'"
        expect: [{that: "size(result.rows) > 0", else: "'Tryton has no journal of the type Revenue'"}]
      created:
        call: create
        with:
          model: "'account.invoice'"
          values:
            type: "'out'"
            reference: input.reference
            party: steps.order.party.id
            invoice_address: steps.order.party.invoice_address
            payment_term: steps.order.party.customer_payment_term
            account: default(steps.order.party.account_receivable, steps.defaults.default_account_receivable)
            journal: steps.journal.rows[0].id
            currency: steps.order.currency
            lines: >-
              [['create', steps.order.lines.map(line, merge(
              {'currency': steps.order.currency, 'account': default(line.account, steps.defaults.default_category_account_revenue),
              'origin': tryton_origin(line.values, default(input.sold, []))}, line.values))]]
    result: {id: steps.created.id}

  # Writes the date and `values` into the draft `id`, and returns it. `expected` is a list of {key, tax}: the amounts for each of Tryton's
  # taxes on `net`. With `fill_taxes`, its lines get Tryton's own taxes instead.
  complete_draft:
    steps:
      company: {call: read_company}
      # Tryton numbers no invoice that is older than the last one, and asks a person about one of the future or one that is overdue.
      # The books get the given date in any case.
      later:
        when: "input.date < steps.company.day"
        call: find
        with:
          model: "'account.invoice'"
          domain: >-
            [['type', '=', 'out'], ['company', '=', tryton_company()], ['invoice_date', '>', tryton_date(input.date)],
             ['move.period.fiscalyear.start_date', '<=', tryton_date(input.date)]]
          order: "[['invoice_date', 'DESC']]"
          limit: "1"
          fields: "'invoice_date'"
      date: {result: "input.date >= steps.company.day ? steps.company.day : size(steps.later.rows) > 0 ? tryton_to_date(steps.later.rows[0].invoice_date) : input.date"}
      dated:
        call: write
        with:
          model: "'account.invoice'"
          id: input.id
          values: >-
            merge(input.values, {'invoice_date': tryton_date(steps.date), 'accounting_date': steps.date == input.date ? null : tryton_date(input.date),
            'payment_term_date': tryton_date(steps.company.day)})
          fields: tryton_invoice_fields()
      # It converts at the rate of the invoice's day, not at that of the books (`get_currency_date`).
      rates:
        each: "steps.date == input.date ? [] : [steps.date, input.date]"
        call: read_rates
        with: {date: item, own: steps.company.currency, foreign: input.net.currency}
      converted:
        expect:
          - that: "size(distinct(steps.rates.map(day, has(day.foreign), [tryton_number(day.own.rate), tryton_number(day.foreign.rate)]))) <= 1"
            else: >-
              'Tryton would date it ' + steps.date + ' instead of ' + input.date + ', and convert it at the other rate of that day. '
              + 'Book it no earlier than ' + steps.date + ', or by hand'
      discounts: {result: "input.net < 0 ? [] : tryton_discount_writes(steps.dated.line_lines)"}
      moved: {when: "size(steps.discounts) > 0", call: write, with: {model: "'account.invoice'", id: input.id, values: {lines: steps.discounts}}}
      filled:
        when: default(input.fill_taxes, false)
        call: apply_default_taxes
        with: {model: "'account.invoice'", line_model: "'account.invoice.line'", document: steps.dated, fields: tryton_invoice_fields()}
      # The tax of other lines than these differs by more than rounding. Such a draft keeps its own, and the bookkeeper refuses it.
      corrections:
        each: "sum(steps.dated.line_lines.map(line, tryton_number(line.amount))) == input.net.amount && size(input.expected) > 0 ? tryton_groups(steps.dated) : []"
        when: "size(item.rows) > 0"
        result: "tryton_tax_correction(item.rows, sum(input.expected.map(one, one.key == item.key, one.tax)))"
      corrected:
        when: "size(flatten(steps.corrections)) > 0"
        call: write
        with: {model: "'account.invoice'", id: input.id, values: {taxes: flatten(steps.corrections)}, fields: tryton_invoice_fields()}
    result: "coalesce(steps.corrected, steps.filled, steps.dated)"
