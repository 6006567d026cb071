# The requests that tax.yaml and checks.yaml are made of.

extends: avalara

operations:
  # `document` is null if there is none. `type` is SalesInvoice or ReturnInvoice.
  read_document:
    method: GET
    path: "/api/v2/companies/{avalara_company()}/transactions/{input.code}"
    query: {documentType: input.type, $include: "'Details'"}
    receives: avalara_transaction
    outcomes:
      - {when: "status in [200, 201] && has(body.code)", is: ok, result: {document: body}}
      - {when: "status in [400, 404] && body.error.code == 'EntityNotFoundError'", is: ok, result: {document: "null"}}

  # Replaces a document with the same code.
  save_document:
    method: POST
    path: /api/v2/transactions/createoradjust
    query: {$include: "'Details'"}
    body: {createTransactionModel: input.document}
    idempotency: natural
    receives: avalara_transaction
    outcomes:
      - {when: "status in [200, 201] && has(body.code)", is: ok, result: {document: body}}

  commit_document:
    method: POST
    path: "/api/v2/companies/{avalara_company()}/transactions/{input.code}/commit"
    query: {documentType: input.type}
    body: {commit: true}
    receives: avalara_transaction
    result: {status: body.status}

  void_document:
    method: POST
    path: "/api/v2/companies/{avalara_company()}/transactions/{input.code}/void"
    query: {documentType: "'SalesInvoice'"}
    body: {code: "'DocVoided'"}
    receives: avalara_transaction
    result: {status: body.status}

  refund_document:
    method: POST
    path: "/api/v2/companies/{avalara_company()}/transactions/{input.code}/refund"
    query: {documentType: "'SalesInvoice'", $include: "'Lines'"}
    body:
      refundTransactionCode: input.refund_code
      refundDate: input.date
      refundType: "input.percent == 100 ? 'Full' : 'Percentage'"
      refundPercentage?: "input.percent == 100 ? null : input.percent"
      referenceCode: input.code
    receives: avalara_transaction
    outcomes:
      - {when: "status in [200, 201] && has(body.code)", is: ok, result: {document: body}}

  find_company:
    method: GET
    path: /api/v2/companies
    query: {$filter: "\"companyCode eq '\" + lookup('avalara', 'company', 'value').replace(\"'\", \"''\") + \"'\""}
    receives: {value: [avalara_company]}
    result: {companies: body.value}
