# Reads the opportunities that have changed and were ever won, each with its products, account and primary contact.

extends: salesforce

operations:
  # The line items of an opportunity that did not fit into the first answer. An answer has up to 2,000.
  read_more_lines:
    steps:
      second: {call: query, with: {next: input.next}}
      third: {when: "!steps.second.done", call: query, with: {next: steps.second.next}}
      fourth: {when: "!default(steps.third.done, true)", call: query, with: {next: steps.third.next}}
    result:
      id: input.id
      records: "steps.second.records + default(steps.third.records, []) + default(steps.fourth.records, [])"
      done: "default(steps.fourth.done, true)"

  # All that has changed since `since`, by id.
  list_won_opportunities:
    steps:
      organization: {call: get_organization, with: {}}
      stages:
        call: query
        with: {query: "'SELECT ApiName FROM OpportunityStage WHERE IsWon = true'"}
        expect: [{that: "size(result.records) > 0", else: "'no stage counts as won'"}]
        result: "result.records.map(one, one.ApiName)"
      page:
        call: query
        with: {query: "salesforce_query(input.cursor, steps.stages, steps.organization.multiple_currencies)"}
      won: {result: "steps.page.records.filter(one, salesforce_is_booked(one))"}
      more_lines:
        each: steps.won
        when: "!default(item.OpportunityLineItems.done, true)"
        call: read_more_lines
        with: {id: item.Id, next: item.OpportunityLineItems.nextRecordsUrl}
      more: {result: "!steps.page.done || size(steps.page.records) == 25"}
    result:
      opportunities: >-
        cel.bind(rest, index_by(steps.more_lines, 'id'), steps.won.map(one, merge(one, {'organization': steps.organization,
        'OpportunityLineItems': {'records': default(one.OpportunityLineItems.records, []) + default(rest[one.Id][0].records, []),
          'done': default(rest[one.Id][0].done, true)}})))
      more: steps.more
      next: "steps.more ? last(steps.page.records).Id : null"
