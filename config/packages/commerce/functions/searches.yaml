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

  # True for the reference of an order, and for those of its further documents. `find_documents` counts even a draft that has one.
  is_own_reference:
    takes: {found: text, reference: text}
    returns: bool
    is: "found.split('/')[0] == reference"
