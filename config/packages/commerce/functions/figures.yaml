# For the ERPs' operation `read_figures`.

functions:
  # The countries for which a tax is the right one, by the rows of a table of taxes. A row for `*` counts only for the company's own
  # country: a foreign order that it has caught is what the tie-out must find. A code for exports or reverse charge has no list.
  list_tax_countries:
    takes: {rows: list, code: text, home?: text}
    returns: [text]
    let:
      named: "rows.filter(row, default(row.code, '') == code).map(row, default(row.country, ''))"
    is: >-
      '' in named || '*' in named && home == null ? []
      : distinct(('*' in named || home in named ? [home] : []) + named.filter(country, country != '*'))
    examples:
      - {rows: [{country: AT, code: A}, {country: "*", code: A}, {country: FR, code: F}], code: A, home: DE, is: [DE, AT]}
      - {rows: [{country: "*", code: A}, {country: FR, code: F}], code: F, home: DE, is: [FR]}
      - {rows: [{country: "*", code: A}], code: B, home: DE, is: []}

  # The ids up to `last` of the records that are not among `changed`.
  list_unchanged:
    takes: {all: list, changed: list, last?: number}
    returns: [text]
    let:
      known: "index_by(changed, 'id')"
    is: "all.map(row, (last == null || row.id <= last) && !(string(row.id) in known), string(row.id))"
    examples:
      - {all: [{id: 1}, {id: 2}, {id: 3}], changed: [{id: 2}], last: 2, is: ["1"]}
