# SAP S/4HANA of the second company: business partners and sales orders over OData V2.
#
# What changes something needs a CSRF token and the session cookie that came with it; behind a load balancer both are refused now
# and then, and fetched anew. There is no idempotency key: before anything is sent again it is looked up. Numbers are text.
#
# For a real system, set SYNCLINE_S4_URL (https://my123456-api.s4hana.cloud.sap) and a communication user for SAP_COM_0008 and SAP_COM_0109.
# Compare the codes below with yours: company code, sales area, account, conditions and blocks. A customer's key has at most 20 characters.
# A partner's address is written once, because a change needs the address's own id. So add the custom field YY1_ContactEmail to the
# business partner and its API: it always has the newest e-mail address.
#
# Compared: `create_partner`, `change_partner`, `find_partner`, `create_sales_order`, `close_sales_order`
# with SAP's libraries for both services (tests/vendors/calls/s4.mjs). Not checked: the codes, the fields that your configuration
# requires, the session, and limits.

connector: s4
title: SAP S/4HANA
owner: {team: finance-systems-de, escalate: "#s4"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
sandbox: true
base_url: {ref: "env:SYNCLINE_S4_URL", default: "http://127.0.0.1:7272/s4"}
auth:
  scheme: basic
  username: {ref: "env:SYNCLINE_S4_USER", default: syncline-sandbox}
  password: {ref: "env:SYNCLINE_S4_PASSWORD", default: sandbox-secret}
  headers: {Accept: application/json}                # OData V2 answers in XML otherwise
session:
  path: /sap/opu/odata/sap/API_SALES_ORDER_SRV/
  headers: {x-csrf-token: fetch}
  take: x-csrf-token
  lasts: 20m
limits: {concurrency: 8, rate: 100/s, burst: 50}
timeout: 15s
retry: {base: 250ms, cap: 1m, within: 24h, attempts_max: 500}
breaker: {failures: 10, open_for: 5s}
strict: true

# Refusals, for all operations.
outcomes:
  - {when: "status in [400, 403, 404]", is: failed, detail: "body.error.code + ': ' + body.error.message.value"}

operations:
  create_partner:
    method: POST
    path: /sap/opu/odata/sap/API_BUSINESS_PARTNER/A_BusinessPartner
    headers: {X-Request-Id: key}
    body:
      BusinessPartnerCategory: "'2'"
      BusinessPartnerIDByExtSystem: input.external_id.upper()
      OrganizationBPName1: "input.name.substring(0, 40)"
      OrganizationBPName2: "size(input.name) > 40 ? input.name.substring(40, 80) : ''"
      YY1_ContactEmail_bus: input.email
      to_BusinessPartnerAddress:
        - Country: "default(input.address.country, 'DE')"
          Language: "'DE'"
          StreetName?: input.address.street
          PostalCode?: input.address.postal_code
          CityName?: input.address.city
          to_EmailAddress?: "input.email == '' ? null : [{'EmailAddress': input.email}]"
      # It can order once it is a customer for accounting and for sales.
      to_BusinessPartnerRole: [{BusinessPartnerRole: "'FLCU00'"}, {BusinessPartnerRole: "'FLCU01'"}]
      to_Customer:
        to_CustomerCompany: [{CompanyCode: "'1010'", ReconciliationAccount: "'12100000'"}]
        to_CustomerSalesArea:
          - SalesOrganization: "'1010'"
            DistributionChannel: "'10'"
            Division: "'00'"
            Currency: "'EUR'"
            CustomerPricingProcedure: "'01'"
            to_SalesAreaTax: [{DepartureCountry: "'DE'", CustomerTaxCategory: "'TTX1'", CustomerTaxClassification: "'1'"}]
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.d.BusinessPartner}}
      - {when: "status == 403 && lower(default(headers['x-csrf-token'], '')) == 'required'", is: reauthenticate}
    probe:
      method: GET
      path: /sap/opu/odata/sap/API_BUSINESS_PARTNER/A_BusinessPartner
      query: {$filter: "'BusinessPartnerIDByExtSystem eq \\'' + replace(input.external_id.upper(), '\\'', '\\'\\'') + '\\''"}
      found: "status == 200 && size(body.d.results) == 1"
      absent: "status == 200 && size(body.d.results) == 0"
      result: {id: "body.d.results[0].BusinessPartner"}
      after: 500ms

  change_partner:
    method: PATCH
    path: "/sap/opu/odata/sap/API_BUSINESS_PARTNER/A_BusinessPartner('{input.id}')"
    headers: {X-Request-Id: key, If-Match: "'*'"}
    body:
      OrganizationBPName1: "input.name.substring(0, 40)"
      OrganizationBPName2: "size(input.name) > 40 ? input.name.substring(40, 80) : ''"
      YY1_ContactEmail_bus: input.email
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {id: input.id}}
      - {when: "status == 403 && lower(default(headers['x-csrf-token'], '')) == 'required'", is: reauthenticate}

  find_partner:
    method: GET
    path: /sap/opu/odata/sap/API_BUSINESS_PARTNER/A_BusinessPartner
    query: {$filter: "'BusinessPartnerIDByExtSystem eq \\'' + replace(input.external_id.upper(), '\\'', '\\'\\'') + '\\''"}
    outcomes:
      - {when: "status == 200", is: ok, result: {id: "size(body.d.results) > 0 ? body.d.results[0].BusinessPartner : null"}}

  create_sales_order:
    method: POST
    path: /sap/opu/odata/sap/API_SALES_ORDER_SRV/A_SalesOrder
    headers: {X-Request-Id: key}
    body:
      SalesOrderType: "'OR'"
      SalesOrganization: "'1010'"
      DistributionChannel: "'10'"
      OrganizationDivision: "'00'"
      SoldToParty: input.sold_to
      PurchaseOrderByCustomer: input.external_id
      TransactionCurrency: input.currency
      # SAP computes amounts from conditions: a manual price for each item's whole quantity, and the shop's discount on the order.
      to_Item: >-
        input.lines.map(line, {'Material': line.sku, 'RequestedQuantity': string(line.quantity), 'to_PricingElement': [{'ConditionType': 'PMP0',
        'ConditionRateValue': string(line.amount), 'ConditionQuantity': string(line.quantity), 'ConditionCurrency': input.currency}]})
      to_PricingElement?: >-
        cel.bind(discount, input.total - sum(input.lines.map(line, line.amount)),
        discount == 0 ? null : [{'ConditionType': 'DRV1', 'ConditionRateValue': string(discount), 'ConditionCurrency': input.currency}])
    idempotency: none
    uncertain: probe
    outcomes:
      - {when: "status == 201", is: ok, result: {id: body.d.SalesOrder, total: dec(body.d.TotalNetAmount), currency: body.d.TransactionCurrency}}
      - {when: "status == 403 && lower(default(headers['x-csrf-token'], '')) == 'required'", is: reauthenticate}
    expect:
      - that: "result.total == dec(input.total) && result.currency == input.currency"
        else: "'sent ' + string(input.total) + ' ' + input.currency + ', but order ' + result.id + ' has ' + string(result.total) + ' ' + result.currency"
    probe:
      method: GET
      path: /sap/opu/odata/sap/API_SALES_ORDER_SRV/A_SalesOrder
      query: {$filter: "'PurchaseOrderByCustomer eq \\'' + replace(input.external_id, '\\'', '\\'\\'') + '\\''"}
      found: "status == 200 && size(body.d.results) == 1"
      absent: "status == 200 && size(body.d.results) == 0"
      result: {id: "body.d.results[0].SalesOrder", total: "dec(body.d.results[0].TotalNetAmount)", currency: "body.d.results[0].TransactionCurrency"}
      after: 500ms

  # Blocks delivery and billing. The items are not rejected.
  close_sales_order:
    method: PATCH
    path: "/sap/opu/odata/sap/API_SALES_ORDER_SRV/A_SalesOrder('{input.id}')"
    headers: {X-Request-Id: key, If-Match: "'*'"}
    body: {HeaderBillingBlockReason: "'09'", DeliveryBlockReason: "'01'"}
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {id: input.id}}
      - {when: "status == 403 && lower(default(headers['x-csrf-token'], '')) == 'required'", is: reauthenticate}

subscribes:
  customer:
    when: "default(customer.legal_entity, '') == 'de'"
    create: create_partner
    operation: change_partner
    with: {external_id: entity.key, name: customer.name, email: "default(customer.email, '')", address?: customer.billing}
    id: result.id
