# Rules that all systems of a sync share.

expressions:
  # Text without blanks around it; null if nothing is left, or if it is no text. Odoo writes `false` for "empty".
  to_text(value): "type(value) == string && value.trim() != '' ? value.trim() : null"

  is_changed(input, members): "!has(input.changed) || members.exists(member, member in input.changed)"
  has_edits(input): "!has(input.changed) || input.changed.exists(member, member != 'archived')"

  # The fields to write. `members` has the member of the input for each field of the system, and `empty` is the value that clears one.
  # A new record gets only fields that have a value.
  changed_fields(input, members, empty): >-
    members.transformMap(field, member, is_changed(input, [member]) && (has(input.id) || default(input[member], '') != ''),
      default(input[member], '') == '' ? empty : input[member])

  # A record that Syncline creates gets its key, by which it is found after a lost answer. The prefix tells it from a person's own number.
  to_marker(key): "'syncline:' + key"
  needs_marker(input): "!has(input.id) || 'key' in default(input.changed, [])"      # it changes when a wrong link is taken apart
  read_marker(value): "type(value) == string && value.startsWith('syncline:') ? value.substring(9) : null"

  # One operation lists all records and, for a poll, those that have changed. Only a poll's cursor is a map.
  cursor_since(input): "type(default(input.cursor, null)) == map ? input.cursor.since : null"
  cursor_after(input): "type(default(input.cursor, null)) == map ? default(input.cursor.after, null) : default(input.cursor, null)"

  # For systems that cannot search by the time of change.
  changed_since(records, input): >-
    cursor_since(input) == null ? records : records.filter(record, timestamp(record.changed_at) >= timestamp(cursor_since(input)))

  latest_time(times): "parse_time(math.greatest(times.map(time, format_time(timestamp(time), 'epoch_ms'))), 'epoch_ms')"
