# A warehouse system or a logistics provider. Its source reports `order.shipped` to the order that `reference` names.
# Without this role, the shop says when an order is shipped; an order from a CRM counts as shipped at once.

role: warehouse

operations:
  ship_order:
    input: {reference: text, order: order}
    returns: {id: text}

  # `stopped` is false if the goods have left.
  stop_shipment:
    input: {id: text}
    returns: {stopped: bool}

verify:
  sample: {currency: EUR, country: DE, tax_rate: 19}
  steps:
    shipment: {call: ship_order, with: {reference: input.run, order: "sample_order(input)"}}
    stopped:
      call: stop_shipment
      with: {id: steps.shipment.id}
      expect: [{that: result.stopped, else: "'the shipment could not be stopped: stop it by hand'"}]
