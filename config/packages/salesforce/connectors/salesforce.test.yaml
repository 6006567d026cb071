connector: salesforce

cases:
  - name: the next page is read at the address that Salesforce gave
    operation: query
    input: {next: /services/data/v62.0/query/01g-2000}
    calls:
      - request: {follow: /services/data/v62.0/query/01g-2000}
        answer: {body: {totalSize: 2001, done: true, records: [{Id: 006A}]}}
    result: {records: [{Id: 006A}], done: true, next: null}

  - name: calls wait when the day's limit is used up
    operation: query
    input: {query: SELECT Id FROM Opportunity}
    calls:
      - request: {query: {q: SELECT Id FROM Opportunity}}
        answer: {status: 403, body: [{errorCode: REQUEST_LIMIT_EXCEEDED, message: TotalRequests Limit exceeded.}]}
    throttled: REQUEST_LIMIT_EXCEEDED
