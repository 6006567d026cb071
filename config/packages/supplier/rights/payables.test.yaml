cases:
  - name: not even an admin speaks for a supplier
    who: {name: local, role: admin}
    action: decide
    what: payee.claim
    entity: payee/7
    forbidden_by: only a supplier speaks for its vendor

  - name: accounts payable accepts a bill
    who: {name: boris, role: operator, groups: [payables]}
    action: decide
    what: bill.accept
    entity: bill/B1
    allowed: true
