# Shopify, by its GraphQL Admin API. Order to cash reads the orders of sources/shopify_poll.yaml, and writes only if a setting says so.
#
#   SHOPIFY_URL                                https://your-name.myshopify.com
#   SHOPIFY_CLIENT_ID, SHOPIFY_CLIENT_SECRET   of an app of your own organization (dev.shopify.com), installed in the shop, with the scopes
#                                              read_orders and read_customers. Without read_all_orders, changes to orders older than 60 days are missed
#
# Your plan must let apps read customers' names and addresses; `syncline connectors check shopify` shows whether it does.
#
# Validated against the vendor's description: queries and answers, with Shopify's GraphQL schema 2026-10 (tests/systems/described/test_shopify.py).
# Not checked: a real shop, the cost of the queries, and the syntax of the search, which the schema describes only in words.

connector: shopify
title: Shopify
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
base_url: {ref: "env:SHOPIFY_URL"}
api_version: {name: "2026-10", ends: "2027-10-01"}    # shopify.dev/docs/api/usage/versioning
auth:
  scheme: oauth2_client_credentials
  token_url: /admin/oauth/access_token
  token_header: X-Shopify-Access-Token
  client_id: {ref: "env:SHOPIFY_CLIENT_ID"}
  client_secret: {ref: "env:SHOPIFY_CLIENT_SECRET"}
limits: {concurrency: 2, rate: 4/s}
timeout: 30s
links: {order: "/admin/orders?query={number}"}
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
response_max: 8388608

operations:
  # Errors come with status 200, at times beside a part of the data.
  query:
    method: POST
    path: /admin/api/2026-10/graphql.json
    body: {query: input.query, variables?: input.variables}
    idempotency: read
    receives: shopify_answer
    outcomes:
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'THROTTLED'", is: throttled, wait: "5"}
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'INTERNAL_SERVER_ERROR'", is: retry}
      - {when: "status == 200 && has(body.errors)", is: failed, detail: "body.errors[0].message"}
      - {when: "status == 200", is: ok, result: body.data}
      - {when: "status in [400, 402, 403, 404, 423]", is: failed}

# The objects that the system sends, with the members that we read.
# Those of the Admin API are in its GraphQL schema of 2026-10; `done`, `changed` and `parts` are aliases in our queries.
objects:
  shopify_answer:
    data: shopify_data
    errors: [{extensions: {code: INTERNAL_SERVER_ERROR | THROTTLED | ...}, message: text}]
  shopify_data:
    changed, done: shopify_payload
    customer: shopify_customer
    customers: {nodes: [shopify_customer], pageInfo: shopify_page_info}
    inventoryItems: shopify_inventory_item_page
    order: shopify_order
    orders: {nodes: [shopify_order], pageInfo: shopify_page_info}
    productVariant: shopify_product_variant
    productVariants: shopify_product_variant_page
    shop: {currencyCode: text, ianaTimezone: text, taxesIncluded: bool}
    shopifyPaymentsAccount: shopify_payments_account
    currentAppInstallation: {accessScopes: [{handle: read_all_orders | ...}]}
  shopify_customer:
    displayName, firstName, lastName, legacyResourceId, updatedAt: text
    defaultAddress: shopify_mailing_address
    defaultEmailAddress: {emailAddress: text}
    defaultPhoneNumber: {phoneNumber: text}
  shopify_product:
    id, title, updatedAt: text
    hasOnlyDefaultVariant: bool
    variants: shopify_product_variant_page
    status: ACTIVE | ARCHIVED | DRAFT | UNLISTED
  shopify_payload:
    resultingCustomerId: text
    customer: shopify_customer
    product: shopify_product
    userErrors: [{code: CHANGE_FROM_QUANTITY_STALE | ..., message: text}]
  shopify_page_info: {endCursor: text, hasNextPage: bool}
  shopify_inventory_item_page: {nodes: [shopify_inventory_item]}
  shopify_order:
    cancelledAt, displayFinancialStatus, email, id, legacyResourceId, name, note, poNumber: text
    presentmentCurrencyCode, processedAt, updatedAt: text
    dutiesIncluded, edited, taxesIncluded, test: bool
    additionalFees: [{id: text, name: text, price: shopify_money_bag, taxLines: [shopify_tax_line]}]
    agreements: shopify_sales_agreement_page
    billingAddress, shippingAddress: shopify_mailing_address
    currentTotalPriceSet, totalPriceSet, totalTaxSet, totalTipReceivedSet: shopify_money_bag
    customAttributes: [shopify_attribute]
    customer: shopify_customer
    fulfillmentOrders: shopify_fulfillment_order_page
    fulfillments, parts: [shopify_fulfillment]
    lineItems: {nodes: [shopify_line_item], pageInfo: shopify_page_info}
    paymentGatewayNames, tags: [text]
    refunds: [shopify_order_refund]
    shippingLines: {nodes: [shopify_shipping_line], pageInfo: shopify_page_info}
    taxLines: [shopify_tax_line]
    transactions: [shopify_order_transaction]
    displayFulfillmentStatus: >-
      FULFILLED | FULFILLMENT_NOT_REQUIRED | IN_PROGRESS | ON_HOLD | OPEN | PARTIALLY_FULFILLED | PENDING_FULFILLMENT | REQUEST_DECLINED |
      RESTOCKED | SCHEDULED | UNFULFILLED
  shopify_product_variant:
    displayName, id, legacyResourceId, price, sku, updatedAt: text
    product: shopify_product
  shopify_product_variant_page: {nodes: [shopify_product_variant], pageInfo: shopify_page_info}
  shopify_payments_dispute:
    initiatedAt, legacyResourceId: text
    amount: shopify_money
    order: shopify_order
    reasonDetails: {reason: text}
    status: ACCEPTED | CHARGE_REFUNDED | LOST | NEEDS_RESPONSE | PREVENTED | UNDER_REVIEW | WON
    type: CHARGEBACK | INQUIRY
  shopify_payments_payout:
    issuedAt, legacyResourceId: text
    net: shopify_money
    summary: shopify_payments_payout_summary
    status: CANCELED | FAILED | IN_TRANSIT | PAID | SCHEDULED
    transactionType: DEPOSIT | WITHDRAWAL
  shopify_payments_account:
    disputes: {nodes: [shopify_payments_dispute], pageInfo: shopify_page_info}
    payouts: {nodes: [shopify_payments_payout], pageInfo: shopify_page_info}
  shopify_mailing_address:
    address1, address2, city, company, countryCodeV2, id, name, provinceCode, zip: text
  shopify_inventory_item:
    id, sku: text
    tracked: bool
    inventoryLevels: {nodes: [{location: {id: text}, quantities: [{quantity: number}]}]}
  shopify_money_bag: {presentmentMoney: shopify_money}
  shopify_tax_line: {channelLiable: bool, priceSet: shopify_money_bag, rate: number}
  shopify_sales_agreement_page: {nodes: [shopify_sales_agreement], pageInfo: shopify_page_info}
  shopify_attribute: {key: text, value: text}
  shopify_fulfillment_order_page: {nodes: [shopify_fulfillment_order], pageInfo: shopify_page_info}
  shopify_line_item:
    id, name, sku, vendor: text
    quantity: number
    isGiftCard: bool
    customAttributes: [shopify_attribute]
    discountAllocations: [shopify_discount_allocation]
    duties: [{id: text, price: shopify_money_bag, taxLines: [shopify_tax_line]}]
    originalTotalSet, originalUnitPriceSet: shopify_money_bag
    taxLines: [shopify_tax_line]
  shopify_fulfillment:
    createdAt: text
    fulfillmentLineItems: {nodes: [{lineItem: shopify_line_item, quantity: number}], pageInfo: shopify_page_info}
    status: CANCELLED | ERROR | FAILURE | OPEN | PENDING | SUCCESS
  shopify_order_refund:
    legacyResourceId, note, processedAt: text
    refundLineItems: shopify_refund_line_item_page
    refundShippingLines: shopify_refund_shipping_line_page
    transactions: {nodes: [shopify_order_transaction], pageInfo: shopify_page_info}
  shopify_shipping_line:
    id, title: text
    discountAllocations: [shopify_discount_allocation]
    originalPriceSet: shopify_money_bag
    taxLines: [shopify_tax_line]
  shopify_order_transaction:
    gateway, paymentId, processedAt: text
    manualPaymentGateway: bool
    amountSet: shopify_money_bag
    receiptJson: any
    kind: AUTHORIZATION | CAPTURE | CHANGE | EMV_AUTHORIZATION | REFUND | SALE | SUGGESTED_REFUND | VOID
    status: AWAITING_RESPONSE | ERROR | FAILURE | PENDING | SUCCESS | UNKNOWN
  shopify_money: {amount: text, currencyCode: text}
  shopify_payments_payout_summary:
    adjustmentsFee, advanceFees, chargesFee, chargesGross, refundsFee, refundsFeeGross, reservedFundsFee: shopify_money
    retriedPayoutsFee: shopify_money
  shopify_sale_page: {nodes: [shopify_agreed_sale], pageInfo: shopify_page_info}
  shopify_sales_agreement:
    happenedAt, id: text
    refund: shopify_order_refund
    sales: shopify_sale_page
    reason: ORDER | ORDER_EDIT | REFUND | RETURN | UNKNOWN
  shopify_fulfillment_order_line_item_page:
    nodes: [{id: text, remainingQuantity: number, sku: text, totalQuantity: number}]
    pageInfo: shopify_page_info
  shopify_fulfillment_order:
    id: text
    lineItems: shopify_fulfillment_order_line_item_page
    status: CANCELLED | CLOSED | INCOMPLETE | IN_PROGRESS | ON_HOLD | OPEN | SCHEDULED
  shopify_discount_allocation: {allocatedAmountSet: shopify_money_bag}
  shopify_refund_line_item_page: {nodes: [shopify_refund_line_item], pageInfo: shopify_page_info}
  shopify_refund_shipping_line_page:
    nodes: [{shippingLine: shopify_shipping_line, subtotalAmountSet: shopify_money_bag, taxAmountSet: shopify_money_bag}]
  shopify_agreed_sale:
    taxes: [{amount: shopify_money_bag, taxLine: shopify_tax_line}]
    totalAmount: shopify_money_bag
    actionType: ORDER | RETURN | UNKNOWN | UPDATE
    lineType: ADDITIONAL_FEE | ADJUSTMENT | DUTY | FEE | GIFT_CARD | PRODUCT | SHIPPING | TIP | UNKNOWN
  shopify_refund_line_item:
    quantity: number
    lineItem: shopify_line_item
    subtotalSet, totalTaxSet: shopify_money_bag
    restockType: CANCEL | LEGACY_RESTOCK | NO_RESTOCK | RETURN
