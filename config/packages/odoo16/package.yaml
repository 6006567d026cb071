package: odoo16
version: 2
kind: system
about: Sales orders, invoices, payments, customers and items in Odoo 16 to 18.
based_on: odoo

changes:
  - version: 2
    fixes: money
    note: >-
      A document that has Syncline's reference but another customer is refused. Before, an order of a second shop with the same number
      could take over that customer's sales order and invoice.
  - version: 2
    note: >-
      Hooks add values to sales orders, invoices and their lines. The setting `company_id` chooses a company of the database. The user of
      the key no longer becomes a follower of the documents that it creates, and Odoo sends no notice of their assignment.
  - version: 2
    note: >-
      The table of taxes has the column `supply`. Replace its rows with the country `*`, which book foreign tax, reverse charge and exports
      as sales at home. Existing documents are taken over, a locked period is refused, and credit notes and returns name their goods.
      An order waits if the fiscal position on its customer's contact would replace its tax.
