connector: personio

cases:
  - name: the earlier of two ends counts, on Personio's own day
    operation: list_workers
    input: {cursor: 0}
    calls:
      - request: {method: GET, path: /company/employees, query: {offset: "0"}}
        answer:
          body:
            success: true
            metadata: {total_elements: 2}
            data:
              - attributes: {id: {value: 7}, first_name: {value: Ann}, last_name: {value: Lee}, status: {value: active},
                             hire_date: {value: "2025-02-01T00:00:00+01:00"}, termination_date: {value: "2027-06-30T00:00:00+02:00"},
                             contract_end_date: {value: "2027-12-31T00:00:00+01:00"}, last_working_day: {value: "2025-11-23T00:00:00+01:00"}}
    result:
      workers: [{worker: {id: "7", name: Ann Lee, locked: true, employments: [{from: "2025-02-01", until: "2027-06-30"}]}}]
      next: 1
      more: true

  - name: a list without termination dates is refused
    operation: list_workers
    input: {cursor: 0}
    calls:
      - answer: {body: {success: true, metadata: {total_elements: 1}, data: [{attributes: {id: {value: 7}}}]}}
    failed: nobody would ever leave
