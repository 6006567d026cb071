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

  # The rows of an ERP's table that name an account for money, fees or gift cards, each with its `use` in the tie-out.
  list_named_accounts:
    takes: {rows: list}
    returns: list
    is: >-
      rows.map(row, has(row.value) && row.name.matches('^((bank|clearing|fees)(_.+)?|gift_card_account)$'),
      merge(row, {'use': row.name == 'gift_card_account' ? 'gift_cards' : row.name.split('_')[0]}))

  # A receivable as a line for each of `shares`, which `settles` a document, and one for the rest.
  split_receivable:
    takes: {whole: money, shares: [{amount: money, settles: text}]}
    returns: [ledger_line]
    let:
      rest: "whole - sum(shares.map(one, one.amount))"
    is: "shares.map(one, merge({'account': 'receivable'}, one)) + (rest == 0 ? [] : [{'account': 'receivable', 'amount': rest}])"
    examples:
      - whole: -10 EUR
        shares: [{amount: -4 EUR, settles: "7"}]
        is: [{account: receivable, amount: -4 EUR, settles: "7"}, {account: receivable, amount: -6 EUR}]

  # Money that is booked straight to revenue is a sale and its payment, or a credit and its refund. Tax alone makes no sale of an entry
  # of the kind `other`.
  split_cash_sale:
    takes: {entry: map}
    returns: list
    let:
      sold: "entry.lines.filter(line, line.account in ['revenue', 'tax', 'gift_cards'])"
      total: "sum(sold.map(line, line.amount))"
      paid: "entry.lines.filter(line, !(line.account in ['revenue', 'tax', 'gift_cards']))"
      sale:
        kind: "entry.kind != 'other' ? entry.kind : total > 0 ? 'credit_note' : 'invoice'"
        lines: "[{'account': 'receivable', 'amount': -total}] + sold"
      payment: "{'id': entry.id + '-payment', 'kind': 'other', 'corrects': null, 'lines': paid + [{'account': 'receivable', 'amount': total, 'settles': entry.id}]}"
    is: "sold.all(line, line.account == 'tax' && entry.kind == 'other') ? [entry] : [merge(entry, sale), merge(entry, payment)]"

  # The cursor after a page of the list at `position`, which is one of `count`. `within` says where that list goes on, if it does.
  # A chart that is too large for the cursor is read again for each page.
  advance_figures_cursor:
    takes: {within?: map, position: number, count: number, chart: map}
    returns?: map
    let:
      next: "within != null ? merge({'list': position}, within) : position + 1 < count ? {'list': position + 1} : null"
    is: "next == null || size(string(chart)) > 16000 ? next : merge(next, {'chart': chart})"
    examples:
      - {within: {page: 2}, position: 1, count: 2, chart: {}, is: {list: 1, page: 2, chart: {}}}
      - {within: null, position: 1, count: 2, chart: {}, is: null}

  list_provider_names:
    takes: {method: text}
    returns: [text]
    is: "distinct([method.lower(), find_provider(method)].filter(name, name != null && name != ''))"
    examples:
      - {method: ppcp-gateway, is: [ppcp-gateway, paypal]}

  # The providers for which the rows `base_…` of an ERP's table name an account; none if the shared row `base` names it too.
  list_account_holders:
    takes: {rows: list, base: text, account: text}
    returns: [text]
    let:
      names: "rows.map(row, default(row.value, '') == account && row.name.startsWith(base), regex.replace(row.name, '_[A-Z]{3}$', ''))"
    is: "base in names ? [] : distinct(names.map(name, name.substring(size(base) + 1)))"
    examples:
      - {rows: [{name: clearing, value: A}, {name: clearing_paypal_USD, value: B}], base: clearing, account: B, is: [paypal]}
      - {rows: [{name: clearing, value: A}, {name: clearing_paypal, value: A}], base: clearing, account: A, is: []}

  # The sale and the document that the reference of an entry of `plan_deferral` names. Other entries have none.
  list_deferral_sources:
    takes: {entry: map}
    returns: [text]
    is: >-
      flatten(default(entry.references, []).map(text, text.matches(r'^Deferral for \S+: '),
      regex.replace(text, r'^Deferral for | until [-0-9]{10}$', '').split(': ')))

  # An `entry` that credits this amount to the account for deferred revenue. For a foreign document, `plan_deferral` has written the amount
  # in both currencies among its references. Billing states that document's currency.
  to_ledger_deferral:
    takes: {entry: map, credit: money}
    returns: ledger_deferral
    let:
      pairs: "entry.references.map(text, text.matches('^[0-9.]+ [A-Z]{3} = [0-9.]*[1-9][0-9.]* [A-Z]{3}$'), text.split(' '))"
    is:
      id: entry.id
      number: entry.number
      link?: entry.link
      day: entry.day
      references: "distinct(list_deferral_sources(entry) + entry.references)"
      amount: "size(pairs) == 0 ? credit : round(price(round(credit.amount * dec(pairs[0][0]) / dec(pairs[0][3]), 6), pairs[0][1]))"
    examples:
      - entry: {id: "1", number: M-1, day: 2027-02-01, references: ["Deferral for billing-7: CN-1 until 2027-02-28", 10.00 USD = 8.00 EUR]}
        credit: -4 EUR
        is:
          {id: "1", number: M-1, day: 2027-02-01, amount: -5 USD,
           references: [billing-7, CN-1, "Deferral for billing-7: CN-1 until 2027-02-28", 10.00 USD = 8.00 EUR]}

  # Leaves out the entries with these `ids` that only move revenue to other months.
  drop_deferrals:
    takes: {entries: list, ids: [text]}
    returns: list
    let:
      known: "index_by(ids.map(id, {'id': id}), 'id')"
    # After a change between plans of one price, an entry of ours has only revenue accounts.
    is: >-
      entries.filter(entry, !(entry.kind == 'other' && entry.lines.all(line, line.account in ['revenue', 'other'])
      && (entry.id in known || size(list_deferral_sources(entry)) > 0)))
    examples:
      - entries:
          - {id: "1", kind: other, references: ["Deferral for billing-7: 7"], lines: [{account: revenue}, {account: revenue}]}
          - {id: "2", kind: other, references: [billing-7], lines: [{account: revenue}]}
        ids: []
        is: [{id: "2", kind: other, references: [billing-7], lines: [{account: revenue}]}]
