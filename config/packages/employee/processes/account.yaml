# An account of the directory, under its id. It is switched on while one of its employees has access, and off otherwise.
#
# It has their times, so it needs nothing else to end the access: not HR, payroll or the desk, and no answer about a name or a profile.
# What somebody has switched in the directory is not switched back without a person.

process: account
version: 1
title: Account
owner: {team: identity, escalate: "#identity"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: new
outside_close: It moves no money.
fields:
  id: text
  user_name: {type: text, search: true}
  name: {type: text, search: true}
  active: bool                 # in the directory, as last seen
  gone: bool
  claims: [access_claim]
  wanted: bool                 # by the claims, now
  set_to: bool                 # the state that Syncline has last made or found right
  switching: bool              # the directory has not confirmed that yet
  checked: bool                # it was read in the directory just now
  ends_at: text                # its access, by the claims
  cleared_end: text            # the end that the brake, a person or a week's notice has let through
  left_until: text             # a person has left it as it is in the directory
  is_service: bool             # by the hook
  no_owner: text               # a person's reason why it needs none
  trouble: text

personal:
  of: "default(account.claims, []).map(one, one.employee)"
  fields: [name, user_name]
  also: [trouble]
  erase_in: [switched_off, ownerless, deleted]
  reusable: true

messages:
  account.seen: {is: event, starts: true, data: {account: directory_account}}
  # Refused if it is another's, unless a person has `chosen` it, which takes it from the other. `found` is the account as the employee has
  # just read it, and `may_enable` says that it is off for no reason but that they are new. With `by_person`, no brake applies.
  account.claim:
    is: command
    starts: true
    data: {spans: [access_span], barred: bool, by_person: bool, shares_with?: [text], chosen?: bool, found?: directory_account, may_enable?: bool}

head:
  Name: account.name
  User name: account.user_name
  Employees: "default(account.claims, []).map(one, one.employee)"
  In the directory: "account.gone ? 'deleted' : account.active ? 'switched on' : 'switched off'"
  Access ends: "default(account.wanted, false) ? account.ends_at : null"

page:
  number: account.user_name
  party: account.name
  details:
    Needs no owner: account.no_owner
  history:
    set_active.ok: "result.gone ? system + ' no longer has the account.' : system + ' switched the account ' + (result.active ? 'on.' : 'off.')"

effects:
  set_active:
    call: directory.set_active
    with: {id: account.id, active: account.set_to}
  read: {call: directory.read_account, with: {id: account.id}, failure: exception}
  note_departure: {send: {to: {process: departures, key: "'all'"}, event: departures.noted}, failure: exception}
  ask_brake: {send: {to: {process: departures, key: "'all'"}, command: departures.pass}}
  tell_lost: {send: {to: {entity: item.employee}, event: employee.account_lost}, each: account.claims, failure: exception}

states:
  new:
    set: {claims: [], switching: false, checked: false, gone: false, cleared_end: null, left_until: null, no_owner: null, is_service: false}
    waits_for: [account.seen, account.claim]

  planning:
    set:
      wanted: "has_access(join_claims(account.claims), now)"
      ends_at: "find_end(join_claims(account.claims), now)"
      left_until: "account.left_until != null && timestamp(account.left_until) > now && account.active != account.set_to ? account.left_until : null"
    always:
      - {when: account.gone, to: lost}
      - {when: "size(account.claims) == 0 && !account.switching", to: unclaimed}
      - {when: "account.wanted && !account.set_to", set: {set_to: true, switching: true, cleared_end: null}, call: [set_active], to: planning}
      - when: >-
          account.set_to && account.ends_at != null && timestamp(account.ends_at) < now + duration('7d')
          && (account.cleared_end == null || timestamp(account.cleared_end) > timestamp(account.ends_at))
        call: [note_departure]
        to: counting
      - {when: "!account.wanted && account.set_to", set: {set_to: false, switching: true}, call: [set_active], to: planning}
      - {when: account.switching, set: {cleared_end: account.ends_at}, to: switching}
      - {when: "account.active != account.set_to && account.left_until == null && !account.checked", set: {cleared_end: account.ends_at}, to: reading}
      - {when: "account.active != account.set_to && account.left_until == null", set: {checked: false}, to: differing}
      - {when: account.active, set: {cleared_end: account.ends_at, checked: false}, to: switched_on}
      - {set: {cleared_end: account.ends_at, checked: false}, to: switched_off}

  # The other departures of the same report are counted meanwhile.
  counting:
    after:
      3s: {to: passing}

  passing:
    call: [ask_brake]
    on:
      ask_brake.ok: {set: {cleared_end: account.ends_at}, to: planning}
      ask_brake.failed: {to: braked}

  braked:
    hold:
      cause: "'Many departures at once'"
      reason: >-
        account.name + ' keeps their access, although HR has ended it, because more than ' + string(departures_max())
        + ' people would lose theirs at once. If HR is corrected, this goes away'
      owner: people-operations
      choices:
        End the access: {retry: true}
    on:
      retry: {set: {cleared_end: account.ends_at}, to: planning}

  switching:
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]
    after:
      15m: {set: {trouble: "'the directory has not answered for a quarter of an hour'"}, to: not_switched}

  not_switched:
    hold:
      cause: "account.set_to ? 'Account not switched on' : 'Account not switched off'"
      reason: "'the account ' + account.user_name + ' is not switched ' + (account.set_to ? 'on' : 'off') + ': ' + account.trouble"
      choices:
        Try again: {retry: true}
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]
    on:
      retry: {call: [set_active], to: switching}

  # A list may be older than the last switching.
  reading:
    call: [read]
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]
    on:
      read.ok: {set: {gone: "!has(result.account)", active: "default(result.account.active, false)", checked: true}, to: planning}

  differing:
    hold:
      cause: "account.active ? 'Access without employment' : 'Employee without access'"
      reason: >-
        'the account ' + account.user_name + ' of ' + account.name
        + (account.active ? ' is switched on in the directory, and HR gives them no access' : ' is switched off in the directory, and HR has them as employed')
      choices:
        Switch it off: {when: account.active, retry: true}
        Switch it on: {when: "!account.active", retry: true}
        Leave it for 30 days: {to: left_as_it_is, ask: reason}
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]
    on:
      retry: {set: {switching: true}, call: [set_active], to: planning}

  left_as_it_is:
    always:
      - {set: {left_until: "now + duration('30d')"}, to: planning}

  # The daily list comes back here. An account that it lacks is read.
  switched_on:
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]
    after:
      2d: {to: reading}

  switched_off:
    waits_for: [account.claim, account.seen]
    at: [{time: "find_next_change(join_claims(account.claims), now)", to: planning}]

  unclaimed:
    always:
      - {when: "!account.active || account.is_service || account.no_owner != null", to: ownerless}
      - {when: "timestamp(entity.began_at) + link_within() > now", to: unlinked}
      - to: without_owner

  unlinked:
    at: [{time: "timestamp(entity.began_at) + link_within()", to: planning}]

  without_owner:
    hold:
      cause: "'Account without an owner'"
      reason: "'the account ' + account.user_name + ' is switched on, and belongs to nobody whom HR knows'"
      choices:
        Switch it off: {retry: true}
        It needs no owner: {to: needs_no_owner, ask: reason}
    on:
      retry: {set: {set_to: false, switching: true}, call: [set_active], to: planning}
    after:
      2d: {to: reading}

  needs_no_owner:
    always:
      - {set: {no_owner: "'A person has said so.'"}, to: planning}

  ownerless: {waits_for: [account.claim, account.seen]}

  lost:
    always:
      - {when: "size(list_open_spans(join_claims(account.claims), now)) > 0", to: missing}
      - to: releasing

  missing:
    hold:
      cause: "'Account deleted'"
      reason: "'the account ' + account.user_name + ' of ' + account.name + ' was deleted in the directory, and HR has them as employed'"
      choices:
        Create a new one: {to: releasing}

  releasing:
    call: [tell_lost]
    always:
      - {set: {claims: []}, to: deleted}

  deleted: {waits_for: [account.seen, account.claim]}

anywhere:
  account.seen:
    - when: "entity.status in ['switching', 'not_switched', 'reading', 'counting', 'passing', 'braked']"
      set: {user_name: data.account.user_name}
    - set:
        id: data.account.id
        user_name: data.account.user_name
        name: "default(data.account.profile.name, data.account.user_name)"
        active: data.account.active
        set_to: "size(account.claims) == 0 ? data.account.active : account.set_to"
        gone: false
        is_service: is_service_account(data.account)
      to: planning
  account.claim:
    - {when: "account.gone && entity.status == 'deleted' && !has(data.found)"}
    - when: "may_claim(account.claims, message.sender, data, now)"
      set:
        gone: "account.gone && !has(data.found)"
        id?: data.found.id
        user_name?: data.found.user_name
        name: "coalesce(data.found.profile.name, data.found.user_name, account.name, null)"
        active: "size(account.claims) == 0 ? data.found.active : account.active"
        set_to: >-
          data.barred ? true : size(account.claims) > 0 ? account.set_to
          : data.found.active || !default(data.may_enable, false) && has_access(data.spans, now)
        claims: >-
          account.claims.filter(one, one.employee != message.sender && !default(data.chosen, false))
          + [{'employee': message.sender, 'spans': data.spans, 'barred': data.barred}]
        cleared_end: "data.by_person ? find_end(join_claims(account.claims), now) : account.cleared_end"
      to: planning
  # Two calls can overtake each other.
  set_active.ok:
    - {when: "!result.gone && result.active != account.set_to", set: {active: result.active, switching: true}, call: [set_active]}
    - {when: "entity.status in ['counting', 'passing', 'braked']", set: {active: result.active, switching: false}}
    - {set: {active: result.active, gone: result.gone, switching: false}, to: planning}
  set_active.failed: {set: {trouble: error.detail}, to: not_switched}

milestones:
  checked: {reached_in: [switched_on, switched_off, ownerless, deleted], counts: Accounts checked}
goal: checked
