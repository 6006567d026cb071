# NetSuite's own figures, for the tie-out: the accounting lines of the primary book, added up for each transaction.
#
# The role needs REST Web Services, SuiteAnalytics Workbook and Find Transaction. It must be able to view accounts, currencies, customers,
# items, subsidiaries, tax codes, and every type of transaction that posts: a query leaves out what the role may not see, without an error.
#
# No account was called, and there are no public recordings of these queries. Their tables and columns were compared with CData's
# description of SuiteQL and with published queries, which functions/netsuite_figures.yaml names; SQLite has run them on a fake. Not checked:
# that NetSuite accepts them, and how long they take. Least certain: that the primary book has the id 1, that SuiteTax marks its lines with
# `taxline`, and the column `taxcode` of the tax details. Compare one month with NetSuite's income statement first.

extends: netsuite

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      is_first: {result: "default(input.cursor, null) == null"}
      fresh: {when: "default(input.cursor.chart, null) == null", call: read_chart}
      chart: {result: "coalesce(input.cursor.chart, steps.fresh.chart)"}
      list: {result: "default(input.cursor.list, 'entries')"}
      after: {result: "default(input.cursor.after, {'id': 0, 'item': 0})"}
      days: {result: "'t.trandate >= ' + netsuite_day(input.from) + ' AND t.trandate <= ' + netsuite_day(input.until)"}
      ledger: {when: "steps.list == 'entries'", call: read_entries, with: {days: steps.days, after: steps.after.id, chart: steps.chart}}
      page:
        when: "steps.list != 'entries'"
        call: query_page
        with:
          sql: >-
            steps.list == 'open_items' ? netsuite_open_query(input.from, steps.after.id)
            : steps.list == 'stock_moves' ? netsuite_stock_query(steps.days, steps.after.id, steps.after.item)
            : "SELECT id, itemid FROM item WHERE itemtype NOT IN ('InvtPart', 'Assembly') AND id > " + string(int(steps.after.id)) + ' ORDER BY id'
      opening:
        when: "steps.is_first && size(steps.chart.accounts.clearing) > 0"
        call: query
        with: {sql: "netsuite_balance_query(input.from, steps.chart.accounts.clearing)"}
        result: "result.rows.map(row, netsuite_exact(row.amount, row.symbol)).filter(one, one != 0)"
      last: {result: "steps.ledger != null ? steps.ledger.last : steps.page.more ? last(steps.page.rows) : null"}
      following: {result: "default({'entries': 'open_items', 'open_items': 'stock_moves', 'stock_moves': 'services'}[steps.list], null)"}
      next:
        result: >-
          steps.last != null ? {'list': steps.list, 'after': {'id': int(steps.last.id), 'item': int(default(steps.last.item, 0))}}
          : steps.following != null ? {'list': steps.following} : null
      limits: {when: steps.is_first, result: "netsuite_figure_limits(steps.fresh.missing, steps.chart.has_tax_details)"}
      open_items:
        when: "steps.list == 'open_items'"
        result: "steps.page.rows.map(row, merge(merge(netsuite_head(row, steps.chart), netsuite_party(row)), {'open': netsuite_exact(row.amount, row.symbol)}))"
      stock_moves: {when: "steps.list == 'stock_moves'", result: "steps.page.rows.map(row, netsuite_stock_move(row, steps.chart))"}
      services: {when: "steps.list == 'services'", result: "steps.page.rows.map(row, row.itemid)"}
    result:
      next?: "merge(steps.next, {'chart': steps.chart})"
      limits?: steps.limits
      entries?: steps.ledger.entries
      clearing_before?: steps.opening
      open_items?: steps.open_items
      stock_moves?: steps.stock_moves
      services?: steps.services

  # Returns the entries after an id. If their taxes or applications fill a page, it ends before the transaction whose rows may be cut off.
  read_entries:
    steps:
      page: {call: query_page, with: {sql: "netsuite_entries_query(input.days, input.after, input.chart.accounts)"}}
      range:
        when: "size(steps.page.rows) > 0"
        result: "input.days + ' AND t.id > ' + string(int(input.after)) + ' AND t.id <= ' + string(int(last(steps.page.rows).id))"
      links: {when: "steps.range != null", call: query_page, with: {sql: netsuite_links_query(steps.range)}}
      taxes: {when: "steps.range != null && input.chart.has_tax_details", call: query_page, with: {sql: netsuite_taxes_query(steps.range)}}
      cuts: {result: "[steps.links, steps.taxes].map(one, one != null && one.more, int(last(one.rows).id))"}
      complete:
        expect:
          - that: "steps.cuts.all(id, id > int(steps.page.rows[0].id))"
            else: "'the transaction with the internal id ' + steps.page.rows[0].id + ' is applied to more than 1,000 others, which is too many'"
        result: "steps.page.rows.filter(row, steps.cuts.all(id, int(row.id) < id))"
      applied: {result: "index_by(default(steps.links.rows, []), 'id')"}
      taxed: {result: "index_by(default(steps.taxes.rows, []), 'id')"}
      documents:
        each: steps.complete
        result: "netsuite_entries(item, default(steps.applied[item.id], []), default(steps.taxed[item.id], []), input.chart)"
      entries: {result: flatten(steps.documents)}
      unbalanced: {result: "steps.entries.map(entry, !entry.void && sum(entry.lines.map(line, line.amount.amount)) != 0, entry.number)"}
      balanced:
        expect:
          - that: "size(steps.unbalanced) == 0"
            else: "'the lines that NetSuite shows of ' + steps.unbalanced.join(', ').substring(0, 200) + ' do not balance in their currency'"
    result:
      entries: steps.entries
      last: "steps.page.more || size(steps.cuts) > 0 ? {'id': last(steps.complete).id} : null"

  # Returns the ids of the accounts in tables/netsuite.csv and the rows that name none, the company's country, and the address of its pages.
  read_chart:
    steps:
      named: {result: "list_named_accounts(table('netsuite'))"}
      accounts:
        each: "netsuite_lists(steps.named.map(row, row.value))"
        call: query
        with: {sql: "'SELECT id, acctnumber, fullname FROM account WHERE acctnumber IN ' + item + ' OR fullname IN ' + item"}
        result: result.rows
      found:
        each: steps.named
        result: "merge(item, {'ids': flatten(steps.accounts).map(row, item.value in [default(row.acctnumber, ''), row.fullname], int(row.id))})"
      ids: {result: "index_by(steps.found, 'use').transformMap(use, rows, flatten(rows.map(row, row.ids)))"}
      home:
        when: "netsuite_setting('subsidiary') != ''"
        call: query
        with: {sql: "'SELECT country FROM subsidiary WHERE id = ' + string(int(netsuite_setting('subsidiary')))"}
        expect: [{that: "size(result.rows) == 1", else: "'NetSuite has no subsidiary with the internal id that tables/netsuite.csv names'"}]
        result: "default(result.rows[0].country, null)"
      details: {call: try_tax_details}
    result:
      chart:
        accounts: "merge({'clearing': []}, steps.ids)"
        countries: "index_by(table('netsuite_taxes'), 'code').transformMap(code, rows, list_tax_countries(table('netsuite_taxes'), code, steps.home))"
        has_tax_details: steps.details.exist
        host: "default(regex.extractAll(steps.details.address, '^https://([a-z0-9-]+)[.]suitetalk[.]')[0], null)"
      missing: "steps.found.map(row, size(row.ids) == 0, row.name + ' (' + row.value + ')')"

  # An account without SuiteTax has no tax details, and refuses the query. An answer links to itself, which gives the account's address.
  try_tax_details:
    method: POST
    path: /services/rest/query/v1/suiteql
    query: {limit: "1"}
    headers: {Prefer: "'transient'"}
    body: {q: "netsuite_taxes_query('t.id = 0')"}
    idempotency: read
    receives: netsuite_page
    outcomes:
      - {when: "status == 200 && has(body.items)", is: ok, result: {exist: true, address: "default(body.links[0].href, '')"}}
      - {when: "status == 400 && netsuite_error(body).contains('Invalid search query')", is: ok, result: {exist: false, address: "''"}}
