# For the searches and the polls of ERPs.

functions:
  split_into_batches:
    takes: {texts: [text], most: number}
    returns: list
    is: "index_by(texts.transformList(i, text, {'batch': int(i / most), 'text': text}), 'batch').transformList(batch, same, same.map(one, one.text))"
    examples:
      - {texts: [a, b, c], most: 2, is: [[a, b], [c]]}

  # A page of a poll that has asked for at most `most` of the `rows`, in the order of their ids.
  page_changes_by_id:
    takes: {rows: list, most: number, changes: list}
    returns: map
    is: {changes: changes, more: size(rows) == most, next?: "size(rows) == most ? {'id': last(rows).id} : null"}

  # For a firm with a postal code, one pair of patterns for LIKE that find their usual spellings. Each alone fits much else.
  list_alike_terms:
    takes: {buyer: party}
    returns: [{name: text, postal_code: text}]
    let:
      code: "regex.replace(default(buyer.address.postal_code, '').lower(), '^[a-z]{1,3}[- ]?([0-9]{4,})$', r'\\1')"
      patterns: "[buyer.name.lower(), code].map(text, regex.replace(' ' + text + ' ', r'([^\\pL\\pN]|[aeiousyß-ž])+', '%'))"
    is: "default(buyer.company, false) && patterns[1] != '%' ? [{'name': patterns[0], 'postal_code': patterns[1]}] : []"
    examples:
      - {buyer: {name: Müller Straße Ltd., company: true, address: {postal_code: D-20457}}, is: [{name: "%m%ll%r%tr%ltd%", postal_code: "%20457%"}]}
      - {buyer: {name: Acme, company: true}, is: []}

  # True for the reference of an order, and for those of its further documents. `find_documents` counts even a draft that has one.
  is_own_reference:
    takes: {found: text, reference: text}
    returns: bool
    is: "found.split('/')[0] == reference"
