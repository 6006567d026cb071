# The cases begin on 24 November 2025 at 16:00 UTC.
process: account
from: employee/W1

data:
  account.seen: {account: {id: a1, user_name: ada, active: true, addresses: [], profile: {name: Ada Lind}}}
  account.claim:
    spans: [{from: "2020-01-01T00:00:00Z"}]
    barred: false
    by_person: false
    may_enable: false
    found: {id: a1, user_name: ada, active: true, addresses: [], profile: {name: Ada Lind}}

answers:
  set_active: {active: false, gone: false}
  read: {account: {id: a1, user_name: ada, active: true, addresses: [], profile: {}}}

cases:
  - name: a new account is switched on at the first moment, and off at the end
    steps:
      - when: account.claim
        data: {spans: [{from: "2025-11-25T16:00:00Z", until: "2025-12-05T16:00:00Z"}], may_enable: true, found: {id: a1, user_name: ada, active: false, addresses: [], profile: {}}}
        then: {state: switched_off, calls: []}
      - {wait: 1d, then: {calls: {set_active: {id: a1, active: true}}}}
      - {when: set_active.ok, result: {active: true, gone: false}, then: {state: switched_on}}
      - {wait: 10d, then: {calls: {read: {}, set_active: {active: false}}}}
      - {when: set_active.ok, then: {state: switched_off}}

  - name: an end that comes without notice passes the brake first
    steps:
      - when: account.claim
      - {when: account.claim, data: {spans: []}, then: {calls: [note_departure]}}
      - {wait: 3s, then: {calls: [ask_brake]}}
      - {when: ask_brake.ok, then: {calls: {set_active: {active: false}}}}

  - name: the brake holds until a person decides, or HR is corrected
    steps:
      - when: account.claim
      - {when: account.claim, data: {spans: []}}
      - wait: 3s
      - {when: ask_brake.failed, then: {state: braked, calls: []}}
      - {when: account.claim, then: {state: switched_on, exceptions: []}}
      - {when: account.claim, data: {spans: []}}
      - wait: 3s
      - when: ask_brake.failed
      - {decide: End the access, then: {calls: {set_active: {active: false}}}}

  - name: a person's decision needs no brake
    steps:
      - when: account.claim
      - {when: account.claim, data: {spans: [], barred: true, by_person: true}, then: {calls: {set_active: {active: false}}}}

  - name: a contractor who becomes an employee has no gap
    steps:
      - {when: account.claim, from: employee/C9, data: {spans: [{from: "2020-01-01T00:00:00Z", until: "2025-12-31T00:00:00Z"}]}}
      - {when: account.claim, data: {spans: [{from: "2025-12-31T00:00:00Z"}], shares_with: [employee/C9]}, then: {fields: {ends_at: null}}}
      - {wait: 60d, then: {fields: {set_to: true, switching: false}}}

  - name: another employee cannot take it
    steps:
      - when: account.claim
      - {when: account.claim, from: employee/W2, then: {verdict: rejected}}

  - name: a leaver whom somebody has switched on again is a question
    steps:
      - {when: account.claim, data: {spans: [], found: {id: a1, user_name: ada, active: false, addresses: [], profile: {}}}, then: {state: switched_off}}
      - when: account.seen
      - {run: true, then: {state: differing, exceptions: [{summary: HR gives them no access}]}}
      - {decide: Leave it for 30 days, data: {reason: Handing over}, then: {state: switched_on}}
      - wait: 30d
      - {run: true, then: {state: differing}}
      - {decide: Switch it off, then: {calls: {set_active: {active: false}}}}

  - name: an account that was off before is not switched on unasked
    steps:
      - {when: account.claim, data: {found: {id: a1, user_name: ada, active: false, addresses: [], profile: {}}}, then: {calls: [read]}}
      - {when: read.ok, result: {account: {id: a1, user_name: ada, active: false, addresses: [], profile: {}}}, then: {state: differing}}
      - {decide: Switch it on, then: {calls: {set_active: {active: true}}}}

  - name: an account without an owner is listed, and left as it is
    steps:
      - {when: account.seen, then: {state: unlinked}}
      - {wait: 1h, then: {state: without_owner, calls: []}}
      - {decide: It needs no owner, data: {reason: The printer}, then: {state: ownerless}}
      - {when: account.seen, then: {state: ownerless}}

  - name: a directory that does not answer is a question after a quarter of an hour
    steps:
      - when: account.claim
      - {when: account.claim, data: {spans: [], barred: true, by_person: true}}
      - {wait: 15m, then: {state: not_switched}}
      - {when: set_active.ok, then: {state: switched_off, exceptions: []}}

  - name: the deleted account of an employee is a question
    steps:
      - when: account.claim
      - wait: 2d
      - {when: read.ok, result: {account: null}, then: {state: missing}}
      - {decide: Create a new one, then: {state: deleted, calls: {tell_lost: {to: employee/W1}}}}

  - name: a person who gives it to another id ends the access by the old one
    steps:
      - when: account.claim
      - {when: account.claim, from: employee/W2, data: {chosen: true}}
      - {when: account.claim, from: employee/W2, data: {spans: []}, then: {fields: {wanted: false}}}
