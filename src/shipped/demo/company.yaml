# Orders, subscriptions, employees and suppliers, in the simulated systems of `syncline sandbox`. Their packages are in packages/.

since: 2026-01-01
currency: EUR

roles: {receivables: accounts, sales_orders: accounts, payments: none, tax: none, warehouse: none, support: none, mail: none,
        billing: office, directory: office, service_desk: office, payables: office, supplier_desk: office}

systems:
  webshop:
  accounts:
  office:

uses:
  order-to-cash:
    settings: {own_shops: [webshop]}
    hooks: {hold_order: "order.total.amount > 10000 ? 'Large order' : null"}
  subscription:
  employee:
    settings: {departures_max: 100000}
  supplier:
