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
      - {step: found.found, answer: {body: []}}
      - {step: resolved.products, answer: {body: [{id: 31, default_code: MUG}]}}
      - {step: resolved.taxes.found, answer: {body: [{id: 4, name: 19%, amount: 19.0, amount_type: percent, price_include: false}]}}
      - {step: currency.found, answer: {body: [{id: 1, is_current_company_currency: true, date: false}]}}
      - {step: price_list, answer: {body: []}}
      - {step: heading.customer.found, answer: {body: [{id: 7}]}}
      - {step: heading.position.detected.found, answer: {body: []}}
      - step: created
        request:
          path: /json/2/sale.order/web_save
          body:
            vals:
              origin: shop-1001
              partner_id: 7
              order_line:
                - [0, 0, {product_id: 31, product_uom_qty: 2, price_unit: 33.33, discount: 0, tax_ids: [[6, 0, [4]]]}]
                - [0, 0, {product_id: 31, product_uom_qty: 1, price_unit: 33.34, discount: 0, tax_ids: [[6, 0, [4]]]}]
        answer:
          body:
            - {id: 50, name: S00050, state: draft, amount_total: 119.0, amount_tax: 19.0, currency_id: {id: 1, display_name: EUR}, partner_id: {id: 7, display_name: Acme},
               order_line: [{id: 8, product_id: {id: 31, display_name: Mug}}, {id: 9, product_id: {id: 31, display_name: Mug}}]}
      - {step: confirmed, answer: {body: true}}
    result: {id: "50", number: S00050, hint: {is_new: false, sale: {id: 50, lines: [{id: 8, product_id: [31]}, {id: 9}]}}}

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
          body: [{id: 50, name: S00050, state: draft, amount_total: 118.99, amount_tax: 19.0, currency_id: [1, EUR], partner_id: [7, Acme]}]
    failed: S00050 has 118.99 EUR with 19.00 EUR tax in Odoo, not 100.00 EUR before tax

  - name: an error of Odoo's own is final
    operation: cancel_order
    input: {id: "50"}
    calls:
      - answer: {status: 500, body: {name: builtins.ValueError, message: Invalid field}}
    failed: Invalid field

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
      - step: found.found
        answer:
          body: [{id: 50, name: S00050, state: sale, amount_total: 119.0, amount_tax: 19.0, currency_id: [1, EUR], partner_id: [8, Globex]}]
      - {step: found.named.customer.found, answer: {body: [{id: 7}]}}
      - {step: found.named.same, answer: {body: [{id: 7, commercial_partner_id: [7, Acme]}, {id: 8, commercial_partner_id: [8, Globex]}]}}
    failed: belongs to another customer

  - name: an order whose tax the contact's fiscal position replaces is not booked
    operation: book_order
    input:
      reference: shop-1001
      customer_id: "7"
      order:
        number: "1001"
        date: "2025-11-24"
        customer: {name: Acme, address: {country: DE}}
        lines: [{sku: MUG, description: Mug, quantity: 1, unit_price: 100.00 EUR, net: 100.00 EUR, tax: 19.00 EUR, tax_rate: 19}]
        tax: 19.00 EUR
        total: 119.00 EUR
    calls:
      - {step: found.found, answer: {body: []}}
      - {step: resolved.products, answer: {body: [{id: 31, default_code: MUG}]}}
      - {step: resolved.taxes.found, answer: {body: [{id: 4, name: 19%, amount: 19.0, amount_type: percent, price_include: false}]}}
      - {step: currency.found, answer: {body: [{id: 1, is_current_company_currency: true, date: false}]}}
      - {step: price_list, answer: {body: []}}
      - {step: heading.customer.found, answer: {body: [{id: 7, property_account_position_id: [3, Diplomats]}]}}
      - {step: heading.position.taxes, answer: {body: [{id: 9, original_tax_ids: [4]}]}}
    failed: the fiscal position "Diplomats"
