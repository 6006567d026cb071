# Customers with their default address. The app needs the scopes read_customers, write_customers and write_customer_merge.
#
# A customer without an email address is not created here. Shopify takes each email address and phone number only once. It has no
# archive, and refuses to delete a customer with orders. A merge in Shopify is seen as a deletion.
#
# Validated against Shopify's GraphQL schema 2026-10, which is also the source of these facts (tests/systems/described/test_sync.py).
# Not checked: a real shop, the cost of the queries, the syntax of the search, and whether an edit of an address changes `updatedAt`.

extends: shopify

checks:
  right to read customers:
    call: scan_customers
    with: {cursor: {since: now}}
    fix: Give the app the scopes that the top of this file names, and access to protected customer data.

operations:
  read_customer:
    steps:
      found: {call: read_customer_row, with: {id: input.id}}
    result: {record: "steps.found.row == null ? null : shopify_to_customer(steps.found.row)"}

  scan_customers:
    steps:
      page:
        call: query
        with:
          query: >-
            'query($after: String, $search: String) { customers(first: 100, after: $after, query: $search, sortKey: ID) { nodes { '
            + shopify_customer_fields() + ' } pageInfo { hasNextPage endCursor } } }'
          variables:
            after: cursor_after(input)
            search: "cursor_since(input) == null ? null : 'updated_at:>=\"' + format_time(timestamp(cursor_since(input)), '%Y-%m-%dT%H:%M:%SZ') + '\"'"
        result: result.customers
    result:
      records: "steps.page.nodes.map(row, shopify_to_customer(row))"
      next: "steps.page.pageInfo.hasNextPage ? steps.page.pageInfo.endCursor : null"

  add_customer:
    input: customer_change
    steps:
      created: {call: create_account, with: {email: input.email, values: shopify_customer_input(input)}}
      address: {when: has_address(input), call: put_address, with: "merge(input, {'id': steps.created.id})"}
    result: steps.created

  change_customer:
    input: customer_change
    steps:
      written:
        when: "is_changed(input, ['name', 'email', 'phone', 'values'])"
        call: mutate
        with:
          query: "'mutation($input: CustomerInput!) { done: customerUpdate(input: $input) { userErrors { message } } }'"
          variables: {input: "merge(shopify_customer_input(input), {'id': shopify_customer_id(input.id)})"}
      address: {when: "is_changed(input, address_members())", call: put_address, with: input}
    result: {id: input.id}

  remove_customer:
    steps:
      found: {call: read_customer_row, with: {id: input.id}}
      deleted:
        unless: steps.found.row == null
        call: mutate
        with:
          query: "'mutation($id: ID!) { done: customerDelete(input: {id: $id}) { userErrors { message } } }'"
          variables: {id: shopify_customer_id(input.id)}
    result: {}

  # Shopify keeps the customer whose email address is kept, and finishes the merge in the background.
  merge_customers:
    steps:
      found: {call: read_customer_row, with: {id: input.id}}
      survivor:
        unless: steps.found.row == null
        call: read_customer_row
        with: {id: input.into}
        expect:
          - that: "default(result.row.defaultEmailAddress.emailAddress, '') != ''"
            else: "'the customer ' + input.into + ' has no email address, so Shopify would not keep it'"
      merged:
        unless: steps.found.row == null
        call: mutate
        with:
          query: >-
            'mutation($id: ID!, $into: ID!) { done: customerMerge(customerOneId: $id, customerTwoId: $into, overrideFields: { '
            + ['Email', 'FirstName', 'LastName', 'PhoneNumber', 'DefaultAddress'].map(part, 'customerIdOf' + part + 'ToKeep: $into').join(', ')
            + ' }) { resultingCustomerId userErrors { message } } }'
          variables: {id: shopify_customer_id(input.id), into: shopify_customer_id(input.into)}
        expect:
          - {that: "result.resultingCustomerId == shopify_customer_id(input.into)", else: "'Shopify has kept ' + result.resultingCustomerId"}
    result: {}

  create_account:
    method: POST
    path: /admin/api/2026-10/graphql.json
    body:
      query: "'mutation($input: CustomerInput!) { done: customerCreate(input: $input) { customer { legacyResourceId } userErrors { message } } }'"
      variables: {input: input.values}
    receives: shopify_answer
    outcomes:
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'THROTTLED'", is: throttled, wait: "5"}
      - {when: "status == 200 && default(body.errors[0].extensions.code, '') == 'INTERNAL_SERVER_ERROR'", is: retry}
      - {when: "status == 200 && has(body.errors)", is: failed, detail: "body.errors[0].message"}
      - {when: "status == 200 && body.data.done.userErrors != []", is: failed, detail: "body.data.done.userErrors.map(one, one.message).join('. ')"}
      - {when: "status in [400, 402, 403, 404, 423]", is: failed}
    result: {id: body.data.done.customer.legacyResourceId}
    probe:
      method: POST
      path: /admin/api/2026-10/graphql.json
      body:
        query: "'query($email: String) { customer: customerByIdentifier(identifier: {emailAddress: $email}) { legacyResourceId } }'"
        variables: {email: input.email}
      receives: shopify_answer
      found: "status == 200 && has(body.data.customer.legacyResourceId)"
      absent: "status == 200 && !has(body.errors) && body.data.customer == null"
      result: {id: body.data.customer.legacyResourceId}

  put_address:
    steps:
      found:
        call: read_customer_row
        with: {id: input.id}
        expect: [{that: "result.row != null", else: "'Shopify has no customer with the id ' + input.id"}]
        result: "default(result.row.defaultAddress.id, null)"
      variables:
        result:
          customer: shopify_customer_id(input.id)
          address: "changed_fields(split_street(input), {'address1': 'street', 'address2': 'street2', 'city': 'city', 'zip': 'postal_code', 'countryCode': 'country'}, null)"
      created:
        unless: "steps.found != null || !has_address(input)"
        call: mutate
        with:
          query: >-
            'mutation($customer: ID!, $address: MailingAddressInput!) {
            done: customerAddressCreate(customerId: $customer, address: $address, setAsDefault: true) { userErrors { message } } }'
          variables: steps.variables
      updated:
        when: steps.found != null
        call: mutate
        with:
          query: >-
            'mutation($customer: ID!, $id: ID!, $address: MailingAddressInput!) {
            done: customerAddressUpdate(customerId: $customer, addressId: $id, address: $address) { userErrors { message } } }'
          variables: "merge(steps.variables, {'id': steps.found})"
    result: {}

  read_customer_row:
    steps:
      found:
        call: query
        with: {query: "'query($id: ID!) { customer(id: $id) { ' + shopify_customer_fields() + ' } }'", variables: {id: shopify_customer_id(input.id)}}
    result: {row: steps.found.customer}

subscribes:
  customer:
    when: "default(customer.ids.shopify, '') != '' || default(customer.email, '') != '' && !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
    merge: merge_customers
    with:
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
