connector: shopify

cases:
  - name: an exchange credits all that came back, not only the money that was refunded
    operation: read_figures
    input: {from: "2025-11-01", until: "2025-11-30", zone: America/New_York}
    calls:
      - request: {body: {variables: {search: "updated_at:>='2025-11-01T04:00:00Z'"}}}
        answer:
          body:
            data:
              currentAppInstallation: {accessScopes: [{handle: read_orders}]}
              orders:
                pageInfo: {hasNextPage: true, endCursor: abc}
                nodes:
                  - id: gid://shopify/Order/1
                    legacyResourceId: "1"
                    name: "#1001"
                    test: false
                    edited: false
                    processedAt: "2025-11-03T10:00:00Z"
                    cancelledAt: null
                    email: null
                    presentmentCurrencyCode: USD
                    displayFulfillmentStatus: UNFULFILLED
                    totalPriceSet: {presentmentMoney: {amount: "160.0"}}
                    currentTotalPriceSet: {presentmentMoney: {amount: "60.0"}}
                    taxLines: []
                    lineItems: {pageInfo: {hasNextPage: false}, nodes: []}
                    transactions: []
                    fulfillments: []
                    refunds: []
      - request: {body: {variables: {search: "id:1"}}}
        answer:
          body:
            data:
              orders:
                nodes:
                  - id: gid://shopify/Order/1
                    agreements:
                      pageInfo: {hasNextPage: false}
                      nodes:
                        - id: gid://shopify/SalesAgreement/7
                          reason: RETURN
                          happenedAt: "2025-11-10T10:00:00Z"
                          sales:
                            pageInfo: {hasNextPage: false}
                            nodes:
                              - {actionType: RETURN, lineType: PRODUCT, totalAmount: {presentmentMoney: {amount: "-100.0"}}, taxes: []}
                              - {actionType: ORDER, lineType: PRODUCT, totalAmount: {presentmentMoney: {amount: "60.0"}}, taxes: []}
    result:
      next: abc
      sales: [{number: "#1001", total: 160.00 USD, credits: [{at: "2025-11-10T10:00:00Z", amount: 100.00 USD}]}]

  - name: a period whose orders the app cannot see is refused
    operation: read_figures
    input: {from: "2025-09-01", until: "2025-09-30", zone: UTC}
    calls:
      - answer:
          body: {data: {currentAppInstallation: {accessScopes: [{handle: read_orders}]}, orders: {nodes: [], pageInfo: {hasNextPage: false}}}}
    failed: read_all_orders
