# SAP S/4HANA of the second company, as Event Mesh brings it through a signed webhook relay. It knows a business partner by its own
# number only: `alias` says so, and the cross-reference knows which customer that is.
#
# Words an expression may use: `body` (the JSON as received), `headers` (lower-case names), `message` (id, type), `now`.

source: s4
title: SAP S/4HANA
owner: {team: finance-systems-de, escalate: "#s4"}
class: {latency: realtime, criticality: normal, failure_tolerance: 1h}
preset: standard-webhooks
optional: true
secrets:
  - {id: current, ref: "env:SYNCLINE_S4_SECRET"}
intake: 256 MiB

messages:
  sap.s4.beh.businesspartner.v1.BusinessPartner.Changed.v1:
    schemas: {"1": s4/business-partner.changed.v1.json}
    send:
      - event: customer.changed
        to: {process: customer, alias: "body.data.BusinessPartner"}
        time: "body.timestamp"
        map:
          revision: "body.data.LastChangeDateTime"
          name: "body.data.OrganizationBPName1 + default(body.data.OrganizationBPName2, '')"
          email?: "body.data.EmailAddress"
