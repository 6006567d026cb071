# A polled source: asked on a schedule, page after page, for what is new since its cursor. Part of the program; its entities are
# `poll/<source>`. What a page brings goes through the source's own gate and mapping before `ask` is told to be done, so the cursor
# moves only after all of it is journaled.
# The same process stands for a source that reads a queue: it is `idle` while the queue is read, and `stuck` if that fails for too long.

process: poll
version: 5
title: Polled source
owner: {team: integration}
class: {latency: minutes, criticality: normal}
initial: idle

fields:
  connector: text              # whom to ask
  operation: text              # what to call there, or the queue to read
  owner: text                  # the team that answers for the source
  pages_max: number            # pages of one run, at most
  cursor: any                  # where the next page begins; null at the beginning
  run: text                    # the turn of the schedule, or the moment, at which the run began
  page: number                 # pages of this run so far
  read: number                 # what they brought, and what became of it
  accepted: number
  duplicate: number
  quarantined: number
  rejected: number
  more: bool                   # there was more than a run may read: the next one goes on
  done_at: text                # when the last run ended well
  trouble: text                # what went wrong
  first_trouble: text          # `trouble` when the failures began; later ones may differ in a time or a request id
  trying: bool                 # a call is under way although the source is `failed`
  waiting: number              # messages that were in the queue when it was last counted
  position: any                # where a topic or stream must go back to; null once the broker knows it
  rewinds: number              # how often that was asked for
  pausing: bool                # to be paused when the call under way has ended

messages:
  poll.configured: {is: event, starts: true, out_of_turn: ignore}
  poll.due: {is: event, out_of_turn: ignore}           # while a run goes on, its turn is over
  poll.now: {is: command}
  poll.rewind: {is: command}                           # read again from `cursor`; from the beginning without. A topic or stream: from `position`
  poll.rewound: {is: event, out_of_turn: ignore}       # the broker knows the position
  poll.late: {is: event, out_of_turn: ignore}
  poll.stuck: {is: event, out_of_turn: ignore}         # the queue cannot be read
  poll.works: {is: event, out_of_turn: ignore}         # it is read again
  poll.tried: {is: event, out_of_turn: ignore}         # how the last attempt to read it went, before that is too long
  poll.counted: {is: event, out_of_turn: ignore}
  poll.pause: {is: command}
  poll.resume: {is: command}
  poll.retire: {is: command}                           # the source is gone for good

effects:
  ask:
    call: {connector: poll.connector, operation: poll.operation}
    with: {cursor: poll.cursor, page: poll.page}
    failure: exception

states:
  idle:
    waits_for: [poll.due, poll.now, poll.rewind, poll.pause]
    on:
      poll.due: {set: {run: data.at}, to: beginning}
      poll.now:
        - {when: "poll.pages_max > 0", set: {run: now}, to: beginning}
        - {}                       # a queue is read all the time
      poll.rewind:
        - {when: "poll.pages_max > 0", set: {cursor: "default(data.cursor, null)", run: now}, to: beginning}
        - {set: {position: "default(data.position, null)", rewinds: "default(poll.rewinds, 0) + 1"}}
      poll.pause: {to: paused}
      poll.stuck: {set: {trouble: data.trouble}, to: stuck}

  stuck:
    hold:
      reason: "'the queue ' + poll.operation + ' of ' + poll.connector + ' is not read: ' + poll.trouble"
      owner_by: poll.owner
    on:
      retry: {to: idle}
      poll.works: {set: {trouble: "''"}, to: idle}
      poll.rewind: {set: {position: "default(data.position, null)", rewinds: "default(poll.rewinds, 0) + 1"}}
      poll.pause: {to: paused}

  beginning:
    set: {pausing: false, page: 0, read: 0, accepted: 0, duplicate: 0, quarantined: 0, rejected: 0, more: false, trouble: "''"}
    always:
      - to: asking

  asking:
    call: [ask]
    on:
      ask.ok:
        set:
          cursor: result.cursor
          page: "poll.page + 1"
          read: "poll.read + result.read"
          accepted: "poll.accepted + result.accepted"
          duplicate: "poll.duplicate + result.duplicate"
          quarantined: "poll.quarantined + result.quarantined"
          rejected: "poll.rejected + result.rejected"
          more: result.more
        to: turning
      ask.failed: {set: {trouble: error.detail}, to: failing}
      ask.dead: {set: {trouble: error.detail}, to: failing}
      ask.cancelled: {to: idle}
      poll.pause: {set: {pausing: true}}
      poll.resume: {set: {pausing: false}}
      poll.late: {set: {trouble: data.trouble}, to: late}

  late:
    hold:
      reason: "'no answer from ' + poll.connector + '.' + poll.operation + ' since ' + poll.run + ': ' + poll.trouble"
      owner_by: poll.owner
    on:
      retry: {to: late}
      ask.ok:
        set:
          cursor: result.cursor
          page: "poll.page + 1"
          read: "poll.read + result.read"
          accepted: "poll.accepted + result.accepted"
          duplicate: "poll.duplicate + result.duplicate"
          quarantined: "poll.quarantined + result.quarantined"
          rejected: "poll.rejected + result.rejected"
          more: result.more
        to: turning
      ask.failed: {set: {trouble: error.detail}, to: failing}
      ask.dead: {set: {trouble: error.detail}, to: failing}
      ask.cancelled: {to: idle}
      poll.pause: {set: {pausing: true}}
      poll.resume: {set: {pausing: false}}

  turning:
    always:
      - when: poll.pausing
        to: paused
      - when: "poll.more && poll.page < poll.pages_max"
        to: asking
      - set: {done_at: now}
        to: idle

  failing:
    always:
      - when: poll.pausing
        to: paused
      - set: {first_trouble: poll.trouble, trying: false}
        to: failed

  # A scheduled run makes its first call from here, so that one exception lasts until the source works again.
  failed:
    hold:
      reason: "'polling ' + entity.key + ' failed: ' + default(poll.first_trouble, poll.trouble)"
      owner_by: poll.owner
    on:
      retry:
        - {when: "default(poll.trying, false)", to: failed}
        - {set: {run: now}, to: beginning}
      poll.due:
        when: "!default(poll.trying, false)"
        set: {trying: true, run: data.at, pausing: false, page: 0, read: 0, accepted: 0, duplicate: 0, quarantined: 0, rejected: 0, more: false}
        call: [ask]
      poll.now:
        - {when: "default(poll.trying, false)"}
        - {set: {run: now}, to: beginning}
      poll.rewind:
        when: "!default(poll.trying, false)"
        set: {cursor: "default(data.cursor, null)", run: now}
        to: beginning
      ask.ok:
        set:
          cursor: result.cursor
          page: "1"
          read: result.read
          accepted: result.accepted
          duplicate: result.duplicate
          quarantined: result.quarantined
          rejected: result.rejected
          more: result.more
          trouble: "''"
        to: turning
      ask.failed:
        - {when: poll.pausing, set: {trouble: error.detail}, to: paused}
        - {set: {trouble: error.detail, trying: false}}
      ask.dead:
        - {when: poll.pausing, set: {trouble: error.detail}, to: paused}
        - {set: {trouble: error.detail, trying: false}}
      ask.cancelled: {to: idle}
      poll.pause:
        - {when: "default(poll.trying, false)", set: {pausing: true}}
        - {to: paused}
      poll.resume: {when: "default(poll.trying, false)", set: {pausing: false}}

  paused:
    waits_for: [poll.resume, poll.rewind, poll.retire]
    on:
      poll.rewind:
        - {when: "poll.pages_max > 0", set: {cursor: "default(data.cursor, null)"}}
        - {set: {position: "default(data.position, null)", rewinds: "default(poll.rewinds, 0) + 1"}}
      poll.resume: {to: idle}
      poll.retire: {to: retired}

  retired: {end: completed}

anywhere:
  poll.tried: {set: {trouble: data.trouble}}
  poll.counted: {set: {waiting: data.waiting}}
  poll.rewound:
    - {when: "data.rewinds == poll.rewinds", set: {position: "null"}}
    - {}                           # another rewind was asked for meanwhile
  poll.configured:
    set:
      connector: data.connector
      operation: data.operation
      owner: data.owner
      pages_max: data.pages_max
      cursor: "default(poll.cursor, data.start)"
