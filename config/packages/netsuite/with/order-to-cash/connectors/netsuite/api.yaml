# The requests that the roles are made of, and the searches that they share.
#
# Each record that Syncline creates has an external id, which NetSuite accepts only once. Every operation first looks for it.

extends: netsuite

operations:
  # Returns up to 1000 rows of a SuiteQL query. Columns have names in lower case, values are texts, and those that are null are left out.
  query_page:
    method: POST
    path: /services/rest/query/v1/suiteql
    query: {limit: "default(input.limit, 1000)"}
    headers: {Prefer: "'transient'"}
    body: {q: input.sql}
    idempotency: read
    outcomes:
      - {when: "status == 200", is: ok, result: {rows: body.items, more: body.hasMore}}

  query:
    steps:
      page:
        call: query_page
        with: {sql: input.sql}
        expect: [{that: "!result.more", else: "'NetSuite has more than 1000 rows for ' + input.sql.substring(0, 200)"}]
    result: {rows: steps.page.rows}

  read:
    method: GET
    path: "/services/rest/record/v1/{input.type}/{input.id}"
    query: {expandSubResources: "true"}
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {record: body}}

  # `id` is null if no record has this external id.
  find:
    method: GET
    path: "/services/rest/record/v1/{input.type}/eid:{input.key}"
    query: {fields: "'id'"}
    result: {id: body.id}
    outcomes:
      - {when: "status == 404 && default(body['o:errorDetails'][0]['o:errorCode'], '').startsWith('NONEXISTENT')", is: ok, result: {id: "null"}}

  create:
    method: POST
    path: "/services/rest/record/v1/{input.type}"
    body: input.values
    result: {id: "last(headers.location.split('/'))"}

  # Creates a record from another. Its lines are those of the other, unless `replace` names their list.
  transform:
    method: POST
    path: "/services/rest/record/v1/{input.from}/{input.id}/!transform/{input.type}"
    query: {"replace?": input.replace}
    body: input.values
    result: {id: "last(headers.location.split('/'))"}

  update:
    method: PATCH
    path: "/services/rest/record/v1/{input.type}/{input.id}"
    body: input.values
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {}}

  find_currency:
    steps:
      found:
        call: query
        with: {sql: "\"SELECT id FROM currency WHERE isinactive = 'F' AND symbol = \" + netsuite_text(input.code)"}
        expect:
          - that: "size(result.rows) == 1"
            else: "'NetSuite has ' + string(size(result.rows)) + ' active currencies with the ISO code ' + input.code"
    result: {id: "steps.found.rows[0].id"}

  find_account:
    steps:
      found:
        call: query
        with:
          sql: >-
            "SELECT id FROM account WHERE isinactive = 'F' AND " + netsuite_text(input.name) + " IN (acctnumber, fullname)"
        expect:
          - that: "size(result.rows) == 1"
            else: "'NetSuite has ' + string(size(result.rows)) + ' active accounts with the number or name ' + input.name"
    result: {id: "steps.found.rows[0].id"}

  # Returns the id of each item by its name.
  find_items:
    steps:
      names: {result: distinct(input.names)}
      pages:
        each: netsuite_lists(steps.names)
        call: query
        with: {sql: "\"SELECT id, itemid FROM item WHERE isinactive = 'F' AND itemid IN \" + item"}
        result: result.rows
      items: {result: "index_by(flatten(steps.pages), 'itemid')"}
      unclear: {result: "steps.names.filter(name, size(default(steps.items[name], [])) != 1)"}
      complete:
        expect:
          - that: "size(steps.unclear) == 0"
            else: "'NetSuite has no active item, or several, with the name ' + steps.unclear.join(', ').substring(0, 500)"
    result: {ids: "steps.items.transformMap(name, rows, rows[0].id)"}

  # Returns the `code` and `type` of each tax code by its name.
  find_tax_codes:
    steps:
      names: {result: distinct(input.names)}
      pages:
        each: netsuite_lists(steps.names)
        call: query
        with: {sql: "\"SELECT id, name, taxtype FROM salesTaxItem WHERE isinactive = 'F' AND name IN \" + item"}
        result: result.rows
      codes: {result: "index_by(flatten(steps.pages), 'name')"}
      unclear: {result: "steps.names.filter(name, size(default(steps.codes[name], [])) != 1)"}
      complete:
        expect: [{that: "size(steps.unclear) == 0", else: "'NetSuite has no active tax code, or several, with the name ' + steps.unclear.join(', ')"}]
    result: {codes: "steps.codes.transformMap(name, rows, {'code': rows[0].id, 'type': rows[0].taxtype})"}

  # Returns the fields of a sales order or an invoice for an order. The order's tax overrides NetSuite's, line by line.
  prepare_sale:
    steps:
      place: {result: tax_place(input.order)}
      terms: {expect: [{that: "refuse_terms(input.order) == ''", else: refuse_terms(input.order)}]}
      liabilities: {expect: [{that: "refuse_liabilities(input.order) == ''", else: refuse_liabilities(input.order)}]}
      rates:
        result: "has(input.order.tax) ? distinct(input.order.lines.map(line, line.tax_rate)) : []"
      mapped:
        expect:
          - that: "steps.rates.all(rate, netsuite_tax_name(steps.place, rate) != null)"
            else: >-
              describe_missing_tax('tables/netsuite_taxes.csv', table('netsuite_taxes'), steps.place,
              steps.rates.filter(rate, netsuite_tax_name(steps.place, rate) == null)[0])
      currency: {call: find_currency, with: {code: input.order.total.currency}}
      items: {call: find_items, with: {names: "input.order.lines.map(line, netsuite_item_name(line))"}}
      taxes: {call: find_tax_codes, with: {names: "steps.rates.map(rate, netsuite_tax_name(steps.place, rate))"}}
      codes:
        result: "index_by(steps.rates.map(rate, merge(steps.taxes.codes[netsuite_tax_name(steps.place, rate)], {'rate': netsuite_rate(rate)})), 'rate')"
    result:
      entity: {id: input.customer_id}
      subsidiary?: netsuite_link('subsidiary')
      location?: netsuite_link('location')
      currency: {id: steps.currency.id}
      memo: "'Order ' + input.order.number"
      otherRefNum?: "has(input.order.purchase_order) ? input.order.purchase_order.substring(0, 45) : null"
      billingAddress?: "has(input.order.customer.address) ? netsuite_address(input.order.customer.address, input.order.customer.name) : null"
      shippingAddress?: "has(input.order.ship_to) ? netsuite_address(input.order.ship_to, input.order.customer.name) : null"
      item:
        items: >-
          input.order.lines.transformList(position, line, merge(merge(netsuite_line(steps.items.ids[netsuite_item_name(line)], line.description,
          line.quantity, line.net), has(input.order.tax) ? {'taxDetailsReference': netsuite_line_name(position)} : {}), line_values(line, input.order)))
      taxDetailsOverride: has(input.order.tax)
      taxDetails?: >-
        !has(input.order.tax) ? null : {'items': input.order.lines.transformList(position, line,
        netsuite_tax_detail(position, merge(steps.codes[netsuite_rate(line.tax_rate)][0], {'rate': line.tax_rate}), line.net, line.tax))}

  # Returns the item lines of a sales order or a return: how many there are, how many have been moved, and how many billed.
  read_lines:
    steps:
      found:
        call: query
        with:
          sql: >-
            "SELECT id, quantity, quantityshiprecv, quantitybilled, fulfillable, isclosed FROM transactionLine WHERE mainline = 'F' AND taxline = 'F'"
            + " AND kitcomponent = 'F' AND itemtype IN ('InvtPart', 'NonInvtPart', 'Service', 'OthCharge', 'Assembly', 'Kit', 'DwnLdItem', 'GiftCert')"
            + " AND transaction = " + string(int(input.id)) + " ORDER BY id"
        expect: [{that: "size(result.rows) > 0", else: "'NetSuite shows no lines of the transaction ' + input.id"}]
    result:
      lines: >-
        steps.found.rows.map(row, {'line': int(row.id), 'goods': row.fulfillable == 'T', 'closed': row.isclosed == 'T',
        'quantity': abs(netsuite_number(default(row.quantity, 0))), 'moved': abs(netsuite_number(default(row.quantityshiprecv, 0))),
        'billed': abs(netsuite_number(default(row.quantitybilled, 0)))})
