# The context of calls to Odoo, and the fields that they read.

functions:
  # Limits a call to one company. Without it, a search sees all of the user's (`companies` in odoo/orm/environments.py).
  odoo_company_context:
    returns?: map
    is: "company_id() == 0 ? null : {'allowed_company_ids': [company_id()]}"

  # True if only the rights of the key's user keep this company's books apart from another's.
  odoo_relies_on_user:
    returns: bool
    is: "company_id() == 0 && size(company_names()) > 1"

  # Keeps Odoo from answering a write with a dialog, from sending notices of it, and from making Syncline's user a follower.
  odoo_context:
    returns: map
    is: >-
      merge({'skip_sms': true, 'skip_backorder': true, 'disable_cancel_warning': true, 'mail_create_nosubscribe': true,
      'mail_auto_subscribe_no_notify': true}, default(odoo_company_context(), {}))

  # The fields as `web_read` takes them.
  odoo_specify:
    takes: {fields: [text]}
    returns: map
    is: "index_by(fields.map(name, {'name': name}), 'name').transformMap(name, same, name.endsWith('_id') ? {'fields': {'display_name': {}}} : {})"

  # Gives the links of such a record the form that a search returns.
  odoo_to_row:
    takes: {record: map}
    returns: map
    is: "record.transformMap(name, value, type(value) == map ? [value.id, value.display_name] : value)"
    examples:
      - {record: {id: 5, currency_id: {id: 1, display_name: EUR}, tax_line_id: false}, is: {id: 5, currency_id: [1, EUR], tax_line_id: false}}

  # The Reference of an invoice address that an order has brought. It is not the customer's own, so the sync and the search for buyers leave it out.
  odoo_order_address_mark:
    returns: text
    is: "'Address of an order'"
