# For a connector's `offer_row`, which answers the refusal of a table that lacks a row with the values that a person can choose from.

functions:
  name_table:
    takes: {text: text}
    returns: text
    is: "(regex.extractAll(text, '^tables/([a-z0-9_/-]+)[.]csv') + [''])[0]"

  # `tax`, `sku` or the name of a setting's row, if the text is about one of these three tables; else empty.
  find_lack:
    takes: {text: text, settings: text, taxes: text}
    returns: text
    is: >-
      text.startsWith(taxes + ' has no row for ') && text.contains(' %') ? 'tax' : text.contains('.csv has no row for the SKU ') ? 'sku'
      : text.startsWith(settings + ' has no ') ? (regex.extractAll(text, ' has no ([a-zA-Z0-9_.-]+)$') + [''])[0] : ''
    examples:
      - {text: tables/a.csv has no clearing_paypal, settings: tables/a.csv, taxes: tables/b.csv, is: clearing_paypal}
      - {text: tables/c.csv has no clearing_paypal, settings: tables/a.csv, taxes: tables/b.csv, is: ""}

  offer_setting:
    takes: {text: text, name: text, choices: [{value: text, label: text}]}
    returns: row_offer
    is: {title: "'Where to book: ' + name.replace('_', ' ')", table: name_table(text), key: {name: name}, column: "'value'", choices: choices}

  # Products whose SKU begins alike come first.
  offer_sku:
    takes: {text: text, products: [{value: text, label: text}]}
    returns: row_offer
    let:
      sku: "regex.extractAll(text, ' for the SKU (.*)$')[0]"
      start: "regex.extractAll(sku.lower(), '^.{1,3}')[0]"
      alike: "products.filter(one, one.value.lower().startsWith(start))"
    is:
      title: "'Product for the SKU ' + sku"
      table: name_table(text)
      key: {sku: sku}
      column: "'erp_sku'"
      choices: "alike + products.filter(one, !one.value.lower().startsWith(start))"
