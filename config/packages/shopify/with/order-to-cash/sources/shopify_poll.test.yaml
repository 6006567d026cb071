# tests/systems/described/test_shopify.py of Syncline has more cases, whose orders pass through Shopify's schema.

source: shopify_poll

cases:
  - name: a payment by Stripe has the id of its payment intent
    type: order
    body:
      timezone: Europe/Berlin
      order:
        {legacyResourceId: "1", name: "#1001", edited: false, processedAt: "2099-02-28T23:30:00Z", updatedAt: "2099-03-02T09:00:00Z", cancelledAt: null,
         poNumber: null, email: anna@example.com, customer: null, billingAddress: null, shippingAddress: null, presentmentCurrencyCode: EUR,
         taxesIncluded: false, dutiesIncluded: false, displayFinancialStatus: PAID, displayFulfillmentStatus: UNFULFILLED, additionalFees: [],
         totalPriceSet: {presentmentMoney: {amount: "119.0"}}, totalTaxSet: {presentmentMoney: {amount: "19.0"}},
         currentTotalPriceSet: {presentmentMoney: {amount: "119.0"}}, shippingLines: {pageInfo: {hasNextPage: false}, nodes: []},
         lineItems: {nodes: [{id: L1, sku: CHAIR-1, name: Chair, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "100.0"}}, duties: [],
           taxLines: [{rate: 0.19, channelLiable: false, priceSet: {presentmentMoney: {amount: "19.0"}}}]}]},
         transactions: [{kind: SALE, status: SUCCESS, gateway: stripe, processedAt: "2099-03-01T10:00:00Z", paymentId: null,
           receiptJson: '{"id": "pi_3Ab"}', amountSet: {presentmentMoney: {amount: "119.0"}}}],
         refunds: []}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {date: "2099-03-01", customer: {name: anna@example.com}, lines: [{net: {amount: 100.00}, tax: {amount: 19.00}}],
            total: {amount: 119.00, currency: EUR}}
          payments: [{id: pi_3Ab, date: "2099-03-01", amount: {amount: 119.00}}]

  - name: what an edit removes before it is paid for comes off the order
    type: order
    body:
      timezone: Europe/Berlin
      order:
        {legacyResourceId: "1", name: "#1001", edited: true, processedAt: "2099-02-28T23:30:00Z", updatedAt: "2099-03-02T09:00:00Z", cancelledAt: null,
         poNumber: null, email: anna@example.com, customer: null, billingAddress: null, shippingAddress: null, presentmentCurrencyCode: EUR,
         taxesIncluded: false, dutiesIncluded: false, displayFinancialStatus: PENDING, displayFulfillmentStatus: UNFULFILLED, additionalFees: [],
         totalPriceSet: {presentmentMoney: {amount: "357.0"}}, totalTaxSet: {presentmentMoney: {amount: "57.0"}},
         currentTotalPriceSet: {presentmentMoney: {amount: "238.0"}}, shippingLines: {pageInfo: {hasNextPage: false}, nodes: []},
         lineItems: {nodes: [{id: L1, sku: CHAIR-1, name: Chair, quantity: 3, originalUnitPriceSet: {presentmentMoney: {amount: "100.0"}}, duties: [],
           taxLines: [{rate: 0.19, channelLiable: false, priceSet: {presentmentMoney: {amount: "57.0"}}}]}]},
         transactions: [],
         refunds: [{legacyResourceId: "41", processedAt: "2099-03-02T09:00:00Z", note: null, refundShippingLines: {nodes: []},
           transactions: {pageInfo: {hasNextPage: false}, nodes: []}, refundLineItems: {pageInfo: {hasNextPage: false}, nodes: [
             {lineItem: {id: L1}, quantity: 1, subtotalSet: {presentmentMoney: {amount: "100.0"}},
               totalTaxSet: {presentmentMoney: {amount: "19.0"}}}]}}]}
    then:
      - event: order.reported
        to: order/shopify-1001
        data:
          order: {lines: [{quantity: 2, net: {amount: 200.00}, tax: {amount: 38.00}}], tax: {amount: 38.00}, total: {amount: 238.00}}
          incomplete: false
          refunds: []

  - name: an unknown gateway is not guessed
    type: order
    body:
      timezone: Europe/Berlin
      order:
        {legacyResourceId: "1", name: "#1001", edited: false, processedAt: "2099-02-28T23:30:00Z", updatedAt: "2099-03-02T09:00:00Z", cancelledAt: null,
         poNumber: null, email: anna@example.com, customer: null, billingAddress: null, shippingAddress: null, presentmentCurrencyCode: EUR,
         taxesIncluded: false, dutiesIncluded: false, displayFinancialStatus: PAID, displayFulfillmentStatus: UNFULFILLED, additionalFees: [],
         totalPriceSet: {presentmentMoney: {amount: "119.0"}}, totalTaxSet: {presentmentMoney: {amount: "19.0"}},
         currentTotalPriceSet: {presentmentMoney: {amount: "119.0"}}, shippingLines: {pageInfo: {hasNextPage: false}, nodes: []},
         lineItems: {nodes: [{id: L1, sku: CHAIR-1, name: Chair, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "100.0"}}, duties: [],
           taxLines: [{rate: 0.19, channelLiable: false, priceSet: {presentmentMoney: {amount: "19.0"}}}]}]},
         transactions: [{kind: SALE, status: SUCCESS, gateway: Vorkasse, processedAt: "2099-03-01T10:00:00Z", paymentId: null,
           receiptJson: '{}', amountSet: {presentmentMoney: {amount: "119.0"}}}],
         refunds: []}
    quarantined: tables/shopify_gateways.csv

  - name: an exchange waits while its refund is pending, and asks nobody
    type: order
    body:
      timezone: America/Denver
      order:
        {legacyResourceId: "1", name: "#1001", edited: false, processedAt: "2099-02-28T20:00:00Z", updatedAt: "2099-03-09T09:00:00Z", cancelledAt: null,
         poNumber: null, email: anna@example.com, customer: null, billingAddress: null, shippingAddress: null, presentmentCurrencyCode: USD,
         taxesIncluded: false, dutiesIncluded: false, displayFinancialStatus: PAID, displayFulfillmentStatus: FULFILLED, additionalFees: [],
         totalPriceSet: {presentmentMoney: {amount: "172.8"}}, totalTaxSet: {presentmentMoney: {amount: "12.8"}},
         currentTotalPriceSet: {presentmentMoney: {amount: "64.8"}}, shippingLines: {pageInfo: {hasNextPage: false}, nodes: []},
         fulfillments: [{status: SUCCESS, createdAt: "2099-03-01T02:00:00Z"}],
         lineItems: {nodes: [
           {id: L1, sku: A, name: A, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "100.0"}}, duties: [],
            taxLines: [{rate: 0.08, channelLiable: false, priceSet: {presentmentMoney: {amount: "8.0"}}}]},
           {id: L2, sku: B, name: B, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "60.0"}}, duties: [],
            taxLines: [{rate: 0.08, channelLiable: false, priceSet: {presentmentMoney: {amount: "4.8"}}}]}]},
         transactions: [
           {kind: SALE, status: SUCCESS, gateway: gift_card, processedAt: "2099-02-28T20:00:00Z", paymentId: null, receiptJson: '{}',
            amountSet: {presentmentMoney: {amount: "8.0"}}},
           {kind: SALE, status: SUCCESS, gateway: shopify_payments, processedAt: "2099-02-28T20:00:00Z", paymentId: null, receiptJson: '{}',
            amountSet: {presentmentMoney: {amount: "100.0"}}}],
         refunds: [{legacyResourceId: "41", processedAt: "2099-03-09T09:00:00Z", note: null, refundShippingLines: {nodes: []},
           transactions: {pageInfo: {hasNextPage: false}, nodes: [
             {kind: REFUND, status: PENDING, gateway: shopify_payments, amountSet: {presentmentMoney: {amount: "43.2"}}}]},
           refundLineItems: {pageInfo: {hasNextPage: false}, nodes: [{lineItem: {id: L1}, quantity: 1, restockType: RETURN,
             subtotalSet: {presentmentMoney: {amount: "100.0"}}, totalTaxSet: {presentmentMoney: {amount: "8.0"}}}]}}]}
    then: []

  - name: an exchange for something cheaper is paid by the goods that came back, and the refund is the rest
    type: order
    body:
      timezone: America/Denver
      order:
        {legacyResourceId: "1", name: "#1001", edited: false, processedAt: "2099-02-28T20:00:00Z", updatedAt: "2099-03-09T09:00:00Z", cancelledAt: null,
         poNumber: null, email: anna@example.com, customer: null, billingAddress: null, shippingAddress: null, presentmentCurrencyCode: USD,
         taxesIncluded: false, dutiesIncluded: false, displayFinancialStatus: PARTIALLY_REFUNDED, displayFulfillmentStatus: FULFILLED, additionalFees: [],
         totalPriceSet: {presentmentMoney: {amount: "172.8"}}, totalTaxSet: {presentmentMoney: {amount: "12.8"}},
         currentTotalPriceSet: {presentmentMoney: {amount: "64.8"}}, shippingLines: {pageInfo: {hasNextPage: false}, nodes: []},
         fulfillments: [{status: SUCCESS, createdAt: "2099-03-01T02:00:00Z"}],
         lineItems: {nodes: [
           {id: L1, sku: A, name: A, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "100.0"}}, duties: [],
            taxLines: [{rate: 0.08, channelLiable: false, priceSet: {presentmentMoney: {amount: "8.0"}}}]},
           {id: L2, sku: B, name: B, quantity: 1, originalUnitPriceSet: {presentmentMoney: {amount: "60.0"}}, duties: [],
            taxLines: [{rate: 0.08, channelLiable: false, priceSet: {presentmentMoney: {amount: "4.8"}}}]}]},
         transactions: [
           {kind: SALE, status: SUCCESS, gateway: gift_card, processedAt: "2099-02-28T20:00:00Z", paymentId: null, receiptJson: '{}',
            amountSet: {presentmentMoney: {amount: "8.0"}}},
           {kind: SALE, status: SUCCESS, gateway: shopify_payments, processedAt: "2099-02-28T20:00:00Z", paymentId: null, receiptJson: '{}',
            amountSet: {presentmentMoney: {amount: "100.0"}}}],
         refunds: [{legacyResourceId: "41", processedAt: "2099-03-09T09:00:00Z", note: null, refundShippingLines: {nodes: []},
           transactions: {pageInfo: {hasNextPage: false}, nodes: [
             {kind: REFUND, status: SUCCESS, gateway: shopify_payments, amountSet: {presentmentMoney: {amount: "43.2"}}}]},
           refundLineItems: {pageInfo: {hasNextPage: false}, nodes: [{lineItem: {id: L1}, quantity: 1, restockType: RETURN,
             subtotalSet: {presentmentMoney: {amount: "100.0"}}, totalTaxSet: {presentmentMoney: {amount: "8.0"}}}]}}]}
    then:
      - event: order.reported
        data:
          order: {lines: [{sku: A}, {sku: B}, {net: -60 USD, tax: -4.80 USD}], tax: 8 USD, total: 108 USD}
          shipped_on: {date: "2099-02-28"}
          payments: [{id: shopify-1, amount: 100 USD}, {id: shopify-1-gift, amount: 8 USD, gift_card: true}]
          refunds: [{id: shopify-41, payment: shopify-1, amount: 43.20 USD, parts: [{tax_rate: 8, net: 40 USD, tax: 3.20 USD}]}]
          withdrawn: [{sku: A, quantity: 1, fate: returned}]
