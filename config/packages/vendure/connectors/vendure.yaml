# Vendure, by its Admin API. It needs no plugin and no custom field. Order to cash changes the shop only if a setting says so.
#
#   VENDURE_URL       the server, without /admin-api
#   VENDURE_API_KEY   an API key (Vendure 3.6 or later, with `api-key` in `authOptions.tokenMethod`). Its role needs ReadOrder
#                     and ReadPaymentMethod in every channel. The default channel, which is asked, has the orders of all
#
# Run against Vendure 3.7 on SQLite (scripts/real order). Not checked: other databases, shops with several sellers, payment plugins.

connector: vendure
title: Vendure
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
base_url: {ref: "env:VENDURE_URL"}
allow_private: true                                   # shops host it themselves
auth: {scheme: api_key, header: vendure-api-key, value: {ref: "env:VENDURE_API_KEY"}}
limits: {concurrency: 2, rate: 5/s, burst: 5}         # it checks the key with bcrypt at every call
timeout: 60s
links: {order: "dashboard/orders/{id}"}
response_max: 16777216
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 1m}
strict: true
receives: vendure_failure

# GraphQL reports errors with status 200, also beside a part of the data.
outcomes:
  - {when: "status in [200, 400] && has(body.errors)", is: failed, detail: "body.errors[0].message"}

operations:
  read_settings:
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: "'{ globalSettings { serverConfig { moneyStrategyPrecision } } }'"
    receives: {data: vendure_data}
    result: {decimals: body.data.globalSettings.serverConfig.moneyStrategyPrecision}

  list_payment_methods:
    method: POST
    path: /admin-api
    idempotency: read
    body:
      query: "'{ paymentMethods(options: {filter: {enabled: {eq: true}}}) { items { code } } }'"
    receives: {data: vendure_data}
    result: {codes: "body.data.paymentMethods.items.map(method, method.code)"}

# The objects that the system sends, with the members that we read.
# They are in the types that Vendure 3.7 generates from its schema; `done`, `changed` and `list` are aliases in our queries. The data of a
# history entry is JSON there, so its members are not checked.
objects:
  vendure_data:
    activeChannel: vendure_channel
    customer: vendure_customer
    customers: {items: [vendure_customer]}
    found: vendure_found_page
    globalSettings: {serverConfig: {moneyStrategyPrecision: number}}
    list, orders: vendure_order_list
    paymentMethods: {items: [{code: text}]}
    productVariants: {items: [vendure_product_variant]}
    products: {items: [{id: text, variants: [vendure_product_variant]}]}
    changed, done: {errorCode: text, id: text, message: text, result: DELETED | NOT_DELETED}
  vendure_channel:
    defaultCurrencyCode, defaultLanguageCode: text
    pricesIncludeTax: bool
    code: __default_channel__ | ...
  vendure_customer:
    emailAddress, firstName, id, lastName, phoneNumber, updatedAt: text
    addresses: [vendure_address]
    orders: vendure_order_list
    user: map
  vendure_found_page: {items: [vendure_found]}
  vendure_order_list: {items: [vendure_order], totalItems: number}
  vendure_product_variant:
    id, languageCode, name, sku, updatedAt: text
    enabled: bool
    prices: [{currencyCode: text, price: number}]
  vendure_address:
    city, company, countryCode, fullName, id, postalCode, province, streetLine1, streetLine2, updatedAt: text
    defaultBillingAddress: bool
    country: {code: text}
  vendure_found:
    id: text
    fulfillments: [vendure_fulfillment]
    lines: [vendure_order_line]
    stockLevels: [{stockAllocated: number, stockLocationId: text, stockOnHand: number}]
  vendure_order:
    code, createdAt, currencyCode, id, orderPlacedAt, updatedAt: text
    total, totalWithTax: number
    billingAddress, shippingAddress: vendure_address
    channels: [vendure_channel]
    customFields: any
    customer: vendure_customer
    fulfillments: [vendure_fulfillment]
    history: {items: [{createdAt: text, data: {lines: [vendure_quantity], reason: text}}]}
    lines: [vendure_order_line]
    modifications: [vendure_modification]
    payments: [vendure_payment]
    shippingLines: [vendure_shipping_line]
    surcharges: [vendure_surcharge]
    taxSummary: [{taxRate: number, taxTotal: number}]
    state: ArrangingAdditionalPayment | Cancelled | Modifying | ...
  vendure_fulfillment:
    createdAt, id, updatedAt: text
    lines: [vendure_quantity]
    state: Cancelled | Delivered | Pending | Shipped | ...
  vendure_order_line:
    id, updatedAt: text
    orderPlacedQuantity, proratedLinePrice, proratedLinePriceWithTax, proratedUnitPriceWithTax, quantity, taxRate: number
    unitPrice, unitPriceWithTax: number
    customFields: any
    discounts: [vendure_discount]
    productVariant: vendure_product_variant
  vendure_quantity: {orderLineId: text, quantity: number}
  vendure_modification:
    createdAt: text
    priceChange: number
    lines: [vendure_quantity]
    refund: vendure_refund
    surcharges: [vendure_surcharge]
  vendure_payment:
    id, method, transactionId, updatedAt: text
    amount: number
    refunds: [vendure_refund]
    state: Authorized | Cancelled | Settled | ...
  vendure_shipping_line:
    discountedPrice, discountedPriceWithTax: number
    discounts: [vendure_discount]
    shippingMethod: {name: text}
  vendure_surcharge:
    description, id: text
    price, priceWithTax, taxRate: number
  vendure_discount: {adjustmentSource: CANCEL_ORDER | ..., amount: number, amountWithTax: number}
  vendure_refund:
    id, method, reason, transactionId, updatedAt: text
    shipping, total: number
    lines: [vendure_quantity]
    state: Settled | ...
  vendure_failure: {errors: [{message: text, extensions: {code: text}}]}
