connector: avalara

cases:
  - name: no tax is asked for until the table has the address that ships
    operation: calculate_tax
    input:
      reference: shop-1001
      customer_id: "7"
      order:
        number: "1001"
        date: "2025-11-24"
        customer: {name: Acme, address: {country: DE}}
        lines: [{sku: MUG, description: Mug, quantity: 3, unit_price: 33.333333 EUR, net: 100.00 EUR, tax: 19.00 EUR, tax_rate: 19}]
        tax: 19.00 EUR
        total: 119.00 EUR
    failed: lacks the address from which you ship

  - name: a document that Avalara does not know is no error
    operation: read_document
    input: {code: shop-1001, type: SalesInvoice}
    calls:
      - request: {path: /api/v2/companies/DEFAULT/transactions/shop-1001, query: {documentType: SalesInvoice}}
        answer: {status: 404, body: {error: {code: EntityNotFoundError, message: Document not found.}}}
    result: {document: null}
