# All employees as a CSV file or a workbook, with one row for each employment: `syncline batch staff.csv --source employees`. Its columns:
#
#   id                         HR's id of the person, which never changes
#   name                       or given_name and family_name
#   first_day, last_day        2027-01-31 or 31.01.2027. The last day is empty while none is known
#   email, user_name, zone, previous_id, department, title, manager (their email address)
#   locked                     yes or true: no access from now on, whatever the last day
#   salary, currency           for a year, as 60000 or 60000.50
#   valid_from                 the day from which department, title, manager and salary hold; today by default
#
# Only id, name, first_day and last_day must be there. An empty cell removes a value, and a column that is missing leaves it as it is.
# So does a cell that cannot be read, which becomes a question. Import the whole list regularly: whoever it lacks is asked about.

source: employees
title: Employees (file)
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: batch, criticality: high, failure_tolerance: 1d}
batch:
  message: row
  id: "[string(default(body.id, '')), sha256(string(body)).substring(0, 16), sha256(file).substring(0, 16), string(now)].join('@')"
  format: {kind: csv, encoding: windows-1252}

messages:
  row:
    receives:
      id, previous_id, name, given_name, family_name, user_name, email, title, department, manager: any
      first_day, last_day, valid_from, zone, salary, currency, locked: any
    require:
      employees come from the HR system; to import files instead, write `hr` as `none` under `roles` in company.yaml: "system_for('hr') == null"
      the column `id` must have HR's id, of letters, digits, `-` and `_`: "string(default(body.id, '')).matches('^[A-Za-z0-9_-]{1,60}$')"
      the column `name`, or `given_name` and `family_name`, must be filled, and not with the error of a formula: >-
        cel.bind(name, read_cell(coalesce(body.name, body.family_name, '')), name != null && !name.startsWith('#'))
      the file must have a column `last_day`, or nobody would ever leave: >-
        !('x-columns' in headers) || size(list_absent(['last_day'], body, headers['x-columns'].split(','))) == 0
      the column `first_day` must be a day, written as 2027-01-31 or 31.01.2027: "read_day(string(default(body.first_day, ''))) != null"
      the column `last_day` must be such a day, or empty; a day before 1950 is a placeholder, not a departure: >-
        is_day_or_empty(default(body.last_day, '')) && default(read_day(string(default(body.last_day, ''))), '2') >= '1950'
      the column `zone` must be a zone such as Europe/Berlin, or empty: "default(body.zone, '') == '' || !has_form_of_zone(body.zone) || date(now, body.zone) != ''"
      # Naming each column here also lets its name have any case and blanks.
      a cell may have 500 characters: >-
        [default(body.given_name, ''), default(body.email, ''), default(body.user_name, ''), default(body.previous_id, ''),
        default(body.locked, '')].all(cell, size(string(cell)) <= 500)
      a cell about the job may have 500 characters: >-
        [default(body.department, ''), default(body.title, ''), default(body.manager, ''), default(body.salary, ''), default(body.currency, ''),
        default(body.valid_from, '')].all(cell, size(string(cell)) <= 500)
    send:
      - event: listing.row
        to: {process: listing, key: string(body.id)}
        map:
          file: "message.id.split('@')[2]"
          read_at: "last(message.id.split('@'))"       # a row that is retried keeps the time of its file
          since: "date('1999-12-31T00:00:00Z', company_zone())"
          partial: true
          undated: "read_day(string(default(body.valid_from, ''))) == null"
          unstated: "list_unstated(body, default(headers['x-columns'], '').split(','))"
          faults: "distinct(list_faults(body).transformList(name, fault, fault))"
          worker: read_worker(body)
