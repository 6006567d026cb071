# The role of every connector that subscribes to `customer`. A system's copy has the fields of that process.

role: customers
subscribers: customer

# The process takes any members in these two, because an older connector may send others.
fields: {billing: customer_address, shipping: customer_address}

# Both tax numbers are made up, and have a correct check digit.
verify:
  created:
    name: Syncline {run} Ltd
    email: "{run}@example.com"
    phone: "+49 40 1234567"
    tax_id: DE123456788
    billing: {street: Teststrasse 1, city: Hamburg, postal_code: "20457", country: DE}
    shipping: {street: Lagerweg 2, city: Bremen, postal_code: "28195", country: DE}
    contact_emails: {Accounts: "accounts-{run}@example.com"}
    contact_phones: {Accounts: "+49 40 2345678"}
  changed:
    name: Syncline {run} Trading Ltd
    email: "changed-{run}@example.com"
    phone: "+49 30 7654321"
    tax_id: DE111111125
    billing: {street: Probeweg 3, city: Berlin, postal_code: "10115", country: DE}
    shipping: {street: Hafenweg 4, city: Kiel, postal_code: "24103", country: DE}
    contact_emails: {Accounts: "office-{run}@example.com"}
    contact_phones: {Accounts: "+49 30 8765432"}
  emptied: [phone, tax_id, extra]
