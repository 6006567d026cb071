connector: woocommerce

cases:
  - name: the first day begins in the company's time zone
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: Europe/Berlin}
    calls:
      - {step: decimals, answer: {body: {value: "2"}}}
      - request: {path: /orders, query: {modified_after: "2025-10-31T22:59:59", offset: "0"}}
        answer: {headers: {x-wp-total: "0"}, body: []}
    result: {sales: [], next: {status: trash, offset: 0}}

  - name: a page that does not join the one before is refused
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: UTC, cursor: {offset: 95, last_id: 100, decimals: 2}}
    calls:
      - answer: {headers: {x-wp-total: "96"}, body: [{id: 102}]}
    failed: deleted while they were read
