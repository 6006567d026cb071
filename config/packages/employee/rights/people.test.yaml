cases:
  - name: an operator ends nobody's access
    who: {name: ada, role: operator}
    action: decide
    what: employee.lock
    entity: employee/W1
    forbidden_by: employees and their accounts are for people operations

  - name: people operations does
    who: {name: boris, role: operator, groups: [people]}
    action: decide
    what: employee.lock
    entity: employee/W1
    allowed: true
