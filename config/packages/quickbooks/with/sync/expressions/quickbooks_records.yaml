# Values of QuickBooks.

expressions:
  quickbooks_text(text): >-
    "'" + text.replace('\\', '\\\\').replace("'", "\\'") + "'"

  # QuickBooks adds "(deleted)" to the name of a record that is made inactive.
  quickbooks_read_name(name, active): "active ? name : regex.replace(name, ' [(]deleted(-[0-9]+)?[)]$', '')"

  # A record with these changes. Null removes a member.
  quickbooks_apply(row, changes): "merge(row, changes).transformMap(name, value, value != null, value)"
