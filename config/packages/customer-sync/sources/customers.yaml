# A list of customers from a spreadsheet: syncline batch customers.csv --source customers
# Its columns are number, name, email, phone, tax_id, street, city, postal_code and country; only the first two are needed.
# `number` is the customer's key. A row with a new number is a new customer: it is not matched with those that the systems have.
# An empty cell changes nothing. In a file of JSON lines, null clears the field.

source: customers
title: Customer list
owner: {team: integration, escalate: "#integration"}
class: {latency: batch, criticality: low, failure_tolerance: 1d}
batch: {message: customer}

messages:
  customer:
    send:
      - event: customer.changed
        to: {process: customer, key: body.number}
        map:
          name: body.name
          email??: body.email
          phone??: body.phone
          tax_id??: body.tax_id
          billing:
            street??: body.street
            city??: body.city
            postal_code??: body.postal_code
            country??: body.country
