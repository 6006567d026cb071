# The context of calls to Odoo.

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
