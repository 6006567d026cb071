# Sales orders and stock in the ERP. Without this role an order becomes an invoice and nothing else.
#
# An order may be invoiced before or after it is delivered. References and hints are as in receivables.yaml.

role: sales_orders

leaves: [reference, id, number, customer_id, hint, cursor, country, sku, skus, liability, terms]

operations:
  # Confirms a sales order. Its tax may differ from the order's by rounding; the invoice's does not.
  book_order:
    input: {reference: text, customer_id: text, order: order, hint?: map}
    returns: {id: text, number: text, hint?: map}

  # Lowers the quantities of an order that is not delivered, so that only `goods` are left of these SKUs.
  reduce_order:
    optional: true
    input: {id: text, goods: [{sku: text, quantity: number}]}
    returns: {}

  # Gives its deliveries that have not left the addresses of `order`, which were corrected after its invoice.
  correct_address:
    optional: true
    input: {id: text, customer_id: text, order: order}
    returns: {}

  # Takes goods out of stock, until `goods` have left of these SKUs in all. Without it, a paid order is delivered with its last shipment.
  deliver_goods:
    optional: true
    input: {id: text, date: date, goods: [{sku: text, quantity: number}]}
    returns: {}

  # Takes all its remaining goods out of stock. An order of services has none, and succeeds.
  deliver_order:
    input: {id: text, reference: text, date: date, hint?: map}
    returns: {}

  # Ends an order that was not delivered, so that it reserves no stock. Its invoice, if it has one, stays.
  cancel_order:
    input: {id: text}
    returns: {}

  # Puts all the goods that were delivered back into stock.
  return_order:
    optional: true
    input: {id: text, reference: text, date: date}
    returns: {}

  # Puts goods back into stock, until `goods` have come back of these SKUs in all. It takes the place of `return_order`.
  return_goods:
    optional: true
    input: {id: text, reference: text, date: date, goods: [{sku: text, quantity: number}]}
    returns: {}

  # For the setting `erp_ships`: what has left of an order. `skus` are those of its products that are shipped at all, and `complete` is
  # true once the ERP will ship no more, also if somebody has given goods up. `returns` are back in its stock.
  read_deliveries:
    optional: true
    input: {id: text}
    returns: sales_order_delivery

  # Lists the references of the orders whose deliveries were completed or cancelled since `cursor.since`.
  list_changed_deliveries:
    optional: true
    input: {cursor: map, page?: number}
    returns: {changes: [{reference: text, revision: text, changed_at: text}], next?: map, more: bool}

  # For the setting `send_stock_to`: lists the goods with a move that has changed since then. `available` is on hand, less what is to leave.
  list_changed_stock:
    optional: true
    input: {cursor: map, page?: number}
    returns: {changes: [{sku: text, available: number, changed_at: text}], next?: map, more: bool}

  # The same for these goods, of which a deal's status names those that are short. A service is left out.
  read_stock:
    optional: true
    input: {skus: [text]}
    returns: {stock: [{sku: text, available: number}]}

# With `--set sku=…`, the orders have a product, and one of them is delivered and returned.
verify:
  sample: {currency: EUR, country: DE, tax_rate: 19}
  steps:
    order: {result: "sample_order(input)"}
    customer:
      call: receivables.ensure_customer
      with: {reference: input.run, customer: steps.order.customer, currency: input.currency}
    booked:
      call: book_order
      with: {reference: "input.run + '-1'", customer_id: steps.customer.id, order: steps.order}
    cancelled: {call: cancel_order, with: {id: steps.booked.id}}
    second:
      when: "has(input.sku) && has_role('sales_orders.return_order')"
      call: book_order
      with: {reference: "input.run + '-2'", customer_id: steps.customer.id, order: steps.order}
    delivered:
      when: "steps.second != null"
      call: deliver_order
      with: {id: steps.second.id, reference: "input.run + '-2'", date: input.today}
    partly_returned:
      when: "steps.second != null && has_role('sales_orders.return_goods')"
      call: return_goods
      with: {id: steps.second.id, reference: "input.run + '-2/return'", date: input.today, goods: "[{'sku': input.sku, 'quantity': 1}]"}
    wholly_returned:
      when: "steps.partly_returned != null"
      call: return_goods
      with: {id: steps.second.id, reference: "input.run + '-2/return'", date: input.today, goods: "[{'sku': input.sku, 'quantity': 3}]"}
    returned:
      when: "steps.second != null && steps.partly_returned == null"
      call: return_order
      with: {id: steps.second.id, reference: "input.run + '-2-return'", date: input.today}
