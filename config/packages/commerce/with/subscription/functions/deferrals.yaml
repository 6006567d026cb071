# For the journal entries that defer revenue, which `plan_deferral()` plans.

functions:
  to_entry_request:
    takes: {entry: map}
    returns: map
    is: {kind: "'entry'", reference: entry.reference, date: entry.date, total: entry.total}

  # For an ERP whose lines name their product only at the end of their text.
  find_described_sku:
    takes: {text: text}
    returns?: text
    is: "default(regex.extractAll(text, r' \\(([^()]+)\\)$')[0], null)"
    examples:
      - {text: 10 seats (yearly) (SEAT), is: SEAT}
