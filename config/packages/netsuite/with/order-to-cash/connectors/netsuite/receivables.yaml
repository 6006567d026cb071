# NetSuite as the books of what customers owe.
#
# NetSuite posts a transaction when it is saved, and has no drafts. So a sales order is compared with the order before it is billed, but
# an invoice or credit memo only afterwards. If it differs, the exception names it: correct it in NetSuite, and retry.

extends: netsuite

operations:
  # The one change to an existing customer is to add the order's currency, without which NetSuite refuses the order.
  ensure_customer:
    steps:
      key: {result: "netsuite_key('customer', input.reference)"}
      marked: {when: "!has(input.known_id)", call: find, with: {type: "'customer'", key: steps.key}, result: result.id}
      own: {result: "default(input.known_id, steps.marked)"}
      by_tax_id:
        when: "steps.own == null && netsuite_tax_id(input.customer) != ''"
        call: query
        with:
          sql: >-
            netsuite_customer_query() + " AND REGEXP_REPLACE(UPPER(BUILTIN.DF(defaulttaxreg)), '[^A-Z0-9]', '') = "
            + netsuite_text(netsuite_tax_id(input.customer))
        expect:
          - that: "size(result.rows) <= 1"
            else: "'several customers have the tax id ' + input.customer.tax_id + ': merge them, or make all but one inactive'"
        result: "default(result.rows[0].id, null)"
      by_name_or_email:
        when: "steps.own == null && steps.by_tax_id == null && (default(input.customer.company, false) || default(input.customer.email, '') != '')"
        call: query
        with:
          sql: >-
            netsuite_customer_query() + " AND " + (default(input.customer.company, false)
            ? 'LOWER(companyname) = ' + netsuite_text(input.customer.name.substring(0, 83).lower())
            : 'LOWER(email) = ' + netsuite_text(input.customer.email.lower()))
        expect:
          - that: "size(result.rows) <= 1"
            else: "'several customers fit ' + input.customer.name + ': merge them, or make all but one inactive'"
        result: "default(result.rows[0].id, null)"
      known: {result: "steps.own != null ? steps.own : steps.by_tax_id != null ? steps.by_tax_id : steps.by_name_or_email"}
      currency: {call: find_currency, with: {code: input.currency}}
      created:
        unless: "steps.known != null"
        call: create
        with:
          type: "'customer'"
          values:
            externalId: steps.key
            isPerson: false
            companyName: "input.customer.name.substring(0, 83)"
            email?: input.customer.email
            subsidiary?: netsuite_link('subsidiary')
            currency: {id: steps.currency.id}
            addressBook?: >-
              !has(input.customer.address) ? null : {'items': [{'defaultBilling': true, 'defaultShipping': true,
              'addressBookAddress': netsuite_address(input.customer.address, input.customer.name)}]}
            taxRegistration?: >-
              !has(input.customer.tax_id) || !has(input.customer.address.country) ? null
              : {'items': [{'nexusCountry': {'id': input.customer.address.country}, 'taxRegistrationNumber': input.customer.tax_id}]}
      currencies:
        when: "steps.known != null"
        call: read
        with: {type: "'customer'", id: steps.known}
        result: "[result.record.currency.id] + default(result.record.currencyList.items, []).map(one, one.currency.id)"
      added:
        unless: "steps.known == null || steps.currency.id in steps.currencies"
        call: update
        with: {type: "'customer'", id: steps.known, values: {currencyList: {items: [{currency: {id: steps.currency.id}}]}}}
    result: {id: "coalesce(steps.known, steps.created.id)"}

  issue_invoice:
    steps:
      hooks: {expect: [{that: "netsuite_check_invoice_hooks(input.order) == ''", else: "netsuite_check_invoice_hooks(input.order)"}]}
      key: {result: "netsuite_key('invoice', input.reference)"}
      known: {call: find, with: {type: "'invoice'", key: steps.key}, result: result.id}
      sales_order:
        when: "steps.known == null && has(input.sales_order_id)"
        call: read
        with: {type: "'salesOrder'", id: input.sales_order_id}
        expect:
          - that: "netsuite_difference(result.record, input.order) == ''"
            else: "'the sales order ' + netsuite_difference(result.record, input.order)"
      lines:
        when: "steps.sales_order != null"
        call: read_lines
        with: {id: input.sales_order_id}
        expect:
          - that: "result.lines.all(line, line.billed == 0 && !line.closed)"
            else: "'somebody has billed or closed lines of the sales order in NetSuite: undo that'"
        result: result.lines
      # Each line is named, so that NetSuite does not leave out those that are not shipped yet.
      billed:
        unless: "steps.known != null || !has(input.sales_order_id)"
        call: transform
        with:
          from: "'salesOrder'"
          id: input.sales_order_id
          type: "'invoice'"
          values: >-
            merge({'externalId': steps.key, 'tranDate': input.date,
            'item': {'items': steps.lines.map(line, {'orderLine': line.line, 'quantity': line.quantity})}}, invoice_values(input.order))
      sale:
        when: "steps.known == null && !has(input.sales_order_id)"
        call: prepare_sale
        with: {customer_id: input.customer_id, order: input.order}
      created:
        unless: "steps.sale == null"
        call: create
        with: {type: "'invoice'", values: "merge(steps.sale, merge({'externalId': steps.key, 'tranDate': input.date}, invoice_values(input.order)))"}
      invoice:
        call: read_invoice
        with: {id: "coalesce(steps.known, steps.billed.id, steps.created.id)"}
        expect:
          - that: "steps.known == null || result.customer_id == input.customer_id"
            else: "netsuite_describe_stranger(result.number, input.reference)"
          - that: "has(input.order.tax) ? result.total == input.order.total && result.tax == input.order.tax : result.total - result.tax == input.order.total"
            else: >-
              'NetSuite has posted ' + result.number + ' with ' + result.total + ', of which ' + result.tax + ' are tax, but the order has '
              + input.order.total + (has(input.order.tax) ? ', of which ' + input.order.tax + ' are tax' : ' before tax') + ': correct the invoice there'
    result: steps.invoice

  read_invoice:
    steps:
      invoice:
        call: read
        with: {type: "'invoice'", id: input.id}
        expect:
          - that: "!(default(result.record.approvalStatus.id, '2') in ['1', '3'])"
            else: "'the invoice ' + result.record.tranId + ' is not approved'"
        result: result.record
      currency: {call: query, with: {sql: "'SELECT symbol FROM currency WHERE id = ' + string(int(steps.invoice.currency.id))"}, result: "result.rows[0].symbol"}
      credits:
        call: query
        with:
          sql: >-
            "SELECT t.id, t.foreigntotal FROM transaction t JOIN transactionLine l ON l.transaction = t.id AND l.mainline = 'T'"
            + " WHERE t.type = 'CustCred' AND t.voided = 'F' AND l.createdfrom = " + string(int(input.id))
        result: "sum(result.rows.map(row, abs(netsuite_number(row.foreigntotal))))"
      cancelled: {result: "steps.invoice.status.id in ['V', 'Voided']"}
    result:
      id: steps.invoice.id
      number: steps.invoice.tranId
      customer_id: steps.invoice.entity.id
      customer?: steps.invoice.entity.refName
      due?: steps.invoice.dueDate
      total: "netsuite_money(steps.invoice.total, steps.currency)"
      tax: "netsuite_money(default(steps.invoice.taxTotal, 0), steps.currency)"
      open: "netsuite_money(steps.cancelled ? 0 : steps.invoice.amountRemaining, steps.currency)"
      credited: "netsuite_money(steps.credits, steps.currency)"
      cancelled: steps.cancelled
      parts: "netsuite_parts(steps.invoice, steps.currency)"

  find_invoices:
    steps:
      pages:
        each: "netsuite_lists(distinct(input.numbers.map(number, number.upper())))"
        call: query
        with: {sql: "netsuite_invoice_query() + ' AND UPPER(t.tranid) IN ' + item"}
        result: result.rows
    result: {invoices: "flatten(steps.pages).map(row, netsuite_invoice_match(row))"}

  suggest_invoices:
    steps:
      found:
        call: query_page
        with:
          limit: "200"
          sql: >-
            netsuite_invoice_query() + ' AND c.symbol = ' + netsuite_text(input.amount.currency)
            + ' AND t.foreignamountunpaid = ' + string(input.amount.amount) + ' ORDER BY t.id'
    result: {invoices: "steps.found.rows.map(row, netsuite_invoice_match(row))"}

  # An invoice counts as changed when it is saved, and when a payment or credit memo that is applied to it is.
  # The first condition is there for the index, and allows for any time zone.
  list_changed_invoices:
    steps:
      since: {result: "netsuite_text(format_time(timestamp(default(input.cursor.after.at, input.cursor.since)), '%Y-%m-%d %H:%M:%S'))"}
      recent: {result: "\"lastmodifieddate >= TO_DATE('\" + date(add_days(input.cursor.since, -1)) + \"', 'YYYY-MM-DD')\""}
      page:
        call: query_page
        with:
          limit: "200"
          sql: >-
            "SELECT t.id, t.tranid, t.status, t.foreignamountunpaid, c.changed FROM transaction t JOIN ("
            + "SELECT i.id, TO_CHAR(SYS_EXTRACT_UTC(i.lastmodifieddate), 'YYYY-MM-DD HH24:MI:SS') AS changed FROM transaction i"
            + " WHERE i.type = 'CustInvc' AND i." + steps.recent
            + " UNION SELECT k.previousdoc AS id, TO_CHAR(SYS_EXTRACT_UTC(p.lastmodifieddate), 'YYYY-MM-DD HH24:MI:SS') AS changed"
            + " FROM nextTransactionLineLink k JOIN transaction p ON p.id = k.nextdoc WHERE p." + steps.recent
            + ") c ON c.id = t.id WHERE t.type = 'CustInvc'" + netsuite_own_transactions() + " AND (c.changed > " + steps.since
            + " OR (c.changed = " + steps.since + " AND t.id > " + string(int(default(input.cursor.after.id, 0))) + ")) ORDER BY c.changed, t.id"
    result:
      changes: >-
        steps.page.rows.map(row, {'id': row.id, 'number': row.tranid, 'changed_at': string(parse_time(row.changed, '%Y-%m-%d %H:%M:%S')),
        'revision': row.changed + ' ' + row.status + ' ' + string(default(row.foreignamountunpaid, 0))})
      more: steps.page.more
      next?: >-
        steps.page.more ? {'at': string(parse_time(last(steps.page.rows).changed, '%Y-%m-%d %H:%M:%S')), 'id': int(last(steps.page.rows).id)} : null

  # What exceeds the invoice's open amount stays unapplied on the customer's account.
  book_payment:
    steps:
      key: {result: "netsuite_key('payment', input.reference)"}
      known: {call: find, with: {type: "'customerPayment'", key: steps.key}, result: result.id}
      currency: {call: find_currency, with: {code: input.amount.currency}}
      supported: {expect: [{that: "input.account != 'gift_card'", else: "'this connector cannot book a payment by gift card'"}]}
      account: {call: find_account, with: {name: "netsuite_account(netsuite_row(input.account, input), input.amount.currency)"}}
      open:
        when: "steps.known == null && has(input.invoice_id)"
        call: read
        with: {type: "'invoice'", id: input.invoice_id}
        expect:
          - that: "result.record.currency.id == steps.currency.id"
            else: "'the invoice ' + result.record.tranId + ' is not in ' + input.amount.currency"
        result: "netsuite_money(result.record.amountRemaining, input.amount.currency)"
      created:
        unless: "steps.known != null"
        call: create
        with:
          type: "'customerPayment'"
          values:
            externalId: steps.key
            customer: {id: input.customer_id}
            subsidiary?: netsuite_link('subsidiary')
            currency: {id: steps.currency.id}
            account: {id: steps.account.id}
            tranDate: input.date
            memo: "default(input.text, input.reference).substring(0, 999)"
            payment: input.amount.amount
            autoApply: false
            apply?: "steps.open == null || steps.open == 0 ? null : netsuite_apply(input.invoice_id, math.least(steps.open, input.amount))"
      payment:
        call: read
        with: {type: "'customerPayment'", id: "coalesce(steps.known, steps.created.id)"}
        expect:
          - that: "steps.known == null || result.record.customer.id == input.customer_id"
            else: "netsuite_describe_stranger(result.record.tranId, input.reference)"
          - that: "result.record.payment == input.amount.amount && result.record.currency.id == steps.currency.id"
            else: "'the payment ' + result.record.tranId + ' is of ' + string(result.record.payment) + ', not of ' + input.amount"
          - that: "steps.created == null || default(result.record.account.id, '') == steps.account.id"
            else: "'the payment ' + result.record.tranId + ' is on another account than ' + netsuite_account(netsuite_row(input.account, input), input.amount.currency)"
          - that: "steps.open == null || netsuite_applied(result.record, input.invoice_id) == math.least(steps.open, input.amount).amount"
            else: "'the payment ' + result.record.tranId + ' is not applied to its invoice: apply it in NetSuite'"
        result: result.record.id
    result: {id: steps.payment}

  # The lines have the item `credit_item`, so that no goods return to stock. A part without tax codes takes those of the invoice's part
  # with the same rate.
  credit_invoice:
    steps:
      key: {result: "netsuite_key('credit', input.reference)"}
      known: {call: find, with: {type: "'creditMemo'", key: steps.key}, result: result.id}
      invoice:
        when: "steps.known == null"
        call: read_invoice
        with: {id: input.invoice_id}
        expect: [{that: "input.apply <= result.open", else: "'only ' + result.open + ' of ' + result.number + ' are open, not ' + input.apply"}]
      parts:
        result: >-
          steps.known != null ? [] : input.parts.map(part, part.net != 0 || part.tax != 0, merge(part, {'booking': coalesce(part.booking,
          steps.invoice.parts.filter(own, has(own.booking) && own.tax_rate == default(part.tax_rate, null))[0].booking, [])}))
      taxed:
        expect:
          - that: "steps.parts.all(part, part.tax == 0 || size(part.booking) > 0)"
            else: "'the credit note has tax at a rate that its invoice does not have'"
          - {that: "sum(input.parts.map(part, part.net + part.tax)) == input.total", else: "'the parts do not add up to ' + input.total"}
      item_id:
        when: "steps.known == null"
        call: find_items
        with: {names: "[netsuite_setting('credit_item')]"}
        result: "result.ids[netsuite_setting('credit_item')]"
      created:
        unless: "steps.known != null"
        call: transform
        with:
          from: "'invoice'"
          id: input.invoice_id
          type: "'creditMemo'"
          replace: "'item,taxDetails'"
          values:
            externalId: steps.key
            tranDate: input.date
            memo: "input.reason.substring(0, 999)"
            item:
              items: >-
                steps.parts.transformList(position, part,
                merge(netsuite_line(steps.item_id, input.reason, 1, part.net), {'taxDetailsReference': netsuite_line_name(position)}))
            taxDetailsOverride: true
            taxDetails: {items: "flatten(steps.parts.transformList(position, part, netsuite_tax_details(position, part)))"}
            autoApply: false
            # Left alone, NetSuite applies all that it can. An invoice that is paid is not in the list.
            apply?: "steps.invoice.open == 0 ? null : netsuite_apply(input.invoice_id, input.apply)"
      memo:
        call: read
        with: {type: "'creditMemo'", id: "coalesce(steps.known, steps.created.id)"}
        expect:
          - that: "steps.known == null || result.record.entity.id == input.customer_id"
            else: "netsuite_describe_stranger(result.record.tranId, input.reference)"
          - that: "result.record.total == input.total.amount && default(result.record.taxTotal, 0) == sum(input.parts.map(part, part.tax.amount))"
            else: >-
              'NetSuite has posted ' + result.record.tranId + ' with ' + string(result.record.total) + ', of which ' + string(default(result.record.taxTotal, 0))
              + ' are tax, not ' + input.total + ' with ' + sum(input.parts.map(part, part.tax)) + ': correct the credit memo there'
          - that: "netsuite_applied(result.record, input.invoice_id) == input.apply.amount"
            else: "'the credit memo ' + result.record.tranId + ' must have ' + input.apply + ' applied to its invoice: correct that in NetSuite'"
        result: result.record
    result:
      id: steps.memo.id
      number: steps.memo.tranId
      total: "netsuite_money(steps.memo.total, input.total.currency)"
      tax: "netsuite_money(default(steps.memo.taxTotal, 0), input.total.currency)"

  book_refund:
    steps:
      key: {result: "netsuite_key('refund', input.reference)"}
      known: {call: find, with: {type: "'customerRefund'", key: steps.key}, result: result.id}
      currency: {call: find_currency, with: {code: input.amount.currency}}
      account: {call: find_account, with: {name: "netsuite_account(netsuite_row(input.account, input), input.amount.currency)"}}
      memo:
        when: "steps.known == null"
        call: read
        with: {type: "'creditMemo'", id: input.credit_note_id}
        expect:
          - that: "result.record.currency.id == steps.currency.id && result.record.unapplied >= input.amount.amount"
            else: "'the credit memo ' + result.record.tranId + ' has ' + string(result.record.unapplied) + ' left, not ' + input.amount"
      created:
        unless: "steps.known != null"
        call: transform
        with:
          from: "'creditMemo'"
          id: input.credit_note_id
          type: "'customerRefund'"
          values:
            externalId: steps.key
            account: {id: steps.account.id}
            paymentOption?: netsuite_link('refund_method')
            tranDate: input.date
            memo: "input.reference.substring(0, 999)"
            toBePrinted: false
            apply: "netsuite_apply(input.credit_note_id, input.amount)"
      refund:
        call: read
        with: {type: "'customerRefund'", id: "coalesce(steps.known, steps.created.id)"}
        expect:
          - that: "result.record.total == input.amount.amount"
            else: "'the refund with the internal id ' + result.record.id + ' is of ' + string(result.record.total) + ', not of ' + input.amount"
        result: result.record.id
    result: {id: steps.refund}

  # A journal entry. If the account wants those approved, it waits there for that.
  book_payout:
    steps:
      key: {result: "netsuite_key('payout', input.reference)"}
      known: {call: find, with: {type: "'journalEntry'", key: steps.key}, result: result.id}
      currency: {call: find_currency, with: {code: input.amount.currency}}
      lines:
        each: "[['bank', input.amount], ['fees', input.fees], ['clearing', -input.amount - input.fees]]"
        when: "item[1] != 0"
        call: find_account
        with: {name: "netsuite_account(netsuite_row(item[0], input), input.amount.currency)"}
        result: "merge({'account': {'id': result.id}}, item[1] > 0 ? {'debit': item[1].amount} : {'credit': -item[1].amount})"
      created:
        unless: "steps.known != null"
        call: create
        with:
          type: "'journalEntry'"
          values:
            externalId: steps.key
            subsidiary?: netsuite_link('subsidiary')
            currency: {id: steps.currency.id}
            tranDate: input.date
            memo: "('Payout ' + input.reference).substring(0, 999)"
            line: {items: steps.lines}
      entry:
        call: read
        with: {type: "'journalEntry'", id: "coalesce(steps.known, steps.created.id)"}
        expect:
          - that: "sum(result.record.line.items.map(line, default(line.debit, 0))) == sum(steps.lines.map(line, default(line.debit, 0)))"
            else: "'the journal entry ' + result.record.tranId + ' has other amounts than the payout'"
        result: result.record.id
    result: {id: steps.entry}

  # In the invoice's Customer Message, which its template must print.
  add_pay_link:
    steps:
      message: {call: read, with: {type: "'invoice'", id: input.invoice_id}, result: "default(result.record.message, '')"}
      saved:
        unless: "steps.message.contains(input.url)"
        call: update
        with:
          type: "'invoice'"
          id: input.invoice_id
          values: {message: "(regex.replace(steps.message, '\\\\s*Pay online: \\\\S+', '') + '\\nPay online: ' + input.url).trim()"}
    result: {}
