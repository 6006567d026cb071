# Zuora: accounts, and orders that create, change, suspend, renew and cancel a subscription.
#
# It refuses with HTTP 200 and `success: false`. It would repeat its first answer to an `Idempotency-Key` for 24 hours, even that a record is
# locked (developer.zuora.com, "Idempotent requests"). So none is sent: an account or order has a number of ours, and is looked up by that.
#
# The last two digits of an error's code are its class: 40 not found, 50 locked, 60 and 61 internal, 70 over a limit.
#
# For a real tenant with Orders, set SYNCLINE_BILLING_URL (e.g. https://rest.eu.zuora.com) and an OAuth client. In tables/rate_plans.csv,
# give each product the ids of a rate plan and of its one recurring charge per unit; the row `*` is for all other products. A price is
# for the whole term. An order has at most 50 actions, so an amendment or a renewal has at most 24 lines.
#
# Compared: `create_account`, `delete_account`, `get_subscription`, `order_subscription`, `order_update`, `order_renewal`, `suspend`, `resume`, `cancel_subscription`
# and the sign-in, with Zuora's library and its models (tests/vendors/calls/zuora.mjs). Not checked: limits, error codes, that a
# number cannot be used twice, how a change within a term is prorated, which dates Zuora accepts for it, and how soon
# the numbers of a deleted account can be used again.

connector: billing
title: Zuora
owner: {team: billing-operations, escalate: "#billing"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_BILLING_URL", default: "http://127.0.0.1:7272/billing"}
auth:
  scheme: oauth2_client_credentials
  token_url: /oauth/token
  client_id: {ref: "env:SYNCLINE_BILLING_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_BILLING_CLIENT_SECRET", default: sandbox-secret}
  headers: {Zuora-Version: "2025-08-12"}
limits: {concurrency: 12, rate: 200/s, burst: 100}
timeout: 15s
retry: {base: 250ms, cap: 1m, within: 48h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
# What is done to one subscription must be done in the order in which it was decided.
ordered: true

operations:
  create_account:
    method: POST
    path: /v1/accounts
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      accountNumber: input.account
      name: input.name
      currency: input.currency
      billCycleDay: 0                                  # the day on which its first subscription starts
      autoPay: false
      billToContact:
        firstName: "'Accounts payable'"                # Zuora requires a person, and a quote names none
        lastName: "input.name.substring(0, 100)"
        workEmail: input.email
        address1: input.billing.street
        city: input.billing.city
        state?: input.billing.region
        zipCode: input.billing.postal_code
        country: input.billing.country
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {account: input.account}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/accounts/{input.account}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {account: input.account}
      after: 500ms

  # Zuora deletes in the background, together with the account's subscriptions.
  delete_account:
    method: DELETE
    path: "/v1/accounts/{input.account}"
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {account: input.account}}
      - {when: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40", is: ok, result: {account: input.account}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}

  # Removed rate plans stay in the answer. Zuora's end of a term is the first day after it; ours is its last day.
  get_subscription:
    method: GET
    path: "/v1/subscriptions/{input.subscription}"
    outcomes:
      - when: "status == 200 && body.success"
        is: ok
        result:
          status: body.status
          start_date: body.subscriptionStartDate
          end_date: "date(add_days(body.termEndDate, -1))"
          plans: "body.ratePlans.filter(plan, default(plan.lastChangeType, '') != 'Remove').map(plan, plan.subscriptionRatePlanNumber)"
          lines: >-
            body.ratePlans.filter(plan, default(plan.lastChangeType, '') != 'Remove').map(plan, plan.ratePlanCharges[0])
            .map(charge, {'product': charge.description, 'quantity': charge.quantity, 'price': charge.price})
          amount: >-
            sum(body.ratePlans.filter(plan, default(plan.lastChangeType, '') != 'Remove')
            .map(plan, plan.ratePlanCharges[0].quantity * plan.ratePlanCharges[0].price))
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}

  # A subscription has the currency of its account.
  confirm_amount:
    steps:
      read:
        call: get_subscription
        with: {subscription: input.subscription}
        expect:
          - that: "result.amount == dec(input.amount)"
            else: "'sent ' + string(input.amount) + ', but ' + input.subscription + ' is billed with ' + string(result.amount)"

  # Zuora bills the sum of the lines. If that is not the agreed amount, `description` has no value, and the call fails.
  create_subscription:
    steps:
      ordered: {call: order_subscription, with: input}
      billed: {call: confirm_amount, with: {subscription: input.subscription, amount: input.amount}}
    result: steps.ordered

  order_subscription:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      description: "'Total ' + string([input.amount].filter(amount, amount == sum(input.lines.map(line, dec(line.quantity) * dec(line.price))))[0])"
      subscriptions:
        - orderActions:
            - type: "'CreateSubscription'"
              triggerDates: "['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.start_date})"
              createSubscription:
                subscriptionNumber: input.subscription
                terms:
                  autoRenew: false
                  renewalSetting: "'RENEW_WITH_SPECIFIC_TERM'"
                  renewalTerms: [{period: 12, periodType: "'Month'"}]
                  initialTerm:
                    termType: "'TERMED'"
                    startDate: input.start_date
                    periodType: "'Day'"
                    period: "int((timestamp(input.end_date) - timestamp(input.start_date)).getHours() / 24) + 1"
                subscribeToRatePlans: >-
                  input.lines.transformList(i, line, {'subscriptionRatePlanNumber': sha256(key).substring(0, 24) + '-' + string(i),
                  'productRatePlanId': default(lookup('rate_plans', line.product, 'plan'), lookup('rate_plans', '*', 'plan')),
                  'chargeOverrides': [{'productRatePlanChargeId': default(lookup('rate_plans', line.product, 'charge'), lookup('rate_plans', '*', 'charge')),
                  'description': line.product, 'billing': {'billingPeriod': 'Subscription_Term'},
                  'pricing': {'recurringPerUnit': {'quantity': dec(line.quantity), 'listPrice': dec(line.price)}}}]})
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber}
      after: 500ms

  # Removes the rate plans in `replaces` and adds one for each line. The result names the new ones, so that the change can be undone.
  update_subscription:
    steps:
      ordered: {call: order_update, with: input}
      billed: {call: confirm_amount, with: {subscription: input.subscription, amount: input.amount}}
    result: steps.ordered

  order_update:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      description: "'Total ' + string([input.amount].filter(amount, amount == sum(input.lines.map(line, dec(line.quantity) * dec(line.price))))[0])"
      subscriptions:
        - subscriptionNumber: input.subscription
          orderActions: >-
            cel.bind(dates, ['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.date}),
            input.replaces.map(plan, {'type': 'RemoveProduct', 'triggerDates': dates, 'removeProduct': {'subscriptionRatePlanNumber': plan}})
            + input.lines.transformList(i, line, {'type': 'AddProduct', 'triggerDates': dates, 'addProduct':
            {'subscriptionRatePlanNumber': sha256(key).substring(0, 24) + '-' + string(i),
            'productRatePlanId': default(lookup('rate_plans', line.product, 'plan'), lookup('rate_plans', '*', 'plan')),
            'chargeOverrides': [{'productRatePlanChargeId': default(lookup('rate_plans', line.product, 'charge'), lookup('rate_plans', '*', 'charge')),
            'description': line.product, 'billing': {'billingPeriod': 'Subscription_Term'},
            'pricing': {'recurringPerUnit': {'quantity': dec(line.quantity), 'listPrice': dec(line.price)}}}]}}))
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber, plans: "input.lines.transformList(i, line, body.orderNumber + '-' + string(i))"}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber, plans: "input.lines.transformList(i, line, body.order.orderNumber + '-' + string(i))"}
      after: 500ms

  # Adds a term from the day after `former_end`, and replaces the rate plans on that day.
  renew:
    steps:
      ordered: {call: order_renewal, with: input}
      billed: {call: confirm_amount, with: {subscription: input.subscription, amount: input.amount}}
    result: steps.ordered

  order_renewal:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      description: "'Total ' + string([input.amount].filter(amount, amount == sum(input.lines.map(line, dec(line.quantity) * dec(line.price))))[0])"
      subscriptions:
        - subscriptionNumber: input.subscription
          orderActions: >-
            [{'type': 'TermsAndConditions', 'triggerDates': ['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.date}),
            'termsAndConditions': {'renewalTerms': [{'periodType': 'Day', 'period': int((timestamp(input.end_date) - timestamp(input.former_end)).getHours() / 24)}]}}]
            + cel.bind(dates, ['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': date(add_days(input.former_end, 1))}),
            [{'type': 'RenewSubscription', 'triggerDates': dates}]
            + input.replaces.map(plan, {'type': 'RemoveProduct', 'triggerDates': dates, 'removeProduct': {'subscriptionRatePlanNumber': plan}})
            + input.lines.transformList(i, line, {'type': 'AddProduct', 'triggerDates': dates, 'addProduct':
            {'subscriptionRatePlanNumber': sha256(key).substring(0, 24) + '-' + string(i),
            'productRatePlanId': default(lookup('rate_plans', line.product, 'plan'), lookup('rate_plans', '*', 'plan')),
            'chargeOverrides': [{'productRatePlanChargeId': default(lookup('rate_plans', line.product, 'charge'), lookup('rate_plans', '*', 'charge')),
            'description': line.product, 'billing': {'billingPeriod': 'Subscription_Term'},
            'pricing': {'recurringPerUnit': {'quantity': dec(line.quantity), 'listPrice': dec(line.price)}}}]}}))
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber}
      after: 500ms

  suspend:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      subscriptions:
        - subscriptionNumber: input.subscription
          orderActions:
            - type: "'Suspend'"
              triggerDates: "['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.date})"
              suspend: {suspendPolicy: "'SpecificDate'", suspendSpecificDate: input.date}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber}
      after: 500ms

  resume:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      subscriptions:
        - subscriptionNumber: input.subscription
          orderActions:
            - type: "'Resume'"
              triggerDates: "['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.date})"
              resume: {resumePolicy: "'SpecificDate'", resumeSpecificDate: input.date, extendsTerm: false}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber}
      after: 500ms

  cancel_subscription:
    method: POST
    path: /v1/orders
    headers: {X-Request-Id: key, Zuora-Track-Id: "urlencode(correlation_id).substring(0, 64)"}
    body:
      orderNumber: "sha256(key).substring(0, 24)"
      orderDate: input.date
      existingAccountNumber: input.account
      subscriptions:
        - subscriptionNumber: input.subscription
          orderActions:
            - type: "'CancelSubscription'"
              triggerDates: "['ContractEffective', 'ServiceActivation', 'CustomerAcceptance'].map(name, {'name': name, 'triggerDate': input.date})"
              cancelSubscription: {cancellationPolicy: "'SpecificDate'", cancellationEffectiveDate: input.date}
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && body.success", is: ok, result: {order: body.orderNumber}}
      - {when: "status == 409 || int(body.reasons[0].code) % 100 == 50", is: busy, detail: "body.reasons[0].message"}
      - {when: "status == 200 && int(body.reasons[0].code) % 100 in [60, 61, 70]", is: retry, detail: "body.reasons[0].message"}
      - {when: "status in [200, 400, 403, 404]", is: failed, detail: "body.reasons[0].message"}
    probe:
      method: GET
      path: "/v1/orders/{sha256(key).substring(0, 24)}"
      found: "status == 200 && body.success"
      absent: "status in [200, 404] && int(body.reasons[0].code) % 100 == 40"
      result: {order: body.order.orderNumber}
      after: 500ms
