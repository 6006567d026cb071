# A contract amendment: billing schedule, revenue treatment, support entitlement and renewal forecast change together, or not at all.
#
# It waits for its date, then for its turn: a subscription lets one amendment at a time have it. It reads what each system holds,
# changes all of them side by side, and if one refuses, puts back in the others exactly what it had read.

process: amendment
version: 6
title: Contract amendment
owner: {team: subscription-operations, escalate: "#subscriptions"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
initial: received
amount: {field: amount, currency: currency}
outside_close: part of their subscription
fields:
  quote_id: {type: text, search: true}
  subscription_id: {type: text, search: true}
  effective_date: text
  lines: list                  # {product, quantity, price}
  amount: number
  level: text
  # Told by the subscription with the turn.
  billing_account: text
  account_id: text
  currency: text
  start_date: text
  end_date: text
  # What the systems held before.
  former_billing: map
  former_treatment: map
  former_entitlement: map
  former_forecast: map
  # What has been changed.
  billing_changed: bool
  treatment_changed: bool
  entitlement_changed: bool
  forecast_changed: bool
  reason: text

messages:
  amendment.signed: {is: event, starts: true, business_key: "data.quote_id", out_of_turn: ignore}
  amendment.granted: {is: event, out_of_turn: defer}
  amendment.refused: {is: event, out_of_turn: defer}
  amendment.withdraw: {is: command, data: {reason?: text}, out_of_turn: reject}

effects:
  ask_turn:
    send: {to: {process: subscription, key: "amendment.subscription_id"}, event: amendment.requested}
    with: {amendment: "entity.key"}
  read_billing:
    call: billing.get_subscription
    with: {subscription: "amendment.subscription_id"}
    keep: {former_billing: "result"}
  read_treatment:
    call: revenue.read_treatment
    with: {contract: "amendment.subscription_id"}
    keep: {former_treatment: "result"}
  read_entitlement:
    call: success.read_entitlement
    with: {subscription: "amendment.subscription_id"}
    keep: {former_entitlement: "result"}
  read_forecast:
    call: success.read_forecast
    with: {subscription: "amendment.subscription_id"}
    keep: {former_forecast: "result"}
  change_billing:
    call: billing.update_subscription
    with:
      account: "amendment.billing_account"
      subscription: "amendment.subscription_id"
      date: "amendment.effective_date"
      replaces: "amendment.former_billing.plans"
      lines: "amendment.lines"
      amount: "amendment.amount"
    keep: {billing_changed: "true"}
    undo: restore_billing
  restore_billing:
    call: billing.update_subscription
    with:
      account: "amendment.billing_account"
      subscription: "amendment.subscription_id"
      date: "amendment.effective_date"
      replaces: "step.result.plans"
      lines: "amendment.former_billing.lines"
      amount: "amendment.former_billing.amount"
    failure: exception
  change_treatment:
    call: revenue.set_treatment
    with:
      contract: "amendment.subscription_id"
      method: "amendment.former_treatment.method"
      amount: "amendment.amount"
      start_date: "amendment.start_date"
      end_date: "amendment.end_date"
      lines:
        each: amendment.lines
        as: line
        map: {product: "line.product", amount: "line_amount(line.quantity, line.price, amendment.currency)"}
    keep: {treatment_changed: "true"}
    undo: restore_treatment
  restore_treatment:
    call: revenue.set_treatment
    with:
      contract: "amendment.subscription_id"
      method: "amendment.former_treatment.method"
      amount: "amendment.former_treatment.amount"
      start_date: "amendment.former_treatment.start_date"
      end_date: "amendment.former_treatment.end_date"
      lines: "amendment.former_treatment.lines"
    failure: exception
  change_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "amendment.subscription_id"
      account_id: "amendment.account_id"
      level: "amendment.level"
      status: "amendment.former_entitlement.status"
      start_date: "amendment.start_date"
      end_date: "amendment.end_date"
    keep: {entitlement_changed: "true"}
    undo: restore_entitlement
  restore_entitlement:
    call: success.upsert_entitlement
    with:
      subscription: "amendment.subscription_id"
      account_id: "amendment.former_entitlement.account"
      level: "amendment.former_entitlement.level"
      status: "amendment.former_entitlement.status"
      start_date: "amendment.former_entitlement.start_date"
      end_date: "amendment.former_entitlement.end_date"
    failure: exception
  change_forecast:
    call: success.upsert_forecast
    with:
      subscription: "amendment.subscription_id"
      account_id: "amendment.account_id"
      amount: "amendment.amount"
      currency: "amendment.currency"
      renewal_date: "amendment.end_date"
    keep: {forecast_changed: "true"}
    undo: restore_forecast
  restore_forecast:
    call: success.upsert_forecast
    with:
      subscription: "amendment.subscription_id"
      account_id: "amendment.former_forecast.account"
      amount: "amendment.former_forecast.amount"
      currency: "amendment.former_forecast.currency"
      renewal_date: "amendment.former_forecast.renewal_date"
    failure: exception
  finish_applied:
    send: {to: {process: subscription, key: "amendment.subscription_id"}, event: amendment.finished}
    with:
      amendment: "entity.key"
      outcome: "'applied'"
      lines: "amendment.lines"
      amount: "amendment.amount"
      level: "amendment.level"
    failure: exception
  finish_undone:
    send: {to: {process: subscription, key: "amendment.subscription_id"}, event: amendment.finished}
    with: {amendment: "entity.key", outcome: "'undone'"}
    failure: exception
  report_applied:
    call: cpq.update_quote
    with: {quote_id: "amendment.quote_id", status: "'Activated'", subscription: "amendment.subscription_id", reason: "''"}
    failure: exception
  report_failed:
    call: cpq.update_quote
    with: {quote_id: "amendment.quote_id", status: "'Rejected'", subscription: "amendment.subscription_id", reason: "amendment.reason"}
    failure: exception
  escalate_late:
    call: notify.send
    with:
      to: "'#subscriptions'"
      subject: "'Amendment ' + entity.key + ' is late'"
      text: "'Amendment ' + entity.key + ' is still in state ' + entity.status + '.'"
    failure: ignore

states:
  received:
    on:
      amendment.signed:
        set:
          quote_id: "data.quote_id"
          subscription_id: "data.subscription_id"
          effective_date: "data.effective_date"
          lines: "data.lines"
          amount: "dec(data.amount)"
          level: "data.level"
        to: scheduled

  scheduled:
    always:
      - {when: "amendment.effective_date <= now", to: queueing}
    at:
      - {time: "amendment.effective_date", to: queueing}
    on:
      amendment.withdraw: {set: {reason: "default(data.reason, 'withdrawn')"}, to: withdrawn}

  queueing:
    call: [ask_turn]
    on:
      ask_turn.ok:
        - when: "result.verdict in ['applied', 'deferred']"
          to: waiting
        - {set: {reason: "'subscription ' + amendment.subscription_id + ' has ended'"}, to: rejecting}
      ask_turn.failed: {set: {reason: "error.detail"}, to: rejecting}
      ask_turn.dead: {set: {reason: "error.detail"}, to: rejecting}

  waiting:
    waits_for: [amendment.granted, amendment.refused]
    on:
      amendment.granted:
        set:
          billing_account: "data.billing_account"
          account_id: "data.account_id"
          currency: "data.currency"
          start_date: "data.start_date"
          end_date: "data.end_date"
          former_billing: "null"
          former_treatment: "null"
          former_entitlement: "null"
          former_forecast: "null"
        to: reading
      amendment.refused: {set: {reason: "data.reason"}, to: rejecting}
    after:
      3d: {call: [escalate_late]}

  reading:
    call: [read_billing, read_treatment, read_entitlement, read_forecast]
    on:
      settled:
        - when: >-
            amendment.former_billing != null && amendment.former_treatment != null
            && amendment.former_entitlement != null && amendment.former_forecast != null
          to: applying
        - to: unreadable_hold
      read_billing.failed: {to: unreadable_hold}
      read_billing.dead: {to: unreadable_hold}
      read_treatment.failed: {to: unreadable_hold}
      read_treatment.dead: {to: unreadable_hold}
      read_entitlement.failed: {to: unreadable_hold}
      read_entitlement.dead: {to: unreadable_hold}
      read_forecast.failed: {to: unreadable_hold}
      read_forecast.dead: {to: unreadable_hold}

  # Nothing is changed that could not be put back.
  unreadable_hold:
    hold:
      cause: "'Subscription cannot be read'"
      reason: "'what the systems hold of ' + amendment.subscription_id + ' cannot be read, so it could not be put back'"
      owner: subscription-operations
      choices:
        Read again: {retry: true}
    on:
      retry: {to: reading}
    after:
      1d: {to: reading}

  applying:
    set: {billing_changed: "false", treatment_changed: "false", entitlement_changed: "false", forecast_changed: "false"}
    call: [change_billing, change_treatment, change_entitlement, change_forecast]
    on:
      settled:
        - when: >-
            amendment.billing_changed && amendment.treatment_changed && amendment.entitlement_changed
            && amendment.forecast_changed
          to: confirming
      change_billing.failed: {set: {reason: "'billing: ' + error.detail"}, undo: "amendment.reason", to: undoing}
      change_treatment.failed: {set: {reason: "'revenue: ' + error.detail"}, undo: "amendment.reason", to: undoing}
      change_entitlement.failed: {set: {reason: "'entitlement: ' + error.detail"}, undo: "amendment.reason", to: undoing}
      change_forecast.failed: {set: {reason: "'forecast: ' + error.detail"}, undo: "amendment.reason", to: undoing}
    after:
      4h: {set: {reason: "'not all systems took it in time'"}, undo: "amendment.reason", to: undoing}

  undoing:
    on:
      compensated: {to: giving_back}

  # Whoever waits behind it goes on; it may come again when a person has seen to it.
  giving_back:
    call: [finish_undone]
    on:
      finish_undone.ok: {to: undone_hold}

  undone_hold:
    hold:
      cause: "'Amendment undone'"
      reason: "'amendment ' + entity.key + ' was undone: ' + amendment.reason"
      owner: subscription-operations
      choices:
        Apply again: {retry: true}
        Withdraw it: {command: amendment.withdraw, ask: reason}
    on:
      retry: {to: queueing}
      amendment.withdraw: {set: {reason: "default(data.reason, 'withdrawn')"}, to: rejecting}
    after:
      30d: {to: rejecting}

  confirming:
    call: [finish_applied, report_applied]
    on:
      settled: {to: applied}

  applied: {end: completed}

  rejecting:
    call: [report_failed]
    on:
      settled: {to: rejected}

  rejected: {end: failed}

  withdrawn: {end: cancelled}
