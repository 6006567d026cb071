source: woocommerce

cases:
  - name: coupons, two tax rates, the same product twice, a fee and shipping
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: completed, currency: EUR, prices_include_tax: false, total: "197.49", total_tax: "28.49", customer_id: 12,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00",
           date_completed: "2099-03-02T10:00:00",
         billing: {first_name: Anna, last_name: Berger, company: Berger GmbH, email: anna@example.com, address_1: Hafenstr. 1, address_2: "",
           city: Hamburg, state: "", postcode: "20457", country: DE},
         shipping: {first_name: Anna, last_name: Berger, company: "", address_1: Ring 2, address_2: "", city: Wien, state: "", postcode: "1010",
           country: AT}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}, {rate_id: 2, rate_percent: 7, compound: false}], refunds: [],
         line_items: [
           {name: Lamp, sku: LAMP, quantity: 2, subtotal: "100.00", subtotal_tax: "19.00", total: "90.00", total_tax: "17.10",
             taxes: [{id: 1, total: "17.10"}]},
           {name: Lamp, sku: LAMP, quantity: 1, subtotal: "50.00", subtotal_tax: "9.50", total: "45.00", total_tax: "8.55",
             taxes: [{id: 1, total: "8.55"}]},
           {name: Book, sku: "", quantity: 3, total: "27.00", total_tax: "1.89", taxes: [{id: 1, total: ""}, {id: 2, total: "1.89"}]}],
         fee_lines: [{name: Gift wrap, total: "2.00", total_tax: "0.00", taxes: []}], shipping_lines: [
           {method_title: Flat rate, total: "5.00", total_tax: "0.95", taxes: [{id: 1, total: "0.95"}]}]}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          changed_at: "2099-03-02T09:00:00.000Z"
          shipped: true
          order:
            date: "2099-03-01"
            customer: {company: true, name: Berger GmbH, email: anna@example.com, address: {street: Hafenstr. 1, country: DE}}
            ship_to: {name: Anna Berger, postal_code: "1010", country: AT}
            lines:
              - {sku: LAMP, quantity: 2, unit_price: {amount: 45}, discount: {amount: 10.00}, net: {amount: 90.00}, tax: {amount: 17.10}, tax_rate: 19}
              - {sku: LAMP, quantity: 1, net: {amount: 45.00}, tax: {amount: 8.55}}
              - {description: Book, net: {amount: 27.00}, tax: {amount: 1.89}, tax_rate: 7}
              - {description: Gift wrap, net: {amount: 2.00}, tax: {amount: 0}, tax_rate: 0}
              - {description: Flat rate, shipping: true, net: {amount: 5.00}, tax: {amount: 0.95}, tax_rate: 19}
            tax: {amount: 28.49}
            total: {amount: 197.49, currency: EUR}
          payments: [{id: woocommerce-7, date: "2099-03-01", amount: {amount: 197.49}}]

  - name: three prices of 10.00 with tax, rounded at the subtotal, add up to 25.21 and 4.79
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: true, total: "30.00", total_tax: "4.79", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [
           {name: Mug, sku: A, quantity: 1, total: "8.403361", total_tax: "1.596639", taxes: [{id: 1, total: "1.596639"}]},
           {name: Mug, sku: B, quantity: 1, total: "8.403361", total_tax: "1.596639", taxes: [{id: 1, total: "1.596639"}]},
           {name: Mug, sku: C, quantity: 1, total: "8.403361", total_tax: "1.596639", taxes: [{id: 1, total: "1.596639"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order:
            customer: {name: Anna Berger}
            lines: [{net: {amount: 8.41}, tax: {amount: 1.59}}, {net: {amount: 8.40}, tax: {amount: 1.60}}, {net: {amount: 8.40}, tax: {amount: 1.60}}]

  - name: a difference that rounding does not explain stays, so that the order is held
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "118.99", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {lines: [{net: {amount: 100.00}, tax: {amount: 19.00}}], total: {amount: 118.99}}

  - name: a compound tax is on the price with the other tax
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: CAD, prices_include_tax: false, total: "115.50", total_tax: "15.50", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 5, compound: false}, {rate_id: 2, rate_percent: 10, compound: true}], refunds: [],
         line_items: [{name: Chair, quantity: 1, total: "100.00", total_tax: "15.50", taxes: [{id: 1, total: "5.00"}, {id: 2, total: "10.50"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {lines: [{net: {amount: 100.00}, tax: {amount: 15.50}, tax_rate: 15.5}]}

  - name: a negative fee is divided among the tax rates
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "106.72", total_tax: "14.72", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}, {rate_id: 2, rate_percent: 7, compound: false}], refunds: [],
         line_items: [{name: Lamp, quantity: 1, total: "75.00", total_tax: "14.25", taxes: [{id: 1, total: "14.25"}]},
           {name: Book, quantity: 1, total: "25.00", total_tax: "1.75", taxes: [{id: 2, total: "1.75"}]}],
         fee_lines: [{name: Rebate, total: "-8.00", total_tax: "-1.28", taxes: [{id: 1, total: "-1.14"}, {id: 2, total: "-0.14"}]}], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order:
            lines: [{net: {amount: 75.00}}, {net: {amount: 25.00}}, {net: {amount: -6.00}, tax: {amount: -1.14}, tax_rate: 19},
              {net: {amount: -2.00}, tax: {amount: -0.14}, tax_rate: 7}]

  - name: a currency without decimals
    type: order
    body:
      decimals: 0
      order:
        {id: 7, number: "7", status: processing, currency: JPY, prices_include_tax: true, total: "1000.00", total_tax: "91.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 10, compound: false}], refunds: [],
         line_items: [{name: Tea, quantity: 3, total: "909.090909", total_tax: "91.00", taxes: [{id: 1, total: "90.909091"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {lines: [{net: {amount: 909}, tax: {amount: 91}, unit_price: {amount: 303}}], total: {amount: 1000, currency: JPY}}

  - name: a shop with fewer decimals than its currency
    type: order
    body:
      decimals: 0
      order:
        {id: 7, number: "7", status: processing, currency: HUF, prices_include_tax: true, total: "1000.00", total_tax: "213.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 27, compound: false}], refunds: [],
         line_items: [{name: Tea, quantity: 3, total: "787.401575", total_tax: "213.00", taxes: [{id: 1, total: "212.598425"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {lines: [{net: {amount: 787}, tax: {amount: 213}}], total: {amount: 1000, currency: HUF}}

  - name: a currency with three decimals
    type: order
    body:
      decimals: 3
      order:
        {id: 7, number: "7", status: processing, currency: BHD, prices_include_tax: false, total: "11.138000", total_tax: "1.013000", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 10, compound: false}], refunds: [],
         line_items: [{name: Tea, quantity: 3, total: "10.125000", total_tax: "1.013000", taxes: [{id: 1, total: "1.012500"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {lines: [{net: {amount: 10.125}, tax: {amount: 1.013}}], total: {amount: 11.138, currency: BHD}}

  - name: a payment by Stripe has the id of its payment intent
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: stripe_sepa_debit, transaction_id: ch_1,
           meta_data: [{key: _stripe_intent_id, value: pi_3Ab}],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          payments: [{id: pi_3Ab, amount: {amount: 119.00}}]

  - name: a bank transfer is not a payment of the shop
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: bacs, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {payments: [], shipped: false, cancelled: false}

  - name: a refund of lines has parts, and one of an amount has none
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "238.00", total_tax: "38.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [{id: 8}, {id: 9}],
         line_items: [{name: Chair, quantity: 2, total: "200.00", total_tax: "38.00", taxes: [{id: 1, total: "38.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds:
        - {id: 8, date_created: "2099-03-05T10:00:00", amount: "10.00", reason: "", line_items: [], fee_lines: [], shipping_lines: []}
        - {id: 9, date_created: "2099-03-06T10:00:00", amount: "119.00", reason: Broken, fee_lines: [], shipping_lines: [],
           line_items: [{name: Chair, quantity: -1, total: "-100.00", total_tax: "-19.00", taxes: [{id: 1, total: "-19.00"}]}]}
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          order: {total: {amount: 238.00}}
          incomplete: true
          refunds:
            - {id: woocommerce-8, date: "2099-03-05", amount: {amount: 10.00}, parts: null}
            - {id: woocommerce-9, amount: {amount: 119.00}, reason: Broken, parts: [{tax_rate: 19, net: {amount: 100.00}, tax: {amount: 19.00}}]}

  - name: an order that is refunded before it has left is cancelled
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: refunded, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [{id: 8}],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds:
        - {id: 8, date_created: "2099-03-05T10:00:00", amount: "119.00", reason: "", line_items: [], fee_lines: [], shipping_lines: []}
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {cancelled: true, payments: [{amount: {amount: 119.00}}], refunds: [{amount: {amount: 119.00}}]}

  - name: an unpaid order is cancelled
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: cancelled, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: null, date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {cancelled: true, payments: []}

  - name: a refund of a bank transfer goes back by bank
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: bacs, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [{id: 8}],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds:
        - {id: 8, date_created: "2099-03-05T10:00:00", amount: "10.00", reason: "", line_items: [], fee_lines: [], shipping_lines: []}
    then: [{to: order/woocommerce-7, data: {payments: [], refunds: [{amount: 10.00 EUR, by_bank: true}]}}]

  - name: an unknown payment method is not guessed
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: invoice, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    quarantined: tables/woocommerce_methods.csv

  - name: an unknown status is not guessed
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: packed, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-02T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", country: ""},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}],
         fee_lines: [], shipping_lines: []}
      refunds: []
    quarantined: tables/woocommerce_statuses.csv

  - name: a business has its VAT number, and a payment is only the total
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: processing, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-09T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", address_2: "", city: "", state: "", postcode: "",
                   country: NL},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [{key: _billing_vat_number, value: NL123456782B01}],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [], fee_lines: [], shipping_lines: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}]}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {order: {customer: {tax_id: NL123456782B01}}, payments: [{assumed: true}]}

  - name: a paid order that has failed has no payment
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: failed, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-09T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: null,
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", address_2: "", city: "", state: "", postcode: "",
                   country: NL},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [], fee_lines: [], shipping_lines: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}]}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {payments: [], left_out: Its payment has failed.}

  - name: an old order that is completed now says so, and the carrier collects cash on delivery
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: completed, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "1999-12-28T10:00:00", date_modified_gmt: "2099-03-09T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: "2099-03-09T10:00:00",
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", address_2: "", city: "", state: "", postcode: "",
                   country: NL},
         shipping: {address_1: "", country: ""}, payment_method: cod, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [], fee_lines: [], shipping_lines: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}]}]}
      refunds: []
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          {since: "1999-12-31T00:00:00Z", shipped_on: {date: "2099-03-09"}, collect: false}

  - name: goods that a refund has restocked are back
    type: order
    body:
      decimals: 2
      order:
        {id: 7, number: "7", status: completed, currency: EUR, prices_include_tax: false, total: "119.00", total_tax: "19.00", customer_id: 0,
         date_created: "2099-03-01T00:30:00", date_modified_gmt: "2099-03-09T09:00:00", date_paid: "2099-03-01T00:31:00", date_completed: "2099-03-02T10:00:00",
         billing: {first_name: Anna, last_name: Berger, company: "", email: anna@example.com, address_1: "", address_2: "", city: "", state: "", postcode: "",
                   country: NL},
         shipping: {address_1: "", country: ""}, payment_method: ppcp-gateway, transaction_id: ch_1, meta_data: [],
         tax_lines: [{rate_id: 1, rate_percent: 19, compound: false}], refunds: [{id: 9}], fee_lines: [], shipping_lines: [],
         line_items: [{name: Chair, sku: CHAIR-1, quantity: 1, total: "100.00", total_tax: "19.00", taxes: [{id: 1, total: "19.00"}],
                       meta_data: [{key: _restock_refunded_items, value: "1"}]}]}
      refunds:
        - {id: 9, date_created: "2099-03-06T10:00:00", amount: "119.00", reason: "", fee_lines: [], shipping_lines: [],
           line_items: [{name: Chair, sku: CHAIR-1, quantity: -1, total: "-100.00", total_tax: "-19.00", taxes: [{id: 1, total: "-19.00"}]}]}
    then:
      - event: order.reported
        to: order/woocommerce-7
        data:
          withdrawn: [{sku: CHAIR-1, quantity: 1, fate: returned, date: "2099-03-06"}]
          refunds: [{goods: [{sku: CHAIR-1, quantity: 1, net: 100 EUR}]}]
