source: sourcing

cases:
  - name: an active supplier that the ERP lacks is approved, or has corrected its data
    type: supplier
    body: {number: "12", status: active, changed_at: "2027-01-02T10:00:00+01:00", erp_status: ""}
    then:
      - {event: supplier.approved, to: supplier/12, data: {number: "12"}}
      - {event: supplier.changed}
  - name: a supplier of the ERP that becomes inactive has changed
    type: supplier
    body: {number: "12", status: inactive, changed_at: "2027-01-02T10:00:00+01:00", erp_status: active}
    then:
      - {event: supplier.changed, data: {status: inactive}}
  - name: a draft is left alone
    type: supplier
    body: {number: "12", status: draft, changed_at: "2027-01-02T10:00:00+01:00", erp_status: ""}
    then: []
  - name: a refused supplier is not approved again
    type: supplier
    body: {number: "12", status: active, changed_at: "2027-01-02T10:00:00+01:00", erp_status: refused}
    then: []
