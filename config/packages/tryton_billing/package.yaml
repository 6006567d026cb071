package: tryton_billing
version: 2
kind: system
about: The subscriptions and customer invoices of a Tryton 8.2 that bills, for a company whose books are in another database or ERP.
fills: [billing]

settings:
  company_id:
    about: The id of the company in this Tryton.
    type: number
    default: 1

changes:
  - version: 2
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 2
    note: It states the service periods of its invoices, by which the tie-out checks deferred revenue.
  - version: 1
    note: The first version.
