# The requests that the roles are made of, and the searches that they share.
#
# Each record that Syncline creates has an external id, which NetSuite accepts only once.

extends: netsuite

operations:
  find:
    method: GET
    path: "/services/rest/record/v1/{input.type}/eid:{input.key}"
    query: {fields: "'id'"}
    receives: netsuite_record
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

  # Returns a transaction with the `symbol` of its currency. If that is the given `currency`, it need not be asked for.
  read_transaction:
    steps:
      record:
        call: read
        with: {type: netsuite_kind(input.kind).type, id: input.id}
        expect:
          - that: "input.kind != 'invoice' || !(default(result.record.approvalStatus.id, '2') in ['1', '3'])"
            else: "'the invoice ' + result.record.tranId + ' is not approved'"
        result: result.record
      other:
        when: "steps.record.currency.id != default(input.currency.id, '')"
        call: query
        with: {sql: "'SELECT symbol FROM currency WHERE id = ' + string(int(steps.record.currency.id))"}
    result: "merge(steps.record, {'symbol': coalesce(steps.other.rows[0].symbol, input.currency.symbol)})"

  find_transaction:
    steps:
      found: {call: find, with: {type: netsuite_kind(input.kind).type, key: "netsuite_key(netsuite_kind(input.kind).key, input.reference)"}}
      record: {when: steps.found.id != null, call: read_transaction, with: "merge(input, steps.found)"}
    result: {records: "steps.record == null ? [] : [steps.record]"}

  save_transaction:
    idempotency: none
    steps:
      kind: {result: netsuite_kind(input.request.kind)}
      new:
        result:
          type: steps.kind.type
          values: "merge(input.values, {'externalId': netsuite_key(steps.kind.key, input.request.reference), 'tranDate': input.request.date})"
      derived: {when: has(input.origin), call: transform, with: "merge(input.origin, steps.new)"}
      created: {unless: steps.derived != null, call: create, with: steps.new}
      saved:
        call: read_transaction
        with: {kind: input.request.kind, id: "coalesce(steps.derived, steps.created).id", currency: input.request.context.currency}
    result: steps.saved

  find_currency:
    steps:
      found:
        call: select_one
        with:
          what: "'active currency with the ISO code ' + input.code"
          sql: "\"SELECT id FROM currency WHERE isinactive = 'F' AND symbol = \" + netsuite_text(input.code)"
    result: {id: steps.found.row.id, symbol: input.code}

  find_account:
    steps:
      found:
        call: select_one
        with:
          what: "'active account with the number or name ' + input.name"
          sql: "\"SELECT id FROM account WHERE isinactive = 'F' AND \" + netsuite_text(input.name) + ' IN (acctnumber, fullname)'"
    result: steps.found.row

  find_named:
    steps:
      pages:
        each: netsuite_lists(distinct(input.names))
        call: query
        with: {sql: "input.select + \" WHERE isinactive = 'F' AND \" + input.column + ' IN ' + item"}
        result: result.rows
      rows: {result: "index_by(flatten(steps.pages), input.column)"}
      unclear: {result: "distinct(input.names).filter(name, size(default(steps.rows[name], [])) != 1)"}
      complete:
        expect:
          - that: "size(steps.unclear) == 0"
            else: "'NetSuite has no active ' + input.what + ', or several, with the name ' + steps.unclear.join(', ').substring(0, 500)"
    result: {rows: steps.rows}

  find_items:
    steps:
      found: {call: find_named, with: {what: "'item'", select: "'SELECT id, itemid FROM item'", column: "'itemid'", names: input.names}}
    result: {ids: "steps.found.rows.transformMap(name, rows, rows[0].id)"}

  find_tax_codes:
    steps:
      found: {call: find_named, with: {what: "'tax code'", select: "'SELECT id, name, taxtype FROM salesTaxItem'", column: "'name'", names: input.names}}
    result: {codes: "steps.found.rows.transformMap(name, rows, {'code': rows[0].id, 'type': rows[0].taxtype})"}

  # Returns the fields of a sales order or an invoice for an order. The order's tax overrides NetSuite's, line by line.
  prepare_sale:
    steps:
      place: {result: tax_place(input.order)}
      # All tax of a line is booked on one code: in the US, the tax engine has the split by jurisdiction.
      rates:
        each: "has(input.order.tax) ? distinct(input.order.lines.map(line, line.tax_rate)) : []"
        expect:
          - that: "find_tax_row(table('netsuite_taxes'), steps.place, item) != null"
            else: "describe_missing_tax('tables/netsuite_taxes.csv', table('netsuite_taxes'), steps.place, item)"
        result: {rate: netsuite_rate(item), name: "find_tax_row(table('netsuite_taxes'), steps.place, item).code"}
      items: {call: find_items, with: {names: "input.order.lines.map(line, netsuite_item_name(line))"}}
      taxes: {call: find_tax_codes, with: {names: "steps.rates.map(one, one.name)"}}
      codes: {result: "index_by(steps.rates.map(one, merge(steps.taxes.codes[one.name], one)), 'rate')"}
    result:
      entity: {id: input.customer_id}
      subsidiary?: netsuite_link('subsidiary')
      location?: netsuite_link('location')
      currency: {id: input.context.currency.id}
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
