# The input of the operations that write an item: the members of `with`, and what Syncline adds to them.

types:
  item_change:
    id?: text               # in that system; absent if it is to be created
    changed?: [text]        # the members to write; absent: all. One that is listed and has no value is cleared
    sku?: text
    name: text
    price?: number
    tax_rate?: number
    type?: text
    unit?: text
    archived?: bool
    values?: map            # the result of the hook `item_values`
    revision?: any          # of the last reading, for systems that can refuse to overwrite a newer one
