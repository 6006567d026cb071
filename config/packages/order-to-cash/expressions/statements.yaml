# Bank statements.

expressions:
  # True if the text of money that leaves the account says that a transfer was taken back.
  reads_like_return(text): "text.upper().matches('REVERSAL|RETURN|RECALL|RETOUR|STORNO|R(UE|Ü)CK(LAST|BUCH|RUF)')"

  # The invoices that a line of `format: statement` names. The payer's reference may be a number of their own, so it counts last.
  line_invoices(line): >-
    cel.bind(named, invoice_numbers(line.text + ' ; ' + line.details), size(named) > 0 ? named : invoice_numbers(line.reference))

  # The most that each invoice is offered; null unless the payer has divided the line. What no invoice takes waits for a person.
  line_shares(line): >-
    line.reversal || line.amount <= 0 || size(line.documents) < 2 && line.documents.all(one, one.amount == line.amount && !named_later(line, one)) ? null
    : summed_by_number(line.documents.map(one, one.amount > 0 && one.amount == round(one.amount, decimals(line.currency)),
    {'number': document_number(one.number), 'amount': one.amount}))
  named_later(line, document): "cel.bind(named, line_invoices(line), cel.bind(number, document_number(document.number), number in named && named[0] != number))"
  document_number(text): "cel.bind(named, distinct(invoice_numbers(text)), size(named) == 1 ? named[0] : text == '' ? 'unnumbered' : text.upper())"
  summed_by_number(shares): >-
    cel.bind(groups, index_by(shares, 'number'),
    distinct(shares.map(one, one.number)).map(number, {'number': number, 'amount': sum(groups[number].map(one, one.amount))}))

  # The cells of a statement as CSV. A spreadsheet writes `TRUE` and `+5.00`, and may change dates, thousands and ids.
  cell_text(cell): "string(cell).trim()"
  cell_is_true(cell): "cell_text(cell).lower() == 'true'"

  # A spreadsheet saves 000471 as 471.
  cell_id(cell): "cell_text(cell).matches('^0+[1-9][0-9]*$') ? regex.replace(cell_text(cell), '^0+', '') : cell_text(cell)"
  is_own_id(cell): "cell_text(cell).matches('[A-Za-z1-9]') && !(cell_text(cell).upper() in ['NOTPROVIDED', 'NONREF', 'N/A', 'NULL'])"
  is_rounded_id(cell): "cell_text(cell).matches('^[0-9]([.,][0-9]+)?[Ee][+][0-9]+$|^[0-9]+[.,]0+$')"

  # With points, the day comes first. With slashes, it depends on the country, so such a date is refused.
  cell_day(cell): >-
    cell_text(cell).matches('^[0-9]{1,2}[.][0-9]{1,2}[.]20[0-9]{2}$') ? date(parse_time(cell_text(cell), '%d.%m.%Y')) : cell_text(cell)
  is_plain_day(text): "text.matches('^20[0-9]{2}-[0-9]{2}-[0-9]{2}$') && date(text) == text"

  # 1.250,00 and 1,250.00 become 1250.00.
  cell_digits(cell): >-
    cel.bind(text, cell_text(cell), text.matches('^[-+]?([0-9]+|[0-9]{1,3}([.][0-9]{3})+),[0-9]{1,2}$') ? text.replace('.', '').replace(',', '.')
    : text.matches('^[-+]?[0-9]{1,3}(,[0-9]{3})+[.][0-9]+$') ? text.replace(',', '') : text)
  cell_amount(cell): "dec(cell_digits(cell).replace('+', ''))"

  # `250,00-`, `(250.00)` and `250,00 S` are debits in some exports.
  has_other_sign(cell): "cell_text(cell).upper().matches('^[(].*[)]$|[0-9] ?([-+SHDC]|[DC]R)$')"

  # `1.250` may be 1250, so three decimals pass only in a currency that has them.
  is_plain_amount(cell, currency): >-
    cel.bind(text, cell_digits(cell), text.matches('^[-+]?[0-9]{1,18}([.][0-9]+)?$')
    && size((text + '.').split('.')[1]) <= math.greatest(decimals(currency), 2) && round(cell_amount(text), decimals(currency)) == cell_amount(text))

  # Some banks write amounts without a sign, and mark debits in a column of their own.
  is_debit_mark(mark): "cell_text(mark).upper() in ['S', 'SOLL', 'D', 'DR', 'DEBIT', 'DBIT', 'AF']"
  is_plain_mark(mark, cell): >-
    cell_text(mark) == '' || is_debit_mark(mark) || cell_text(mark).upper() in ['H', 'HABEN', 'C', 'CR', 'CREDIT', 'CRDT', 'BIJ'] && cell_amount(cell) >= 0
  signed_amount(cell, mark): "is_debit_mark(mark) ? -abs(cell_amount(cell)) : cell_amount(cell)"

  # Each bank has its own names for columns, so all that are not read are searched for marks, in upper case.
  other_cells(row): >-
    keys(row).filter(name, !(name in ['id', 'date', 'amount', 'currency', 'name', 'text', 'reversal', 'Soll/Haben', 'Debit/Credit']))
    .map(name, cell_text(default(row[name], '')).upper())
  reads_like_debit(text): >-
    text.matches('^(DB|DBT|OUT)$|(^|[^A-Z])(D[EÉ]BIT|DEBET|WITHDRAW|OUTGOING|MONEY OUT|PAID OUT|SOLL($|[^A-Z])|BELASTUNG|ABBUCHUNG|AUSGANG|AUSGABE|ADDEBITO)')
  reads_like_pending(text): >-
    text.matches('(^|[^A-Z])(PENDING|PDNG|UNBOOKED|NOT BOOKED|VORGEMERKT|VORMERKUNG|AUSSTEHEND|NICHT GEBUCHT|EN ATTENTE|PENDIENTE)')

  # True if another column says that money leaves. Beside a mark of credit, a word such as `Direct debit` only names the kind of transfer.
  has_other_debit_mark(row, mark): "other_cells(row).exists(text, is_debit_mark(text) || cell_text(mark) == '' && reads_like_debit(text))"
