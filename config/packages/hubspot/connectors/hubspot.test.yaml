connector: hubspot

cases:
  - name: after a lost answer a deal is created if the search does not find it
    operation: create_deal
    input: {number: D-1, amount: 1200.50, contact_id: "7"}
    probe: true
    calls:
      - request: {body: {filterGroups: [{filters: [{propertyName: dealname, value: D-1}]}]}}
        answer: {body: {total: 0, results: []}}
      - request: {path: /crm/v3/objects/deals, body: {properties: {dealname: D-1, amount: "1200.50"}, associations: [{to: {id: "7"}}]}}
        answer: {status: 201, body: {id: "50"}}
    result: {id: "50"}

  - name: a new stage leaves the amount alone
    operation: update_deal
    input: {id: "50", stage: closedwon}
    calls:
      - request: {method: PATCH, text: '{"properties":{"dealstage":"closedwon"}}'}
        answer: {body: {id: "50"}}
    result: {id: "50"}
