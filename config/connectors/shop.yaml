# Shopify, by its GraphQL Admin API: what is wrong comes with status 200, as `userErrors` or as `errors`; the bucket of costs says how
# long to wait. Customers and products are set by the shop's id, or by one of ours while that is unknown; a fulfilment is looked for before it is made again.
#
# For a real shop, set SYNCLINE_SHOP_URL (https://your-name.myshopify.com), and id and secret of an app of your own organization that may
# write customers, products, orders and fulfillment orders. Lower `rate` to 5/s. The shop needs two metafield definitions of the type `id`:
# syncline.customer for customers, syncline.sku for products. A product that is set has one variant; Shopify deletes any others.
#
# Compared: `read_customer`, `write_customer`, `set_product`, `update_order`, `create_fulfillment`
# with Shopify's GraphQL schema, and the sign-in with its library (tests/vendors/calls/shopify.mjs), which sends the same fields as JSON.
# Not checked: limits, and rules that the schema does not state.

connector: shop
title: Shopify
owner: {team: commerce, escalate: "#shop"}
class: {latency: realtime, criticality: normal, failure_tolerance: 30m}
sandbox: true
base_url: {ref: "env:SYNCLINE_SHOP_URL", default: "http://127.0.0.1:7272/shop"}
auth:
  scheme: oauth2_client_credentials
  token_url: /admin/oauth/access_token
  token_header: X-Shopify-Access-Token
  client_id: {ref: "env:SYNCLINE_SHOP_CLIENT_ID", default: syncline-sandbox}
  client_secret: {ref: "env:SYNCLINE_SHOP_CLIENT_SECRET", default: sandbox-secret}
limits: {concurrency: 4, rate: 50/s, burst: 20}
timeout: 10s
retry: {base: 250ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true
ordered: true

# Refusals, for all operations.
outcomes:
  - when: "status == 200 && default(body.errors[0].extensions.code, '') == 'THROTTLED'"
    is: throttled
    wait: "int(((body.extensions.cost.requestedQueryCost - body.extensions.cost.throttleStatus.currentlyAvailable) / dec(body.extensions.cost.throttleStatus.restoreRate)).round(0)) + 1"
  - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'INTERNAL_SERVER_ERROR'", is: retry}
  - {when: "status == 200 && has(body.errors)", is: failed, detail: "body.errors[0].message"}
  - {when: "status in [400, 403, 404, 422]", is: failed}

operations:
  # We have one name, and the shop has two. They stay if they make up ours; otherwise the first name gets all of it. `customerSet` keeps
  # what is omitted (shopify.dev), so both are sent.
  set_customer:
    steps:
      known: {when: "input.id != null", call: read_customer, with: {id: input.id}}
      names:
        result: >-
          steps.known != null && trim(steps.known.first_name + ' ' + steps.known.last_name) == input.name
          ? steps.known : {'first_name': input.name, 'last_name': ''}
      written: {call: write_customer, with: "merge(input, steps.names)"}
    result: steps.written

  read_customer:
    method: POST
    path: /admin/api/2026-04/graphql.json
    body:
      query: "'query($id: ID!) { customer(id: $id) { firstName lastName } }'"
      variables: {id: input.id}
    idempotency: read
    outcomes:
      - when: "status == 200 && !has(body.errors) && has(body.data)"
        is: ok
        result: {first_name: "default(body.data.customer.firstName, '')", last_name: "default(body.data.customer.lastName, '')"}

  write_customer:
    method: POST
    path: /admin/api/2026-04/graphql.json
    headers: {X-Request-Id: key}
    body:
      query: "'mutation($input: CustomerSetInput!, $identifier: CustomerSetIdentifiers) { customerSet(input: $input, identifier: $identifier) { customer { id } userErrors { field message } } }'"
      variables:
        identifier: "input.id != null ? {'id': input.id} : {'customId': {'namespace': 'syncline', 'key': 'customer', 'value': input.external_id}}"
        input: {firstName: input.first_name, lastName: input.last_name, email: input.email, phone: input.phone}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && !has(body.errors) && size(body.data.customerSet.userErrors) > 0", is: failed, detail: "last(body.data.customerSet.userErrors[0].field) + ' ' + body.data.customerSet.userErrors[0].message"}
    result: {id: body.data.customerSet.customer.id}

  set_product:
    method: POST
    path: /admin/api/2026-04/graphql.json
    headers: {X-Request-Id: key}
    body:
      query: "'mutation($input: ProductSetInput!, $identifier: ProductSetIdentifiers) { productSet(input: $input, identifier: $identifier) { product { id } userErrors { field message } } }'"
      variables:
        identifier: "input.id != null ? {'id': input.id} : {'customId': {'namespace': 'syncline', 'key': 'sku', 'value': input.sku}}"
        input:
          title: input.title
          descriptionHtml: "escape(input.text, 'html')"
          # Every variant needs an option. These names mean a product without variants.
          productOptions: [{name: "'Title'", values: [{name: "'Default Title'"}]}]
          variants: [{sku: input.sku, price?: input.price, optionValues: [{optionName: "'Title'", name: "'Default Title'"}]}]
    idempotency: natural
    outcomes:
      - {when: "status == 200 && !has(body.errors) && size(body.data.productSet.userErrors) > 0", is: failed, detail: "last(body.data.productSet.userErrors[0].field) + ' ' + body.data.productSet.userErrors[0].message"}
    result: {id: body.data.productSet.product.id}

  # Not `orderUpdate`, which would replace the shop's own tags and the shopper's note.
  update_order:
    method: POST
    path: /admin/api/2026-04/graphql.json
    headers: {X-Request-Id: key}
    body:
      query: >-
        'mutation($id: ID!, $tags: [String!]!, $note: String!) { tagsAdd(id: $id, tags: $tags) { userErrors { field message } }
        metafieldsSet(metafields: [{ownerId: $id, namespace: "syncline", key: "note", type: "single_line_text_field", value: $note}])
        { userErrors { field message } } }'
      variables: {id: input.id, tags: "[input.status]", note: input.note}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && !has(body.errors) && size(body.data.tagsAdd.userErrors) > 0", is: failed, detail: "last(body.data.tagsAdd.userErrors[0].field) + ' ' + body.data.tagsAdd.userErrors[0].message"}
      - {when: "status == 200 && !has(body.errors) && size(body.data.metafieldsSet.userErrors) > 0", is: failed, detail: "last(body.data.metafieldsSet.userErrors[0].field) + ' ' + body.data.metafieldsSet.userErrors[0].message"}
    result: {id: input.id}

  create_fulfillment:
    method: POST
    path: /admin/api/2026-04/graphql.json
    headers: {X-Request-Id: key}
    body:
      query: "'mutation($fulfillment: FulfillmentInput!) { fulfillmentCreate(fulfillment: $fulfillment) { fulfillment { id } userErrors { field message } } }'"
      variables:
        fulfillment:
          lineItemsByFulfillmentOrder: "[{'fulfillmentOrderId': input.fulfillment_order}]"
          trackingInfo: {company: input.carrier, number: input.tracking_number}
          notifyCustomer: true
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 200 && !has(body.errors) && size(body.data.fulfillmentCreate.userErrors) > 0", is: failed, detail: "last(body.data.fulfillmentCreate.userErrors[0].field) + ' ' + body.data.fulfillmentCreate.userErrors[0].message"}
    result: {id: body.data.fulfillmentCreate.fulfillment.id}
    probe:
      method: POST
      path: /admin/api/2026-04/graphql.json
      body:
        query: "'query($id: ID!) { fulfillmentOrder(id: $id) { fulfillments(first: 10) { nodes { id } } } }'"
        variables: {id: input.fulfillment_order}
      found: "status == 200 && size(body.data.fulfillmentOrder.fulfillments.nodes) == 1"
      absent: "status == 200 && size(body.data.fulfillmentOrder.fulfillments.nodes) == 0"
      result: {id: "body.data.fulfillmentOrder.fulfillments.nodes[0].id"}
      after: 500ms

subscribes:
  customer:
    when: "default(customer.legal_entity, '') == 'de'"
    operation: set_customer
    with:
      external_id: entity.key
      name: customer.name
      email: "default(customer.email, '')"
      phone: "default(customer.phone, null)"
    id: result.id
    required: false
  item:
    operation: set_product
    with:
      sku: entity.key
      title: item.name
      text: "default(item.description, '')"
      price: "default(item.price, null)"
    id: result.id
    required: false
