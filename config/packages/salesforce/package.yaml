package: salesforce
version: 2
kind: system
about: Salesforce's won opportunities as orders, its accounts as customers, and its products. It keeps entitlements and forecasts.
fills: [success]

settings:
  bill_parent:
    about: Whether the parent of a deal's account gets its invoice. The goods still go to the account itself.
    with: order-to-cash
    type: bool
    default: false
  order_fields:
    about: The API names of further fields of an opportunity, which the hook `order_extra` can then read.
    with: order-to-cash
    type: [text]
    default: []
    members_of: salesforce_raw_order
  line_fields:
    about: The API names of further fields of an opportunity's product, which the hook `line_extra` can then read.
    with: order-to-cash
    type: [text]
    default: []
    members_of: salesforce_raw_line

hooks:
  order_extra:
    about: The extra fields of an order. `raw` is the opportunity, with fields such as `Name` and those in `order_fields`.
    with: order-to-cash
    takes: {raw: salesforce_raw_order}
    returns?: order_extra
    default: "null"
  line_extra:
    about: >-
      The extra fields of a line with a product. `raw` is the OpportunityLineItem, with fields such as `ProductCode` and those in
      `line_fields`.
    with: order-to-cash
    takes: {raw: salesforce_raw_line}
    returns?: line_extra
    default: "null"

changes:
  - version: 2
    note: >-
      Hooks fill the extra fields of orders and lines. It can be used twice, because the keys of its orders begin with its name in
      company.yaml.
