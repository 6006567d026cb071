# The cells of a file that a person has saved.

functions:
  # Null unless it is written as 2027-01-31 or 31.01.2027.
  read_day:
    takes: {cell: text}
    returns?: text
    is: >-
      cell.matches('^[0-9]{4}-[0-9]{2}-[0-9]{2}([T ]00:00(:00)?)?$') ? cell.substring(0, 10)
      : cell.matches('^[0-9]{1,2}[.][0-9]{1,2}[.][0-9]{4}$') ? cell.split('.').reverse().map(part, pad(part, 2, '0')).join('-') : null
    examples:
      - {cell: 1.3.2027, is: "2027-03-01"}
      - {cell: 03/01/2027, is: null}

  is_day_or_empty:
    takes: {cell: any}
    returns: bool
    is: "string(cell) == '' || read_day(string(cell)) != null"

  # Null for an empty cell.
  read_cell:
    takes: {cell: any}
    returns?: text
    is: "or_null(regex.replace(string(cell), '[\\\\s\\\\x{a0}\\\\p{Cc}]+', ' '))"

  # Null unless it says yes or no, or is empty.
  read_flag:
    takes: {cell: any}
    returns?: bool
    is: "default({'true': true, 'yes': true, 'false': false, 'no': false, '': false}[string(cell).lower()], null)"

  # Null unless it is a number with a point or comma before at most two decimals, since 1.234 may be either.
  read_number:
    takes: {cell: any}
    returns?: number
    is: "string(cell).matches('^-?[0-9]+([.,][0-9]{1,2})?$') ? dec(string(cell).replace(',', '.')) : null"
    examples:
      - {cell: "-12,5", is: -12.5}
      - {cell: "1.234", is: null}

  is_id:
    takes: {cell: any}
    returns: bool
    is: "string(cell).matches('^[A-Za-z0-9_-]{1,60}$')"

  # Those of `names` for which a file has no column. `columns` are its own, as `x-columns` has them; a row of NDJSON has none.
  list_absent:
    takes: {names: [text], row: map, columns: [text]}
    returns: [text]
    let:
      known: "columns.map(name, regex.replace(name.lower(), '[ _-]|%20', ''))"
    is: "names.filter(name, !(name in row) && !(name.replace('_', '') in known))"
    examples:
      - {names: [last_day, email, zone], row: {zone: UTC}, columns: [Last%20Day], is: [email]}
