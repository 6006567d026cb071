# Odoo 19 or later: customers and invoices, through its JSON-2 API.
#
#   ODOO_URL        https://your-company.odoo.com
#   ODOO_DATABASE   the name of the database
#   ODOO_KEY        an API key (Preferences, Account Security); it lasts three months at most, so renew it in time
#
# On Odoo Online, the external API needs the Custom plan (Odoo's documentation, "External JSON-2 API"). For a server in your own network,
# write `connectors: {odoo: {allow_private: true}}` in company.yaml, or add that key to your own copy of this file. Set `link` likewise.
#
# Run against Odoo 19.0 Community with the German chart of accounts. From 19.3 on, a person books returns. Not run: later versions,
# Odoo Online and its limits, the Enterprise edition, and what
# other modules of your database require.

connector: odoo
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: Odoo
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:ODOO_URL"}
auth: {scheme: bearer, token: {ref: "env:ODOO_KEY"}, headers: {X-Odoo-Database: {ref: "env:ODOO_DATABASE"}}}
limits: {concurrency: 1, rate: 60/m, burst: 5}        # Odoo Online wants one call a second, and none at the same time
timeout: 150s                                         # Odoo's workers end a request after 120 s
links: {sales_order: "/odoo/sale.order/{id}", invoice: "/odoo/account.move/{id}"}
retry: {base: 1s, cap: 10m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true
link: "https://your-company.odoo.com/odoo/res.partner/{id}"
response_max: 16777216
receives: {"name, message": text, error: any}

outcomes:
  - {when: "status == 200 && type(body) == map && has(body.error)", is: unclear}
  - {when: "status == 409", is: busy, detail: body.message}      # a record is locked
  - {when: "status in [400, 403, 404, 422]", is: failed, detail: body.message}

operations:
  create_customer:
    method: POST
    path: /json/2/res.partner/create
    body:
      vals_list:
        - ref: input.number
          name: input.name
          is_company: true
          customer_rank: 1
          email?: input.email
          phone?: input.phone
          street?: input.street
          city?: input.city
          zip?: input.postal_code
    idempotency: none
    uncertain: probe
    ask_first: true                                   # one with this number, even if archived, is taken over as is, until the next change
    receives: [number]
    outcomes:
      - {when: "status == 200", is: ok, result: {id: "body[0]"}}
    probe:
      method: POST
      path: /json/2/res.partner/search_read
      body: {domain: "[['ref', '=', input.number], ['active', 'in', [true, false]]]", fields: "['id']", limit: 2}
      receives: [{id: number}]
      found: "status == 200 && size(body) == 1 && has(body[0].id)"
      absent: "status == 200 && body == []"
      result: {id: "body[0].id"}

  # Writes the members that `changed` names, and clears those without a value. Without `changed`, writes all that have one.
  update_customer:
    input: {id: any, changed?: [text], number?: text, name: text, email?: text, phone?: text, street?: text, city?: text, postal_code?: text}
    method: POST
    path: /json/2/res.partner/write
    body:
      ids: "[int(input.id)]"
      vals: >-
        {'name': 'name', 'email': 'email', 'phone': 'phone', 'street': 'street', 'city': 'city', 'zip': 'postal_code'}
        .transformMap(field, member, member in default(input.changed, keys(input).filter(name, input[name] != null)), default(input[member], false))
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body == true", is: ok, result: {id: input.id}}

  # Contacts that have changed since a time, without archived ones, your company and its users. Odoo stamps a change with the time at which
  # its transaction began, and hides the fraction of the second. Poll it with `by: {time: item.changed_at, id: item.id, order: id, overlap: 30m}`.
  list_customers:
    method: POST
    path: /json/2/res.partner/search_read
    body:
      domain: >-
        [['write_date', '>=', format_time(timestamp(input.cursor.since), '%Y-%m-%d %H:%M:%S')], ['id', '>', default(input.cursor.after, 0)],
         ['partner_share', '=', true], ['ref_company_ids', '=', false]]
      fields: "['id', 'ref', 'name', 'email', 'write_date']"
      order: "'id'"
      limit: 100
    idempotency: natural
    receives: [{id: number, "name, email, ref, write_date": text}]
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          customers: >-
            body.map(one, {'id': one.id, 'number': one.ref == false ? null : one.ref, 'name': one.name == false ? null : one.name,
            'email': one.email == false ? null : one.email, 'changed_at': one.write_date})
          more: size(body) == 100

  # A draft, in `currency` or else in the company's. `reference` is your number, by which it is found again.
  create_invoice:
    steps:
      draft: {call: load_invoice, with: input}
      sent: {result: "input.lines.map(line, dec(line.quantity) * dec(line.unit_price))"}
      booked:
        call: get_invoice
        with: {id: steps.draft.id}
        expect:
          # Prices may include tax, and lines may be rounded singly or together.
          - that: >-
              [sum(steps.sent), sum(steps.sent.map(one, one.round(decimals(result.currency))))]
              .exists(total, total.round(decimals(result.currency)) in [result.net, result.total])
              && default(input.currency, '') in ['', result.currency]
            else: >-
              'sent ' + string(sum(steps.sent)) + ' ' + default(input.currency, '') + ', but the draft has ' + string(result.net) + ' '
              + result.currency + ' before tax. Correct or delete it, then retry'
    result: steps.draft

  # `load` takes a currency by its code. The first row has the invoice's own fields.
  load_invoice:
    method: POST
    path: /json/2/account.move/load
    body:
      fields: >-
        ['invoice_line_ids/name', 'invoice_line_ids/quantity', 'invoice_line_ids/price_unit', 'move_type', 'ref', 'partner_id/.id',
         'invoice_date', 'invoice_date_due'] + (default(input.currency, '') == '' ? [] : ['currency_id'])
      data: >-
        input.lines.transformList(i, line, [line.description, string(line.quantity), string(line.unit_price)]
        + (['out_invoice', input.reference, string(input.customer_id), input.date, input.due_date]
          + (default(input.currency, '') == '' ? [] : [input.currency])).map(cell, i == 0 ? cell : ''))
    idempotency: none
    uncertain: probe
    receives: {ids: [number], messages: [{message: text}]}
    outcomes:
      - {when: "status == 200 && body.ids != false && size(body.ids) == 1", is: ok, result: {id: "body.ids[0]"}}
      - {when: "status == 200", is: failed, detail: "'no invoice was created. ' + body.messages.map(one, one.message).join(' ')"}
    probe:
      method: POST
      path: /json/2/account.move/search_read
      body: {domain: "[['move_type', '=', 'out_invoice'], ['ref', '=', input.reference]]", fields: "['id']", limit: 2}
      receives: [{id: number}]
      found: "status == 200 && size(body) == 1 && has(body[0].id)"
      absent: "status == 200 && body == []"
      result: {id: "body[0].id"}

  # Books the draft, which gives it its number.
  post_invoice:
    method: POST
    path: /json/2/account.move/action_post
    body: {ids: "[int(input.id)]"}
    idempotency: none                                 # Odoo refuses an invoice that is posted (`_post` of account.move)
    uncertain: probe
    ask_first: true
    receives: {type: text}
    outcomes:
      - {when: "status == 200 && (type(body) != map || has(body.type))", is: ok, result: {id: input.id}}
    probe:
      method: POST
      path: /json/2/account.move/search_read
      body: {domain: "[['id', '=', int(input.id)], ['state', '=', 'posted']]", fields: "['id']"}
      receives: [{id: number}]
      found: "status == 200 && size(body) == 1 && has(body[0].id)"
      absent: "status == 200 && body == []"
      result: {id: input.id}

  get_invoice:
    method: POST
    path: /json/2/account.move/read
    body: {ids: "[int(input.id)]", fields: "['name', 'state', 'payment_state', 'amount_untaxed', 'amount_total', 'amount_residual', 'currency_id']"}
    idempotency: read
    receives: [{"id, amount_untaxed, amount_total, amount_residual": number, "name, state, payment_state": text, currency_id: list}]
    outcomes:
      - {when: "status == 200 && body == []", is: failed, detail: "'there is no invoice with the id ' + string(input.id)"}
      - when: "status == 200"
        is: ok
        result:
          id: "body[0].id"
          number: "body[0].name == false ? null : body[0].name"
          state: "body[0].state"
          payment_state: "body[0].payment_state"
          currency: "body[0].currency_id[1]"
          net: "body[0].amount_untaxed"
          total: "body[0].amount_total"
          open: "body[0].amount_residual"

subscribes:
  customer:
    create: create_customer
    operation: update_customer
    with:
      number: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
    id: result.id
