# A contact of Odoo as a customer (odoo/addons/base/models/res_partner.py).

expressions:
  # Your own companies and the addresses within a contact are no customers. A poll also passes over what is only counted.
  odoo_customer_domain(input): >-
    ['|', ['parent_id', '=', false], ['type', '=', 'contact'], ['ref_company_ids', '=', false]]
    + (only_buyers() && cursor_since(input) != null ? ['|', ['customer_rank', '>', 0], ['parent_id.customer_rank', '>', 0]] : [])

  # Internal users, and those that stand for a website's visitors. Customers with a portal account are not among them.
  odoo_own_users(): "[odoo_with_archived(), '|', '|', ['share', '=', false], ['login', 'in', ['public', 'portaltemplate']], ['login', '=like', 'public-user@%']]"

  odoo_partner_fields(): >-
    ['ref', 'name', 'email', 'phone', 'vat', 'street', 'street2', 'city', 'zip', 'country_code', 'active', 'write_date', 'type', 'parent_id',
     'customer_rank', 'is_company'] + customer_fields()

  # The active contacts and addresses within `row`, of one type. As in `address_get`, the first address of a use counts, or else the own.
  odoo_within(row, type): "row.children.filter(one, one.active && one.type == type && !one.is_company && one.ref != odoo_order_address_mark())"
  odoo_billing(row): "(odoo_within(row, 'invoice') + [row])[0]"
  odoo_shipping(row): "(odoo_within(row, 'delivery') + [row])[0]"
  odoo_has_sites(row): "size(odoo_within(row, 'delivery')) > 1"

  # People of one name are told apart by their order: "Ann Lee (2)".
  odoo_people(row): >-
    cel.bind(all, odoo_within(row, 'contact').filter(one, one.name != false), all.map(one,
    cel.bind(place, size(all.filter(other, other.name == one.name && other.id <= one.id)), place == 1 ? one : merge(one, {'name': one.name + ' (' + string(place) + ')'}))))

  odoo_to_address(row): "to_address(join_street(row.street, row.street2), row.city, row.zip, row.country_code)"

  # Duplicating a contact copies its Reference. So the id follows the key as soon as it is known, and a copy has no key.
  odoo_marker(key, id): "to_marker(key) + (id == null ? '' : ' #' + string(id))"
  odoo_key(row): >-
    cel.bind(parts, default(read_marker(row.ref), '').split(' #'), size(parts) == 1 || parts[1] == string(row.id) ? to_text(parts[0]) : null)

  # A person within a company has its address and tax ID, and writing theirs would change the company's. A tax ID of "/" says that there is none.
  odoo_to_customer(row): >-
    merge(odoo_to_partner(row), row.parent_id != false ? {'left_out': 'people within a company, who travel as its contacts'} : odoo_to_firm(row))
  odoo_to_partner(row): >-
    {'id': string(row.id), 'key': odoo_key(row), 'changed_at': latest_time(([row] + row.children).map(one, string(odoo_read_time(one.write_date)))),
    'name': to_text(row.name), 'email': to_text(row.email), 'phone': to_text(row.phone), 'archived': !row.active, 'extra': customer_extra(row)}

  odoo_to_firm(row): >-
    merge({'tax_id': row.vat == '/' ? null : to_text(row.vat), 'billing': odoo_to_address(odoo_billing(row)),
    'contact_emails': to_contacts(odoo_people(row), 'email'), 'contact_phones': to_contacts(odoo_people(row), 'phone')}, odoo_has_sites(row) ? {}
    : {'shipping': odoo_own_shipping(row)})
  odoo_own_shipping(row): "odoo_shipping(row).id == odoo_billing(row).id ? null : odoo_to_address(odoo_shipping(row))"

  odoo_list_customer(row): >-
    only_buyers() && row.parent_id == false && row.customer_rank == 0 ? {'id': string(row.id), 'left_out': 'contacts who have bought nothing'}
    : odoo_to_customer(row)

  odoo_address_values(input, country): >-
    changed_fields(merge(split_street(input), {'country': country}),
    {'street': 'street', 'street2': 'street2', 'city': 'city', 'zip': 'postal_code', 'country_id': 'country'}, false)

  odoo_partner_values(input): >-
    merge(merge(extra_values(input, false), needs_marker(input) ? {'ref': odoo_marker(input.key, default(input.id, null))} : {}),
    changed_fields(merge(input, {'archived': !default(input.archived, false)}), {'name': 'name', 'email': 'email', 'phone': 'phone', 'active': 'archived'}, false))

  # What is written where, each as {id, values}; without an id, it is a new contact within the customer.
  odoo_shipping_edits(row, input, country): >-
    !is_changed(input, ['shipping']) || odoo_has_sites(row) ? [] : odoo_put_shipping(row, odoo_shipping(row), has_address(default(input.shipping, {})),
    odoo_address_values(merge(default(input.shipping, {}), {'id': ''}), country))
  odoo_put_shipping(row, old, is_given, values): >-
    old.id == odoo_billing(row).id ? (is_given ? [{'values': merge(values, {'type': 'delivery'})}] : [])
    : [{'id': old.id, 'values': is_given || old.id == row.id ? values : {'active': false}}]
  odoo_firm_edits(row, input, country, destination): >-
    [{'id': row.id, 'values': changed_fields(input, {'vat': 'tax_id'}, false)}, {'id': odoo_billing(row).id,
    'values': odoo_address_values(input, country)}] + odoo_shipping_edits(row, input, destination) + odoo_contact_edits(row, input)

  odoo_contact_values(input, key, old): >-
    {'email': 'contact_emails', 'phone': 'contact_phones'}.transformMap(field, member,
    is_changed(input, [member]) && key in default(input[member], {}) && default(input[member][key], null) != to_text(default(old[field], null)),
    default(input[member][key], false))

  odoo_contact_edit(input, key, old): >-
    cel.bind(values, odoo_contact_values(input, key, old), size(values) == 0 ? [] : has(old.id) ? [{'id': old.id, 'values': values}]
    : [{'values': merge(values, {'name': to_contact_name(key), 'type': 'contact'})}])

  odoo_contact_edits(row, input): >-
    cel.bind(people, index_by(odoo_people(row).map(one, merge(one, {'key': to_contact_key(one.name)})), 'key'),
    flatten(distinct(keys(default(input.contact_emails, {})) + keys(default(input.contact_phones, {})))
    .map(key, odoo_contact_edit(input, key, default(people[key][0], {})))))
