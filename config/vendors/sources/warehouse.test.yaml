source: warehouse

cases:
  - name: a complete order is shipped
    type: order.finished
    body: {number: SO-1, status: COMPLETE, changed_at: "2027-01-02T10:00:00Z", shipment: D1, carrier: DHL, tracking_number: JJD1}
    then:
      - {event: shipment.confirmed, to: order/SO-1, data: {shipment_id: D1, carrier: DHL, tracking_number: JJD1}}
  - name: an order that has left only in part is not invoiced
    type: order.finished
    body: {number: SO-1, status: COMPLETE_PARTIAL, changed_at: "2027-01-02T10:00:00Z", shipment: D1, carrier: DHL, tracking_number: JJD1}
    quarantined: the whole order
