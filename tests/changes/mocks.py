"""A small system with a table of rows, which plays the CRM, the ERP and the market of `config/`."""

import copy

from alterations import keep

PAGE = 100


class Table:
    """`alter` changes each row on its way out. `writes` has the values that Syncline wrote, as (id, field, value)."""

    def __init__(self):
        self.rows, self.log, self.writes, self.bookings, self.alter = {}, [], [], [], keep
        self.is_listing = True  # False lets a poll find no changes.

    def save(self, number, **values):
        """Edits a row as a person would."""
        row = self.rows.get(number, {"id": number}) | values | {"version": str(len(self.log) + 1)}
        self.rows[number] = row
        self.log.append(number)
        return row

    def list_values(self, field):
        return {number: row.get(field) for number, row in list(self.rows.items())}

    def handle(self, request):
        after = int(request.query.get("after", 0))
        match request.method, request.path.split("/")[1:]:
            case "GET", ["rows", number]:
                return {"row": self.show(number)}
            case "GET", ["rows"]:
                page = list(self.rows)[after : after + PAGE]
                return {"rows": list(map(self.show, page)), "next": after + PAGE if len(page) == PAGE else None}
            case "GET", ["changes"]:
                page = self.log[after : after + PAGE] if self.is_listing else []
                return {"rows": list(map(self.show, page)), "next": after + len(page)}
            case "POST", ["rows"]:
                return {"row": self.show(self.write(request.json))}
            case "POST", ["bookings"]:
                self.bookings.append(request.json)
                return {"number": f"B-{request.json['id']}"}
        raise AssertionError("the mock has no such call")

    def show(self, number):
        return self.alter(copy.deepcopy(self.rows[number]))

    def write(self, sent):
        number = sent.get("id") or f"new-{sent.get('email') or sent['name']}"
        names = sent.keys() - {"id", "changed", "revision"}
        values = {name: sent[name] for name in names if name in sent.get("changed", names)}
        row = self.rows.get(number, {})
        self.writes += [(number, name, value) for name, value in values.items() if row.get(name) != value]
        self.save(number, **values)
        return number
