# `lint` refuses settings that cannot work with one another, or with the chosen systems.

functions:
  check_settings:
    returns: text
    let:
      unknown: "(send_shipments_to() + send_stock_to() + send_status_to()).filter(name, !(name in systems_of('order-to-cash') + own_shops()))"
      faults:
        - ["daily_summary() && !has_role('receivables.issue_credit_note')", "'the connector of the ERP cannot book a daily_summary'"]
        - ["erp_ships() && !has_role('sales_orders.read_deliveries')", "'the connector of the ERP cannot read the deliveries for erp_ships'"]
        - ["check_credit() && !has_role('receivables.read_credit')", "'the connector of the ERP cannot check_credit'"]
        - ["size(unknown) > 0", "unknown.join(', ') + ' in send_shipments_to, send_stock_to or send_status_to is none of the systems'"]
        - ["daily_summary() && (erp_ships() || size(send_stock_to()) > 0)", "'daily_summary moves no stock, which erp_ships and send_stock_to rely on'"]
    is: "faults.map(one, one[0], one[1]).join('; ')"
