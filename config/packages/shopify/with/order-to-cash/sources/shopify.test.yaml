source: shopify

cases:
  - name: a price with tax is 100.00 and 19.00
    headers: {x-shopify-topic: orders/paid, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: true, total_price: "119.00", total_tax: "19.00",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "119.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: [],
       customer: {id: 7001, email: buyer@acme.example, first_name: Acme, last_name: Buyer}}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order:
            number: "#1001"
            customer: {id: "7001", name: Acme Buyer, email: buyer@acme.example}
            lines: [{sku: CHAIR-1, quantity: 1, unit_price: {amount: 100}, net: {amount: 100.00}, tax: {amount: 19.00}, tax_rate: 19}]
            total: {amount: 119.00, currency: EUR}
          payments: [{id: shopify-1, amount: {amount: 119.00}}]

  - name: shipping is a line with its own tax
    headers: {x-shopify-topic: orders/paid, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "124.95", total_tax: "19.95",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}],
       shipping_lines: [{title: Standard, price: "5.00", tax_lines: [{rate: 0.19, price: "0.95"}]}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order:
            lines: [{net: {amount: 100.00}, tax: {amount: 19.00}}, {description: Standard, shipping: true, net: {amount: 5.00}, tax: {amount: 0.95}}]
            tax: {amount: 19.95}
            total: {amount: 124.95}

  - name: an order without a customer is a guest's
    headers: {x-shopify-topic: orders/paid, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}],
         shipping_lines: [], customer: null}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {customer: {name: Guest}, total: {amount: 119.00}}

  - name: discounts come off the lines, and the same product may be on two
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: true, total_price: "178.83", total_tax: "25.83",
       processed_at: "2099-03-01T00:30:00+01:00", updated_at: "2099-03-01T10:00:00+01:00", fulfillment_status: fulfilled, po_number: PO-7,
       email: anna@example.com, billing_address: {name: Anna Berger, company: Berger GmbH, address1: Hafenstr. 1, zip: "20457", country_code: DE},
       shipping_address: {name: Anna Berger, address1: Ring 2, city: Wien, country_code: AT},
       line_items: [
         {id: 11, sku: LAMP, title: Lamp, quantity: 2, price: "59.50", discount_allocations: [{amount: "11.90"}, {amount: "10.71"}],
          tax_lines: [{rate: 0.19, price: "15.39"}]},
         {id: 12, sku: LAMP, title: Lamp, quantity: 1, price: "59.50", discount_allocations: [{amount: "5.95"}],
           tax_lines: [{rate: 0.19, price: "8.55"}]},
         {id: 13, sku: BOOK, title: Book, quantity: 3, price: "10.70", discount_allocations: [{amount: "3.21"}],
           tax_lines: [{rate: 0.07, price: "1.89"}]}],
       shipping_lines: [{title: Free shipping, price: "5.95", discount_allocations: [{amount: "5.95"}], tax_lines: [{rate: 0.19, price: "0.00"}]}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          changed_at: "2099-03-01T09:00:00.000Z"
          shipped: true
          order:
            date: "2099-03-01"
            purchase_order: PO-7
            customer: {name: Berger GmbH, email: anna@example.com, address: {street: Hafenstr. 1, country: DE}}
            ship_to: {name: Anna Berger, city: Wien, country: AT}
            lines:
              - {sku: LAMP, quantity: 2, unit_price: {amount: 40.5}, discount: {amount: 22.61}, net: {amount: 81.00}, tax: {amount: 15.39},
                tax_rate: 19}
              - {sku: LAMP, quantity: 1, net: {amount: 45.00}, tax: {amount: 8.55}}
              - {sku: BOOK, quantity: 3, unit_price: {amount: 9}, net: {amount: 27.00}, tax: {amount: 1.89}, tax_rate: 7}
            total: {amount: 178.83}

  - name: taxes on one line add up; tips, gift cards and duties have no product
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: USD, financial_status: paid, taxes_included: false, total_price: "149.38", total_tax: "9.38",
       line_items: [
         {id: 11, sku: LAMP, title: Lamp, quantity: 1, price: "100.00",
          tax_lines: [{rate: 0.04, price: "4.00"}, {rate: 0.045, price: "4.50"}, {rate: 0.00375, price: "0.38"}],
          duties: [{id: 21, price_set: {presentment_money: {amount: "10.00"}}, tax_lines: [{rate: 0.05, price: "0.50"}]}]},
         {id: 12, sku: null, title: Tip, quantity: 1, price: "2.00", tax_lines: []},
         {id: 13, sku: "", title: Gift card, quantity: 1, price: "25.00", tax_lines: []}],
       shipping_lines: [{title: Ground, price: "3.00", tax_lines: [{rate: 0.04, price: "0.00"}]}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order:
            lines:
              - {sku: LAMP, net: {amount: 100.00}, tax: {amount: 8.88}, tax_rate: 8.875}
              - {description: Tip, net: {amount: 2.00}, tax: {amount: 0}, tax_rate: 0}
              - {description: Gift card, net: {amount: 25.00}, tax_rate: 0}
              - {description: "Duty: Lamp", net: {amount: 10.00}, tax: {amount: 0.50}, tax_rate: 5}
              - {shipping: true, net: {amount: 3.00}, tax: {amount: 0}, tax_rate: 0}
            total: {amount: 149.38, currency: USD}

  - name: shipping that is divided among tax rates is a line for each
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "125.28", total_tax: "17.28",
       line_items: [{id: 11, sku: LAMP, title: Lamp, quantity: 1, price: "75.00", tax_lines: [{rate: 0.19, price: "14.25"}]},
         {id: 12, sku: BOOK, title: Book, quantity: 1, price: "25.00", tax_lines: [{rate: 0.07, price: "1.75"}]}],
       shipping_lines: [{title: Standard, price: "8.00", tax_lines: [{rate: 0.19, price: "1.14"}, {rate: 0.07, price: "0.14"}]}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order:
            lines: [{sku: LAMP}, {sku: BOOK}, {net: {amount: 6.00}, tax: {amount: 1.14}, tax_rate: 19},
              {net: {amount: 2.00}, tax: {amount: 0.14}, tax_rate: 7}]

  - name: amounts are in the customer's currency, which may have no decimals
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "20.63", total_tax: "1.88",
       presentment_currency: JPY, total_price_set: {presentment_money: {amount: "3300.00"}}, total_tax_set: {presentment_money: {amount: "300"}},
       line_items: [{id: 11, sku: TEA, title: Tea, quantity: 3, price: "6.25", price_set: {presentment_money: {amount: "1000"}},
         tax_lines: [{rate: 0.1, price: "1.88", price_set: {presentment_money: {amount: "300"}}}]}], shipping_lines: []}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {lines: [{net: {amount: 3000, currency: JPY}, tax: {amount: 300}}], total: {amount: 3300, currency: JPY}}
          payments: [{amount: {amount: 3300, currency: JPY}}]

  - name: a currency may have three decimals
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: BHD, financial_status: paid, taxes_included: false, total_price: "11.138", total_tax: "1.013",
       line_items: [{id: 11, sku: TEA, title: Tea, quantity: 3, price: "3.375", tax_lines: [{rate: 0.1, price: "1.013"}]}], shipping_lines: []}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {lines: [{net: {amount: 10.125}, tax: {amount: 1.013}}], total: {amount: 11.138, currency: BHD}}

  - name: a refund has its parts by tax rate, and one that is pending does not count yet
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: partially_refunded, taxes_included: true, total_price: "243.95", total_tax: "38.95",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 2, price: "119.00", tax_lines: [{rate: 0.19, price: "38.00"}]}],
       shipping_lines: [{id: 31, title: Standard, price: "5.95", tax_lines: [{rate: 0.19, price: "0.95"}]}],
       refunds: [
         {id: 41, processed_at: "2099-03-05T10:00:00+01:00", note: Broken,
           refund_line_items: [{line_item_id: 11, quantity: 1, subtotal: 119.0, total_tax: 19.0}],
          order_adjustments: [{kind: shipping_refund, amount: "-5.00", tax_amount: "-0.95"}],
          transactions: [{kind: refund, gateway: shopify_payments, status: success, amount: "124.95"}]},
         {id: 42, processed_at: "2099-03-06T10:00:00+01:00", refund_line_items: [],
          transactions: [{kind: refund, gateway: shopify_payments, status: pending, amount: "10.00"}]}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {total: {amount: 243.95}}
          cancelled: false
          incomplete: true
          refunds: [{id: shopify-41, payment: shopify-1, date: "2099-03-05", amount: {amount: 124.95}, reason: Broken,
            parts: [{tax_rate: 19, net: {amount: 105.00}, tax: {amount: 19.95}}]}]

  - name: a bank transfer is not a payment of the shop
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00",
        payment_gateway_names: [Bank Deposit],
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          payments: []

  - name: a cancelled order keeps its total
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: voided, taxes_included: false, total_price: "119.00", total_tax: "19.00",
        cancelled_at: "2099-03-02T10:00:00+01:00",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          {cancelled: true, payments: [], order: {total: {amount: 119.00}}}

  - name: a test order says that it is to be left out
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00", test: true,
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then: [{event: order.reported, data: {left_out: It is a test order.}}]

  - name: an order that may have been paid on a later day is left to the poll, which has that day
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00",
       processed_at: "2099-02-28T10:00:00+01:00", updated_at: "2099-03-01T10:00:00+01:00",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then: []

  - name: a gift card is a liability, a delivery fee on free shipping is kept, and a card that is only authorized is not ours to collect
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: USD, financial_status: authorized, taxes_included: false, total_price: "50.28", total_tax: "0.28",
       payment_gateway_names: [shopify_payments], line_items: [{id: 11, sku: CARD, title: Card, quantity: 1, price: "50.00", gift_card: true, tax_lines: []}],
       shipping_lines: [{title: Free, price: "0.00", tax_lines: [{rate: 0, price: "0.28"}]}]}
    then:
      - event: order.reported
        data: {collect: false, payments: [], order: {lines: [{sku: null, liability: gift_card, net: 50 USD}, {net: 0 USD, tax: 0.28 USD}]}}

  - name: an order from before the start is left to the poll
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00",
        processed_at: "1998-01-01T00:00:00Z",
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then: []

  - name: a payment by Stripe is left to the poll, which has its id
    headers: {x-shopify-topic: orders/updated, x-shopify-webhook-id: "1", x-shopify-shop-domain: acme.myshopify.com}
    body:
      {id: 1, name: "#1001", currency: EUR, financial_status: paid, taxes_included: false, total_price: "119.00", total_tax: "19.00",
        payment_gateway_names: [stripe],
       line_items: [{id: 11, sku: CHAIR-1, title: Chair, quantity: 1, price: "100.00", tax_lines: [{rate: 0.19, price: "19.00"}]}], shipping_lines: []}
    then: []
