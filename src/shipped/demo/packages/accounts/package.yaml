package: accounts
version: 1
kind: system
about: The simulated ERP, whose API is the roles themselves.
fills: [receivables, sales_orders]
