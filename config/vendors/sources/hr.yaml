# Personio: hires, changes and leavers. It needs the connector of config/vendors/hr_personio.yaml.
#
# Personio tells how an employee is, not what has happened. So each version of an employee becomes all events that fit it. The process
# takes a hire only once, and ignores a rescinded termination if there was none.

source: hr
title: Personio
owner: {team: people-operations, escalate: "#people-ops"}
class: {latency: minutes, criticality: normal, failure_tolerance: 2h}
poll:
  call: hr.list_workers
  every: 15m
  start: 0
  items: result.workers
  cursor: result.next
  more: result.more
  message: worker

messages:
  worker:
    require:
      an employee needs an e-mail address: "body.last_day != '' || body.email != ''"
      an employee needs a monthly or yearly salary: "body.last_day != '' || body.salary > 0"
    send:
      - event: worker.hired
        when: "body.last_day == '' || (body.last_day >= body.start_date && body.last_day > now && body.email != '' && body.salary > 0)"
        to: {process: employee, key: body.id}
        map:
          engagement: "'P-' + body.id"
          name: body.name
          user_name: body.email
          email: body.email
          department: body.department
          manager: body.manager
          salary: body.salary
          currency: body.currency
          start_date: body.start_date
      - event: termination.rescinded
        when: "body.last_day == ''"
        to: {process: employee, key: body.id}
        map: {item: "'rescinded'"}
      - event: worker.changed
        when: "body.last_day == '' || (body.last_day >= body.start_date && body.last_day > now && body.salary > 0)"
        to: {process: employee, key: body.id}
        map: {department: body.department, manager: body.manager, salary: body.salary, start_date: body.start_date}
      - event: hire.rescinded
        when: "body.last_day != '' && body.last_day < body.start_date"
        to: {process: employee, key: body.id}
        map: {reason: "'the hire ends before it begins'"}
      - event: worker.terminated
        when: "body.last_day >= body.start_date && body.offboarded_on == ''"
        to: {process: employee, key: body.id}
        map: {last_day: body.last_day}
      # Former employees are read for ever, but the ids of messages are forgotten. So old returns are not sent again.
      - event: equipment.returned
        when: "body.last_day != '' && body.returned_on != '' && body.changed_at > now - duration('30d')"
        to: {process: employee, key: body.id}
        map: {item: "'equipment'"}
