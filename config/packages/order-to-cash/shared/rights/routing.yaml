# A report that is sent here reaches an order, so it needs the same right.
rights:
  - name: speaking for a shop of several companies, and naming an order's company, are for finance
    processes: [order_routing]
    only: "who.role == 'admin' || finance_group() in who.groups"
