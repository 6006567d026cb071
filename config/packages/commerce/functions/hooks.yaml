# Guards the documents of an ERP against its hooks.

functions:
  # Says which reserved fields a hook sets, in any letter case; empty if it sets none.
  check_hook:
    takes: {hook: text, values: map, reserved: [text]}
    returns: text
    let:
      taken: "keys(values).filter(name, reserved.exists(own, own.lower() == name.lower()))"
    is: >-
      size(taken) == 0 ? ''
      : 'the hook ' + hook + ' may not set ' + taken.join(', ') + ', on which the booking depends: remove that from company.yaml. '
    examples:
      - {hook: line_values, values: {x_project: P-1}, reserved: [quantity], is: ""}
      - hook: line_values
        values: {Quantity: 2, x_project: P-1}
        reserved: [quantity]
        is: "the hook line_values may not set Quantity, on which the booking depends: remove that from company.yaml. "

  # The same for a document: first for the values that `line_values` gives its `lines`, then for those of its own `hook`.
  check_document_hooks:
    takes: {hook: text, values: map, reserved: [text], lines: [map], of_line: [text]}
    returns: text
    is: "distinct(lines.map(line, check_hook('line_values', line, of_line))).join('') + check_hook(hook, values, reserved)"
