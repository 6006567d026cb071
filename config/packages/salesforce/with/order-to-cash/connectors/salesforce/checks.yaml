extends: salesforce

checks:
  currency:
    call: get_organization
    with: {}
    expect: [{that: "result.multiple_currencies || result.currency != null", else: "'the org names no currency'"}]
    fix: Give the app the scope "Manage user data via APIs", and set the currency locale under Setup, Company Information.

  stage of won opportunities:
    call: query
    with: {query: "'SELECT ApiName FROM OpportunityStage WHERE IsWon = true'"}
    expect: [{that: "size(result.records) > 0", else: "'no stage counts as won'"}]
    fix: Give a stage the type Closed/Won under Setup, Object Manager, Opportunity, Fields, Stage.

  objects and fields:
    call: query
    with: {query: "salesforce_query({'since': string(now), 'after': ''}, ['Closed Won'], false)"}
    fix: Let the app's user read that object or field, with a permission set.
