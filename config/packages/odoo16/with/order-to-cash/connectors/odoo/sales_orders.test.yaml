connector: odoo

cases:
  - name: three pieces for 100.00 are sold at prices in whole cents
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
      - {step: found.found, answer: {body: {jsonrpc: "2.0", result: []}}}
      - {step: resolved.products, answer: {body: {jsonrpc: "2.0", result: [{id: 31, default_code: MUG}]}}}
      - step: resolved.taxes.found
        answer:
          body: {jsonrpc: "2.0", result: [{id: 4, name: 19%, amount: 19.0, amount_type: percent, price_include: false}]}
      - {step: currency.found, answer: {body: {jsonrpc: "2.0", result: [{id: 1, is_current_company_currency: true, date: false}]}}}
      - {step: price_list, answer: {body: {jsonrpc: "2.0", result: []}}}
      - {step: heading.customer.found, answer: {body: {jsonrpc: "2.0", result: [{id: 7}]}}}
      - {step: heading.position.detected.found, answer: {body: {jsonrpc: "2.0", result: []}}}
      - step: created
        request:
          body:
            params:
              args:
                - (secret)
                - (secret)
                - (secret)
                - sale.order
                - create
                - - - origin: shop-1001
                      partner_id: 7
                      order_line:
                        - [0, 0, {product_id: 31, product_uom_qty: 2, price_unit: 33.33, discount: 0, tax_id: [[6, 0, [4]]]}]
                        - [0, 0, {product_id: 31, product_uom_qty: 1, price_unit: 33.34, discount: 0, tax_id: [[6, 0, [4]]]}]
                - {}
        answer: {body: {jsonrpc: "2.0", result: [50]}}
      - step: draft.found
        answer:
          body: {jsonrpc: "2.0", result: [{id: 50, name: S00050, state: draft, amount_total: 119.0, amount_tax: 19.0, currency_id: [1, EUR], partner_id: [7, Acme]}]}
      - {step: confirmed, answer: {body: {jsonrpc: "2.0", result: true}}}
    result: {id: "50", number: S00050}

  - name: a quotation with another amount is not confirmed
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
      - step: found.found
        answer:
          body: {jsonrpc: "2.0", result: [{id: 50, name: S00050, state: draft, amount_total: 118.99, amount_tax: 19.0, currency_id: [1, EUR], partner_id: [7, Acme]}]}
    failed: S00050 has 118.99 EUR with 19.00 EUR tax in Odoo, not 100.00 EUR before tax

  - name: an error of Odoo's own is final
    operation: cancel_order
    input: {id: "50"}
    calls:
      - answer: {body: {jsonrpc: "2.0", error: {code: 200, data: {name: builtins.ValueError, message: Invalid field}}}}
    failed: Invalid field

  - name: a fiscal position that removes the order's tax is noticed
    operation: confirm_position
    input: {position: [3, Diplomats], lines: [{tax_ids: [4], tax: {amount: 19}}]}
    calls:
      - {step: rules, answer: {body: {jsonrpc: "2.0", result: [{id: 1, tax_src_id: [4, 19%], tax_dest_id: false}]}}}
    failed: the fiscal position "Diplomats"
