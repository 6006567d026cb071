# A contact of Odoo as a customer (odoo/addons/base/models/res_partner.py).

expressions:
  # Which contacts are customers: not your companies and users, and not the people and addresses within another contact.
  odoo_customer_domain(): "[['parent_id', '=', false], ['ref_company_ids', '=', false]] + (only_buyers() ? [['customer_rank', '>', 0]] : [])"

  # Internal users, and those that stand for a website's visitors. Customers with a portal account are not among them.
  odoo_own_users(): "[odoo_with_archived(), '|', '|', ['share', '=', false], ['login', 'in', ['public', 'portaltemplate']], ['login', '=like', 'public-user@%']]"

  odoo_partner_fields(): "['ref', 'name', 'email', 'phone', 'vat', 'street', 'city', 'zip', 'country_code', 'active', 'write_date']"

  # Duplicating a contact copies its Reference. So the id follows the key as soon as it is known, and a copy has no key.
  odoo_marker(key, id): "to_marker(key) + (id == null ? '' : ' #' + string(id))"
  odoo_key(row): >-
    cel.bind(parts, default(read_marker(row.ref), '').split(' #'), size(parts) == 1 || parts[1] == string(row.id) ? to_text(parts[0]) : null)

  # A tax ID of "/" says that there is none.
  odoo_to_customer(row): >-
    {'id': string(row.id), 'key': odoo_key(row), 'changed_at': odoo_read_time(row.write_date), 'name': to_text(row.name),
     'email': to_text(row.email), 'phone': to_text(row.phone), 'tax_id': row.vat == '/' ? null : to_text(row.vat),
     'billing': to_address(row.street, row.city, row.zip, row.country_code), 'archived': !row.active}

  odoo_partner_values(input, country): >-
    merge(needs_marker(input) ? {'ref': odoo_marker(input.key, default(input.id, null))} : {}, changed_fields(merge(input, {'country': country, 'archived': !default(input.archived, false)}),
    {'name': 'name', 'email': 'email', 'phone': 'phone', 'vat': 'tax_id', 'street': 'street', 'city': 'city', 'zip': 'postal_code',
     'country_id': 'country', 'active': 'archived'}, false))
