connector: vies

cases:
  - name: an answer has its consultation number
    operation: check_tax_id
    input: {tax_id: EL094259216}
    calls:
      - request: {method: POST, path: /rest-api/check-vat-number, body: {countryCode: EL, vatNumber: "094259216"}}
        answer: {body: {valid: true, requestIdentifier: WAPIAAAA1}}
    result: {valid: true, consultation: WAPIAAAA1}

  - name: a member state that is busy is asked again
    operation: check_tax_id
    input: {tax_id: DE136695976}
    calls:
      - answer: {body: {actionSucceed: false, errorWrappers: [{error: MS_MAX_CONCURRENT_REQ}]}}
    busy: cannot be asked

  - name: also if the answer calls the number invalid
    operation: check_tax_id
    input: {tax_id: DE136695976}
    calls:
      - answer: {body: {valid: false, userError: MS_UNAVAILABLE}}
    busy: cannot be asked
