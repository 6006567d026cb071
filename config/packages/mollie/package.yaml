package: mollie
version: 3
kind: system
about: Customers, payments and refunds of Mollie, and its check of an account's holder.
fills: [bank_check]
copy_only: [subscribes]

hooks:
  customer_extra:
    about: The extra fields of a customer. `raw` is the customer as the API returns it.
    with: customer-sync
    takes: {raw: map}
    returns: customer_extra
    default: "{}"
  customer_values:
    about: Further fields of the customer, such as `locale`, but not `metadata`, made from the extra fields. Null clears one.
    with: customer-sync
    takes: {extra: customer_extra}
    returns: map
    default: "{}"

changes:
  - version: 3
    note: It declares the system's answers, so `lint` finds misspelt members.
  - version: 3
    note: Hooks read and write the extra fields of customers.
  - version: 2
    note: It can be used twice, under different names.
  - version: 2
    note: It checks the holders of bank accounts for the package `supplier`.
