# Customers of the default channel, with their billing address. The key's role needs CreateCustomer, ReadCustomer, UpdateCustomer and
# DeleteCustomer.
#
# Vendure needs an email address, and takes each only once: a customer without one is not created here, and it cannot be cleared. A new
# customer gets an account, so THE EMAIL PLUGIN SENDS EACH ITS MAIL FOR VERIFICATION; remove that handler before the first sync
# (`CustomerService.create`). An address needs a country. There is no archive and no merge: the twin of a merged customer is deleted,
# and its orders stay.
#
# An edit of an address leaves the customer's `updatedAt` as it is, so each poll reads all customers, 100 in a call. A deleted address is
# noticed with the customer's next change.
#
# Run against Vendure 3.7 (scripts/real sync). Facts about Vendure come from that version's source.

extends: vendure

checks:
  right to read customers:
    call: ask
    with: {query: "'{ customers(options: {take: 1}) { totalItems } }'"}
    fix: Give the key's role the permissions that the top of this file names.

operations:
  # Anybody can rewrite a guest by beginning a checkout with their email address (`CustomerService.createOrUpdate`). So a guest's values count
  # only when they are linked.
  read_customer:
    steps:
      found: {call: read_customer_row, with: {id: input.id}}
    result: {record: "steps.found.row == null ? null : steps.found.row.user == null ? {'id': input.id} : vendure_to_customer(steps.found.row)"}

  scan_customers:
    steps:
      page:
        call: read_page
        with: {list: "'customers'", options: "'CustomerListOptions'", fields: vendure_customer_fields(), after?: cursor_after(input)}
    result:
      records: "changed_since(steps.page.rows.map(row, vendure_to_customer(row)), input)"
      next: steps.page.next

  add_customer:
    input: customer_change
    steps:
      possible:
        expect: [{that: "!has_address(input) || has(input.country)", else: "'Vendure needs a country for an address'"}]
      created: {call: create_account, with: {email: input.email, values: vendure_customer_input(input)}}
      address: {when: has_address(input), call: put_address, with: "merge(input, {'id': steps.created.id})"}
    result: steps.created

  change_customer:
    input: customer_change
    steps:
      possible:
        expect: [{that: "default(input.email, '') != ''", else: "'a customer of Vendure needs an email address'"}]
      written:
        when: "is_changed(input, ['name', 'email', 'phone', 'values'])"
        call: change
        with:
          query: "'mutation($input: UpdateCustomerInput!) { done: updateCustomer(input: $input) { __typename ... on ErrorResult { errorCode message } } }'"
          variables: {input: "merge(vendure_customer_input(input), {'id': input.id})"}
      address: {when: "is_changed(input, address_members())", call: put_address, with: input}
    result: {id: input.id}

  remove_customer:
    steps:
      found: {call: read_customer_row, with: {id: input.id}}
      deleted:
        unless: steps.found.row == null
        call: change
        with: {query: "'mutation($id: ID!) { done: deleteCustomer(id: $id) { result message } }'", variables: {id: input.id}}
    result: {}

  create_account:
    method: POST
    path: /admin-api
    body:
      query: "'mutation($input: CreateCustomerInput!) { done: createCustomer(input: $input) { ... on Customer { id } ... on ErrorResult { errorCode message } } }'"
      variables: {input: input.values}
    receives: {data: vendure_data}
    outcomes:
      - {when: "status == 200 && has(body.data.done.errorCode)", is: failed, detail: "input.email + ': ' + body.data.done.message"}
    result: {id: body.data.done.id}
    probe:
      method: POST
      path: /admin-api
      body:
        query: "'query($email: String) { customers(options: {filter: {emailAddress: {eq: $email}}}) { items { id } } }'"
        variables: {email: input.email.trim().lower()}
      receives: {data: vendure_data}
      found: "status == 200 && size(body.data.customers.items) == 1"
      absent: "status == 200 && body.data.customers.items == []"
      result: {id: "body.data.customers.items[0].id"}

  # An address of which nothing is left is deleted, unless another would take its place.
  put_address:
    steps:
      found:
        call: read_customer_row
        with: {id: input.id}
        expect:
          - {that: "result.row != null", else: "'Vendure has no customer with the id ' + input.id"}
          - that: "default(input.country, '') != '' || !has_address(input) && size(result.row.addresses) <= 1"
            else: "'Vendure needs a country for an address'"
        result: vendure_billing(result.row)
      values: {result: "changed_fields(split_street(input), {'streetLine1': 'street', 'streetLine2': 'street2', 'city': 'city', 'postalCode': 'postal_code', 'countryCode': 'country'}, '')"}
      created:
        unless: "has(steps.found.id) || !has_address(input)"
        call: change
        with:
          query: "'mutation($id: ID!, $input: CreateAddressInput!) { done: createCustomerAddress(customerId: $id, input: $input) { id } }'"
          variables: {id: input.id, input: "merge({'streetLine1': '', 'countryCode': input.country, 'defaultBillingAddress': true}, steps.values)"}
      updated:
        when: "has(steps.found.id) && has_address(input)"
        call: change
        with:
          query: "'mutation($input: UpdateAddressInput!) { done: updateCustomerAddress(input: $input) { id } }'"
          variables: {input: "merge(steps.values, {'id': steps.found.id})"}
      deleted:
        when: "has(steps.found.id) && !has_address(input)"
        call: change
        with: {query: "'mutation($id: ID!) { done: deleteCustomerAddress(id: $id) { success } }'", variables: {id: steps.found.id}}
    result: {}

  read_customer_row:
    steps:
      found:
        call: ask
        with: {query: "'query($id: ID!) { customer(id: $id) { ' + vendure_customer_fields() + ' } }'", variables: {id: input.id}}
    result: {row: steps.found.customer}

subscribes:
  customer:
    when: "default(customer.ids.vendure, '') != '' || default(customer.email, '') != '' && !default(customer.archived, false)"
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    delete: remove_customer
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
