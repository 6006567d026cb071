# For the setting `send_status_to`. Create the text fields ERP_Status__c, ERP_Details__c (long) and ERP_Order__c for opportunities, and
# ERP_Customer__c for accounts. The request is that of the REST API Developer Guide, "Update a Record". No org was called.

extends: salesforce

operations:
  set_fields:
    method: PATCH
    path: "/services/data/v62.0/sobjects/{input.type}/{input.id}"
    body: input.values
    idempotency: natural
    outcomes:
      - {when: "status == 204", is: ok, result: {}}

  report_status:
    steps:
      opportunity:
        call: set_fields
        with:
          type: "'Opportunity'"
          id: input.key
          values: {ERP_Status__c: input.status.state, ERP_Details__c: input.status.text, ERP_Order__c: "default(input.status.sales_order, null)"}
      account:
        when: has(input.status.customer_id)
        call: set_fields
        with: {type: "'Account'", id: input.status.customer.id, values: {ERP_Customer__c: input.status.customer_id}}
    result: {}
