# Quote to active subscription: an approved quote becomes a billing account and subscription, an ERP customer with an invoice profile,
# an entitlement, a revenue treatment and a renewal forecast; then it lives: suspended, amended, renewed, cancelled.
#
# It is active only with all of them. Until then whatever fails, or takes too long, is undone in the reverse order, and a person decides.

process: subscription
version: 9
title: Subscription
owner: {team: subscription-operations, escalate: "#subscriptions"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: received
amount: {field: amount, currency: currency}
outside_close: the billing system invoices them
fields:
  quote_id: {type: text, search: true}
  account_id: {type: text, search: true}
  name: {type: text, search: true}
  contact_email: {type: text, search: true}
  contract: {type: text, search: true}   # the number of its contract, if it has one
  objection: text              # why that contract does not cover it
  currency: text
  billing: map
  lines: list                  # {product, quantity, price}
  amount: number               # of the whole term
  level: text                  # of support
  start_date: text
  end_date: text
  billing_account: {type: text, search: true}
  billing_order: text          # the order that created it in billing
  customer_id: text            # the ERP's id of the customer
  profile_id: text             # the ERP's id of the invoice profile
  entitlement_id: text
  treatment_id: text
  forecast_id: text
  # What each system was told last, and has done.
  billing_status: text
  entitlement_status: text
  billing_end: text
  billing_plans: list          # the rate plans that a renewal replaces
  entitlement_end: text
  treatment_end: text
  forecast_date: text
  forecast_open: bool
  amendment: text              # whose turn it is
  asking: text                 # an amendment that is refused
  cancel_date: text
  reason: text

messages:
  subscription.quoted: {is: event, starts: true, business_key: "data.quote_id", out_of_turn: ignore}
  subscription.suspend: {is: command, data: {reason?: text}, out_of_turn: defer}
  subscription.resume: {is: command, data: {reason?: text}, out_of_turn: defer}
  subscription.cancel: {is: command, data: {date?: date, reason?: text}, out_of_turn: defer}
  subscription.renewed: {is: event, business_key: "data.quote_id", out_of_turn: defer}
  amendment.requested: {is: event, out_of_turn: defer}
  amendment.finished: {is: event, out_of_turn: ignore}
  contract.answered: {is: event, out_of_turn: ignore}

effects:
  ask_contract:
    send: {to: {process: contract, key: "subscription.contract"}, command: contract.cover}
    with: {account_id: "subscription.account_id", date: "subscription.start_date"}
  read_quote:
    call: cpq.read_quote
    with: {quote_id: "subscription.quote_id"}
  open_billing_account:
    call: billing.create_account
    with:
      account: "'A-' + entity.key"
      name: "subscription.name"
      currency: "subscription.currency"
      email: "subscription.contact_email"
      billing: "subscription.billing"
    keep: {billing_account: "result.account"}
    undo: close_billing_account
  close_billing_account:
    call: billing.delete_account
    with: {account: "step.result.account"}
    failure: exception
  sync_customer:
    call: erp.upsert_customer
    with:
      external_id: "subscription.account_id"
      name: "subscription.name"
      email: "subscription.contact_email"
      parent: "''"
      billing: "subscription.billing"
      shipping: "subscription.billing"
    keep: {customer_id: "result.id"}
  create_billing_subscription:
    call: billing.create_subscription
    with:
      account: "subscription.billing_account"
      subscription: "entity.key"
      date: "subscription.start_date"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
      lines: "subscription.lines"
      amount: "subscription.amount"
    keep: {billing_order: "result.order", billing_status: "'Active'", billing_end: "subscription.end_date"}
    undo: cancel_billing_subscription
  cancel_billing_subscription:
    call: billing.cancel_subscription
    with: {account: "subscription.billing_account", subscription: "entity.key", date: "subscription.start_date"}
    failure: exception
  open_invoice_profile:
    call: erp.upsert_invoice_profile
    with:
      external_id: "entity.key"
      customer_id: "subscription.customer_id"
      email: "subscription.contact_email"
      currency: "subscription.currency"
    keep: {profile_id: "result.id"}
    undo: close_invoice_profile
  close_invoice_profile:
    call: erp.close_invoice_profile
    with: {external_id: "entity.key"}
    failure: exception
  verify_customer:
    call: erp.get_customer
    with: {external_id: "subscription.account_id"}
  verify_profile:
    call: erp.get_invoice_profile
    with: {external_id: "entity.key"}
  grant_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      level: "subscription.level"
      status: "'active'"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
    keep: {entitlement_id: "result.id", entitlement_status: "'active'", entitlement_end: "subscription.end_date"}
    undo: withdraw_entitlement
  withdraw_entitlement:
    call: success.delete_entitlement
    with: {subscription: "entity.key"}
    failure: exception
  set_treatment:
    call: revenue.set_treatment
    with:
      contract: "entity.key"
      account_id: "subscription.account_id"
      currency: "subscription.currency"
      method: "'ratable'"
      amount: "subscription.amount"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
      lines:
        each: subscription.lines
        as: line
        map: {product: "line.product", amount: "line_amount(line.quantity, line.price, subscription.currency)"}
    keep: {treatment_id: "result.contract", treatment_end: "subscription.end_date"}
    undo: withdraw_treatment
  withdraw_treatment:
    call: revenue.withdraw_treatment
    with: {contract: "entity.key"}
    failure: exception
  set_forecast:
    call: success.upsert_forecast
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      amount: "subscription.amount"
      currency: "subscription.currency"
      renewal_date: "subscription.end_date"
    keep: {forecast_id: "result.id", forecast_date: "subscription.end_date", forecast_open: "true"}
    undo: withdraw_forecast
  withdraw_forecast:
    call: success.delete_forecast
    with: {subscription: "entity.key"}
    failure: exception
  report_activated:
    call: cpq.update_quote
    with: {quote_id: "subscription.quote_id", status: "'Activated'", subscription: "entity.key", reason: "''"}
    failure: exception
  welcome:
    call: notify.send
    with:
      to: "subscription.contact_email"
      subject: "'Your subscription ' + entity.key + ' is active'"
      text: "'Subscription ' + entity.key + ' is active until ' + subscription.end_date + '.'"
    failure: exception

  suspend_billing:
    call: billing.suspend
    with: {account: "subscription.billing_account", subscription: "entity.key", date: "substring(now, 0, 10)"}
    keep: {billing_status: "'Suspended'"}
    failure: exception
  resume_billing:
    call: billing.resume
    with: {account: "subscription.billing_account", subscription: "entity.key", date: "substring(now, 0, 10)"}
    keep: {billing_status: "'Active'"}
    failure: exception
  suspend_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      level: "subscription.level"
      status: "'suspended'"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
    keep: {entitlement_status: "'suspended'"}
    failure: exception
  resume_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      level: "subscription.level"
      status: "'active'"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
    keep: {entitlement_status: "'active'", entitlement_end: "subscription.end_date"}
    failure: exception
  read_billing:
    call: billing.get_subscription
    with: {subscription: "entity.key"}
    keep: {billing_plans: "result.plans"}
    failure: exception
  renew_billing:
    call: billing.renew
    with:
      account: "subscription.billing_account"
      subscription: "entity.key"
      date: "substring(now, 0, 10)"
      replaces: "subscription.billing_plans"
      former_end: "subscription.billing_end"
      end_date: "subscription.end_date"
      lines: "subscription.lines"
      amount: "subscription.amount"
    keep: {billing_end: "subscription.end_date"}
    failure: exception
  renew_treatment:
    call: revenue.set_treatment
    with:
      contract: "entity.key"
      method: "'ratable'"
      amount: "subscription.amount"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
      lines:
        each: subscription.lines
        as: line
        map: {product: "line.product", amount: "line_amount(line.quantity, line.price, subscription.currency)"}
    keep: {treatment_end: "subscription.end_date"}
    failure: exception
  renew_forecast:
    call: success.upsert_forecast
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      amount: "subscription.amount"
      currency: "subscription.currency"
      renewal_date: "subscription.end_date"
    keep: {forecast_date: "subscription.end_date"}
    failure: exception

  end_billing:
    call: billing.cancel_subscription
    with: {account: "subscription.billing_account", subscription: "entity.key", date: "substring(now, 0, 10)"}
    keep: {billing_status: "'Cancelled'"}
    failure: exception
  end_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "entity.key"
      account_id: "subscription.account_id"
      level: "subscription.level"
      status: "'ended'"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
    keep: {entitlement_status: "'ended'"}
    failure: exception
  end_treatment:
    call: revenue.set_treatment
    with:
      contract: "entity.key"
      method: "'ended'"
      amount: "subscription.amount"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
      lines:
        each: subscription.lines
        as: line
        map: {product: "line.product", amount: "line_amount(line.quantity, line.price, subscription.currency)"}
    keep: {treatment_end: "subscription.end_date"}
    failure: exception
  end_forecast:
    call: success.delete_forecast
    with: {subscription: "entity.key"}
    keep: {forecast_open: "false"}
    failure: exception
  end_invoice_profile:
    call: erp.close_invoice_profile
    with: {external_id: "entity.key"}
    failure: exception
  report_ended:
    call: cpq.update_quote
    with:
      quote_id: "subscription.quote_id"
      status: "'Ended'"
      subscription: "entity.key"
      reason: "default(subscription.reason, '')"
    failure: exception

  grant_turn:
    send: {to: {process: amendment, key: "subscription.amendment"}, event: amendment.granted}
    with:
      subscription_id: "entity.key"
      billing_account: "subscription.billing_account"
      account_id: "subscription.account_id"
      currency: "subscription.currency"
      start_date: "subscription.start_date"
      end_date: "subscription.end_date"
    failure: exception
  refuse_turn:
    send: {to: {process: amendment, key: "subscription.asking"}, event: amendment.refused}
    with: {reason: "'subscription ' + entity.key + ' is ending'"}
    failure: exception
  escalate_late:
    call: notify.send
    with:
      to: "'#subscriptions'"
      subject: "'Subscription ' + entity.key + ' is late'"
      text: "'Subscription ' + entity.key + ' is still in state ' + entity.status + '.'"
    failure: ignore

states:
  received:
    on:
      subscription.quoted:
        set:
          quote_id: "data.quote_id"
          account_id: "data.account_id"
          name: "data.name"
          contact_email: "data.contact_email"
          contract?: "data.contract"
          currency: "data.currency"
          billing: "data.billing"
          lines: "data.lines"
          amount: "dec(data.amount)"
          level: "data.level"
          start_date: "data.start_date"
          end_date: "data.end_date"
        to: quote_check

  quote_check:
    call: [read_quote]
    on:
      read_quote.ok:
        - when: "result.status == 'Approved' && default(subscription.contract, '') != ''"
          to: contract_check
        - when: "result.status == 'Approved'"
          to: accounts
        - to: quote_hold
      read_quote.failed: {to: quote_hold}
      read_quote.dead: {to: quote_hold}

  quote_hold:
    hold:
      cause: "'Quote not approved'"
      reason: "'quote ' + subscription.quote_id + ' is missing or not approved any more'"
      missing: "['approval of ' + subscription.quote_id]"
      owner: deal-desk
      choices:
        Check again: {retry: true}
        Cancel the subscription: {command: subscription.cancel, ask: reason}
    on:
      retry: {to: quote_check}
    after:
      1d: {to: quote_check}

  contract_check:
    call: [ask_contract]
    on:
      ask_contract.ok: {}                                    # its answer is a message of its own
      ask_contract.failed: {set: {objection: "'it is not known'"}, to: contract_hold}
      contract.answered:
        - {when: "data.objection != ''", set: {objection: "data.objection"}, to: contract_hold}
        - {to: accounts}
    after:
      10m: {set: {objection: "'it does not answer'"}, to: contract_hold}

  contract_hold:
    hold:
      cause: "'Not covered by its contract'"
      reason: "'contract ' + subscription.contract + ' does not cover ' + entity.key + ': ' + subscription.objection"
      owner: deal-desk
      fix: {contract: Number of the contract}
      choices:
        Save and check again: {retry: true}
        Cancel the subscription: {command: subscription.cancel, ask: reason}
    on:
      retry: {to: contract_check}
    after:
      1d: {to: contract_check}

  # The systems are asked side by side. What one of them refuses, or what takes too long, is undone in all of them.
  accounts:
    call: [open_billing_account, sync_customer]
    on:
      settled:
        - when: "default(subscription.billing_account, '') != '' && default(subscription.customer_id, '') != ''"
          to: booking
      open_billing_account.failed:
        {set: {reason: "'billing: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
      sync_customer.failed: {set: {reason: "'ERP: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
    after:
      4h: {set: {reason: "'the accounts were not opened in time'"}, undo: "subscription.reason", to: unwinding}

  booking:
    call: [create_billing_subscription, open_invoice_profile]
    on:
      settled:
        - when: "default(subscription.billing_order, '') != '' && default(subscription.profile_id, '') != ''"
          to: verifying
      create_billing_subscription.failed:
        {set: {reason: "'billing: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
      open_invoice_profile.failed:
        {set: {reason: "'ERP: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
    after:
      4h: {set: {reason: "'it was not booked in time'"}, undo: "subscription.reason", to: unwinding}

  # Whatever the systems have answered so far: nothing is activated on a customer or a profile that the ERP does not hold as valid now.
  verifying:
    call: [verify_customer]
    on:
      verify_customer.ok:
        - when: "result.active"
          to: verifying_profile
        - to: invoice_hold
      verify_customer.failed: {to: invoice_hold}
      verify_customer.dead: {to: invoice_hold}

  verifying_profile:
    call: [verify_profile]
    on:
      verify_profile.ok:
        - when: "result.active && result.customer_id == subscription.customer_id"
          to: entitling
        - to: invoice_hold
      verify_profile.failed: {to: invoice_hold}
      verify_profile.dead: {to: invoice_hold}

  invoice_hold:
    hold:
      cause: "'Customer without an invoice profile'"
      reason: "'the ERP has no valid customer ' + subscription.account_id + ' with an invoice profile for ' + entity.key"
      missing: "['ERP customer ' + subscription.account_id, 'invoice profile ' + entity.key]"
      owner: finance-systems
      choices:
        Check again: {retry: true}
        Cancel the subscription: {command: subscription.cancel, ask: reason}
    on:
      retry: {to: verifying}
    after:
      1d: {to: verifying}

  entitling:
    call: [grant_entitlement, set_treatment, set_forecast]
    on:
      settled:
        - when: >-
            default(subscription.entitlement_id, '') != '' && default(subscription.treatment_id, '') != ''
            && default(subscription.forecast_id, '') != ''
          to: activated
      grant_entitlement.failed:
        {set: {reason: "'entitlement: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
      set_treatment.failed: {set: {reason: "'revenue: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
      set_forecast.failed: {set: {reason: "'forecast: ' + error.detail"}, undo: "subscription.reason", to: unwinding}
    after:
      4h: {set: {reason: "'it was not entitled in time'"}, undo: "subscription.reason", to: unwinding}

  unwinding:
    on:
      compensated:
        set:
          billing_account: "null"
          billing_order: "null"
          customer_id: "null"
          profile_id: "null"
          entitlement_id: "null"
          treatment_id: "null"
          forecast_id: "null"
        to: activation_hold

  activation_hold:
    hold:
      cause: "'Activation undone'"
      reason: "'the activation of ' + entity.key + ' was undone: ' + subscription.reason"
      owner: subscription-operations
      choices:
        Activate again: {retry: true}
        Cancel the subscription: {command: subscription.cancel, ask: reason}
    on:
      retry: {to: quote_check}

  # From here on nothing of the activation is undone any more: it ends as every subscription does.
  activated:
    commit: true
    set: {reason: "null"}
    call: [report_activated, welcome]
    on:
      settled: {to: active}

  active:
    waits_for: [subscription.suspend, subscription.cancel, subscription.renewed, amendment.requested]
    at:
      - {time: "subscription.end_date", set: {reason: "'lapsed'"}, to: ending}
    on:
      subscription.suspend: {set: {reason: "default(data.reason, '')"}, to: suspending}
      subscription.resume: {set: {reason: "null"}}
      subscription.cancel:
        - when: "default(data.date, '') > now"
          set: {reason: "default(data.reason, 'cancelled')", cancel_date: "data.date"}
          to: notice
        - {set: {reason: "default(data.reason, 'cancelled')"}, to: ending}
      subscription.renewed:
        set: {end_date: "data.end_date", lines: "data.lines", amount: "dec(data.amount)"}
        to: renewing
      amendment.requested: {set: {amendment: "data.amendment"}, to: amending}

  # It has been given notice and lives until then. A renewal takes the notice back.
  notice:
    at:
      - {time: "subscription.cancel_date", to: ending}
    on:
      subscription.cancel:
        - when: "default(data.date, '') > now"
          set: {reason: "default(data.reason, 'cancelled')", cancel_date: "data.date"}
          to: notice
        - {set: {reason: "default(data.reason, 'cancelled')"}, to: ending}
      subscription.renewed:
        set: {end_date: "data.end_date", lines: "data.lines", amount: "dec(data.amount)", cancel_date: "null", reason: "null"}
        to: renewing
      amendment.requested: {set: {asking: "data.amendment"}, call: [refuse_turn]}

  suspending:
    call: [suspend_billing, suspend_entitlement]
    on:
      settled:
        - when: "subscription.billing_status == 'Suspended' && subscription.entitlement_status == 'suspended'"
          to: suspended

  suspended:
    on:
      subscription.resume: {set: {reason: "null"}, to: resuming}
      subscription.suspend: {set: {reason: "default(data.reason, '')"}}
      subscription.cancel: {set: {reason: "default(data.reason, 'cancelled')"}, to: ending}
    after:
      60d: {set: {reason: "'suspended for 60 days'"}, to: ending}

  resuming:
    call: [resume_billing, resume_entitlement]
    on:
      settled:
        - when: "subscription.billing_status == 'Active' && subscription.entitlement_status == 'active'"
          to: active

  renewing:
    call: [read_billing, resume_entitlement, renew_treatment, renew_forecast]
    on:
      read_billing.ok: {call: [renew_billing]}
      settled:
        - when: >-
            subscription.billing_end == subscription.end_date && subscription.entitlement_end == subscription.end_date
            && subscription.treatment_end == subscription.end_date && subscription.forecast_date == subscription.end_date
          to: active

  # One amendment at a time: it has the turn until it says that it is through, and the next one waits here.
  amending:
    waits_for: [amendment.finished]
    call: [grant_turn]
    on:
      amendment.finished:
        - when: "data.amendment == subscription.amendment && data.outcome == 'applied'"
          set: {lines: "data.lines", amount: "dec(data.amount)", level: "data.level", amendment: "null"}
          to: active
        - when: "data.amendment == subscription.amendment"
          set: {amendment: "null"}
          to: active
    after:
      2d: {call: [escalate_late]}

  ending:
    call: [end_billing, end_entitlement, end_treatment, end_forecast, end_invoice_profile, report_ended]
    on:
      settled:
        - when: >-
            subscription.billing_status == 'Cancelled' && subscription.entitlement_status == 'ended'
            && !subscription.forecast_open && subscription.reason == 'lapsed'
          to: lapsed
        - when: >-
            subscription.billing_status == 'Cancelled' && subscription.entitlement_status == 'ended'
            && !subscription.forecast_open
          to: cancelled
      amendment.requested: {set: {asking: "data.amendment"}, call: [refuse_turn]}
      subscription.suspend: {}
      subscription.resume: {}
      subscription.cancel: {}

  withdrawing:
    on:
      compensated: {to: cancelled}

  lapsed: {end: completed}

  cancelled: {end: cancelled}

anywhere:
  subscription.cancel:
    except: [activated, active, notice, suspending, suspended, resuming, renewing, amending, ending, unwinding, withdrawing]
    set: {reason: "default(data.reason, 'cancelled')"}
    undo: "subscription.reason"
    to: withdrawing

milestones:
  active: {reached_in: [active], within: 8h, escalate: [escalate_late]}
goal: active
