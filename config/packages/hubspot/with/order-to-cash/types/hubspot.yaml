# A deal as `list_won_deals` returns it.

types:
  # The optional members are read only for deals that were ever won.
  hubspot_deal:
    id: text
    changed_at: text
    properties: map
    outcome: text              # won, lost or open
    wins: [text]               # the times at which it was won
    account?: {currency: text, timezone: text}
    lines?: [hubspot_link]
    companies?: [hubspot_link]
    contacts?: [hubspot_link]
    parent?: hubspot_link      # of its company, with the setting `bill_parent`

  # An associated record. It has no properties if it could not be read.
  hubspot_link: {id: text, types: [{category: text, typeId: number, label?: text}], properties?: map}

  # The values that the hooks `order_extra` and `line_extra` can read. The settings `order_fields` and `line_fields` add more.
  hubspot_raw_order:
    dealname?: any
    dealstage?: any
    amount?: any
    deal_currency_code?: any
    closedate?: any

  hubspot_raw_line:
    name?: any
    hs_sku?: any
    quantity?: any
    price?: any
    amount?: any
