extends: hubspot

checks:
  currency:
    call: get_account
    with: {}
    expect: [{that: "or_null(result.currency) != null", else: "'the account has no currency'"}]
    fix: Set it under Settings, Account Defaults, Currency.

  stage of won deals:
    call: list_closed_stages
    with: {}
    expect: [{that: "size(result.won) > 0", else: "'no pipeline has a stage for won deals'"}]
    fix: Give the key the scope crm.objects.deals.read, and a stage the probability "Won" under Settings, Objects, Deals, Pipelines.

  # No record has this id, but HubSpot checks the scope first.
  scopes:
    each: hubspot_associated_types()
    call: read_records
    with: {type: item.type, ids: "['0']", properties: item.properties}
    fix: Give the key the scopes crm.objects.line_items.read, crm.objects.companies.read and crm.objects.contacts.read.
