connector: tryton

cases:
  - name: three pieces for 100.00 are sold at a price with four decimals
    operation: book_order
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
    calls:
      - {step: found, answer: {body: []}}
      - {step: order.party.named, answer: {body: {id: 7, name: Acme, replaced_by: null, addresses: [{id: 8, invoice: true}]}}}
      - {step: order.lines.currency, answer: {body: [{id: 1}]}}
      - {step: order.lines.products, answer: {body: [{id: 31, code: MUG, default_uom: 1, sale_uom: 1}]}}
      - {step: order.lines.found, answer: {body: [{id: 4, name: VAT 19%, rate: {__class__: Decimal, decimal: "0.19"}, childs: []}]}}
      - step: created
        request:
          path: /rest/model/sale.sale
          body:
            reference: shop-1001
            party: 7
            lines: [[create, [{product: 31, quantity: 3, unit_price: {decimal: "33.3333"}, taxes: [[add, [4]]]}]]]
        answer:
          body: {id: 50, state: draft, party: {id: 7}, currency: {code: EUR}, tax_amount: 19, total_amount: {__class__: Decimal, decimal: "119.00"}}
      - {step: quoted, answer: {body: {id: 50, state: quotation, number: "12"}}}
      - {step: confirmed, answer: {body: {id: 50, state: confirmed, number: "12"}}}
    result: {id: "50", number: "12"}

  - name: a draft with another amount is not confirmed
    operation: book_order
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
    calls:
      - step: found
        answer:
          body: [{id: 50, state: draft, party: {id: 7}, currency: {code: EUR}, tax_amount: 19, total_amount: {__class__: Decimal, decimal: "118.99"}}]
    failed: has 118.99 EUR with 19.00 EUR tax in Tryton, not 100.00 EUR before tax

  - name: another customer's order with the same reference and amount is not taken over
    operation: book_order
    input:
      reference: shop-1001
      customer_id: "7"
      order:
        number: "1001"
        date: "2025-11-24"
        customer: {name: Acme}
        lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100.00 EUR, net: 100.00 EUR}]
        total: 100.00 EUR
    calls:
      - step: found
        answer:
          body: [{id: 50, state: done, number: "12", party: {id: 8}, currency: {code: EUR}, tax_amount: 19, total_amount: 119}]
      - {answer: {body: [{id: 7, replaced_by: null}]}}
    failed: belongs to another customer
