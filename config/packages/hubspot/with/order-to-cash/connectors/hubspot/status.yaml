# For the setting `send_status_to`. Create the text properties erp_status, erp_details and erp_order for deals, and erp_customer for
# companies. The token needs the scopes crm.objects.deals.write and crm.objects.companies.write.

extends: hubspot

operations:
  set_properties:
    method: PATCH
    path: "/crm/objects/2026-09/{input.type}/{input.id}"
    body: {properties: input.values}
    idempotency: natural
    receives: hubspot_object
    outcomes:
      - {when: "status == 200 && has(body.id)", is: ok, result: {}}
      - {when: "status in [400, 403, 404]", is: failed, detail: body.message}

  report_status:
    steps:
      deal:
        call: set_properties
        with:
          type: "'deals'"
          id: input.key
          values: {erp_status: input.status.state, erp_details: input.status.text, erp_order: "default(input.status.sales_order, '')"}
      company:
        when: "has(input.status.customer_id) && input.status.customer.id.startsWith('company-')"
        call: set_properties
        with: {type: "'companies'", id: "input.status.customer.id.substring(8)", values: {erp_customer: input.status.customer_id}}
    result: {}
