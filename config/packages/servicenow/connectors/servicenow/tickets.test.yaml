connector: servicenow

cases:
  - name: a request is opened only if none with its reference is active
    operation: open_ticket
    input: {reference: JOIN-7-2027-03-01, title: Equipment for Ann Lee, text: Ann Lee begins on 2027-03-01.}
    calls:
      - {request: {query: {sysparm_query: correlation_id=JOIN-7-2027-03-01^active=true}}, answer: {body: {result: []}}}
      - request: {method: POST, body: {correlation_id: JOIN-7-2027-03-01, assignment_group: Service Desk}}
        answer: {status: 201, body: {result: {sys_id: a1}}}
    result: {id: a1}

  - name: one that is complete is not cancelled
    operation: close_ticket
    input: {id: a1, text: Taken back.}
    calls:
      - answer: {body: {result: []}}
    result: {}
