connector: shopify

cases:
  - name: a throttled query waits despite its status 200
    operation: query
    input: {query: "{ shop { name } }"}
    calls:
      - answer: {body: {errors: [{message: Throttled, extensions: {code: THROTTLED}}]}}
    throttled: Throttled

  - name: data that come with an error are not used
    operation: query
    input: {query: "{ orders(first: 1) { nodes { email } } }"}
    calls:
      - answer: {body: {data: {orders: {nodes: [{email: null}]}}, errors: [{message: Access denied, extensions: {code: ACCESS_DENIED}}]}}
    failed: Access denied
