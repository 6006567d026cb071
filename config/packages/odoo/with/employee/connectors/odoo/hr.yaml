# Odoo's Employees app as the HR system. The key's user must be an administrator of Employees, to read the dates of contracts.
#
# Access follows the contracts. An employee without any has it from their first version on, and an archived one has none. The zone is the
# employee's Timezone. Wages are not read.

extends: odoo

operations:
  list_workers:
    steps:
      page: {call: read_workers, with: {domain: "[['id', '>', input.cursor]]"}}
    result: {workers: "steps.page.workers.map(one, {'worker': one.worker, 'read_at': one.read_at})", next: "default(steps.page.next.id, 0)", more: has(steps.page.next)}

  # A new or changed version does not stamp its employee.
  list_changed_workers:
    steps:
      since: {result: "format_time(timestamp(input.cursor.since), '%Y-%m-%d %H:%M:%S')"}
      page:
        call: read_workers
        with:
          domain: >-
            [['active', 'in', [true, false]], ['id', '>', default(input.cursor.after.id, 0)],
            '|', ['write_date', '>=', steps.since], ['version_ids.write_date', '>=', steps.since]]
    result: {workers: steps.page.workers, next: "default(steps.page.next, null)", more: has(steps.page.next)}

  read_workers:
    steps:
      employees:
        when: "system_for('hr') == system_name()"
        call: search
        with: {model: "'hr.employee'", domain: input.domain, fields: "['name', 'work_email', 'tz', 'active', 'parent_id', 'write_date']", limit: 200}
        result: result.rows
      rows: {result: "default(steps.employees, [])"}
      versions:
        when: "size(steps.rows) > 0"
        call: search
        with:
          model: "'hr.version'"
          domain: "[['employee_id', 'in', steps.rows.map(row, row.id)]]"
          fields: "['employee_id', 'date_version', 'contract_date_start', 'contract_date_end', 'departure_date', 'department_id', 'job_title', 'write_date']"
          order: "'date_version'"
        result: "index_by(result.rows.map(row, merge(row, {'employee': row.employee_id[0]})), 'employee')"
      managers:
        when: "steps.rows.exists(row, row.parent_id != false)"
        call: search
        with: {model: "'hr.employee'", domain: "[['id', 'in', distinct(steps.rows.map(row, row.parent_id != false, row.parent_id[0]))]]", fields: "['work_email']"}
        result: "index_by(result.rows, 'id')"
    result:
      workers: "steps.rows.map(row, odoo_report(row, steps.versions[string(row.id)], default(steps.managers, {}), now))"
      next?: "size(steps.rows) == 200 ? {'id': last(steps.rows).id} : null"

checks:
  contracts:
    call: search
    with: {model: "'hr.version'", domain: "[]", fields: "['contract_date_start']", limit: 1}
    fix: Install the app Employees, and make the key's user an Administrator of Employees.
