# NetSuite: what finance says of a customer, that an item has changed, and invoices that people issue there.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: erp
title: NetSuite
owner: {team: finance-systems, escalate: "#erp"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: standard-webhooks
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_ERP_SECRET"}
intake: 256 MiB

messages:
  customer.updated:
    version: "default(body.schema_version, 1)"
    schemas: {"1": erp/customer.updated.v1.json}
    send:
      - event: customer.changed
        to: {process: customer, key: "body.data.externalId"}
        time: "body.timestamp"
        map:
          revision: "body.data.lastModifiedDate"
          credit_limit??: "body.data.creditLimit == null ? null : dec(body.data.creditLimit)"
          payment_terms??: "body.data.terms == null ? null : body.data.terms.refName"
          ids: {erp: "body.data.id"}

  # Only which item it is: it is read.
  item.updated:
    version: "default(body.schema_version, 1)"
    schemas: {"1": erp/item.updated.v1.json}
    send:
      - event: item.touched
        to: {process: item, key: "body.data.externalId"}
        time: "body.timestamp"
        map: {}

  # An invoice of an order comes with the order; the others begin here.
  invoice.created:
    version: "default(body.schema_version, 1)"
    schemas: {"1": erp/invoice.created.v1.json}
    send:
      - event: invoice.issued
        to: {process: invoice, key: "body.data.tranId"}
        when: "default(body.data.createdFrom, null) == null"
        time: "body.timestamp"
        map:
          id: "body.data.id"
          customer: "body.data.entity.refName"
          account: "default(body.data.entity.externalId, '')"
          customer_id: "body.data.entity.id"
          email: "default(body.data.email, '')"
          currency: "body.data.currency.refName"
          total: "dec(body.data.total)"
          tax: "dec(body.data.taxTotal)"
          due_date: "body.data.dueDate"
          dunning?: "body.data.custbody_dunning_class"
          mandate: >-
            default(body.data.custbody_debit_method, '') == '' ? null
            : {'customer': body.data.custbody_debit_customer, 'payment_method': body.data.custbody_debit_method}
