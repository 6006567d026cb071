# Makes sure that a document which is found by its reference or number belongs to this company, and to the right customer.

extends: odoo

operations:
  confirm_company:
    steps:
      journals:
        call: search
        cache: 10m
        with: {model: "'account.journal'", domain: "[['type', '=', 'sale']]", fields: "['company_id']"}
        expect:
          - that: "size(distinct(result.rows.map(row, row.company_id[0]))) <= 1"
            else: >-
              'the user of the key works for ' + distinct(result.rows.map(row, '%s (%s)'.format([row.company_id[1], row.company_id[0]]))).join(', ')
              + ': give the system ' + system_name() + ' one of these ids as its setting company_id in company.yaml'
    result: {}

  # For a document that names another contact than `customer_id`. That is right after a merge, and for a person or address of the customer.
  confirm_customer:
    steps:
      customer: {call: find_survivor, with: {id: string(input.customer_id)}}
      ids: {result: "distinct([int(steps.customer.id), default(odoo_id(input.row.partner_id), 0)])"}
      same:
        call: search
        with: {model: "'res.partner'", domain: "[['id', 'in', steps.ids], ['active', 'in', [true, false]]]", fields: "['commercial_partner_id']"}
        expect:
          - that: "size(result.rows) == size(steps.ids) && size(distinct(result.rows.map(row, row.commercial_partner_id[0]))) == 1"
            else: >-
              'the ' + input.kind + ' with the reference ' + input.reference + ' belongs to another customer in Odoo: correct its customer or '
              + 'its reference there. Two shops need different names in company.yaml'
    result: {}
