connector: netsuite

cases:
  - name: a sales order has the order's net amount and its tax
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
      - {step: currency.found.found.page, answer: {body: {items: [{id: "1"}], hasMore: false}}}
      - {step: found.found, answer: {status: 404, body: {"o:errorDetails": [{"o:errorCode": NONEXISTENT_EXTERNAL_ID}]}}}
      - {step: sale.items.found.pages.1.page, answer: {body: {items: [{id: "31", itemid: MUG}], hasMore: false}}}
      - {step: sale.taxes.found.pages.1.page, answer: {body: {items: [{id: "4", name: VAT DE Standard, taxtype: "2"}], hasMore: false}}}
      - step: created.created
        request:
          path: /services/rest/record/v1/salesOrder
          body:
            entity: {id: "7"}
            item: {items: [{item: {id: "31"}, quantity: 3, amount: 100.00}]}
            taxDetailsOverride: true
            taxDetails: {items: [{taxCode: {id: "4"}, taxRate: 19, taxBasis: 100.00, taxAmount: 19.00}]}
        answer: {status: 204, headers: {Location: /services/rest/record/v1/salesOrder/50}}
      - {step: created.saved.record, answer: {body: {id: "50", tranId: SO50, entity: {id: "7"}, currency: {id: "1"}, total: 119.00, taxTotal: 19.00}}}
    result: {id: "50", number: SO50}

  - name: a sales order with another tax is not taken for this one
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
      - {step: currency.found.found.page, answer: {body: {items: [{id: "1"}], hasMore: false}}}
      - {step: found.found, answer: {body: {id: "50"}}}
      - {step: found.record.record, answer: {body: {id: "50", tranId: SO50, entity: {id: "7"}, currency: {id: "1"}, total: 107.00, taxTotal: 7.00}}}
    failed: SO50 has 107.00 EUR with 7.00 EUR tax in NetSuite, not 119.00 EUR
