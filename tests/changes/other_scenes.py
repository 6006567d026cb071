"""Employees and suppliers' bills through their packages, and single calls to systems of which the project has only recordings."""

import copy
import itertools
import json
import re
import shutil
from difflib import SequenceMatcher

import test_coupa
import test_personio
import yaml
from erps import Simulated
from fake_netsuite import ENV
from fake_netsuite_payables import Payables
from firm import CONFIG
from kit import Answer, Integration, to_json
from mocks import Table
from order_sources import START
from test_netsuite_payables import name_formats
from trials import SIGN_IN, Scene, flatten

from tests.kit.node import ROOT
from tests.systems.company import set_key

# The operation of each package whose first case is played, and of each connector of config/vendors.
CASES = {
    "certinia": "defer_revenue",
    "servicenow": "open_ticket",
    "tryton_billing": "read_billed_invoice",
    "vies": "check_tax_id",
    "zuora": "read_billed_invoice",
}
VENDORS = {
    "adyen": "get_payment_link",
    "amazon": "list_orders",
    "bamboohr": "get_employee",
    "docusign": "get_envelope",
    "jira": "get_issue",
    "pagerduty": "send_event",
    "slack": "post",
}
AMOUNT = re.compile(r'"([\d.]+) ([A-Z]{3})"')


class Employees(Scene):
    """Six of 24 employees leave Personio, and lose their accounts in a SCIM directory."""

    def open(self):
        self.company, self.writes = test_personio.Company(), []

        def handle(request):
            if request.method == "PATCH":
                self.writes += [(request.path, to_json(one)) for one in request.json["Operations"]]
            return self.company.handle(request)

        urls = {name: self.serve(self.wrap(handle) if name == self.package else handle) for name in ("personio", "scim")}
        integration = Integration(self.folder / "integration", "personio,scim", urls, template="employee")
        set_key(integration.folder, "uses", {"employee": {"settings": {"departures_max": 1000}}})
        self.poll_rarely(integration, "personio")
        return integration

    def learn(self):
        for number in range(24):
            self.company.hire(f"ann{number}")
        self.poll("personio")

    def prepare(self):
        for number in range(6):
            self.company.employees[f"ann{number}"] |= {"termination_date": test_personio.to_day(-2), "status": "inactive"}
        self.accounts = copy.deepcopy(self.company.accounts)

    def reset(self):
        self.company.accounts, self.writes = copy.deepcopy(self.accounts), []

    def play(self):
        self.poll("personio")

    def list_written(self):
        return set(self.writes)


class Bills(Scene):
    """Invoices of Coupa become bills in the fake of NetSuite. Some are for Coupa to pay."""

    def open(self):
        self.coupa, self.erp = test_coupa.Coupa(), Payables()
        urls = {"coupa": self.serve(self.wrap(self.coupa.handle)), "netsuite": self.serve(self.erp.handle)}
        integration = Integration(self.folder / "integration", "netsuite,coupa", urls, ENV, template="supplier")
        set_key(integration.folder, "since", START.date().isoformat())
        name_formats(integration)
        self.poll_rarely(integration, "coupa_invoices", "coupa_suppliers")
        return integration

    def approve(self, numbers):
        for number in numbers:
            self.coupa.save(number, payment_channel="erp" if number % 3 else "coupapay_invoice_payment")

    def learn(self):
        self.node.wait_for_state("supplier/7", "payable")
        self.approve(range(1, 25))
        self.play()

    def prepare(self):
        self.approve(range(25, 31))
        self.learnt = copy.deepcopy(vars(self.erp))

    def reset(self):
        vars(self.erp).update(copy.deepcopy(self.learnt))

    def play(self):
        self.poll("coupa_invoices")

    def list_written(self):
        bills = [copy.deepcopy(one) for one in self.erp.list("vendorBill") if one["id"] not in self.learnt["records"]]
        return [(one["tranId"], *leaf) for one in bills for leaf in flatten(one) if leaf[0] not in ("id", "changed")]


class RecordedCall(Scene):
    """A process of the user's makes one call again and again, and writes each result to the mock ERP."""

    def open_with(self, integration, operation, data, answers):
        self.answers, self.known, self.numbers = list(answers), {}, itertools.count()
        effects = {
            "ask": {"call": {"connector": f"'{self.package}'", "operation": f"'{operation}'"}},
            "book": {"call": "mock.book", "with": {"id": "entity.key", "result": "call.result"}},
        }
        effects["ask"]["with"] = {name: AMOUNT.sub(r"money('\1', '\2')", to_json(value)) for name, value in data.items()}
        process = {"process": "call", "version": 1, "owner": {"team": "sales", "escalate": "#sales"}, "initial": "new"}
        process |= {"fields": {"result": "map"}, "messages": {"call.due": {"is": "event", "starts": True}}}
        process["effects"] = {name: effect | {"failure": "exception"} for name, effect in effects.items()}
        process["states"] = {
            "new": {"on": {"call.due": {"to": "asking"}}},
            "asking": {"call": ["ask"], "on": {"ask.ok": {"set": {"result": "result"}, "to": "booking"}}},
            "booking": {"call": ["book"], "on": {"book.ok": {"to": "done"}}},
            "done": {"end": "completed"},
        }
        self.erp = Table()
        self.write(integration.folder / "processes/call.yaml", json.dumps(process))
        self.write(
            integration.folder / "connectors/mock.yaml", (CONFIG / "connectors/erp.yaml").read_text().replace(": erp", ": mock")
        )
        integration.env["ERP_URL"] = self.serve(self.erp.handle)
        return integration

    def write(self, file, text):
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def handle(self, request):
        """Gives the recorded answers in turn, and a repeated request its own again. Each has a new number."""
        if SIGN_IN.search(request.path):
            return {"access_token": "token", "token_type": "Bearer", "expires_in": 3600}
        call = (request.method, request.target, request.body)
        if call not in self.known and self.answers:
            self.known[call] = self.answers.pop(0)
        # A request may echo a part of an altered answer.
        nearest = (
            call if call in self.known else max(self.known, key=lambda one: SequenceMatcher(None, str(one), str(call)).ratio())
        )
        answer = self.known[nearest]
        body = answer.get("body")
        body = body | {"request_number": next(self.numbers)} if isinstance(body, dict) else body
        return Answer(answer.get("status", 200), body, answer.get("headers", {}))

    def ask(self, numbers):
        for number in numbers:
            self.node.send(f"call/{number}", "call.due", {})

    def learn(self):
        self.ask([0])
        self.node.wait_for_state("call/0", "done")
        self.ask(range(1, 210))

    def reset(self):
        self.erp.bookings.clear()

    def play(self):
        self.ask(range(1000, 1006))

    def list_written(self):
        return [(one["id"], *leaf) for one in list(self.erp.bookings) for leaf in flatten(one["result"])]


class PackageCall(RecordedCall):
    """The simulated systems fill all roles, so that nothing else calls the system."""

    def open(self):
        files = sorted((ROOT / "config/packages" / self.package).glob("**/connectors/**/*.test.yaml"))
        cases = (case for file in files for case in yaml.load(file.read_text(), TextDates)["cases"])
        case = next(case for case in cases if case["operation"] == CASES[self.package])
        sandbox, url = self.enter_context(Simulated(self.folder)), self.serve(self.wrap(self.handle))
        folder = Integration(self.folder / "integration", "", template="sandbox").folder
        company = yaml.load((folder / "company.yaml").read_text(), TextDates)
        company["systems"][self.package] = {}
        integration = self.write_integration(company | {"tie_out": {"at": "never"}}, {self.package: url}, sandbox.env)
        shutil.rmtree(folder / "notices")
        return self.open_with(integration, case["operation"], case["input"], [call["answer"] for call in case["calls"]])


class TextDates(yaml.SafeLoader):
    """Reads dates as texts, as Syncline does."""


TextDates.add_constructor("tag:yaml.org,2002:timestamp", TextDates.construct_yaml_str)


class VendorCall(RecordedCall):
    """The answer is the one that the vendor's library was given."""

    def open(self):
        (vendor,) = (one for one in json.loads((ROOT / "tests/vendors/calls.json").read_text()) if one["name"] == self.package)
        call = next(one for one in vendor["calls"] if one["operation"] == VENDORS[self.package])
        self.text = re.sub(r"(?m)^\s*#.*\n", "", (ROOT / f"config/vendors/{self.package}.yaml").read_text())
        own = {"base_url": self.serve(self.wrap(self.handle)), "auth": "{scheme: none}", "limits": "{concurrency: 4}"}
        for key, value in own.items():
            self.text, count = re.subn(rf"(?m)^{key}:.*\n(?: .*\n)*", f"{key}: {value}\n", self.text)
            assert count == 1
        self.write(self.folder / f"integration/connectors/{self.package}.yaml", self.text)
        return self.open_with(Integration(self.folder / "integration", None), call["operation"], call["input"], [call["answer"]])

    def read_files(self):
        return self.text
