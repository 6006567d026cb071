# Tells to which company and which customer a document belongs that is found by its reference or number.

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

  # Gives `customer_id` to the `bookings` that name another contact of that customer: the survivor of a merge, a person or an address.
  follow_contacts:
    steps:
      others: {result: "input.bookings.map(one, has(one.customer_id) && one.customer_id != input.customer_id, int(one.customer_id))"}
      customer: {when: size(steps.others) > 0, call: find_survivor, with: {id: input.customer_id}}
      same:
        when: size(steps.others) > 0
        call: search
        with:
          model: "'res.partner'"
          domain: "[['id', 'in', steps.others + [int(steps.customer.id)]], ['active', 'in', [true, false]]]"
          fields: "['commercial_partner_id']"
        result: >-
          cel.bind(own, result.rows.map(row, string(row.id) == steps.customer.id, row.commercial_partner_id[0]),
          result.rows.map(row, row.commercial_partner_id[0] in own, string(row.id)))
    result: {bookings: "input.bookings.map(one, default(one.customer_id, '') in default(steps.same, []) ? merge(one, {'customer_id': input.customer_id}) : one)"}
