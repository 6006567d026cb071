package: woocommerce
version: 3
kind: system
about: Orders, payments, refunds, customers and items of a WooCommerce shop.
copy_only: [subscribes]

settings:
  order_fields:
    about: The keys of an order's metadata that the hook `order_extra` can read.
    with: order-to-cash
    type: [text]
    default: []
    members_of: woocommerce_order_fields
  vat_number_fields:
    about: The keys of an order's metadata that may have the customer's VAT number. These are those of the extension EU VAT Number.
    with: order-to-cash
    type: [text]
    default: [_billing_vat_number, _vat_number]
  gift_cards:
    about: >-
      Whether a plugin takes gift cards or store credit off the total of an order, and leaves its lines. The gap then counts as paid by gift
      card. Otherwise such an order waits for a person.
    with: order-to-cash
    type: bool
    default: false
  tip_fees:
    about: The names of the fees that a plugin adds for tips. Without tax, they are booked as a liability.
    with: order-to-cash
    type: [text]
    default: []
  sync_prices:
    about: >-
      Whether prices travel to and from this system. If its prices include tax or are in another currency, turn this off before the first
      sync.
    with: item-sync
    type: bool
    default: true

hooks:
  order_extra:
    about: >-
      The extra fields of an order. `raw` has its `number`, `customer_note`, `payment_method`, and in `meta` the keys that `order_fields`
      names.
    with: order-to-cash
    takes: {raw: woocommerce_raw_order}
    returns?: order_extra
    default: "null"
  line_extra:
    about: The extra fields of a line with a product. `raw` has its `sku`, and its metadata in `meta`.
    with: order-to-cash
    takes: {raw: woocommerce_raw_line}
    returns?: line_extra
    default: "null"
  customer_extra:
    about: The extra fields of a customer. `raw` is the customer as the API returns it.
    with: customer-sync
    takes: {raw: map}
    returns: customer_extra
    default: "{}"
  customer_values:
    about: Further fields of the customer, such as `meta_data`, made from the extra fields. Null clears one.
    with: customer-sync
    takes: {extra: customer_extra}
    returns: map
    default: "{}"
  item_extra:
    about: The extra fields of an item. `raw` is the product or variation as the API returns it.
    with: item-sync
    takes: {raw: map}
    returns: item_extra
    default: "{}"
  item_values:
    about: Further fields of the product or variation, made from the extra fields. Null clears one.
    with: item-sync
    takes: {extra: item_extra}
    returns: map
    default: "{}"

changes:
  - version: 3
    note: An order's page links to the order in the shop.
  - version: 3
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 3
    note: Hooks read and write the extra fields of customers and items.
  - version: 3
    note: >-
      The tie-out also reads the orders in the trash.
  - version: 3
    fixes: money
    note: >-
      An order that is collected in another country than that of its address got that country's tax. It now gets the tax that the shop has
      charged. Names and the texts of lines arrive as plain text, also with entities other than `&amp;`.
  - version: 3
    fixes: money
    note: Switching on `send_shipments_to` no longer tells the shop and its customers of earlier shipments.
  - version: 2
    note: >-
      Hooks fill the extra fields of orders and lines. It can be used twice, because the keys of its orders begin with its name in
      company.yaml.
  - version: 2
    fixes: money
    note: >-
      An edit no longer raises the payment, and a payment that fails later is asked about. Orders have their VAT number, and older ones are
      booked when they change.
  - version: 2
    note: It can be sent shipments and stock.
