# Hire to retire: who is hired in HR has a directory account, payroll and equipment before the first day, access from that day on, and
# loses it on the last; who comes back gets a new engagement on the account that was there.

process: employee
version: 7
title: Employee
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: realtime, criticality: high, failure_tolerance: 15m}
initial: received

fields:
  name: {type: text, search: true}
  user_name: text
  email: {type: text, search: true}
  department: text
  manager: text
  salary: number
  currency: text
  start_date: text
  last_day: text
  engagement: text             # one per hire: payroll's key
  tax_id: text
  directory_id: text
  payroll_id: text
  equipment_ticket: text
  return_ticket: text
  leaving: bool
  # What the systems were told last.
  directory_active: bool
  directory_department: text
  payroll_status: text         # active, ended
  payroll_department: text
  payroll_salary: number
  payroll_start: text
  reason: text

messages:
  worker.hired: {is: event, starts: true, business_key: "data.engagement", out_of_turn: defer}
  worker.changed: {is: event, out_of_turn: defer}
  worker.terminated: {is: event, out_of_turn: defer}
  hire.rescinded: {is: event, out_of_turn: ignore}
  termination.rescinded: {is: event, out_of_turn: ignore}
  equipment.returned: {is: event, out_of_turn: defer}

effects:
  read_worker:
    call: hr.get_worker
    with: {worker: "entity.key"}
  create_account:
    call: directory.create_user
    with:
      worker: "entity.key"
      user_name: "employee.user_name"
      name: "employee.name"
      department: "employee.department"
    keep: {directory_id: "result.id", directory_active: "false", directory_department: "employee.department"}
    undo: delete_account
  delete_account:
    call: directory.delete_user
    with: {id: "step.result.id"}
    failure: exception
  enrol_payroll:
    call: payroll.enrol
    with:
      engagement: "employee.engagement"
      name: "employee.name"
      start_date: "employee.start_date"
      salary: "employee.salary"
      currency: "employee.currency"
      department: "employee.department"
      tax_id: "employee.tax_id"
    keep:
      payroll_id: "result.id"
      payroll_status: "'active'"
      payroll_department: "employee.department"
      payroll_salary: "employee.salary"
      payroll_start: "employee.start_date"
    undo: rescind_payroll
  rescind_payroll:
    call: payroll.rescind
    with: {engagement: "employee.engagement", reason: "default(employee.reason, '')"}
    failure: exception
  request_equipment:
    call: itsm.create_request
    with:
      correlation_id: "'EQ-' + employee.engagement"
      requested_for: "employee.email"
      title: "'Equipment for ' + employee.name"
      text: "'By ' + employee.start_date + ', ' + employee.department + '.'"
      due: "employee.start_date"
      group: "'it-assets'"
    keep: {equipment_ticket: "result.id"}
    undo: cancel_equipment
  cancel_equipment:
    call: itsm.cancel_request
    with: {id: "step.result.id", text: "default(employee.reason, 'the hire does not come about')"}
    failure: exception
  activate_account:
    call: directory.activate_user
    with: {id: "employee.directory_id"}
    keep: {directory_active: "true"}
    failure: exception
  report_onboarded:
    call: hr.report
    with: {worker: "entity.key", type: "'Onboarding'", date: "employee.start_date"}
    failure: exception
  update_account:
    call: directory.update_user
    with: {id: "employee.directory_id", name: "employee.name", department: "employee.department"}
    keep: {directory_department: "employee.department"}
    failure: exception
  update_payroll:
    call: payroll.change
    with:
      engagement: "employee.engagement"
      department: "employee.department"
      salary: "employee.salary"
      start_date: "employee.start_date"
    keep:
      payroll_department: "employee.department"
      payroll_salary: "employee.salary"
      payroll_start: "employee.start_date"
    failure: exception
  deactivate_account:
    call: directory.deactivate_user
    with: {id: "employee.directory_id"}
    keep: {directory_active: "false"}
    failure: exception
  end_payroll:
    call: payroll.end
    with: {engagement: "employee.engagement", last_day: "employee.last_day"}
    keep: {payroll_status: "'ended'"}
    failure: exception
  request_return:
    call: itsm.create_request
    with:
      correlation_id: "'RT-' + employee.engagement"
      requested_for: "employee.email"
      title: "'Equipment of ' + employee.name + ' comes back'"
      text: "'Last day ' + employee.last_day + ', request ' + default(employee.equipment_ticket, 'none') + '.'"
      due: "employee.last_day"
      group: "'it-assets'"
    keep: {return_ticket: "result.id"}
    failure: exception
  close_return:
    call: itsm.close_request
    with: {id: "employee.return_ticket", text: "'Everything is back, or written off.'"}
    failure: exception
  report_offboarded:
    call: hr.report
    with: {worker: "entity.key", type: "'Offboarding'", date: "employee.last_day"}
    failure: exception
  remind_return:
    call: notify.send
    with:
      to: "'#people-ops'"
      subject: "'Equipment of ' + entity.key + ' is not back'"
      text: "employee.name + ' left on ' + employee.last_day + '; ticket ' + default(employee.return_ticket, 'none') + ' is open.'"
    failure: ignore
  escalate_late:
    call: notify.send
    with:
      to: "'#people-ops'"
      subject: "'Onboarding of ' + entity.key + ' is late'"
      text: "employee.name + ' begins on ' + employee.start_date + ' and is in state ' + entity.status + '.'"
    failure: ignore

states:
  received:
    on:
      worker.hired:
        set:
          name: "data.name"
          user_name: "data.user_name"
          email: "data.email"
          department: "default(data.department, '')"
          manager: "default(data.manager, '')"
          salary: "dec(data.salary)"
          currency: "data.currency"
          start_date: "data.start_date"
          engagement: "data.engagement"
          leaving: "false"
          payroll_id: "null"
          equipment_ticket: "null"
          return_ticket: "null"
        to: checking

  # What is missing is named, and looked at again when HR tells of a change.
  checking:
    always:
      - {when: "employee.department == '' || employee.manager == ''", to: incomplete_hold}
      - to: payroll_data

  incomplete_hold:
    hold:
      cause: "'Incomplete data from HR'"
      reason: "'HR has not told everything about ' + entity.key"
      missing: "(employee.department == '' ? ['department'] : []) + (employee.manager == '' ? ['manager'] : [])"
      owner: people-operations
      fix: {department: Department, manager: Manager}
      choices:
        Save and continue: {retry: true}
        Cancel the hire: {cancel: true, ask: reason}
    on:
      worker.changed:
        set:
          department: "default(data.department, employee.department)"
          manager: "default(data.manager, employee.manager)"
          salary: "dec(default(data.salary, employee.salary))"
          start_date: "default(data.start_date, employee.start_date)"
        to: checking
      retry: {to: checking}
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}

  payroll_data:
    call: [read_worker]
    on:
      read_worker.ok:
        - when: "default(result.tax_id, '') != ''"
          set: {tax_id: "result.tax_id"}
          to: preparing
        - to: payroll_data_hold
      read_worker.failed: {to: payroll_data_hold}
      read_worker.dead: {to: payroll_data_hold}
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}

  payroll_data_hold:
    hold:
      cause: "'Tax id missing'"
      reason: "'HR holds no tax id of ' + entity.key"
      missing: "['tax_id']"
      owner: payroll
      fix: {tax_id: Tax id}
      choices:
        Save and continue: {to: preparing}
        Ask HR again: {retry: true}
        Cancel the hire: {cancel: true, ask: reason}
    on:
      retry: {to: payroll_data}
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}
    after:
      1d: {to: payroll_data}

  preparing:
    always:
      - {when: "default(employee.directory_id, '') != ''", to: preparing_again}
      - to: preparing_new

  preparing_new:
    call: [create_account, enrol_payroll, request_equipment]
    on:
      settled:
        - when: >-
            default(employee.directory_id, '') != '' && default(employee.payroll_id, '') != ''
            && default(employee.equipment_ticket, '') != ''
          to: ready
      create_account.failed: {set: {reason: "'directory: ' + error.detail"}, undo: "employee.reason", to: undoing_new}
      enrol_payroll.failed: {set: {reason: "'payroll: ' + error.detail"}, undo: "employee.reason", to: undoing_new}
      request_equipment.failed: {set: {reason: "'equipment: ' + error.detail"}, undo: "employee.reason", to: undoing_new}
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}
    after:
      1d: {set: {reason: "'not everything was prepared within a day'"}, undo: "employee.reason", to: undoing_new}

  # Who was here before has an account, switched off; everything else is new.
  preparing_again:
    call: [update_account, enrol_payroll, request_equipment]
    on:
      settled:
        - when: "default(employee.payroll_id, '') != '' && default(employee.equipment_ticket, '') != ''"
          to: ready
      enrol_payroll.failed: {set: {reason: "'payroll: ' + error.detail"}, undo: "employee.reason", to: undoing_again}
      request_equipment.failed: {set: {reason: "'equipment: ' + error.detail"}, undo: "employee.reason", to: undoing_again}
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}
    after:
      1d: {set: {reason: "'not everything was prepared within a day'"}, undo: "employee.reason", to: undoing_again}

  undoing_new:
    on:
      compensated:
        {set: {directory_id: "null", payroll_id: "null", equipment_ticket: "null"}, to: preparation_hold}

  undoing_again:
    on:
      compensated: {set: {payroll_id: "null", equipment_ticket: "null"}, to: preparation_hold}

  preparation_hold:
    hold:
      cause: "'Preparation undone'"
      reason: "'the preparation for ' + entity.key + ' was undone: ' + employee.reason"
      owner: people-operations
      choices:
        Prepare again: {retry: true}
        Cancel the hire: {cancel: true, ask: reason}
    on:
      retry: {to: checking}
      worker.changed:
        set:
          department: "default(data.department, employee.department)"
          manager: "default(data.manager, employee.manager)"
          salary: "dec(default(data.salary, employee.salary))"
          start_date: "default(data.start_date, employee.start_date)"
        to: preparation_hold
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}

  ready:
    always:
      - {when: "employee.start_date <= now", to: starting}
    at:
      - {time: "employee.start_date", to: starting}
    on:
      worker.changed:
        set:
          department: "default(data.department, employee.department)"
          manager: "default(data.manager, employee.manager)"
          salary: "dec(default(data.salary, employee.salary))"
          start_date: "default(data.start_date, employee.start_date)"
        to: ready_changing
      hire.rescinded:
        {set: {reason: "default(data.reason, 'the hire was rescinded')"}, undo: "employee.reason", to: rescinding}

  ready_changing:
    call: [update_account, update_payroll]
    on:
      settled:
        - when: >-
            employee.directory_department == employee.department && employee.payroll_department == employee.department
            && employee.payroll_salary == employee.salary && employee.payroll_start == employee.start_date
          to: ready

  starting:
    call: [activate_account, report_onboarded]
    on:
      settled:
        - when: "employee.directory_active"
          to: employed

  # From here on nothing of the hire is undone any more: it ends as every employment does.
  employed:
    waits_for: [worker.changed, worker.terminated, hire.rescinded]
    commit: true
    on:
      worker.changed:
        set:
          department: "default(data.department, employee.department)"
          manager: "default(data.manager, employee.manager)"
          salary: "dec(default(data.salary, employee.salary))"
          start_date: "default(data.start_date, employee.start_date)"
        to: changing
      worker.terminated:
        set: {last_day: "data.last_day", reason: "default(data.reason, '')", leaving: "true"}
        to: notice
      hire.rescinded:
        set: {last_day: "employee.start_date", reason: "default(data.reason, 'the hire was rescinded')", leaving: "true"}
        to: notice

  changing:
    call: [update_account, update_payroll]
    on:
      settled:
        - when: >-
            employee.directory_department == employee.department && employee.payroll_department == employee.department
            && employee.payroll_salary == employee.salary && employee.leaving
          to: notice
        - when: >-
            employee.directory_department == employee.department && employee.payroll_department == employee.department
            && employee.payroll_salary == employee.salary
          to: employed

  notice:
    always:
      - {when: "employee.last_day <= now", to: leaving}
    at:
      - {time: "employee.last_day", to: leaving}
    on:
      worker.changed:
        set:
          department: "default(data.department, employee.department)"
          manager: "default(data.manager, employee.manager)"
          salary: "dec(default(data.salary, employee.salary))"
          start_date: "default(data.start_date, employee.start_date)"
        to: changing
      worker.terminated:
        {set: {last_day: "data.last_day", reason: "default(data.reason, '')"}, to: notice}
      termination.rescinded: {set: {last_day: "null", reason: "null", leaving: "false"}, to: employed}

  leaving:
    call: [deactivate_account, end_payroll, request_return, report_offboarded]
    on:
      settled:
        - when: >-
            !employee.directory_active && employee.payroll_status == 'ended' && default(employee.return_ticket, '') != ''
          to: returning

  returning:
    on:
      equipment.returned: {to: returned}
    after:
      14d: {call: [remind_return]}
      30d: {to: return_hold}

  return_hold:
    hold:
      cause: "'Equipment not returned'"
      reason: "'the equipment of ' + entity.key + ' is not back'"
      missing: "['equipment of ticket ' + default(employee.equipment_ticket, '')]"
      owner: it-assets
      choices:
        It is back: {retry: true}
        Write it off: {to: returned, ask: reason}
    on:
      equipment.returned: {to: returned}
      retry: {to: returned}

  returned:
    call: [close_return]
    on:
      close_return.ok: {to: left}

  # Everything is back and ended. Who is hired again goes on here.
  left:
    waits_for: [worker.hired]
    commit: true
    on:
      worker.hired:
        set:
          name: "data.name"
          user_name: "data.user_name"
          email: "data.email"
          department: "default(data.department, '')"
          manager: "default(data.manager, '')"
          salary: "dec(data.salary)"
          currency: "data.currency"
          start_date: "data.start_date"
          engagement: "data.engagement"
          leaving: "false"
          payroll_id: "null"
          equipment_ticket: "null"
          return_ticket: "null"
        to: checking
      worker.changed: {}
      worker.terminated: {}
      equipment.returned: {}
    after:
      3650d: {to: archived}

  archived: {end: completed}

  rescinding:
    on:
      compensated:
        - {when: "default(employee.last_day, '') != ''", to: left}
        - to: rescinded

  rescinded: {end: cancelled}

milestones:
  prepared: {reached_in: [ready, rescinded], within: 2d, escalate: [escalate_late]}
goal: prepared
