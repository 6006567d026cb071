# Order to cash between the simulated shop and ERP of `syncline sandbox`. Their packages are in packages/.

since: 2026-01-01
currency: EUR

roles: {receivables: accounts, sales_orders: accounts, payments: none, tax: none, warehouse: none, support: none, mail: none}

systems:
  webshop:
  accounts:

uses:
  order-to-cash:
    settings: {own_shops: [webshop]}
    hooks: {hold_order: "order.total.amount > 10000 ? 'Large order' : null"}
