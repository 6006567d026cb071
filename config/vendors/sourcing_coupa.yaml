# Coupa as `sourcing` of the shipped processes: suppliers are read, and get their number and status in the ERP.
#
#   COUPA_URL                              https://your-company.coupahost.com
#   COUPA_CLIENT_ID, COUPA_CLIENT_SECRET   an OAuth2 client with client credentials and the two scopes below
#
# Suppliers are polled: replace config/sources/sourcing.yaml with config/vendors/sources/sourcing.yaml. Their key is Coupa's id. Set
# `coupa_since` in tables/company.csv: suppliers that were created earlier are left alone.
#
# A supplier needs these custom fields, editable by the API and outside the global namespace: iban, currency, purchasing-org, erp-number and
# erp-status (text), and insured-until (date). Coupa's supplier has no bank account of its own. Let your supplier form fill `iban`: accounts
# in Coupa Pay and in remit-to addresses are neither read nor restored.
#
# Written after Coupa's reference of the Core API; no library is run (tests/vendors/calls/sourcing_coupa.mjs). Not checked: the form of
# errors, and the members of address and contact.

connector: sourcing
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
title: Coupa
owner: {team: procurement, escalate: "#procurement"}
base_url: {ref: "env:COUPA_URL"}
auth:
  scheme: oauth2_client_credentials
  token_url: /oauth2/token
  client_id: {ref: "env:COUPA_CLIENT_ID"}
  client_secret: {ref: "env:COUPA_CLIENT_SECRET"}
  scope: core.supplier.read core.supplier.write
  headers: {Accept: application/json}                 # Coupa answers in XML otherwise
limits: {concurrency: 4, rate: 10/s, burst: 10}       # 25 a second for all integrations together
timeout: 30s
retry: {base: 1s, cap: 5m, within: 24h}
breaker: {failures: 10, open_for: 30s}
strict: true
# `active`, sent once more after a lost answer, must not arrive after `offboarded`.
ordered: true

# Each call limits its answer, because a whole supplier includes its cXML secrets.
operations:
  get_supplier:
    method: GET
    path: "/api/suppliers/{input.number}"
    query:
      fields: >-
        string(['id', 'name', 'status', 'tax_id', {'primary_address': [{'country': ['code']}]}, {'primary_contact': ['email']},
        {'updated_by': ['login']}, {'custom_fields': {}}])
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          name: body.name
          status: body.status
          tax_id: "default(body['tax-id'], '')"
          country: "default(body['primary-address'].country.code, '')"
          currency: "default(body['custom-fields'].currency, '')"
          email: "default(body['primary-contact'].email, '')"
          iban: "default(body['custom-fields'].iban, '').replace(' ', '')"
          insured_until: "default(body['custom-fields']['insured-until'], '').substring(0, 10)"
          purchasing_org: "default(body['custom-fields']['purchasing-org'], '')"
          updated_by: "default(body['updated-by'].login, '')"
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: string(body.errors)}

  report_status:
    method: PUT
    path: "/api/suppliers/{input.number}"
    query: {return_object: "'limited'"}
    body: {custom-fields: {erp-number: input.vendor_id, erp-status: input.status}}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {}}
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: string(body.errors)}

  restore_bank:
    method: PUT
    path: "/api/suppliers/{input.number}"
    query: {return_object: "'limited'"}
    body: {custom-fields: {iban: input.iban}}
    idempotency: natural
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {}}
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: string(body.errors)}

  # Suppliers that have changed, the oldest change first, 50 on a page.
  list_suppliers:
    method: GET
    path: /api/suppliers
    query:
      "created_at[gt_or_eq]": "lookup('company', 'coupa_since', 'value')"
      "updated_at[gt_or_eq]": input.cursor.since
      order_by: "'updated_at'"
      offset: "default(input.cursor.skip, 0)"
      fields: "string(['id', 'status', 'updated_at', {'custom_fields': {}}])"
    outcomes:
      - when: "status == 200"
        is: ok
        result:
          suppliers: >-
            body.map(one, {'number': string(one.id), 'status': one.status, 'changed_at': one['updated-at'],
            'erp_status': default(one['custom-fields']['erp-status'], '')})
          more: size(body) == 50
      - {when: "status in [400, 403, 404, 422]", is: failed, detail: string(body.errors)}
