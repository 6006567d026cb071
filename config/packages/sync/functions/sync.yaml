# Rules that all systems of a sync share.

functions:
  # Text without blanks around it; null if nothing is left, or if it is no text. Odoo writes `false` for "empty".
  to_text:
    takes: {value: any}
    returns?: text
    is: "type(value) == string && value.trim() != '' ? value.trim() : null"
    examples:
      - {value: " Hamburg ", is: Hamburg}
      - {value: " ", is: null}
      - {value: false, is: null}

  is_changed:
    takes: {input: sync_change, members: [text]}
    returns: bool
    is: "!has(input.changed) || members.exists(member, member in input.changed)"
    examples:
      - {input: {}, members: [name], is: true}
      - {input: {changed: [email]}, members: [name, email], is: true}
      - {input: {changed: [email]}, members: [name], is: false}

  has_edits:
    takes: {input: sync_change}
    returns: bool
    is: "!has(input.changed) || input.changed.exists(member, member != 'archived')"
    examples:
      - {input: {changed: [archived]}, is: false}
      - {input: {changed: [archived, name]}, is: true}

  # The fields to write. `members` has the member of the input for each field of the system, and `empty` is the value that clears one.
  # A new record gets only fields that have a value.
  changed_fields:
    takes: {input: map, members: map, empty: any}
    returns: map
    is: >-
      members.transformMap(field, member, is_changed(input, [member]) && (has(input.id) || default(input[member], '') != ''),
        default(input[member], '') == '' ? empty : input[member])
    examples:
      - {input: {name: Acme}, members: {Name: name, Mail: email}, empty: false, is: {Name: Acme}}
      - {input: {id: "7", changed: [email], name: Acme}, members: {Name: name, Mail: email}, empty: false, is: {Mail: false}}

  # The same for the system's fields that a user's hook fills from the extra fields.
  extra_values:
    takes: {input: {id?: text, changed?: [text], values?: map}, empty: any}
    returns: map
    is: >-
      default(input.values, {}).transformMap(field, value, is_changed(input, ['values']) && (has(input.id) || value != null),
        value == null ? empty : value)
    examples:
      - {input: {values: {Segment: gold, Region: null}}, empty: false, is: {Segment: gold}}
      - {input: {id: "7", changed: [values], values: {Region: null}}, empty: false, is: {Region: false}}
      - {input: {id: "7", changed: [name], values: {Segment: gold}}, empty: false, is: {}}

  # The end of a list of fields with spaces between them.
  join_fields:
    takes: {names: [text]}
    returns: text
    is: "names.map(name, ' ' + name).join('')"
    examples:
      - {names: [code, lang.code], is: " code lang.code"}

  # A record that Syncline creates gets its key, by which it is found after a lost answer. The prefix tells it from a person's own number.
  to_marker:
    takes: {key: text}
    returns: text
    is: "'syncline:' + key"
    examples:
      - {key: c-7, is: "syncline:c-7"}

  # The key changes when a wrong link is taken apart.
  needs_marker:
    takes: {input: sync_change}
    returns: bool
    is: "!has(input.id) || 'key' in default(input.changed, [])"
    examples:
      - {input: {}, is: true}
      - {input: {id: "7"}, is: false}
      - {input: {id: "7", changed: [key]}, is: true}

  read_marker:
    takes: {value: any}
    returns?: text
    is: "type(value) == string && value.startsWith('syncline:') ? value.substring(9) : null"
    examples:
      - {value: "syncline:c-7", is: c-7}
      - {value: K-10001, is: null}

  # One operation lists all records and, for a poll, those that have changed. Only a poll's cursor is a map.
  cursor_since:
    takes: {input: {cursor?: any}}
    returns?: text
    is: "type(default(input.cursor, null)) == map ? input.cursor.since : null"
    examples:
      - {input: {cursor: {since: "2026-12-01T00:00:00Z"}}, is: "2026-12-01T00:00:00Z"}
      - {input: {cursor: 200}, is: null}

  cursor_after:
    takes: {input: {cursor?: any}}
    returns: any
    is: "type(default(input.cursor, null)) == map ? default(input.cursor.after, null) : default(input.cursor, null)"
    examples:
      - {input: {cursor: {since: "2026-12-01T00:00:00Z", after: 100}}, is: 100}
      - {input: {cursor: 200}, is: 200}
      - {input: {}, is: null}

  # For systems that cannot search by the time of change.
  changed_since:
    takes: {records: [{changed_at: text}], input: {cursor?: any}}
    returns: list
    let: {since: cursor_since(input)}
    is: "since == null ? records : records.filter(record, timestamp(record.changed_at) >= timestamp(since))"
    examples:
      - records: [{changed_at: "2026-12-01T00:30:00+01:00"}, {changed_at: "2026-12-01T00:00:00Z"}]
        input: {cursor: {since: "2026-12-01T00:00:00Z"}}
        is: [{changed_at: "2026-12-01T00:00:00Z"}]

  latest_time:
    takes: {times: [text]}
    returns: time
    is: "parse_time(math.greatest(times.map(time, format_time(timestamp(time), 'epoch_ms'))), 'epoch_ms')"
    examples:
      - {times: ["2026-12-01T10:30:00+01:00", "2026-12-01T10:00:00Z"], is: "2026-12-01T10:00:00Z"}

  list_linked:
    takes: {ids: map}
    returns: [text]
    is: "keys(ids).filter(system, default(ids[system], '') != '')"
    examples:
      - {ids: {odoo: "7", tryton: null}, is: [odoo]}
