# Errors and filters of Xero.

expressions:
  xero_errors(row): "default(row.ValidationErrors, []).map(error, error.Message).join(' ')"
  xero_filter(field, text): >-
    field + '=="' + text.replace('"', '""') + '"'
