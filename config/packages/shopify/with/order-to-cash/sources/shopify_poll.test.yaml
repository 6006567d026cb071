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
