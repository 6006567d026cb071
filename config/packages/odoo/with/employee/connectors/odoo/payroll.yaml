# Odoo's Employees app as payroll: contracts, and a version for each change of wage, department or title. Odoo Payroll computes from these.
#
# Departments must exist under the same names. A wage is a twelfth of the salary, in the company's currency. Your payroll team enters the
# bank account and what your country's rules need. Not run: Odoo Payroll itself, whose source is not public.

extends: odoo

operations:
  save_employee:
    steps:
      addressed: {expect: [{that: "has(input.id) || has(input.email)", else: "'HR gives no email address, by which Odoo could be searched'"}]}
      found:
        call: search
        with:
          model: "'hr.employee'"
          domain: >-
            has(input.id) ? [['id', '=', int(input.id)], ['active', 'in', [true, false]]] : [['work_email', '=ilike', input.email.replace('_', '\\_')]]
          fields: "['name', 'active']"
        expect:
          - {that: "!has(input.id) || size(result.rows) == 1", else: "'Odoo no longer has their employee'"}
          - that: "has(input.id) || result.rows.map(row, row.name.lower()) in [[], [input.name.lower()]]"
            else: "'their email address is that of ' + result.rows.map(row, row.name).join(' and ') + ' in Odoo: correct the name or the address'"
        result: "default(result.rows[0], null)"
      values: {result: {name: input.name, work_email?: input.email}}
      created:
        unless: "steps.found != null"
        call: create
        with: {model: "'hr.employee'", values: steps.values}
      id: {result: "coalesce(steps.created.id, steps.found.id)"}
      is_back: {result: "steps.found != null && !steps.found.active && input.employments.exists(one, one.from > date(now, company_zone()))"}
      named: {when: "steps.found != null", call: write, with: {model: "'hr.employee'", ids: "[steps.id]", values: "merge(steps.values, steps.is_back ? {'active': true} : {})"}}
      before: {call: read_versions, with: {id: steps.id}}
      withdrawn:
        each: "steps.before.rows.filter(row, odoo_is_withdrawn(row, input.employments, date(now, company_zone())))"
        call: write
        with: {model: "'hr.version'", ids: "[item.id]", values: {contract_date_start: false, contract_date_end: false}}
      contracts: {each: input.employments, call: save_contract, with: {id: steps.id, employment: item}}
      after: {call: read_versions, with: {id: steps.id}}
      days: {result: "odoo_list_days(steps.after.rows, input.terms, input.employments, date(now, company_zone()))"}
      terms:
        each: steps.days
        call: save_terms
        with: {id: steps.id, day: item, terms: "last([input.terms[0]] + input.terms.filter(one, one.from <= item))"}
    result: {id: string(steps.id)}

  read_versions:
    steps:
      found:
        call: search
        with:
          model: "'hr.version'"
          domain: "[['employee_id', '=', input.id]]"
          fields: "['date_version', 'contract_date_start', 'contract_date_end', 'wage', 'currency_id', 'department_id', 'job_title']"
          order: "'date_version'"
    result: steps.found

  # Gives the last contract that overlaps the employment its dates, or adds one. A contract that has begun keeps its first day.
  # A write of these dates reaches all versions of the contract (`write` in hr/models/hr_version.py).
  save_contract:
    steps:
      versions: {call: read_versions, with: {id: input.id}, result: result.rows}
      own: {result: "last([null] + steps.versions.filter(row, odoo_overlaps(row, input.employment)))"}
      has_begun: {result: "steps.own != null && math.greatest(steps.own.contract_date_start, input.employment.from) <= date(now, company_zone())"}
      dates:
        result:
          contract_date_start: "steps.has_begun ? steps.own.contract_date_start : input.employment.from"
          contract_date_end: "default(input.employment.until, false)"
      row: {result: "steps.own != null ? steps.own : steps.versions.all(row, row.contract_date_start == false) ? last(steps.versions) : null"}
      written:
        when: "steps.row != null && steps.dates.exists(name, value, steps.row[name] != value)"
        call: write
        with: {model: "'hr.version'", ids: "[steps.row.id]", values: steps.dates}
      added: {when: "steps.row == null", call: add_version, with: {id: input.id, values: "merge(steps.dates, {'date_version': input.employment.from})"}}
    result: {}

  # Makes the terms hold on a day, by a version of that day if the one before has others.
  save_terms:
    steps:
      versions: {call: read_versions, with: {id: input.id}, result: result.rows}
      row: {result: "last([steps.versions[0]] + steps.versions.filter(row, row.date_version <= input.day))"}
      currency:
        when: has(input.terms.salary)
        expect: [{that: "input.terms.salary.currency == steps.row.currency_id[1]", else: "'Odoo pays in ' + steps.row.currency_id[1] + ', and HR states another currency'"}]
      department:
        when: has(input.terms.department)
        call: search
        cache: 10m
        with: {model: "'hr.department'", domain: "[['name', '=', input.terms.department]]", fields: "['id']"}
        expect: [{that: "size(result.rows) == 1", else: "'Odoo has no department ' + input.terms.department + ', or several'"}]
        result: "result.rows[0].id"
      values: {result: {wage?: "round(input.terms.salary / 12).amount", department_id?: steps.department, job_title?: input.terms.title}}
      is_same: {result: "steps.values.all(name, value, (type(steps.row[name]) == list ? steps.row[name][0] : steps.row[name]) == value)"}
      is_own: {result: "steps.row.date_version >= input.day || size(steps.versions) == 1 && steps.row.wage == 0"}
      written: {when: "!steps.is_same && steps.is_own", call: write, with: {model: "'hr.version'", ids: "[steps.row.id]", values: steps.values}}
      added: {when: "!steps.is_same && !steps.is_own", call: add_version, with: {id: input.id, values: "merge(steps.values, {'date_version': input.day})"}}
      kept:
        when: "!steps.is_same && has(steps.values.wage)"
        call: read_versions
        with: {id: input.id}
        expect:
          - that: "last([result.rows[0]] + result.rows.filter(row, row.date_version <= input.day)).wage == steps.values.wage"
            else: "'Odoo has another wage from ' + input.day + ' than was sent'"
    result: {}

  # Odoo returns the version of that day if it has one (`create_version` in hr/models/hr_employee.py).
  add_version:
    method: POST
    path: /json/2/hr.employee/create_version
    body: {ids: "[input.id]", values: input.values, context: odoo_context()}
    idempotency: natural
    receives: [number]
    result: {id: "body[0]"}
