# QuickBooks Online: customers, invoices and payments.
#
#   QUICKBOOKS_URL            https://quickbooks.api.intuit.com/v3/company/COMPANY (Settings, Account and settings, Billing: company ID);
#                             for a test company https://sandbox-quickbooks.api.intuit.com/v3/company/COMPANY
#   QUICKBOOKS_CLIENT_ID, QUICKBOOKS_CLIENT_SECRET   of your app (developer.intuit.com)
#   SYNCLINE_CONNECT_URL      where people reach a node, with /connect/callback; the same in the app as redirect URI
#   SYNCLINE_SEALING_KEY      encrypts the sign-in in the store: openssl rand -hex 32
#
# Then a person signs in once: syncline connect quickbooks
# QuickBooks wants the newest `sync_token` with every change, so `subscribes` only creates customers. A process that changes one reads it first.
# Checked against Intuit's own library for sign-in, and its schemas for names (tests/vendors/calls/quickbooks.mjs). Not checked: limits,
# and what your country's edition requires, such as tax codes.

connector: quickbooks
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
title: QuickBooks
owner: {team: integration, escalate: "#integration"}
base_url: {ref: "env:QUICKBOOKS_URL"}
auth:
  scheme: oauth2_authorization_code
  authorize_url: https://appcenter.intuit.com/connect/oauth2
  token_url: https://oauth.platform.intuit.com/oauth2/v1/tokens/bearer
  style: basic
  client_id: {ref: "env:QUICKBOOKS_CLIENT_ID"}
  client_secret: {ref: "env:QUICKBOOKS_CLIENT_SECRET"}
  scope: com.intuit.quickbooks.accounting
  redirect_url: {ref: "env:SYNCLINE_CONNECT_URL"}
  sealing_key: {ref: "env:SYNCLINE_SEALING_KEY"}
  headers: {Accept: application/json}                 # QuickBooks answers in XML otherwise
limits: {concurrency: 8, rate: 450/m, burst: 10}      # 10 at once and 500 a minute
timeout: 60s
retry: {base: 1s, cap: 10m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true
response_max: 16777216                                # a query returns up to 1,000 whole records

# Some faults come with status 200 (intuit/QuickBooks-V3-PHP-SDK, issues 211 and 413).
outcomes:
  - when: "status == 200 && coalesce(body.Fault.type, body.QueryResponse.Fault.type, '').lower().startsWith('authentication')"
    is: reauthenticate
  - when: "status == 200 && coalesce(body.Fault.type, body.QueryResponse.Fault.type, '').lower().matches('^(system|service)')"
    is: unclear
    detail: "string(coalesce(body.Fault, body.QueryResponse.Fault).Error)"
  - when: "status in [400, 403, 404] || status == 200 && coalesce(body.Fault, body.QueryResponse.Fault, '') != ''"
    is: failed
    detail: "cel.bind(error, coalesce(body.Fault, body.QueryResponse.Fault).Error[0], coalesce(error.Detail, error.Message))"

operations:
  # An address is sent if all of it is known.
  create_customer:
    method: POST
    path: /customer
    query: {requestid: "sha256(key).substring(0, 50)", minorversion: "75"}
    body:
      DisplayName: input.name
      PrimaryEmailAddr?: {Address: input.email}
      PrimaryPhone?: {FreeFormNumber: input.phone}
      BillAddr?: {Line1: input.street, City: input.city, PostalCode: input.postal_code, Country: input.country}
    idempotency: header
    uncertain: probe
    result: {id: body.Customer.Id, sync_token: body.Customer.SyncToken}
    probe:
      method: GET
      path: /query
      query: {query: "'select * from Customer where DisplayName = \\'' + input.name.replace('\\\\', '\\\\\\\\').replace(\"'\", \"\\\\'\") + '\\''", minorversion: "75"}
      found: "status == 200 && size(default(body.QueryResponse.Customer, [])) == 1"
      absent: "status == 200 && has(body.QueryResponse) && size(default(body.QueryResponse.Customer, [])) == 0"
      result: {id: "body.QueryResponse.Customer[0].Id", sync_token: "body.QueryResponse.Customer[0].SyncToken"}

  get_customer:
    method: GET
    path: "/customer/{input.id}"
    query: {minorversion: "75"}
    result: {id: body.Customer.Id, sync_token: body.Customer.SyncToken, name: body.Customer.DisplayName, active: body.Customer.Active}

  # What is not sent stays as it is. `sync_token` is that of `get_customer`; if somebody was faster, the change is refused: read again.
  update_customer:
    method: POST
    path: /customer
    query: {requestid: "sha256(key).substring(0, 50)", minorversion: "75"}
    body:
      Id: input.id
      SyncToken: input.sync_token
      sparse: true
      DisplayName: input.name
      PrimaryEmailAddr?: {Address: input.email}
      PrimaryPhone?: {FreeFormNumber: input.phone}
    idempotency: header
    key_kept: 1h                                      # a guess: Intuit's "Request ID update" (blogs.intuit.com, 2015) names no time
    uncertain: resend
    result: {id: body.Customer.Id, sync_token: body.Customer.SyncToken}

  # What has changed since a time, the oldest change first. Poll it with `by: {time: item.changed_at, id: item.id, order: time}`.
  list_customers:
    method: GET
    path: /query
    query:
      query: >-
        'select * from Customer where MetaData.LastUpdatedTime >= \'' + input.cursor.since + '\' orderby MetaData.LastUpdatedTime startposition '
        + string(default(input.cursor.skip, 0) + 1) + ' maxresults 100'
      minorversion: "75"
    result:
      customers: >-
        ('Customer' in body.QueryResponse ? body.QueryResponse.Customer : [])
        .map(one, {'id': one.Id, 'name': one.DisplayName, 'changed_at': one.MetaData.LastUpdatedTime})
      more: size(default(body.QueryResponse.Customer, [])) == 100

  # `item` is the id of a product or service, and `amount` is quantity * unit_price.
  create_invoice:
    method: POST
    path: /invoice
    query: {requestid: "sha256(key).substring(0, 50)", minorversion: "75"}
    body:
      DocNumber: input.number
      CustomerRef: {value: input.customer_id}
      TxnDate: input.date
      DueDate: input.due_date
      CurrencyRef: {value: input.currency}
      Line: >-
        input.lines.map(line, {'DetailType': 'SalesItemLineDetail', 'Amount': line.amount, 'Description': line.description,
        'SalesItemLineDetail': {'ItemRef': {'value': line.item}, 'Qty': line.quantity, 'UnitPrice': line.unit_price}})
    idempotency: header
    uncertain: probe
    result:
      id: "body.Invoice.Id"
      total: "body.Invoice.TotalAmt"
      tax: "default(body.Invoice.TxnTaxDetail.TotalTax, 0)"
      currency: "body.Invoice.CurrencyRef.value"
    expect:
      - that: "result.total - result.tax == sum(input.lines.map(line, dec(line.amount))) && result.currency == input.currency"
        else: >-
          'sent ' + string(sum(input.lines.map(line, dec(line.amount)))) + ' ' + input.currency + ' before tax, but ' + input.number + ' has '
          + string(result.total - result.tax) + ' ' + result.currency
    probe:
      method: GET
      path: /query
      query: {query: "'select * from Invoice where DocNumber = \\'' + input.number.replace('\\\\', '\\\\\\\\').replace(\"'\", \"\\\\'\") + '\\''", minorversion: "75"}
      found: "status == 200 && size(default(body.QueryResponse.Invoice, [])) == 1"
      absent: "status == 200 && has(body.QueryResponse) && size(default(body.QueryResponse.Invoice, [])) == 0"
      result:
        id: "body.QueryResponse.Invoice[0].Id"
        total: "body.QueryResponse.Invoice[0].TotalAmt"
        tax: "default(body.QueryResponse.Invoice[0].TxnTaxDetail.TotalTax, 0)"
        currency: "body.QueryResponse.Invoice[0].CurrencyRef.value"

  get_invoice:
    method: GET
    path: "/invoice/{input.id}"
    query: {minorversion: "75"}
    result: {id: body.Invoice.Id, sync_token: body.Invoice.SyncToken, total: body.Invoice.TotalAmt, open: body.Invoice.Balance}

  # `reference` has at most 21 characters. By it a payment is found again, among those of this customer, day and invoice: one
  # transfer may pay several. `amount` is in the customer's currency.
  create_payment:
    method: POST
    path: /payment
    query: {requestid: "sha256(key).substring(0, 50)", minorversion: "75"}
    body:
      CustomerRef: {value: input.customer_id}
      TxnDate: input.date
      TotalAmt: input.amount
      PaymentRefNum: input.reference
      Line: [{Amount: input.amount, LinkedTxn: [{TxnId: input.invoice_id, TxnType: "'Invoice'"}]}]
    idempotency: header
    uncertain: probe
    result: {id: body.Payment.Id, amount: body.Payment.TotalAmt}
    expect:
      - that: "result.amount == dec(input.amount)"
        else: "'sent ' + string(input.amount) + ', but the payment has ' + string(result.amount)"
    probe:
      method: GET
      path: /query
      query: {query: "'select * from Payment where CustomerRef = \\'' + input.customer_id + '\\' and TxnDate = \\'' + input.date + '\\''", minorversion: "75"}
      found: >-
        status == 200 && size(default(body.QueryResponse.Payment, []).filter(one, default(one.PaymentRefNum, '') == input.reference
        && flatten(default(one.Line, []).map(line, line.LinkedTxn)).exists(link, link.TxnType == 'Invoice' && link.TxnId == string(input.invoice_id)))) == 1
      absent: >-
        status == 200 && has(body.QueryResponse) && size(default(body.QueryResponse.Payment, []).filter(one, default(one.PaymentRefNum, '') == input.reference
        && flatten(default(one.Line, []).map(line, line.LinkedTxn)).exists(link, link.TxnType == 'Invoice' && link.TxnId == string(input.invoice_id)))) == 0
      result: >-
        default(body.QueryResponse.Payment, []).filter(one, default(one.PaymentRefNum, '') == input.reference
        && flatten(default(one.Line, []).map(line, line.LinkedTxn)).exists(link, link.TxnType == 'Invoice' && link.TxnId == string(input.invoice_id)))
        .map(one, {'id': one.Id, 'amount': one.TotalAmt})[0]

subscribes:
  customer:
    when: "default(customer.ids.quickbooks, '') == ''"
    operation: create_customer
    with:
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
    id: result.id
