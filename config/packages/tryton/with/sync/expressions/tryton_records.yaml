# Values as trytond/protocols/jsonrpc.py writes them.

expressions:
  # On SQLite a Boolean is 0 or 1.
  tryton_is_active(row): "string(row.active) in ['true', '1']"

  tryton_changed_at(rows): "latest_time(rows.map(row, tryton_to_time(row.last_modified_at)))"

  # The value of `_timestamp` in a context. Takes a list of records for each model.
  tryton_revision(groups): "flatten(groups).map(row, row.__name__ + ',' + string(row.id) + '=' + row._timestamp).join(' ')"
  tryton_timestamps(revision): >-
    index_by(revision.split(' ').map(part, {'name': part.split('=')[0], 'at': part.split('=')[1]}), 'name').transformMap(name, found, found[0].at)

  # Tryton refuses tabs and line breaks in a field of one line.
  tryton_line(text): "to_text(regex.replace(text, '[[:space:][:cntrl:]]+', ' '))"
