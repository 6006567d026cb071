# Contacts as customers. The user needs the right Contact Creation, and the database the app Invoicing.
#
# Suppliers are contacts too: to leave them out, turn on this system's setting `only_buyers` in company.yaml. A contact that Syncline
# creates has its key as Reference. One that is deleted elsewhere is archived here. Odoo cannot refuse a write to a record that has changed,
# so an edit of the same field in the moment between Syncline's reading and its write is overwritten.
#
# Of several invoice addresses, the oldest travels. Several delivery addresses are sites: they are neither read nor written. A contact
# person who is removed or renamed elsewhere stays, without email address and phone.
#
# Run against Odoo 19 (scripts/real-sync --erp odoo). Facts about Odoo come from that version's source.

extends: odoo

checks:
  right to change contacts:
    call: search
    with: {model: "'base.partner.merge.automatic.wizard'", domain: "[]", fields: "['id']", limit: "1"}
    fix: Give the user the right Contact Creation under Settings, Users.

operations:
  # A merge deletes a contact, and leaves a note with its id on the survivor (mail/wizard/base_partner_merge_automatic_wizard.py). If a
  # translation words the note otherwise, the merge counts as a deletion.
  read_customer:
    steps:
      found: {call: search_partners, with: {domain: "[['id', '=', int(input.id)], odoo_with_archived()]"}}
      note:
        when: size(steps.found.rows) == 0
        call: search
        with:
          model: "'mail.message'"
          domain: "[['model', '=', 'res.partner'], ['message_type', '=', 'notification'], ['body', 'like', '&gt; (ID ' + input.id + ')']]"
          fields: "['res_id']"
    result:
      record: >-
        size(steps.found.rows) > 0 ? odoo_to_customer(steps.found.rows[0])
        : size(steps.note.rows) == 1 ? {'id': input.id, 'merged_into': string(steps.note.rows[0].res_id)} : null

  scan_customers:
    steps:
      users: {call: search, with: {model: "'res.users'", domain: odoo_own_users(), fields: "['partner_id']"}}
      found:
        call: search_partners
        with:
          domain: >-
            odoo_customer_domain(input) + [['id', 'not in', steps.users.rows.map(row, row.partner_id[0])]]
            + odoo_page_domain(input, ['write_date', 'child_ids.write_date'])
    result:
      records: "steps.found.rows.map(row, odoo_list_customer(row))"
      next: "size(steps.found.rows) < 200 ? null : string(last(steps.found.rows).id)"

  add_customer:
    input: customer_change
    steps:
      found:
        call: search
        with:
          model: "'res.partner'"
          domain: "['|', ['ref', '=', to_marker(input.key)], ['ref', '=like', to_marker(input.key) + ' #%'], odoo_with_archived()]"
          fields: "['ref']"
        result: {rows: "result.rows.filter(row, odoo_key(row) == input.key)"}
      country: {call: find_country_id, with: {code?: input.country}}
      created:
        unless: size(steps.found.rows) > 0
        call: create
        with:
          model: "'res.partner'"
          values: >-
            merge(merge(odoo_partner_values(input), odoo_address_values(input, steps.country.id)),
            {'vat': default(input.tax_id, false), 'is_company': is_company(input), 'customer_rank': 1})
      id: {result: "coalesce(steps.created.id, steps.found.rows[0].id)"}
      marked: {call: write, with: {model: "'res.partner'", ids: "[steps.id]", values: {ref: "odoo_marker(input.key, steps.id)"}}}
      within:
        when: "has(input.shipping) || has(input.contact_emails) || has(input.contact_phones)"
        call: change_customer
        with: "merge(input, {'id': string(steps.id), 'changed': ['shipping', 'contact_emails', 'contact_phones']})"
    result: {id: string(steps.id)}

  change_customer:
    input: customer_change
    steps:
      row:
        call: search_partners
        with: {domain: "[['id', '=', int(input.id)], odoo_with_archived()]"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no contact with the id ' + input.id"}]
        result: "result.rows[0]"
      country: {call: find_country_id, with: {code?: "is_changed(input, ['country']) ? input.country : null"}}
      destination: {call: find_country_id, with: {code?: "is_changed(input, ['shipping']) ? default(input.shipping.country, null) : null"}}
      edits:
        result: >-
          [{'id': steps.row.id, 'values': odoo_partner_values(input)}] + (steps.row.parent_id != false ? []
          : odoo_firm_edits(steps.row, input, steps.country.id, steps.destination.id))
      written:
        each: "steps.edits.filter(edit, has(edit.id) && size(edit.values) > 0)"
        call: write
        with: {model: "'res.partner'", ids: "[item.id]", values: item.values}
      created:
        each: steps.edits
        unless: has(item.id)
        call: create
        with: {model: "'res.partner'", values: "merge(item.values, {'parent_id': steps.row.id})"}
    result: {id: input.id}

  # Each row has the contacts within it as `children`, also archived ones.
  search_partners:
    steps:
      found: {call: search, with: {model: "'res.partner'", domain: input.domain, fields: odoo_partner_fields(), limit: "200"}}
      children:
        when: size(steps.found.rows) > 0
        call: search
        with: {model: "'res.partner'", domain: "[['parent_id', 'in', steps.found.rows.map(row, row.id)], odoo_with_archived()]", fields: odoo_partner_fields()}
        result: "index_by(result.rows.map(row, merge(row, {'parent': string(row.parent_id[0])})), 'parent')"
    result: {rows: "steps.found.rows.map(row, merge(row, {'children': default(steps.children[string(row.id)], [])}))"}

  # Odoo moves all documents. Only an administrator may merge contacts with different email addresses, so the twin first gets the
  # survivor's. The dialog sees only active contacts (base/wizard/base_partner_merge.py).
  merge_customers:
    steps:
      found:
        call: search
        with: {model: "'res.partner'", domain: "[['id', 'in', [int(input.id), int(input.into)]], odoo_with_archived()]", fields: "['email', 'active']"}
        expect:
          - that: "result.rows.exists(row, row.id == int(input.into) && row.active)"
            else: "'the contact ' + input.into + ', which is to remain, is archived or deleted in Odoo'"
      prepared:
        unless: size(steps.found.rows) < 2
        call: write
        with:
          model: "'res.partner'"
          ids: "[int(input.id)]"
          values: {active: true, email: "steps.found.rows.filter(row, row.id == int(input.into))[0].email"}
      form:
        unless: size(steps.found.rows) < 2
        call: open_form
        with:
          model: "'base.partner.merge.automatic.wizard'"
          values: {partner_ids: "[[6, 0, [int(input.id), int(input.into)]]]", dst_partner_id: int(input.into)}
      merged:
        unless: size(steps.found.rows) < 2
        call: run
        with: {model: "'base.partner.merge.automatic.wizard'", method: "'action_merge'", ids: "[steps.form.id]"}
    result: {}

  find_country_id:
    steps:
      found:
        when: "default(input.code, '') != ''"
        call: search
        with: {model: "'res.country'", domain: "[['code', '=', input.code]]", fields: "['id']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no country with the code ' + input.code"}]
    result: {id: "default(steps.found.rows[0].id, null)"}

subscribes:
  customer:
    read: read_customer
    list: scan_customers
    create: add_customer
    operation: change_customer
    merge: merge_customers
    with:
      key: entity.key
      name: customer.name
      email: "default(customer.email, null)"
      phone: "default(customer.phone, null)"
      tax_id: "default(customer.tax_id, null)"
      street: "default(customer.billing.street, null)"
      city: "default(customer.billing.city, null)"
      postal_code: "default(customer.billing.postal_code, null)"
      country: "default(customer.billing.country, null)"
      shipping: "default(customer.shipping, null)"
      contact_emails: "default(customer.contact_emails, null)"
      contact_phones: "default(customer.contact_phones, null)"
      archived: "default(customer.archived, false)"
      values: "customer_values(default(customer.extra, {}))"
    id: result.id
