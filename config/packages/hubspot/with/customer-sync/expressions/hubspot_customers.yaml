# A company of HubSpot as a customer.

expressions:
  hubspot_members(): "{'name': 'name', 'phone': 'phone', 'address': 'street', 'address2': 'street2', 'city': 'city', 'zip': 'postal_code', 'country': 'country'}"
  hubspot_company_properties(): "keys(hubspot_members()) + ['syncline_key', 'hs_merged_object_ids'] + customer_fields()"

  hubspot_to_customer(row): >-
    cel.bind(one, row.properties, {'id': row.id, 'key': to_text(default(one.syncline_key, null)), 'changed_at': row.updatedAt,
    'name': to_text(default(one.name, null)), 'phone': to_text(default(one.phone, null)), 'billing': hubspot_to_billing(row), 'extra': customer_extra(one)})
  hubspot_to_billing(row): "pick_address(row.properties, ['address', 'address2', 'city', 'zip', 'country'])"

  # The records that were merged into this one. Their ids have semicolons between them.
  hubspot_merged(row): >-
    default(row.properties.hs_merged_object_ids, '').split(';').filter(id, id != '' && id != row.id).map(id, {'id': id, 'merged_into': row.id})

  hubspot_company_values(input): >-
    merge(merge(extra_values(input, ''), changed_fields(split_street(input), hubspot_members(), '')),
    needs_marker(input) ? {'syncline_key': input.key} : {})
