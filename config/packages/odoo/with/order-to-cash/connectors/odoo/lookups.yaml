# Finds Odoo's ids for what an order names: currency, address, products and taxes.

extends: odoo

operations:
  # Odoo books a currency without any exchange rate at 1 to 1, so that is refused.
  find_currency:
    steps:
      found:
        call: search
        cache: 10m
        with: {model: "'res.currency'", domain: "[['name', '=', input.code]]", fields: "['is_current_company_currency', 'date']"}
        expect:
          - that: size(result.rows) == 1
            else: "'the currency ' + input.code + ' is not active in Odoo: activate it under Invoicing, Configuration, Currencies'"
          - that: "result.rows.all(row, row.is_current_company_currency || or_null(row.date) != null)"
            else: "'the currency ' + input.code + ' has no exchange rate in Odoo: add one under Invoicing, Configuration, Currencies'"
    result: {id: "steps.found.rows[0].id", own: "steps.found.rows[0].is_current_company_currency"}

  # Returns an address as the fields of a contact. A region that Odoo does not know is left out.
  convert_address:
    steps:
      country:
        when: has(input.address.country)
        call: search
        cache: 10m
        with: {model: "'res.country'", domain: "[['code', '=', input.address.country.upper()]]", fields: "['id']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no country ' + input.address.country"}]
      region:
        when: "steps.country != null && has(input.address.region)"
        call: search
        cache: 10m
        with:
          model: "'res.country.state'"
          domain: "[['country_id', '=', steps.country.rows[0].id], '|', ['code', '=', input.address.region], ['name', '=', input.address.region]]"
          fields: "['id']"
    result:
      street?: input.address.street
      street2?: input.address.street2
      city?: input.address.city
      zip?: input.address.postal_code
      country_id: "default(steps.country.rows[0].id, false)"
      state_id: "default(steps.region.rows[0].id, false)"

  # Returns the contact, or the one that it was merged into since its order arrived. A merge deletes a contact, and leaves a note with its
  # id on the survivor (mail/wizard/base_partner_merge_automatic_wizard.py). `is_at_address` is true if it is known to have that of `buyer`.
  find_survivor:
    steps:
      found:
        call: search
        known: "default(input.hint.customer.id, '') == input.id ? {'rows': [input.hint.customer]} : null"
        with:
          model: "'res.partner'"
          domain: "[['id', '=', int(input.id)], ['active', 'in', [true, false]]]"
          fields: "['property_account_position_id'] + odoo_address_fields()"
      note:
        when: size(steps.found.rows) == 0
        call: search
        with:
          model: "'mail.message'"
          domain: "[['model', '=', 'res.partner'], ['message_type', '=', 'notification'], ['body', 'like', '&gt; (ID ' + input.id + ')']]"
          fields: "['res_id']"
        expect: [{that: "size(result.rows) == 1", else: "'Odoo no longer has the contact ' + input.id + ': try again to look for the customer anew'"}]
    result:
      id: "steps.note == null ? input.id : string(steps.note.rows[0].res_id)"
      position: "coalesce(steps.found.rows[0].position, steps.found.rows[0].property_account_position_id, false)"
      is_at_address: >-
        has(input.buyer) && steps.found.rows.exists(row, has(row.is_at_address) ? row.is_at_address : odoo_is_at_address(row, input.buyer))

  # Returns the fiscal position that Odoo detects for an order, or null (`_get_fiscal_position` in account/models/partner.py). For a VAT
  # number of the company's own country, the billing address counts.
  detect_position:
    steps:
      tax_id: {result: "default(input.order.customer.tax_id, '').upper()"}
      home: {result: "find_home(table('odoo_taxes'))"}
      is_billed: {result: "steps.home != '' && steps.tax_id.startsWith(steps.home) || !has(input.order.ship_to)"}
      address: {result: "has(input.order.taxed_in) ? {'country': input.order.taxed_in} : steps.is_billed ? default(input.order.customer.address, {}) : input.order.ship_to"}
      region: {result: "default(steps.address.region, '')"}
      regions: {result: "['|', '|', ['state_ids', '=', false], ['state_ids.code', '=', steps.region], ['state_ids.name', '=', steps.region]]"}
      found:
        when: has(steps.address.country)
        call: search
        cache: 10m
        with:
          model: "'account.fiscal.position'"
          domain: >-
            [['auto_apply', '=', true], '|', ['country_id', '=', false], ['country_id.code', '=', steps.address.country.upper()],
             '|', ['country_group_id', '=', false], ['country_group_id.country_ids.code', '=', steps.address.country.upper()]]
            + steps.regions + (steps.tax_id != '' ? [] : [['vat_required', '=', false]])
          fields: "['name', 'zip_from', 'zip_to']"
          order: "'sequence, id'"
      zip: {result: "default(steps.address.postal_code, '')"}
      fitting:
        result: >-
          default(steps.found.rows, []).map(row, row.zip_from == false || row.zip_to == false || row.zip_from <= steps.zip && steps.zip <= row.zip_to,
          [row.id, row.name])
    result: {position: "(steps.fitting + [null])[0]"}

  # Refuses lines whose tax the contact's fiscal `position` would replace, or else the one that Odoo detects, as `map_tax` in the same file
  # does. From Odoo 19 on, a position lists the taxes that replace others, and a contact's without any removes them all.
  confirm_position:
    steps:
      ours: {result: "distinct(flatten(input.lines.map(line, line.tax_ids != null && line.tax.amount != 0, line.tax_ids)))"}
      detected: {when: "odoo_id(input.position) == null && size(steps.ours) > 0", call: detect_position, with: {order: input.order}}
      position: {when: "size(steps.ours) > 0", result: "steps.detected == null ? input.position : steps.detected.position"}
      rules:
        when: "steps.position != null && odoo_version() < 19"
        call: search
        cache: 10m
        with:
          model: "'account.fiscal.position.tax'"
          domain: "[['position_id', '=', steps.position[0]]]"
          fields: "['tax_src_id', 'tax_dest_id']"
        result: "result.rows.map(row, {'from': [row.tax_src_id[0]], 'id': odoo_id(row.tax_dest_id)})"
      taxes:
        when: "steps.position != null && odoo_version() >= 19"
        call: search
        cache: 10m
        with: {model: "'account.tax'", domain: "[['fiscal_position_ids', 'in', [steps.position[0]]]]", fields: "['original_tax_ids']"}
        result: >-
          size(result.rows) == 0 && steps.detected == null ? [{'from': steps.ours, 'id': null}]
          : result.rows.map(row, {'from': row.original_tax_ids, 'id': row.id})
      kept:
        each: steps.ours
        expect:
          - that: "cel.bind(others, coalesce(steps.rules, steps.taxes, []).filter(rule, item in rule.from), size(others) == 0 || others.exists(rule, rule.id == item))"
            else: >-
              'the customer ' + (steps.detected == null ? 'has' : 'gets') + ' the fiscal position "' + steps.position[1] + '" in Odoo, which does not '
              + 'allow the tax that the order has. Correct the order where it was placed or tables/odoo_taxes.csv, or give the contact another '
              + 'position under Sales & Purchase'

  # Returns the contacts that have an order's addresses. `bill_to` is null if the order names no street for its invoice.
  # For a customer who has moved it is an invoice address, which gets the customer's email address because Odoo sends the invoice there.
  ensure_addresses:
    steps:
      id: {result: int(input.customer.id)}
      has_street: {result: "default(input.order.customer.address.street, '') != ''"}
      found:
        when: "steps.has_street && !input.customer.is_at_address"
        call: search
        with:
          model: "'res.partner'"
          domain: "['|', '&', ['id', '=', steps.id], ['active', 'in', [true, false]], '&', '&', ['parent_id', '=', steps.id], ['type', '=', 'invoice'], ['active', '=', true]]"
          fields: "['email'] + odoo_address_fields()"
        result: "result.rows.filter(row, row.id == steps.id) + result.rows.filter(row, row.id != steps.id)"
      fitting: {result: "steps.found == null ? [steps.id] : steps.found.map(row, odoo_is_at_address(row, input.order.customer), row.id)"}
      address: {when: size(steps.fitting) == 0, call: convert_address, with: {address: input.order.customer.address}}
      created:
        unless: size(steps.fitting) > 0
        call: create
        with:
          model: "'res.partner'"
          values: >-
            merge(steps.address, {'type': 'invoice', 'parent_id': steps.id, 'ref': odoo_order_address_mark(), 'email': steps.found[0].email,
            'name': default(input.order.customer.address.name, input.order.customer.name)})
      bill_to: {result: "coalesce(steps.created.id, steps.fitting[0])"}
      ship_to: {call: ensure_ship_to, with: {customer_id: input.customer.id, order: input.order, hint?: input.hint}}
    result: {bill_to?: "steps.has_street ? steps.bill_to : null", ship_to: "default(steps.ship_to.id, steps.bill_to)"}

  # Returns the contact of the customer that is `order.ship_to`, if the order has one. Adds a delivery address if none is.
  ensure_ship_to:
    steps:
      found:
        when: has(input.order.ship_to)
        call: search
        known: "default(input.hint.sale, null) == null ? null : {'rows': [{'id': input.hint.sale.ship_to}]}"
        with:
          model: "'res.partner'"
          domain:
            - "['commercial_partner_id', '=', int(input.customer_id)]"
            - "['active', 'in', [true, false]]"
            - "['name', '=', default(input.order.ship_to.name, input.order.customer.name)]"
            - "['street', '=', default(input.order.ship_to.street, false)]"
            - "['street2', '=', default(input.order.ship_to.street2, false)]"
            - "['zip', '=', default(input.order.ship_to.postal_code, false)]"
            - "['city', '=', default(input.order.ship_to.city, false)]"
            - "has(input.order.ship_to.country) ? ['country_id.code', '=', input.order.ship_to.country.upper()] : ['country_id', '=', false]"
          fields: "['id']"
          limit: 1
      address:
        when: "steps.found != null && size(steps.found.rows) == 0"
        call: convert_address
        with: {address: input.order.ship_to}
      created:
        unless: steps.address == null
        call: create
        with:
          model: "'res.partner'"
          values: >-
            merge(steps.address,
              {'type': 'delivery', 'parent_id': int(input.customer_id), 'name': default(input.order.ship_to.name, input.order.customer.name)})
    result: {id: "coalesce(steps.created.id, steps.found.rows[0].id, null)"}

  # Returns the contact, the addresses and the terms of a new document with these `lines`. A sales order has had its taxes checked.
  resolve_heading:
    steps:
      terms:
        when: has(input.order.terms)
        call: search
        cache: 10m
        with: {model: "'account.payment.term'", domain: "[['name', '=', input.order.terms]]", fields: "['id']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no payment terms named ' + input.order.terms + ', or several'"}]
        result: "result.rows[0]"
      customer: {call: find_survivor, with: {id: input.customer_id, buyer: input.order.customer, hint?: input.hint}}
      position:
        when: "!has(input.sales_order_id)"
        call: confirm_position
        with: {position: steps.customer.position, lines: input.lines, order: input.order}
      # Odoo would detect the position of the address, with that country's accounts.
      taxed_as:
        when: "has(input.order.taxed_in) && odoo_id(steps.customer.position) == null"
        call: detect_position
        with: {order: input.order}
        result: {id: "default(result.position[0], false)"}
      addresses: {call: ensure_addresses, with: {customer: steps.customer, order: input.order, hint?: input.hint}}
    result: {customer: steps.customer, bill_to?: steps.addresses.bill_to, ship_to: steps.addresses.ship_to, terms?: steps.terms.id, position?: steps.taxed_as.id}

  # Returns the order's lines with Odoo's ids. With `sales_order_id`, products and taxes are those of the sales order.
  # `tax_ids` is null where Odoo chooses the taxes.
  resolve_lines:
    steps:
      lines: {result: odoo_lines(input.order)}
      rates:
        result: >-
          distinct(steps.lines.map(line, line.rate)).filter(rate, rate != '')
          .map(rate, {'rate': rate, 'row': odoo_line_row(input.order, rate)})
      known_rates:
        expect:
          - that: "steps.rates.all(one, one.row != null)"
            else: >-
              cel.bind(key, steps.rates.filter(one, one.row == null)[0].rate, key.matches('^[a-z]') ? 'tables/odoo.csv has no ' + key + '_account'
              : describe_missing_tax('tables/odoo_taxes.csv', table('odoo_taxes'), odoo_key_place(input.order, key), dec(key.split(' ')[0])))
      sold:
        when: has(input.sales_order_id)
        call: search
        known: "default(input.hint.sale.id, 0) == int(input.sales_order_id) ? {'rows': input.hint.sale.lines} : null"
        with:
          model: "'sale.order.line'"
          domain: "[['order_id', '=', int(input.sales_order_id)], ['display_type', '=', false]]"
          fields: odoo_sold_fields()
        expect:
          - that: >-
              size(result.rows) >= size(steps.lines) && steps.lines.all(i, line,
              round(result.rows[i].product_uom_qty, 6) == round(line.quantity, 6) && abs(result.rows[i].price_unit - line.price) < 0.005)
            else: "'the sales order in Odoo has other quantities or prices than order ' + input.order.number + ': put them back'"
      codes: {result: "distinct(steps.lines.map(line, line.code))"}
      products:
        when: steps.sold == null
        call: search
        cache: 10m
        with: {model: "'product.product'", domain: "[['default_code', 'in', steps.codes]]", fields: "['default_code']"}
        result: "index_by(result.rows, 'default_code')"
      known_products:
        when: steps.sold == null
        expect:
          - that: "steps.codes.all(code, code in steps.products)"
            else: "'Odoo has no active product with the internal reference ' + steps.codes.filter(code, !(code in steps.products)).join(', ')"
          - that: "steps.codes.all(code, size(steps.products[code]) == 1)"
            else: "'Odoo has several products with the internal reference ' + steps.codes.filter(code, size(steps.products[code]) > 1).join(', ')"
      taxes:
        when: "steps.sold == null && size(steps.rates) > 0"
        call: find_taxes
        with: {rows: "steps.rates.map(one, one.row)"}
      accounts:
        when: "steps.rates.exists(one, has(one.row.account))"
        call: find_accounts
        with: {codes: "steps.rates.filter(one, has(one.row.account)).map(one, one.row.account)"}
      # The lines of the sales order of which a part is invoiced, by product.
      whole:
        when: has(input.part_of)
        call: search
        with: {model: "'sale.order.line'", domain: "[['order_id', '=', int(input.part_of)], ['display_type', '=', false]]", fields: "['product_id']"}
        result: "index_by(result.rows.map(row, {'id': row.id, 'product': row.product_id[0]}), 'product')"
      of_rate:
        each: "steps.rates.transformList(i, one, merge(one, {'tax_ids': steps.taxes == null ? null : steps.taxes.ids[i]}))"
        result:
          rate: item.rate
          tax_ids: item.tax_ids
          any_rate: "item.row.rate == '*' || item.rate.contains(' ')"
          account_id: "has(item.row.account) ? steps.accounts[item.row.account][0].id : null"
      by_rate: {result: "index_by([{'rate': '', 'tax_ids': null, 'account_id': null, 'any_rate': true}] + steps.of_rate, 'rate')"}
      of_sale:
        each: "default(steps.sold.rows, []).transformList(i, row, i < size(steps.lines), row)"
        result: {product_id: "item.product_id[0]", tax_ids: "item[odoo_names().sale_taxes]", sale_line: item.id}
      of_product:
        each: "steps.sold == null ? steps.lines.map(line, steps.products[line.code][0].id) : []"
        result: {product_id: item, sale_line: "default(steps.whole[string(item)][0].id, null)"}
    result:
      lines: "steps.lines.transformList(i, line, merge(merge(line, steps.by_rate[line.rate][0]), steps.sold == null ? steps.of_product[i] : steps.of_sale[i]))"

  # Returns a list of taxes for each row of odoo_taxes.csv. It is empty if the row has no code.
  find_taxes:
    steps:
      named: {result: "input.rows.filter(row, has(row.code))"}
      found:
        call: search
        cache: 10m
        with:
          model: "'account.tax'"
          domain: "[['type_tax_use', '=', 'sale'], ['name', 'in', steps.named.map(row, row.code)]]"
          fields: "['name', 'amount', 'amount_type', 'price_include']"
        result: "index_by(result.rows, 'name')"
      fitting:
        each: steps.named
        expect:
          - that: "item.code in steps.found"
            else: "'Odoo has no active sales tax named \"' + item.code + '\"'"
          - that: "size(steps.found[item.code]) == 1"
            else: "'Odoo has several sales taxes named \"' + item.code + '\"'"
          - that: "steps.found[item.code].all(tax, !tax.price_include)"
            else: "'the tax \"' + item.code + '\" is included in prices, but Syncline books net prices'"
          - that: "steps.found[item.code].all(tax, item.rate == '*' || tax.amount_type == 'group' || tax.amount == dec(item.rate))"
            else: "'the tax \"' + item.code + '\" does not have the rate ' + item.rate + ' %'"
    result: {ids: "input.rows.map(row, has(row.code) ? [steps.found[row.code][0].id] : [])"}

  find_products:
    steps:
      found:
        call: search
        cache: 10m
        with: {model: "'product.product'", domain: "[['default_code', 'in', input.skus], ['active', 'in', [true, false]]]", fields: "['default_code']"}
    result: {skus: "index_by(steps.found.rows, 'id').transformMap(id, same, same[0].default_code)"}

  find_accounts:
    steps:
      found:
        call: search
        cache: 10m
        with: {model: "'account.account'", domain: "[['code', 'in', input.codes]]", fields: "['code']"}
        result: "index_by(result.rows, 'code')"
      known:
        each: input.codes
        expect: [{that: "size(default(steps.found[item], [])) == 1", else: "'Odoo has no account ' + item + ', or several'"}]
    result: steps.found

  # Returns the manual payment method of `bank`, `clearing` or `gift_card`, for `inbound` or `outbound` money, and the account that it books on.
  # A `journal` replaces that of the table.
  find_method:
    steps:
      row: {result: "name_clearing(table('odoo'), input.account + '_journal', input.account == 'clearing' ? default(input.provider, null) : null)"}
      code: {result: "coalesce(input.journal[1], lookup('odoo', steps.row, 'value'), '')"}
      lack: {result: "input.account == 'gift_card' && default(lookup('odoo', 'gift_card_account', 'value'), '') == '' ? 'gift_card_account' : steps.row"}
      named: {expect: [{that: "steps.code != ''", else: "'tables/odoo.csv has no ' + steps.lack"}]}
      found:
        call: search
        cache: 10m
        with:
          model: "'account.payment.method.line'"
          domain: >-
            [has(input.journal) ? ['journal_id', '=', input.journal[0]] : ['journal_id.code', '=', steps.code], ['journal_id.active', '=', true],
             ['code', '=', 'manual'], ['payment_type', '=', input.type]]
          fields: "['journal_id', 'payment_account_id']"
          order: "'sequence, id'"
        expect:
          - that: "size(distinct(result.rows.map(row, row.journal_id[0]))) == 1"
            else: "'Odoo has no journal ' + steps.code + ' with a manual method for ' + input.type + ' payments, or several'"
          - that: "odoo_id(result.rows[0].payment_account_id) != null"
            else: "'the journal ' + steps.code + ' has no outstanding account for manual ' + input.type + ' payments'"
    result: {id: "steps.found.rows[0].id", journal: "steps.found.rows[0].journal_id[0]", account: "steps.found.rows[0].payment_account_id[0]"}
