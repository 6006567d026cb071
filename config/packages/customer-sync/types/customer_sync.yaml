# The input of the operations that write a customer: the members of `with`, and what Syncline adds to them.

types:
  customer_change:
    id?: text               # in that system; absent if it is to be created
    changed?: [text]        # the members to write; absent: all. One that is listed and has no value is cleared
    key?: text
    name: text
    email?: text
    phone?: text
    tax_id?: text
    street?: text
    city?: text
    postal_code?: text
    country?: text
    shipping?: map          # {street, city, postal_code, country}
    contact_emails?: map    # by name; null removes one
    contact_phones?: map
    archived?: bool
    values?: map            # the result of the hook `customer_values`
    revision?: any          # of the last reading, for systems that can refuse to overwrite a newer one

  customer_address:
    street?: text           # its lines, with line breaks between them
    city?: text
    postal_code?: text
    country?: text          # a code, such as DE
