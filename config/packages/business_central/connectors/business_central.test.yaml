connector: business_central

cases:
  - name: a draft has the quantities and prices of its lines
    operation: create_invoice
    input:
      reference: shop-1001
      customer: C00010
      date: "2025-11-24"
      due_date: "2025-12-08"
      currency: EUR
      lines: [{item: MUG, description: Mug, quantity: 4, unit_price: 12.50}]
    calls:
      - step: draft
        request: {body: {currencyCode: EUR, salesInvoiceLines: [{lineObjectNumber: MUG, quantity: 4, unitPrice: 12.50}]}}
        answer: {status: 201, body: {id: i-1, number: S-1}}
      - step: booked
        answer:
          body: {id: i-1, number: S-1, status: Draft, currencyCode: EUR, totalAmountExcludingTax: 50, totalAmountIncludingTax: 59.5, remainingAmount: 0}
    result: {id: i-1, number: S-1}

  - name: a discount that Business Central adds is noticed
    operation: create_invoice
    input:
      reference: shop-1001
      customer: C00010
      date: "2025-11-24"
      due_date: "2025-12-08"
      currency: EUR
      lines: [{item: MUG, description: Mug, quantity: 4, unit_price: 12.50}]
    calls:
      - {step: draft, answer: {status: 201, body: {id: i-1, number: S-1}}}
      - step: booked
        answer:
          body: {id: i-1, number: S-1, status: Draft, currencyCode: EUR, totalAmountExcludingTax: 45, totalAmountIncludingTax: 53.55, remainingAmount: 0}
    dead: sent 50.00 EUR, but the draft has 45 EUR before tax
