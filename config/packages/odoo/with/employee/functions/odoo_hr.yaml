# Conversions between employees and Odoo's records. A version (hr.version) has an employee's terms from a day on, and the dates of its contract.

functions:
  odoo_report:
    takes: {row: odoo_hr_employee, versions: list, managers: map, at: time}
    returns: map
    let:
      manager: "row.parent_id == false ? null : or_null(default(managers[string(row.parent_id[0])][0].work_email, null))"
      worker:
        id: string(row.id)
        name: row.name.trim()
        email: or_null(row.work_email)
        zone: or_null(row.tz)
        locked: "!row.active"
        employments: odoo_employments(versions)
        terms: >-
          versions.map(one, {'from': one.date_version, 'title': or_null(one.job_title), 'manager': manager,
          'department': one.department_id == false ? null : last(one.department_id[1].split(' / '))})
    is:
      worker: worker
      read_at: string(at)
      changed_at: "string(parse_time(math.greatest([row.write_date] + versions.map(one, one.write_date)), '%Y-%m-%d %H:%M:%S'))"

  # A departure ends a contract that has no end of its own.
  odoo_employments:
    takes: {versions: list}
    returns: [employment]
    let:
      contracts: "index_by(versions.filter(one, one.contract_date_start != false), 'contract_date_start')"
      plain: "{'from': versions[0].date_version, 'until': or_null(last(versions).departure_date)}"
    is: >-
      size(contracts) == 0 ? [plain]
      : contracts.transformList(from, same, {'from': from, 'until': coalesce(or_null(last(same).contract_date_end), or_null(last(same).departure_date), null)})

  odoo_overlaps:
    takes: {version: odoo_hr_version, employment: employment}
    returns: bool
    is: >-
      version.contract_date_start != false && version.contract_date_start <= default(employment.until, '9999')
      && employment.from <= default(or_null(version.contract_date_end), '9999')

  # True for a contract that has not begun, and that HR no longer has.
  odoo_is_withdrawn:
    takes: {version: odoo_hr_version, employments: [employment], today: date}
    returns: bool
    is: "version.contract_date_start != false && version.contract_date_start > today && !employments.exists(one, odoo_overlaps(version, one))"

  # The days from which terms must hold: their own, and those of later versions, whose change HR may have taken back.
  odoo_list_days:
    takes: {versions: [odoo_hr_version], terms: [job_terms], employments: [employment], today: date}
    returns: [date]
    let:
      days: "size(employments) == 0 ? [] : terms.map(one, math.greatest(one.from, employments[0].from)) + versions.map(one, one.date_version > today, one.date_version)"
    is: "keys(index_by(days.map(day, {'day': day}), 'day'))"
