# Procure to pay: a supplier that the sourcing tool has approved becomes a vendor of the ERP, its bank account and tax registration are
# checked, and an organisation may buy from it. Only then is it active. A change of its bank details goes the same way again, with a
# second person's word, and nothing is paid to it meanwhile.
#
# Words an expression may use: `supplier` (the fields below), `data` (what a message brings), `result` (what a system answered),
# `error` (how an effect failed), `step` (what is being undone), `steps`, `entity`, `message`, `now`.

process: supplier
version: 6
title: Procure to pay
owner: {team: procurement, escalate: "#procurement"}
class: {latency: realtime, criticality: normal, failure_tolerance: 4h}
initial: received

fields:
  name: {type: text, search: true}
  status: text                 # in the sourcing tool
  tax_id: {type: text, search: true}      # with its country in front
  country: text
  currency: text
  email: {type: text, search: true}
  insured_until: text          # its certificate of insurance
  purchasing_org: text
  # Where money goes comes from the sourcing tool alone: nobody writes it by hand.
  iban: {type: text, mask: true, by_hand: false}        # checked, or being checked for the first time
  missing: list                # what compliance still wants, and who owes it
  vendor_id: {type: text, search: true}   # the ERP's id
  duplicate_of: text           # another supplier with the same tax id
  bank_verdict: text
  tax_consultation: text       # evidence of the check
  ticket_id: {type: text, search: true}   # the open incident; `none` where none could be opened
  new_iban: {type: text, mask: true, by_hand: false}    # asked for, not yet approved
  asked_by: text               # who asked for it: the login of whoever changed it in the sourcing tool
  approved_by: text
  rejected_because: text

messages:
  supplier.approved: {is: event, starts: true, business_key: "data.number", out_of_turn: ignore}
  supplier.changed: {is: event, out_of_turn: defer}
  supplier.approve_bank_change: {is: command, data: {reason?: text}}
  supplier.reject_bank_change: {is: command, data: {reason?: text}}
  supplier.offboard: {is: command, data: {reason?: text}}
  supplier.withdraw: {is: command, data: {reason?: text}}

effects:
  # ---- what the sourcing tool says now ----
  read_supplier:
    call: sourcing.get_supplier
    with: {number: "entity.key"}
    keep:
      name: "result.name"
      status: "result.status"
      tax_id: "result.tax_id"
      country: "result.country"
      currency: "result.currency"
      email: "result.email"
      insured_until: "result.insured_until"
      purchasing_org: "result.purchasing_org"
      iban: "result.iban"
      missing: >-
        (result.tax_id == '' ? ['tax id (owed by the supplier, ' + result.email + ')'] : [])
        + (result.iban == '' ? ['bank account (owed by the supplier, ' + result.email + ')'] : [])
        + (result.insured_until == '' ? ['certificate of insurance (owed by the supplier, ' + result.email + ')'] : [])
        + (result.purchasing_org == '' ? ['purchasing organisation (owed by the buyer, ' + result.updated_by + ')'] : [])
    failure: exception
  # Of a supplier that is active nothing is taken over before it is checked.
  read_change:
    call: sourcing.get_supplier
    with: {number: "entity.key"}
    keep: {status: "result.status"}
    failure: exception

  # ---- compliance data ----
  tell_missing:
    call: chat.post
    with:
      channel: "'#procurement'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' (' + supplier.name + ') waits for: ' + join(supplier.missing, ', ')"
    failure: ignore
  remind:
    call: chat.post
    with:
      channel: "'#procurement'"
      about: "entity.key"
      text: "'Reminder: supplier ' + entity.key + ' still waits for: ' + join(supplier.missing, ', ')"
    failure: ignore
  escalate:
    call: chat.post
    with:
      channel: "'#procurement-leads'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' has waited for days: ' + join(supplier.missing, ', ')"
    failure: ignore
  open_ticket:
    call: itsm.create_incident
    with:
      correlation_id: "'supplier:' + entity.key"
      group: "'procurement'"
      title: "'Supplier ' + entity.key + ' lacks compliance data'"
      text: "supplier.name + ' waits for: ' + join(supplier.missing, ', ')"
    keep: {ticket_id: "result.id"}
    undo: cancel_ticket
  raise_ticket:
    call: itsm.update_incident
    with: {id: "supplier.ticket_id", urgency: "'1'", text: "'still missing: ' + join(supplier.missing, ', ')"}
    failure: ignore
  close_ticket:
    call: itsm.resolve_incident
    with: {id: "supplier.ticket_id", text: "'everything is there'"}
    failure: exception
  cancel_ticket:
    call: itsm.resolve_incident
    with: {id: "step.result.id", text: "'the supplier is not taken on: ' + entity.reason"}
    failure: exception

  # ---- the vendor master, checked ----
  create_vendor:
    call: erp.create_vendor
    with:
      external_id: "entity.key"
      name: "supplier.name"
      email: "supplier.email"
      tax_id: "supplier.tax_id"
      country: "supplier.country"
      currency: "supplier.currency"
    keep: {vendor_id: "result.id"}
    undo: withdraw_vendor
    failure: exception
  withdraw_vendor:
    call: erp.set_vendor_status
    with: {external_id: "step.input.external_id", status: "'withdrawn'"}
    failure: exception
  find_vendors:
    call: erp.find_vendors
    with: {tax_id: "supplier.tax_id"}
    failure: exception
  tell_duplicate:
    call: chat.post
    with:
      channel: "'#procurement'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' has the tax id of ' + supplier.duplicate_of + ': withdraw one of them'"
    failure: ignore
  check_bank:
    call: bank.validate
    with: {customer: "entity.key", holder: "supplier.name", country: "supplier.country", iban: "supplier.iban"}
    keep: {bank_verdict: "result.verdict"}
  tell_bank_problem:
    call: chat.post
    with:
      channel: "'#treasury'"
      about: "entity.key"
      text: "'The bank account of supplier ' + entity.key + ' is not accepted: ' + default(supplier.bank_verdict, 'it could not be checked')"
    failure: ignore
  check_tax:
    call: taxreg.check
    with: {country: "substring(supplier.tax_id, 0, 2)", number: "substring(supplier.tax_id, 2, size(supplier.tax_id))"}
    keep: {tax_consultation: "result.consultation"}
  tell_tax_problem:
    call: chat.post
    with:
      channel: "'#tax-desk'"
      about: "entity.key"
      text: "'The tax id ' + supplier.tax_id + ' of supplier ' + entity.key + ' is not registered'"
    failure: ignore
  assign_org:
    call: erp.assign_purchasing_org
    with: {external_id: "entity.key", vendor_id: "supplier.vendor_id", organisation: "supplier.purchasing_org"}
    undo: unassign_org
  unassign_org:
    call: erp.remove_purchasing_org
    with:
      external_id: "step.input.external_id"
      vendor_id: "step.input.vendor_id"
      organisation: "step.input.organisation"
    failure: exception
  set_bank:
    call: erp.set_vendor_bank
    with: {external_id: "entity.key", iban: "supplier.iban", holder: "supplier.name"}
  activate_vendor:
    call: erp.set_vendor_status
    with: {external_id: "entity.key", status: "'active'"}
  report_active:
    call: sourcing.report_status
    with: {number: "entity.key", vendor_id: "supplier.vendor_id", status: "'active'"}
    failure: exception
  tell_active:
    call: chat.post
    with:
      channel: "'#procurement'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' (' + supplier.name + ') is active as ' + supplier.vendor_id"
    failure: ignore
  report_refused:
    call: sourcing.report_status
    with: {number: "entity.key", vendor_id: "default(supplier.vendor_id, '')", status: "'refused'"}
    failure: exception
  tell_refused:
    call: chat.post
    with:
      channel: "'#procurement'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' is not taken on: ' + supplier.rejected_because"
    failure: ignore

  # ---- changes of an active supplier ----
  update_vendor:
    call: erp.update_vendor
    with: {external_id: "entity.key", name: "supplier.name", email: "supplier.email"}
    failure: exception
  block_payments:
    call: erp.set_payment_hold
    with: {external_id: "entity.key", hold: true}
    failure: exception
  release_payments:
    call: erp.set_payment_hold
    with: {external_id: "entity.key", hold: false}
    failure: exception
  check_new_bank:
    call: bank.validate
    with: {customer: "entity.key", holder: "supplier.name", country: "supplier.country", iban: "supplier.new_iban"}
    keep: {bank_verdict: "result.verdict"}
  ask_approval:
    call: chat.post
    with:
      channel: "'#treasury'"
      about: "entity.key"
      text: >-
        'Supplier ' + entity.key + ' is to be paid to ' + masked(supplier.new_iban) + ' instead of ' + masked(supplier.iban)
        + ', says ' + supplier.asked_by + '. The account is checked; somebody else must approve it.'
    failure: ignore
  remind_approval:
    call: chat.post
    with:
      channel: "'#treasury'"
      about: "entity.key"
      text: "'Reminder: new bank details of supplier ' + entity.key + ' wait for approval; it is not paid meanwhile'"
    failure: ignore
  apply_bank:
    call: erp.set_vendor_bank
    with: {external_id: "entity.key", iban: "supplier.new_iban", holder: "supplier.name"}
  restore_bank:
    call: sourcing.restore_bank
    with: {number: "entity.key", iban: "supplier.iban"}
    failure: exception
  tell_changed:
    call: chat.post
    with:
      channel: "'#treasury'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' is paid to ' + masked(supplier.iban) + ', approved by ' + supplier.approved_by"
    failure: ignore
  tell_rejected:
    call: chat.post
    with:
      channel: "'#treasury'"
      about: "entity.key"
      text: "'The new bank details of supplier ' + entity.key + ' are rejected (' + supplier.rejected_because + '); the old ones stand'"
    failure: ignore

  # ---- the end ----
  retire_vendor:
    call: erp.set_vendor_status
    with: {external_id: "entity.key", status: "'offboarded'"}
    failure: exception
  end_org:
    call: erp.remove_purchasing_org
    with: {external_id: "entity.key", vendor_id: "supplier.vendor_id", organisation: "supplier.purchasing_org"}
    failure: exception
  report_offboarded:
    call: sourcing.report_status
    with: {number: "entity.key", vendor_id: "supplier.vendor_id", status: "'offboarded'"}
    failure: exception
  escalate_late:
    call: chat.post
    with:
      channel: "'#procurement-leads'"
      about: "entity.key"
      text: "'Supplier ' + entity.key + ' is still in state ' + entity.status"
    failure: ignore

states:
  received:
    on:
      supplier.approved: {to: reading}

  reading:
    call: [read_supplier]
    on:
      read_supplier.ok:
        - when: "size(supplier.missing) > 0"
          to: compliance_hold
        - to: registering

  compliance_hold:
    set: {ticket_id: "''"}
    call: [tell_missing, open_ticket]
    hold:
      cause: "'Incomplete supplier'"
      reason: "'supplier ' + supplier.name + ' lacks ' + join(supplier.missing, ', ')"
      missing: "supplier.missing"
      choices:
        Read it again: {retry: true}
        Do not take it on: {command: supplier.withdraw, ask: reason}
    on:
      supplier.changed: {call: [read_supplier]}
      read_supplier.ok:
        - when: "size(supplier.missing) == 0"
          to: ticket_closing
        - call: [tell_missing]
      open_ticket.failed: {set: {ticket_id: "'none'"}}
      retry: {call: [read_supplier]}
    after:
      1d: {call: [remind]}
      2d: {call: [remind]}
      3d:
        - when: "!(supplier.ticket_id in ['', 'none'])"
          call: [escalate, raise_ticket]
        - call: [escalate]
      7d: {call: [remind]}
      14d: {call: [remind]}
      30d: {undo: "'its compliance data did not come in 30 days'", to: withdrawing}

  # The ticket may still be on its way.
  ticket_closing:
    always:
      - when: "supplier.ticket_id == 'none'"
        to: registering
      - when: "supplier.ticket_id != ''"
        call: [close_ticket]
        to: registering
    on:
      open_ticket.ok: {call: [close_ticket], to: registering}
      open_ticket.failed: {to: registering}
    after:
      1h: {to: registering}

  registering:
    call: [create_vendor]
    on:
      create_vendor.ok: {to: duplicate_check}

  # The vendor is there before it is looked for: of two that come at the same time at least one sees the other, and the younger waits.
  duplicate_check:
    call: [find_vendors]
    on:
      find_vendors.ok:
        - when: "result.vendors.filter(v, !(v.status in ['withdrawn', 'offboarded']))[0].external_id != entity.key"
          set: {duplicate_of: "result.vendors.filter(v, !(v.status in ['withdrawn', 'offboarded']))[0].external_id"}
          to: duplicate_hold
        - to: bank_check

  duplicate_hold:
    call: [tell_duplicate]
    hold:
      cause: "'Duplicate tax id'"
      reason: "'supplier ' + supplier.name + ' has the tax id ' + supplier.tax_id + ' of supplier ' + supplier.duplicate_of"
      choices:
        Check again: {retry: true}
        Do not take it on: {command: supplier.withdraw, ask: reason}
    on:
      supplier.changed: {to: correcting}
      retry: {to: duplicate_check}
    after:
      30d: {undo: "'it is there already as ' + supplier.duplicate_of", to: withdrawing}

  bank_check:
    call: [check_bank]
    on:
      check_bank.ok:
        - when: "result.verdict == 'match'"
          to: tax_check
        - to: bank_hold
      check_bank.failed: {to: bank_hold}

  bank_hold:
    call: [tell_bank_problem]
    hold:
      cause: "'Bank account not accepted'"
      reason: "'the bank account ' + masked(supplier.iban) + ' of ' + supplier.name + ' is not accepted: ' + default(supplier.bank_verdict, 'it could not be checked')"
      missing: "['bank account (owed by the supplier, ' + supplier.email + ')']"
      owner: treasury
      choices:
        Check again: {retry: true}
        Do not take it on: {command: supplier.withdraw, ask: reason}
    on:
      supplier.changed: {to: correcting}
      retry: {to: bank_check}
    after:
      30d: {undo: "'its bank account was not put right in 30 days'", to: withdrawing}

  tax_check:
    call: [check_tax]
    on:
      check_tax.ok:
        - when: "result.valid"
          to: organisation
        - to: tax_hold
      check_tax.failed: {to: tax_hold}

  tax_hold:
    call: [tell_tax_problem]
    hold:
      cause: "'Tax id not registered'"
      reason: "'the tax id ' + supplier.tax_id + ' of ' + supplier.name + ' is not registered'"
      missing: "['tax id (owed by the supplier, ' + supplier.email + ')']"
      owner: tax-desk
      choices:
        Check again: {retry: true}
        Do not take it on: {command: supplier.withdraw, ask: reason}
    on:
      supplier.changed: {to: correcting}
      retry: {to: tax_check}
    after:
      30d: {undo: "'its tax id was not put right in 30 days'", to: withdrawing}

  # What was put right is read, written and checked anew, from the beginning.
  correcting:
    call: [read_supplier]
    on:
      read_supplier.ok:
        - when: "size(supplier.missing) > 0"
          to: compliance_hold
        - to: registering

  organisation:
    call: [assign_org]
    on:
      assign_org.ok: {to: paying}
      assign_org.failed: {undo: "'no organisation can buy from it: ' + error.detail", to: withdrawing}

  paying:
    call: [set_bank]
    on:
      set_bank.ok: {to: activating}
      set_bank.failed: {undo: "'the ERP refuses its bank account: ' + error.detail", to: withdrawing}

  activating:
    call: [activate_vendor]
    on:
      activate_vendor.ok: {call: [report_active, tell_active], to: active}
      activate_vendor.failed: {undo: "'the ERP refuses to make it active: ' + error.detail", to: withdrawing}

  active:
    waits_for: [supplier.changed, supplier.offboard]
    on:
      supplier.changed: {to: review}
      supplier.offboard: {to: offboarding}

  review:
    call: [read_change]
    on:
      read_change.ok:
        - when: "result.status == 'inactive'"
          to: offboarding
        - when: "result.iban != '' && result.iban != supplier.iban"
          set: {new_iban: "result.iban", asked_by: "result.updated_by"}
          to: blocking
        - when: "result.name != supplier.name || result.email != supplier.email"
          set: {name: "result.name", email: "result.email"}
          to: updating
        - to: active

  updating:
    call: [update_vendor]
    on:
      update_vendor.ok: {to: active}

  blocking:
    call: [block_payments]
    on:
      block_payments.ok: {to: rechecking}

  rechecking:
    call: [check_new_bank]
    on:
      check_new_bank.ok:
        - when: "result.verdict == 'match'"
          to: approval
        - to: change_hold
      check_new_bank.failed: {to: change_hold}

  change_hold:
    call: [tell_bank_problem]
    hold:
      cause: "'New bank account not accepted'"
      reason: "'the new bank account ' + masked(supplier.new_iban) + ' of ' + supplier.name + ' is not accepted: ' + default(supplier.bank_verdict, 'it could not be checked')"
      missing: "['bank account (owed by ' + supplier.asked_by + ')']"
      owner: treasury
      choices:
        Check again: {retry: true}
        Reject: {command: supplier.reject_bank_change, ask: reason}
    on:
      supplier.changed: {to: rereading}
      supplier.reject_bank_change: {set: {rejected_because: "default(data.reason, 'rejected')"}, to: restoring}
      supplier.offboard: {to: offboarding}
      retry: {to: rechecking}
    after:
      14d: {set: {rejected_because: "'not put right in 14 days'"}, to: restoring}

  # Maker and checker: whoever asked for it cannot approve it, whatever they are called elsewhere (see people/).
  approval:
    call: [ask_approval]
    hold:
      cause: "'New bank account to approve'"
      reason: "'the new bank account ' + masked(supplier.new_iban) + ' of ' + supplier.name + ', asked for by ' + supplier.asked_by + ', needs approval by somebody else'"
      missing: "['approval of new bank details']"
      owner: treasury
      choices:
        Approve: {command: supplier.approve_bank_change}
        Reject: {command: supplier.reject_bank_change, ask: reason}
    on:
      supplier.approve_bank_change:
        second_person: supplier.asked_by
        set: {approved_by: "message.person"}
        to: applying
      supplier.reject_bank_change: {set: {rejected_because: "default(data.reason, 'rejected')"}, to: restoring}
      supplier.changed: {to: rereading}
      supplier.offboard: {to: offboarding}
      # What was typed over it by hand is not what was checked: the sourcing tool is asked again.
      retry: {to: rereading}
    after:
      1d: {call: [remind_approval]}
      14d: {set: {rejected_because: "'not approved in 14 days'"}, to: restoring}

  rereading:
    call: [read_change]
    on:
      read_change.ok:
        - when: "result.status == 'inactive'"
          to: offboarding
        - when: "result.iban == '' || result.iban == supplier.iban"
          set: {rejected_because: "'taken back'"}
          to: releasing
        - set: {new_iban: "result.iban", asked_by: "result.updated_by"}
          to: rechecking

  applying:
    call: [apply_bank]
    on:
      apply_bank.ok: {set: {iban: "supplier.new_iban"}, call: [tell_changed], to: releasing}
      apply_bank.failed: {set: {rejected_because: "'the ERP refuses them: ' + error.detail"}, to: restoring}

  restoring:
    call: [restore_bank, tell_rejected]
    on:
      restore_bank.ok: {to: releasing}

  releasing:
    set: {new_iban: "''"}
    call: [release_payments]
    on:
      release_payments.ok: {to: active}

  offboarding:
    call: [block_payments]
    on:
      block_payments.ok: {to: retiring}

  retiring:
    call: [retire_vendor]
    on:
      retire_vendor.ok: {to: unassigning}

  unassigning:
    call: [end_org]
    on:
      end_org.ok: {to: reporting}

  reporting:
    call: [report_offboarded]
    on:
      report_offboarded.ok: {to: offboarded}

  offboarded: {end: completed}

  withdrawing:
    set: {rejected_because: "entity.reason"}
    on:
      compensated: {to: refusing}

  refusing:
    call: [report_refused, tell_refused]
    on:
      report_refused.ok: {to: refused}

  refused: {end: cancelled}

anywhere:
  supplier.withdraw:
    except: [active, review, updating, blocking, rechecking, change_hold, approval, rereading, applying, restoring, releasing, offboarding, retiring, unassigning, reporting, withdrawing, refusing]
    undo: "default(data.reason, 'withdrawn by procurement')"
    to: withdrawing

milestones:
  active: {reached_in: [active], within: 10d, escalate: [escalate_late]}
goal: active
