# Odoo's confirmed quotations. One that was confirmed before `since` in company.yaml is left out. One that is cancelled or set back to a
# quotation is cancelled. A product's Internal Reference is its SKU.

source: odoo_crm
title: Odoo CRM
owner: {team: sales-operations, escalate: "#sales-ops"}
class: {latency: minutes, failure_tolerance: 30m}
poll:
  call: odoo_crm.list_deals
  every: 2m
  start: "1999-12-31T00:00:00Z"
  items: result.deals
  by: {next: result.next, overlap: 30m}       # Odoo stamps a change with the time at which its transaction began
  more: result.more
  id: "string(item.id) + '@' + sha1(string(item))"
  message: deal

messages:
  deal:
    require:
      each tax must be a percentage: "body.lines.all(line, line.taxes.all(tax, tax.amount_type == 'percent'))"
      each line must be in its product's own unit: "body.lines.all(line, line.product == null || line.product_uom_id[0] == line.product.uom_id[0])"
    send:
      - event: order.reported
        to: {process: order, key: "system_name() + '-' + string(body.id)"}
        map: odoo_crm_report(body)
