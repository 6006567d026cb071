since: 2025-11-01
companies:
  de: {main: true, roles: {receivables: books}}
  us:
    zone: America/New_York
    currency: USD
    roles: {receivables: xero}
    uses:
      order-to-cash:
        settings: {remind_after: [3d, 14d], finance_group: finance-us, second_person_from: [5000 USD]}
systems:
  vendure:
  xero:
  books: {is: xero}
uses:
  customer-sync: {systems: [vendure, xero]}
  item-sync: {systems: [vendure, xero]}
  order-to-cash:
    extra: {order: {cost_centre: text, company: text}, line: {engraving: text}}
    hooks:
      # It fails for an order in another currency.
      hold_order: "order.total > money(1000, 'USD') ? 'Large order' : null"
      skip_order: "default(order.extra.cost_centre, '') == 'test' ? 'Test order' : null"
      company_of: "default(order.extra.company, null)"
      reminder_waits: "class == 'key account' ? [duration('32d')] : [duration('1d')]"
      is_day_off: "day.endsWith('-12-26')"
      link_subject: "'Rechnung ' + invoice.number"
      link_text: "'Bitte zahlen Sie unter ' + link"
      reminder_subject: "string(reminder) + '. Mahnung zu ' + invoice.number"
      reminder_text: "'Offen sind ' + invoice.open + '. ' + default(link, '')"
