# Days in 1969 have passed and days in 2999 have not, whatever the clock says.

source: hr

cases:
  - name: an employee without a last day is hired, stays, and has these values
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 60000,
       currency: EUR, start_date: "1969-02-01", last_day: "", offboarded_on: "", returned_on: ""}
    then:
      - {event: worker.hired, to: employee/7, data: {engagement: P-7, salary: 60000, start_date: "1969-02-01"}}
      - {event: termination.rescinded}
      - {event: worker.changed, data: {department: Sales}}
  - name: a last day in the future is a notice
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 60000,
       currency: EUR, start_date: "1969-02-01", last_day: "2999-03-31", offboarded_on: "", returned_on: ""}
    then:
      - {event: worker.hired}
      - {event: worker.changed}
      - {event: worker.terminated, data: {last_day: "2999-03-31"}}
  - name: a termination is sent even if its day has passed
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 60000,
       currency: EUR, start_date: "1969-02-01", last_day: "1969-03-31", offboarded_on: "", returned_on: ""}
    then:
      - {event: worker.terminated, data: {last_day: "1969-03-31"}}
  - name: a last day before the first takes back the hire
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 60000,
       currency: EUR, start_date: "1969-02-01", last_day: "1969-01-31", offboarded_on: "", returned_on: ""}
    then:
      - {event: hire.rescinded}
  - name: after the offboarding only the equipment is missing
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 60000,
       currency: EUR, start_date: "1969-02-01", last_day: "1969-03-31", offboarded_on: "1969-03-31", returned_on: "1969-04-02"}
    then:
      - {event: equipment.returned}
  - name: nobody is enrolled without a salary
    type: worker
    body:
      {id: "7", changed_at: "2999-01-02T10:00:00+01:00", name: Ann Lee, email: ann@acme.example, department: Sales, manager: "2", salary: 0,
       currency: EUR, start_date: "1969-02-01", last_day: "", offboarded_on: "", returned_on: ""}
    quarantined: monthly or yearly salary
