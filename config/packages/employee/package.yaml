package: employee
version: 2
kind: processes
about: Gives each employee an account from their first day to their last, with tickets for their equipment and their contract in payroll.
needs: [texts]
per_company: true

settings:
  prepare_before:
    about: How long before the first day the account is created, switched off, and the equipment is ordered.
    type: duration
    default: 14d
  departures_max:
    about: The most people who may lose their access, now or within a week, by the reports of five minutes. Beyond that, a person decides.
    type: number
    default: 20
  missing_after:
    about: How long somebody with access may be in no list of HR before a person is asked.
    type: duration
    default: 3d
  rows_within:
    about: How long an import may take from one row of a person to their next.
    type: duration
    default: 1m
  link_within:
    about: How long a new account in the directory may wait for its employee before it is listed as without an owner.
    type: duration
    default: 1h
  people_group:
    about: The group that may decide about employees and accounts, besides admins.
    type: text
    default: people

hooks:
  user_name:
    about: The user name of a new account, and of one whose employee has changed their name or address. A name that is taken gets a number.
    takes: {worker: worker}
    returns: text
    default: usual_user_name(worker)
  is_service_account:
    about: True for an account that needs no owner.
    takes: {account: directory_account}
    returns: bool
    default: "false"

changes:
  - version: 2
    note: Its file of employees declares its columns.
  - version: 2
    fixes: money
    note: >-
      Filling the role `payroll` later no longer enters people who have left, and filling `service_desk` no longer opens tickets for earlier
      joiners and leavers.
  - version: 1
    note: The first version.
