# The bodies are answers of Vendure 3.7, except where a case says otherwise. The expected amounts are those it stated when each order was placed.

source: vendure
cases:
  - name: a guest's order with prices that include tax, two discounts and a refunded line
    type: order.changed
    body: {id: "1", code: "XSCYHJRCNQJC2W3A", state: Shipped, orderPlacedAt: "2026-12-16T00:12:59.997Z", updatedAt: "2026-12-16T00:13:00.000Z",
      currencyCode: EUR, total: 7284, totalWithTax: 8377, channels: [{code: __default_channel__, pricesIncludeTax: false}, {code: retail,
      pricesIncludeTax: true}], taxSummary: [{taxRate: 19}, {taxRate: 7}, {taxRate: 19}], customer: {id: "1", firstName: Anna, lastName: Berg,
      emailAddress: "guest@example.com", user: null}, billingAddress: {fullName: null, company: null, streetLine1: null, streetLine2: null,
      city: null, province: null, postalCode: null, countryCode: null}, shippingAddress: {fullName: "Anna Berg", company: null,
      streetLine1: "Königstraße 12", streetLine2: null, city: Hamburg, province: null, postalCode: "22767", countryCode: DE}, lines: [{id: "1",
      productVariant: {sku: SHIRT, name: Shirt}, quantity: 3, orderPlacedQuantity: 3, taxRate: 19, unitPrice: 2059, unitPriceWithTax: 2450,
      proratedLinePrice: 4447, proratedLinePriceWithTax: 5292, discounts: [{type: PROMOTION}, {type: DISTRIBUTED_ORDER_PROMOTION}]}, {id: "2",
      productVariant: {sku: BOOK, name: Book}, quantity: 2, orderPlacedQuantity: 2, taxRate: 7, unitPrice: 1681, unitPriceWithTax: 1799,
      proratedLinePrice: 2421, proratedLinePriceWithTax: 2590, discounts: [{type: PROMOTION}, {type: DISTRIBUTED_ORDER_PROMOTION}]}],
      surcharges: [], modifications: [], shippingLines: [{shippingMethod: {name: Parcel}, discountedPrice: 416, discountedPriceWithTax: 495,
      discounts: []}], payments: [{id: "1", updatedAt: "2026-12-16T00:13:00.000Z", state: Settled, method: standard-payment, amount: 8377,
      transactionId: "gcfnbetg7c", refunds: [{id: "1", updatedAt: "2026-12-16T00:13:00.000Z", state: Settled, total: 2590, shipping: 0,
      reason: "The customer's wish", transactionId: "back-1", lines: [{orderLineId: "2", quantity: 2}]}]}],
      fulfillments: [{updatedAt: "2026-12-16T00:13:00.000Z", state: Shipped, lines: [{orderLineId: "1", quantity: 3}, {orderLineId: "2",
      quantity: 2}]}]}
    then:
      - event: order.reported
        to: order/vendure-XSCYHJRCNQJC2W3A
        data:
          order:
            date: "2026-12-16"
            customer: {name: Anna Berg, email: guest@example.com}
            ship_to: {street: Königstraße 12, country: DE}
            lines:
              - {sku: SHIRT, quantity: 3, net: 44.47 EUR, tax: 8.45 EUR, tax_rate: 19, discount: 20.58 EUR}
              - {sku: BOOK, quantity: 2, net: 24.21 EUR, tax: 1.69 EUR, tax_rate: 7, discount: 10.08 EUR}
              - {description: Parcel, shipping: true, net: 4.16 EUR, tax: 0.79 EUR, tax_rate: 19}
            tax: 10.93 EUR
            total: 83.77 EUR
          cancelled: false
          shipped: true
          incomplete: false
          payments: [{id: vendure-1, amount: 83.77 EUR}]
          refunds: [{id: vendure-1, amount: 25.90 EUR, by_bank: false, payment: vendure-1, parts: [{tax_rate: 7, net: 24.21 EUR, tax: 1.69 EUR}]}]

  - name: an order that was shipped and cancelled is reported as it was placed, with its discount and shipping
    type: order.changed
    body: {id: "2", code: "9QL8RFZXB3F5B5SX", state: Cancelled, orderPlacedAt: "2026-12-16T00:13:01.382Z", updatedAt: "2026-12-16T00:13:01.000Z",
      currencyCode: USD, total: 0, totalWithTax: 0, channels: [{code: __default_channel__, pricesIncludeTax: false}], taxSummary: [{taxRate: 19},
      {taxRate: 7}, {taxRate: 19}], customer: {id: "2", firstName: Anna, lastName: Berg, emailAddress: "anna@example.com", user: {id: "3"}},
      billingAddress: {fullName: null, company: null, streetLine1: null, streetLine2: null, city: null, province: null, postalCode: null,
      countryCode: null}, shippingAddress: {fullName: "Anna Berg", company: null, streetLine1: "Königstraße 12", streetLine2: null,
      city: Hamburg, province: null, postalCode: "22767", countryCode: DE}, lines: [{id: "3", productVariant: {sku: MUG, name: Mug}, quantity: 0,
      orderPlacedQuantity: 3, taxRate: 19, unitPrice: 1449, unitPriceWithTax: 1724, proratedLinePrice: 0, proratedLinePriceWithTax: 0,
      discounts: [{type: PROMOTION}]}, {id: "4", productVariant: {sku: TEA, name: Tea}, quantity: 0, orderPlacedQuantity: 7, taxRate: 7,
      unitPrice: 487, unitPriceWithTax: 521, proratedLinePrice: 0, proratedLinePriceWithTax: 0, discounts: []}], surcharges: [],
      modifications: [], shippingLines: [{shippingMethod: {name: Parcel}, discountedPrice: 0, discountedPriceWithTax: 0,
      discounts: [{adjustmentSource: CANCEL_ORDER, amount: -495, amountWithTax: -589}]}], payments: [{id: "2",
      updatedAt: "2026-12-16T00:13:01.000Z", state: Settled, method: standard-payment, amount: 8376, transactionId: "44wpab6f3t", refunds: []}],
      fulfillments: [{updatedAt: "2026-12-16T00:13:01.000Z", state: Shipped, lines: [{orderLineId: "3", quantity: 3}, {orderLineId: "4",
      quantity: 7}]}]}
    then:
      - event: order.reported
        to: order/vendure-9QL8RFZXB3F5B5SX
        data:
          order:
            customer: {id: "2"}
            lines:
              - {sku: MUG, quantity: 3, net: 34.78 USD, tax: 6.61 USD, discount: 8.69 USD}
              - {sku: TEA, quantity: 7, net: 34.09 USD, tax: 2.39 USD}
              - {shipping: true, net: 4.95 USD, tax: 0.94 USD, tax_rate: 19}
            tax: 9.94 USD
            total: 83.76 USD
          cancelled: true
          shipped: true
          incomplete: false

  - name: a settled transfer is no payment of the shop, and a partial cancellation leaves the order whole
    type: order.changed
    body: {id: "3", code: "3QDQ7373YSPNWZQZ", state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:02.165Z",
      updatedAt: "2026-12-16T00:13:02.000Z", currencyCode: EUR, total: 8995, totalWithTax: 10704, channels: [{code: __default_channel__,
      pricesIncludeTax: false}], taxSummary: [{taxRate: 19}, {taxRate: 19}], customer: {id: "1", firstName: Anna, lastName: Berg,
      emailAddress: "guest@example.com", user: null}, billingAddress: {fullName: null, company: null, streetLine1: null, streetLine2: null,
      city: null, province: null, postalCode: null, countryCode: null}, shippingAddress: {fullName: "Anna Berg", company: null,
      streetLine1: "Königstraße 12", streetLine2: null, city: Hamburg, province: null, postalCode: "22767", countryCode: DE}, lines: [{id: "5",
      productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 2, taxRate: 19, unitPrice: 8995, unitPriceWithTax: 10704,
      proratedLinePrice: 8995, proratedLinePriceWithTax: 10704, discounts: []}], surcharges: [], modifications: [],
      shippingLines: [{shippingMethod: {name: Pickup}, discountedPrice: 0, discountedPriceWithTax: 0, discounts: []}], payments: [{id: "3",
      updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, method: bank-transfer, amount: 21408, transactionId: "x74yxh9q5",
      refunds: [{id: "2", updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, total: 10704, shipping: 0, reason: "The customer's wish",
      transactionId: "back-2", lines: []}]}], fulfillments: []}
    then:
      - event: order.reported
        to: order/vendure-3QDQ7373YSPNWZQZ
        data:
          order: {lines: [{sku: LAMP, quantity: 2, net: 179.90 EUR}], tax: 34.18 EUR, total: 214.08 EUR}
          cancelled: false
          shipped: false
          incomplete: true
          payments: []
          refunds: [{amount: 107.04 EUR, by_bank: true}]

  - name: a line that is cancelled before anything was paid is not owed (written by hand)
    type: order.changed
    body: {id: "3", code: A, state: PaymentAuthorized, orderPlacedAt: "2026-12-16T00:13:02.165Z", updatedAt: "2026-12-16T00:13:02.000Z", currencyCode: EUR,
      total: 8995, totalWithTax: 10704, channels: [{code: __default_channel__, pricesIncludeTax: false}], taxSummary: [{taxRate: 19}],
      customer: {id: "1", firstName: Anna, lastName: Berg, emailAddress: "guest@example.com", user: null}, billingAddress: {}, shippingAddress: {},
      lines: [{id: "5", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1, taxRate: 19, unitPrice: 8995,
      unitPriceWithTax: 10704, proratedLinePrice: 8995, proratedLinePriceWithTax: 10704, discounts: []}, {id: "6",
      productVariant: {sku: BOOK, name: Book}, quantity: 0, orderPlacedQuantity: 3, taxRate: 7, unitPrice: 1799, unitPriceWithTax: 1925,
      proratedLinePrice: 0, proratedLinePriceWithTax: 0, discounts: []}], surcharges: [], modifications: [], shippingLines: [], fulfillments: [],
      payments: [{id: "3", updatedAt: "2026-12-16T00:13:02.000Z", state: Authorized, method: bank-transfer, amount: 16479, refunds: []}]}
    then:
      - event: order.reported
        data: {order: {lines: [{sku: LAMP}], tax: 17.09 EUR, total: 107.04 EUR}, incomplete: false, refunds: []}

  - name: a refund of the price of cancelled goods has their tax, although it names no line (written by hand)
    type: order.changed
    body: {id: "3", code: A, state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:02.165Z", updatedAt: "2026-12-16T00:13:02.000Z", currencyCode: EUR,
      total: 8995, totalWithTax: 10704, channels: [{code: __default_channel__, pricesIncludeTax: false}], taxSummary: [{taxRate: 19}],
      customer: {id: "1", firstName: Anna, lastName: Berg, emailAddress: "guest@example.com", user: null}, billingAddress: {}, shippingAddress: {},
      lines: [{id: "5", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1, taxRate: 19, unitPrice: 8995,
      unitPriceWithTax: 10704, proratedLinePrice: 8995, proratedLinePriceWithTax: 10704, discounts: []}, {id: "6",
      productVariant: {sku: BOOK, name: Book}, quantity: 0, orderPlacedQuantity: 3, taxRate: 7, unitPrice: 1799, unitPriceWithTax: 1925,
      proratedLinePrice: 0, proratedLinePriceWithTax: 0, discounts: []}], surcharges: [], modifications: [], shippingLines: [], fulfillments: [],
      payments: [{id: "3", updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, method: standard-payment, amount: 16479, refunds: [{id: "2",
      updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, total: 5775, shipping: 0, reason: null, lines: []}]}]}
    then:
      - event: order.reported
        data: {order: {total: 164.79 EUR}, refunds: [{amount: 57.75 EUR, parts: [{tax_rate: 7, net: 53.97 EUR, tax: 3.78 EUR}]}]}

  - name: what an exchange sets off and what it refunds have the tax of the old goods (written by hand)
    type: order.changed
    body: {id: "9", code: EXCHANGE, state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:01Z", updatedAt: "2026-12-16T00:14:01Z", currencyCode: EUR,
      total: 435, totalWithTax: 465, channels: [{code: __default_channel__, pricesIncludeTax: false}], taxSummary: [{taxRate: 7}],
      customer: {id: "2", firstName: Anna, lastName: Berg, emailAddress: "anna@example.com", user: null}, billingAddress: null, shippingAddress: null,
      lines: [{id: "1", productVariant: {sku: SHIRT, name: Shirt}, quantity: 0, orderPlacedQuantity: 1, taxRate: 19, unitPrice: 2450,
      unitPriceWithTax: 2916, proratedLinePrice: 0, proratedLinePriceWithTax: 0, discounts: []}, {id: "2", productVariant: {sku: TEA, name: Tea},
      quantity: 1, orderPlacedQuantity: 0, taxRate: 7, unitPrice: 435, unitPriceWithTax: 465, proratedLinePrice: 435, proratedLinePriceWithTax: 465,
      discounts: []}], surcharges: [], shippingLines: [], fulfillments: [], history: {items: [{data: {lines: [{orderLineId: 1, quantity: 1}]}}]},
      modifications: [{priceChange: -2451, refund: {id: "1"}, lines: [{orderLineId: "1", quantity: -1}, {orderLineId: "2", quantity: 1}]}],
      payments: [{id: "1", updatedAt: "2026-12-16T00:13:01Z", state: Settled, method: standard-payment, amount: 2916, transactionId: a,
      refunds: [{id: "1", updatedAt: "2026-12-16T00:14:01Z", state: Settled, total: 2451, shipping: 0, reason: null, transactionId: b, lines: []}]}]}
    then:
      - event: order.reported
        data:
          order: {lines: [{net: 24.50 EUR, tax: 4.66 EUR}, {net: 4.35 EUR}, {net: -3.90 EUR, tax: -0.75 EUR}]}
          refunds: [{parts: [{net: 20.60 EUR, tax: 3.91 EUR}]}]

  - name: cash on delivery is the carrier's to collect, also once it is settled (written by hand)
    type: order.changed
    body: {id: "9", code: COD, state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:01Z", updatedAt: "2026-12-16T00:14:01Z", currencyCode: EUR,
      total: 435, totalWithTax: 465, channels: [{code: __default_channel__, pricesIncludeTax: false}], taxSummary: [{taxRate: 7}],
      customer: {id: "2", firstName: Anna, lastName: Berg, emailAddress: "anna@example.com", user: null}, billingAddress: null, shippingAddress: null,
      lines: [{id: "2", productVariant: {sku: TEA, name: Tea}, quantity: 1, orderPlacedQuantity: 1, taxRate: 7, unitPrice: 435, unitPriceWithTax: 465,
      proratedLinePrice: 435, proratedLinePriceWithTax: 465, discounts: []}], surcharges: [], shippingLines: [], fulfillments: [], modifications: [],
      payments: [{id: "1", updatedAt: "2026-12-16T00:13:01Z", state: Settled, method: cash-on-delivery, amount: 465, transactionId: a, refunds: []}]}
    then:
      - event: order.reported
        data: {collect: false, payments: []}

  - name: bare refunds after cancelled goods have their tax, and then that of the shipping (written by hand)
    type: order.changed
    body: {id: "9", code: BARE, state: Shipped, orderPlacedAt: "2026-12-02T10:00:00Z", updatedAt: "2026-12-02T10:00:00Z", currencyCode: EUR,
      channels: [{code: __default_channel__, pricesIncludeTax: true}], taxSummary: [{taxRate: 19}, {taxRate: 7}], surcharges: [],
      customer: {id: "2", firstName: Anna, lastName: Berg, emailAddress: "anna@example.com", user: null}, billingAddress: null, shippingAddress: null,
      lines: [{id: "1", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1, taxRate: 19, unitPrice: 10000,
      unitPriceWithTax: 11900, proratedLinePrice: 10000, proratedLinePriceWithTax: 11900, discounts: []},
      {id: "2", productVariant: {sku: BOOK, name: Book}, quantity: 0, orderPlacedQuantity: 2, taxRate: 7, unitPrice: 2000, unitPriceWithTax: 2140,
      proratedLinePrice: 0, proratedLinePriceWithTax: 0, discounts: []}], total: 10500, totalWithTax: 12495, fulfillments: [], modifications: [],
      shippingLines: [{shippingMethod: {name: Parcel}, discountedPrice: 500, discountedPriceWithTax: 595, discounts: []}],
      history: {items: [{createdAt: "2026-12-07T10:00:00Z", data: {lines: [{orderLineId: 2, quantity: 2}]}}]},
      payments: [{id: "1", updatedAt: "2026-12-02T10:00:00Z", state: Settled, method: standard-payment, amount: 16775, transactionId: a, refunds: [
      {id: "1", updatedAt: "2026-12-03T10:00:00Z", state: Settled, total: 500, shipping: 0, reason: Late, transactionId: b, lines: []},
      {id: "2", updatedAt: "2026-12-07T10:01:00Z", state: Settled, total: 2140, shipping: 0, reason: null, transactionId: c, lines: []},
      {id: "3", updatedAt: "2026-12-08T10:00:00Z", state: Settled, total: 2735, shipping: 0, reason: null, transactionId: d, lines: []}]}]}
    then:
      - event: order.reported
        data:
          withdrawn: [{sku: BOOK, date: "2026-12-07"}]
          refunds:
            - {parts: null}
            - {parts: [{tax_rate: 7, tax: 1.40 EUR}], goods: [{sku: BOOK, quantity: 1}]}
            - {parts: [{tax_rate: 7, tax: 1.40 EUR}, {tax_rate: 19, tax: 0.95 EUR, shipping: true}]}

  - name: an order that is edited after its payment says when, and what was paid for (written by hand)
    type: order.changed
    body: {id: "9", code: ADDED, state: PaymentSettled, orderPlacedAt: "2026-12-02T10:00:00Z", updatedAt: "2026-12-02T10:00:00Z", currencyCode: EUR,
      channels: [{code: __default_channel__, pricesIncludeTax: true}], taxSummary: [{taxRate: 19}, {taxRate: 7}], surcharges: [],
      customer: {id: "2", firstName: Anna, lastName: Berg, emailAddress: "anna@example.com", user: null}, billingAddress: null, shippingAddress: null,
      lines: [{id: "1", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1, taxRate: 19, unitPrice: 10000,
      unitPriceWithTax: 11900, proratedLinePrice: 10000, proratedLinePriceWithTax: 11900, discounts: []},
      {id: "2", productVariant: {sku: BOOK, name: Book}, quantity: 1, orderPlacedQuantity: 0, taxRate: 7, unitPrice: 2000, unitPriceWithTax: 2140,
      proratedLinePrice: 2000, proratedLinePriceWithTax: 2140, discounts: []}], total: 12000, totalWithTax: 14040, fulfillments: [], shippingLines: [],
      modifications: [{createdAt: "2027-01-04T10:00:00Z", priceChange: 2140, lines: [{orderLineId: "2", quantity: 1}]}],
      payments: [{id: "1", updatedAt: "2026-12-02T10:00:00Z", state: Settled, method: standard-payment, amount: 11900, transactionId: a, refunds: []}]}
    then:
      - event: order.reported
        data:
          changed_at: "2027-01-04T10:00:00.000Z"
          edited_on: {date: "2027-01-04"}
          first: {date: "2026-12-02", lines: [{sku: LAMP, quantity: 1, net: 100 EUR}]}

  - name: a surcharge is a line without a product
    type: order.changed
    body: {id: "4", code: "J6EKMDT78R8JFS12", state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:02.769Z",
      updatedAt: "2026-12-16T00:13:02.000Z", currencyCode: EUR, total: 617, totalWithTax: 685, channels: [{code: __default_channel__,
      pricesIncludeTax: false}, {code: retail, pricesIncludeTax: true}], taxSummary: [{taxRate: 7}, {taxRate: 19}, {taxRate: 19}],
      customer: {id: "1", firstName: Anna, lastName: Berg, emailAddress: "guest@example.com", user: null}, billingAddress: {fullName: null,
      company: null, streetLine1: null, streetLine2: null, city: null, province: null, postalCode: null, countryCode: null},
      shippingAddress: {fullName: "Anna Berg", company: null, streetLine1: "Königstraße 12", streetLine2: null, city: Hamburg, province: null,
      postalCode: "22767", countryCode: DE}, lines: [{id: "6", productVariant: {sku: TEA, name: Tea}, quantity: 1, orderPlacedQuantity: 1,
      taxRate: 7, unitPrice: 407, unitPriceWithTax: 435, proratedLinePrice: 407, proratedLinePriceWithTax: 435, discounts: []}],
      surcharges: [{id: "1", description: "Gift wrapping", price: 210, priceWithTax: 250, taxRate: 19}], modifications: [{priceChange: 250,
      surcharges: [{id: "1"}]}], shippingLines: [{shippingMethod: {name: Pickup}, discountedPrice: 0, discountedPriceWithTax: 0, discounts: []}],
      payments: [{id: "4", updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, method: standard-payment, amount: 435,
      transactionId: "t2khnca9jb", refunds: []}, {id: "5", updatedAt: "2026-12-16T00:13:02.000Z", state: Settled, method: standard-payment,
      amount: 250, transactionId: "fee-4", refunds: []}], fulfillments: []}
    then:
      - event: order.reported
        to: order/vendure-J6EKMDT78R8JFS12
        data:
          order: {lines: [{sku: TEA}, {description: Gift wrapping, net: 2.10 EUR, tax: 0.40 EUR}], total: 6.85 EUR}
          payments: [{amount: 4.35 EUR}, {amount: 2.50 EUR}]

  - name: a modification that lowers the price counts only as a refund, once that is settled
    type: order.changed
    body: {id: "5", code: "R1L3WDE7X36R9JB2", state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:03.443Z",
      updatedAt: "2026-12-16T00:13:03.000Z", currencyCode: EUR, total: 7139, totalWithTax: 8495, channels: [{code: __default_channel__,
      pricesIncludeTax: false}, {code: retail, pricesIncludeTax: true}], taxSummary: [{taxRate: 19}, {taxRate: 19}, {taxRate: 19}],
      customer: {id: "1", firstName: Anna, lastName: Berg, emailAddress: "guest@example.com", user: null}, billingAddress: {fullName: null,
      company: null, streetLine1: null, streetLine2: null, city: null, province: null, postalCode: null, countryCode: null},
      shippingAddress: {fullName: "Anna Berg", company: null, streetLine1: "Königstraße 12", streetLine2: null, city: Hamburg, province: null,
      postalCode: "22767", countryCode: DE}, lines: [{id: "7", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1,
      taxRate: 19, unitPrice: 7559, unitPriceWithTax: 8995, proratedLinePrice: 7559, proratedLinePriceWithTax: 8995, discounts: []}],
      surcharges: [{id: "2", description: Scratch, price: -420, priceWithTax: -500, taxRate: 19}], modifications: [{priceChange: -500,
      surcharges: [{id: "2"}]}], shippingLines: [{shippingMethod: {name: Pickup}, discountedPrice: 0, discountedPriceWithTax: 0, discounts: []}],
      payments: [{id: "6", updatedAt: "2026-12-16T00:13:03.000Z", state: Settled, method: standard-payment, amount: 8995,
      transactionId: "6g4q4ybtnu", refunds: [{id: "3", updatedAt: "2026-12-16T00:13:03.000Z", state: Pending, total: 500, shipping: 0,
      reason: null, transactionId: null, lines: []}]}], fulfillments: []}
    then:
      - event: order.reported
        to: order/vendure-R1L3WDE7X36R9JB2
        data:
          order: {lines: [{sku: LAMP, net: 75.59 EUR}], tax: 14.36 EUR, total: 89.95 EUR}
          refunds: []

  - name: an order waits if its payment method is not in the table (method edited)
    type: order.changed
    body: {id: "5", code: "R1L3WDE7X36R9JB2", state: PaymentSettled, orderPlacedAt: "2026-12-16T00:13:03.443Z",
      updatedAt: "2026-12-16T00:13:03.000Z", currencyCode: EUR, total: 7139, totalWithTax: 8495, channels: [{code: __default_channel__,
      pricesIncludeTax: false}, {code: retail, pricesIncludeTax: true}], taxSummary: [{taxRate: 19}, {taxRate: 19}, {taxRate: 19}],
      customer: {id: "1", firstName: Anna, lastName: Berg, emailAddress: "guest@example.com", user: null}, billingAddress: {fullName: null,
      company: null, streetLine1: null, streetLine2: null, city: null, province: null, postalCode: null, countryCode: null},
      shippingAddress: {fullName: "Anna Berg", company: null, streetLine1: "Königstraße 12", streetLine2: null, city: Hamburg, province: null,
      postalCode: "22767", countryCode: DE}, lines: [{id: "7", productVariant: {sku: LAMP, name: Lamp}, quantity: 1, orderPlacedQuantity: 1,
      taxRate: 19, unitPrice: 7559, unitPriceWithTax: 8995, proratedLinePrice: 7559, proratedLinePriceWithTax: 8995, discounts: []}],
      surcharges: [{id: "2", description: Scratch, price: -420, priceWithTax: -500, taxRate: 19}], modifications: [{priceChange: -500,
      surcharges: [{id: "2"}]}], shippingLines: [{shippingMethod: {name: Pickup}, discountedPrice: 0, discountedPriceWithTax: 0, discounts: []}],
      payments: [{id: "6", updatedAt: "2026-12-16T00:13:03.000Z", state: Settled, method: cash, amount: 8995, transactionId: "6g4q4ybtnu",
      refunds: [{id: "3", updatedAt: "2026-12-16T00:13:03.000Z", state: Pending, total: 500, shipping: 0, reason: null, transactionId: null,
      lines: []}]}], fulfillments: []}
    quarantined: vendure_payment_methods

  - name: an order is not reported while it is being modified (cut short)
    type: order.changed
    body: {id: "5", code: A, state: Modifying}
    then: []
