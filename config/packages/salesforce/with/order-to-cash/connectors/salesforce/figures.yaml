# Salesforce's own figures for the tie-out: the opportunities that have changed since the first day and were ever won, with their amounts.
# The app's user must be able to read all opportunities and their accounts. A page is one query of up to 1,000 opportunities; Salesforce
# may answer with fewer.
#
# Validated against JSforce's standard schema for objects, fields and relationships (tests/systems/described/test_figures_sources.py).
# Compared with recorded opportunities that have no history (github.com/NangoHQ/integration-templates).
# Not checked: a real org, the grammar of the queries, `CurrencyIsoCode`, and /connect/organization.

extends: salesforce

operations:
  read_figures:
    input: figures_request
    returns: figures_page
    steps:
      organization: {when: "default(input.cursor, null) == null", call: get_organization, with: {}}
      stages:
        when: "steps.organization != null"
        call: query
        with: {query: "'SELECT ApiName FROM OpportunityStage WHERE IsWon = true'"}
        expect: [{that: "size(result.records) > 0", else: "'no stage counts as won'"}]
        result: "result.records.map(one, one.ApiName)"
      place: {result: "steps.organization == null ? input.cursor : {'after': '', 'organization': steps.organization, 'won_stages': steps.stages}"}
      page:
        call: query
        with:
          query: >-
            salesforce_figures_query(timestamp(input.from + 'T00:00:00', input.zone), steps.place.after, steps.place.organization.multiple_currencies)
        expect:
          - that: "result.records.all(one, default(one.OpportunityHistories.done, true))"
            else: >-
              'the stage history of opportunity ' + result.records.filter(one, !default(one.OpportunityHistories.done, true))[0].Id
              + ' is too long to be read'
      won:
        result: >-
          steps.page.records.filter(one, one.IsWon
          || default(one.OpportunityHistories.records, []).exists(row, row.StageName in steps.place.won_stages))
    result:
      sales: "steps.won.map(one, one.Amount != null, salesforce_stated_sale(one, steps.place.won_stages, steps.place.organization))"
      limits: >-
        (steps.organization == null ? [] : salesforce_figures_limits())
        + steps.won.map(one, one.Amount == null, 'Salesforce opportunity ' + one.Id + ' was won but has no amount, so it is left out.')
      next: "!steps.page.done || size(steps.page.records) == 1000 ? merge(steps.place, {'after': last(steps.page.records).Id}) : null"
