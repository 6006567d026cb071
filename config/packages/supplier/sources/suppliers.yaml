# Suppliers as a CSV file or a workbook, with one row for each: `syncline batch suppliers.csv --source suppliers`. Its columns:
#
#   id, name                         your id of the supplier, which never changes. Only these and `status` must be filled
#   status                           approved, blocked or ended
#   country, tax_id                  a code such as DE; the VAT id, or the country's own number
#   iban, bic, holder                or else account_number with routing_number or bic
#   valid_until                      the last day of its insurance or other documents, as 2027-01-31 or 31.01.2027
#   organisation, email, street, postal_code, city
#
# An empty cell removes a value, and a column that is missing leaves it as it is.

source: suppliers
title: Suppliers (file)
owner: {team: procurement, escalate: "#procurement"}
class: {latency: batch, criticality: high, failure_tolerance: 1d}
batch: {message: row, id: "string(default(body.id, '')) + '@' + string(now)", format: {kind: csv, encoding: windows-1252}}

messages:
  row:
    receives:
      id, name, status, organisation, tax_id, email, street, city, postal_code, country, valid_until: any
      iban, bic, account_number, routing_number, holder: any
    require:
      the column `id` must have your id of the supplier, of letters, digits, `-` and `_`: "is_id(default(body.id, ''))"
      the column `name` must be filled, and not with the error of a formula: "!default(read_cell(default(body.name, '')), '#').startsWith('#')"
      the column `status` must say approved, blocked or ended: "default(body.status, '').lower() in ['approved', 'blocked', 'ended']"
      the column `valid_until` must be a day, written as 2027-01-31 or 31.01.2027, or empty: "is_day_or_empty(default(body.valid_until, ''))"
    send:
      - event: supplier.reported
        to: {process: supplier, key: string(body.id)}
        map:
          read_at: "last(message.id.split('@'))"       # a row that is retried keeps the time of its file
          unstated: >-
            list_absent('country tax_id email street postal_code city organisation iban account_number routing_number bic holder valid_until'.split(' '),
            body, default(headers['x-columns'], '').split(','))
          supplier:
            name: read_cell(body.name)
            status: body.status.lower()
            country?: "read_cell(string(body.country).upper())"
            tax_id?: read_cell(body.tax_id)
            email?: read_cell(body.email)
            street?: read_cell(body.street)
            postal_code?: read_cell(body.postal_code)
            city?: read_cell(body.city)
            organisation?: read_cell(body.organisation)
            iban?: read_cell(body.iban)
            account_number?: read_cell(body.account_number)
            routing_number?: read_cell(body.routing_number)
            bic?: read_cell(body.bic)
            holder?: read_cell(body.holder)
            valid_until?: read_day(string(body.valid_until))
