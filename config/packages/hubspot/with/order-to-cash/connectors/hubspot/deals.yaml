# Reads the deals that have changed and were ever won, each with its line items, company and contacts. The token needs the scopes
# crm.objects.deals.read, crm.objects.line_items.read, crm.objects.companies.read and crm.objects.contacts.read.
# The paths are those of version 2026-09 in github.com/HubSpot/HubSpot-public-api-spec-collection.

extends: hubspot
response_max: 8388608

operations:
  get_account:
    method: GET
    path: /account-info/2026-09/details
    receives: hubspot_account
    outcomes:
      - {when: "status == 200", is: ok, result: {currency: body.companyCurrency, timezone: body.timeZone}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  list_closed_stages:
    method: GET
    path: /crm/pipelines/2026-09/deals
    receives: {results: [hubspot_pipeline]}
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          won: "flatten(body.results.map(one, one.stages.map(stage, dec(stage.metadata.probability) == 1, stage.id)))"
          lost: >-
            flatten(body.results.map(one, one.stages.map(stage, dec(stage.metadata.probability) == 0 && string(stage.metadata.isClosed) == 'true',
              stage.id)))
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # By id, because a search ends after 10,000 results, and its own pages shift when deals change.
  find_deals:
    method: POST
    path: /crm/objects/2026-09/deals/search
    body:
      filterGroups:
        - filters:
            - {propertyName: "'hs_lastmodifieddate'", operator: "'GTE'", value: "string(format_time(timestamp(input.since), 'epoch_ms'))"}
            - {propertyName: "'hs_object_id'", operator: "'GT'", value: input.after}
      sorts: ["'hs_object_id'"]
      properties: ["'hs_object_id'"]
      limit: 25
    idempotency: read
    receives: hubspot_objects
    outcomes:
      - {when: "status == 200", is: ok, result: {ids: "body.results.map(one, one.id)", more: "body.total > size(body.results)"}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  # At most 100 ids, or 50 with `history`. Records that were deleted are missing from the result.
  read_records:
    method: POST
    path: "/crm/objects/2026-09/{input.type}/batch/read"
    body: {inputs: "input.ids.map(id, {'id': id})", properties: input.properties, propertiesWithHistory: "default(input.history, [])"}
    idempotency: read
    receives: hubspot_objects
    outcomes:
      - {when: "status in [200, 207] && default(body.errors, []).all(one, one.category == 'OBJECT_NOT_FOUND')", is: ok, result: {records: body.results}}
      - {when: "status in [200, 207, 400, 403, 404]", is: failed, detail: "default(body.message, body.errors[0].message)"}

  # A deal without any is missing from the result.
  read_associations:
    method: POST
    path: "/crm/associations/2026-09/deals/{input.type}/batch/read"
    body: {inputs: input.deals}
    idempotency: read
    receives: hubspot_associations
    outcomes:
      - when: "status in [200, 207] && default(body.errors, []).all(one, default(one.subCategory, '') == 'crm.associations.NO_ASSOCIATIONS_FOUND')"
        is: ok
        result:
          links: "flatten(body.results.map(one, one.to.map(to, {'deal': one.from.id, 'id': string(to.toObjectId), 'types': to.associationTypes})))"
          next: "body.results.map(one, default(one.paging.next.after, '') != '', {'id': one.from.id, 'after': one.paging.next.after})"
      - {when: "status in [200, 207, 400, 403, 404]", is: failed, detail: "default(body.message, body.errors[0].message)"}

  # Steps have no loop. Each of these adds pages to the associations that were `read`, as far as there are any.
  add_page:
    steps:
      page: {when: "size(input.read.next) > 0", call: read_associations, with: {type: input.type, deals: input.read.next}}
    result: {links: "input.read.links + default(steps.page.links, [])", next: "default(steps.page.next, [])"}

  add_five_pages:
    steps:
      a: {call: add_page, with: {type: input.type, read: input.read}}
      b: {call: add_page, with: {type: input.type, read: steps.a}}
      c: {call: add_page, with: {type: input.type, read: steps.b}}
      d: {call: add_page, with: {type: input.type, read: steps.c}}
      e: {call: add_page, with: {type: input.type, read: steps.d}}
    result: {links: steps.e.links, next: steps.e.next}

  # The records of one type that belong to some deals, by deal. `cut` lists the deals that have more than 20 pages of them.
  read_associated:
    steps:
      a: {call: add_five_pages, with: {type: input.type, read: {links: "[]", next: "input.deals.map(deal, {'id': deal.id})"}}}
      b: {call: add_five_pages, with: {type: input.type, read: steps.a}}
      c: {call: add_five_pages, with: {type: input.type, read: steps.b}}
      d: {call: add_five_pages, with: {type: input.type, read: steps.c}}
      links: {result: steps.d.links}
      batches:
        each: "hubspot_batches(distinct(steps.links.map(link, link.id)))"
        call: read_records
        with: {type: input.type, ids: item, properties: input.properties}
        result: result.records
    result:
      cut: "steps.d.next.map(one, one.id)"
      by_deal: >-
        cel.bind(records, index_by(flatten(steps.batches), 'id'),
        index_by(steps.links.map(link, merge(link, {'properties': default(records[link.id][0].properties, null)})), 'deal'))

  list_won_deals:
    steps:
      page:
        call: find_deals
        with: {since: input.cursor.since, after: "default(input.cursor.after, '0')"}
        expect: [{that: "result.ids.all(i, id, i == 0 || dec(result.ids[i - 1]) < dec(id))", else: "'the deals are not sorted by id'"}]
      stages: {when: "size(steps.page.ids) > 0", call: list_closed_stages, with: {}}
      changed:
        when: "size(steps.page.ids) > 0"
        call: read_records
        with:
          type: "'deals'"
          ids: steps.page.ids
          properties: "distinct(['dealname', 'dealstage', 'amount', 'deal_currency_code', 'closedate'] + order_fields())"
          history: "['dealstage']"
      deals: {result: "default(steps.changed.records, []).map(deal, hubspot_deal(deal, steps.stages)).filter(deal, hubspot_is_booked(deal))"}
      account: {when: "size(steps.deals) > 0", call: get_account, with: {}}
      associated:
        each: "size(steps.deals) == 0 ? [] : hubspot_associated_types()"
        call: read_associated
        with: {type: item.type, properties: item.properties, deals: steps.deals}
      whole:
        result: >-
          steps.deals.map(deal, merge(deal, {'account': steps.account, 'cut': deal.id in steps.associated[0].cut,
          'lines': default(steps.associated[0].by_deal[deal.id], []), 'companies': default(steps.associated[1].by_deal[deal.id], []),
          'contacts': default(steps.associated[2].by_deal[deal.id], [])}))
      parent_ids: {result: "distinct(steps.whole.map(deal, hubspot_parent_id(deal) != null, hubspot_parent_id(deal)))"}
      parents:
        when: "size(steps.parent_ids) > 0"
        call: read_records
        with: {type: "'companies'", ids: steps.parent_ids, properties: "hubspot_associated_types()[1].properties"}
        result: "index_by(result.records, 'id')"
    result:
      deals: >-
        steps.whole.map(deal, cel.bind(id, hubspot_parent_id(deal), id == null ? deal
        : merge(deal, {'parent': {'deal': deal.id, 'id': id, 'types': [], 'properties': default(steps.parents[id][0].properties, null)}})))
      more: steps.page.more
      next: "steps.page.more ? last(steps.page.ids) : null"
