"""The package `subscription` with a real Tryton, with kills and cut answers. The judge is Tryton's revenue by month.
A second Tryton bills, and so does a fake of Stripe Billing. Salesforce is a fake.

scripts/systems tests/systems/real/subscription_test.py
REDIS=1 scripts/systems tests/systems/real/subscription_test.py    the same with the store in Redis
"""

import datetime
import json
import re
from contextlib import ExitStack, contextmanager
from decimal import Decimal
from zoneinfo import ZoneInfo

import pytest

from tests.systems.company import overlay

from . import tryton
from .common import find_ports
from .office import open_store
from .proxy import Proxy
from .scenario import HOME, Refused, Scenario, Server, money

# isort: split
from fake_billing import Billing, at
from fake_entitlements import Org
from fake_stripe import ENV

# The last year that has ended, so that all its days are in the past.
YEAR = datetime.date.today().year - 1
BALANCE_ACCOUNT = "2.3.3"
SERVICE_ZONE = "subscription.customer.name == 'Pacific' ? 'America/Los_Angeles' : company_zone()"


def day(text, later=0):
    return f"{YEAR + later}-{text}"


class Site(Scenario):
    def poll(self):
        self.node.run_program("source", "poll", "billing_changes")

    def list_questions(self):
        """Leaves out those of the tie-out, since the fake of Stripe has no balance."""
        return {entity: text for entity, text in super().list_questions().items() if not entity.startswith("tie_out_cause/")}

    def book(self):
        self.poll()
        self.wait_until_idle()
        assert self.list_questions() == {}

    def read_revenue(self, name):
        """Returns a customer's revenue by the months of the year."""
        months = {month: Decimal(amount) for month, amount in self.erp.do("read_revenue", name).items()}
        # Syncline's own moves defer what has no product.
        domain = [("move.origin.party.name", "=", name, "account.invoice"), ("move.description", "like", "Deferral of %")]
        domain += [("move.state", "=", "posted"), ("account.type.revenue", "=", True)]
        for line in self.erp.call("account.move.line", "search_read", domain, 0, None, None, ["date", "debit", "credit"]):
            months[line["date"][:7]] = months.get(line["date"][:7], 0) + Decimal(line["credit"]) - Decimal(line["debit"])
        return {month.removeprefix(f"{YEAR}-"): f"{amount:.2f}" for month, amount in months.items() if amount}

    def read_lines(self, number):
        """Returns the net amounts of the lines of the ERP's invoice for one of billing."""
        domain = [("invoice.reference", "=", f"billing-{number}")]
        lines = self.erp.call("account.invoice.line", "search_read", domain, 0, None, [("id", "ASC")], ["amount"])
        return [line["amount"] for line in lines]

    @property
    def crm(self):
        """The row of each object that was written last."""
        return dict(self.org.writes)

    def list_services(self, key):
        rows = (row for kind, row in self.org.writes if (kind, row["Subscription__c"]) == ("Entitlement", key))
        return [(row["State__c"], row["StartDate"], row["EndDate"]) for row in rows]

    def compare_deferrals(self, month):
        """Returns the summaries of the open findings about deferred revenue in a month, which must have some."""
        try:
            output = self.node.run_program("close", "--run", "--month", month, "--json")
        except Refused as refusal:
            output = str(refusal)
        report = json.JSONDecoder().raw_decode(output)[0]["tie_outs"][0]["report"]
        rows = [row["id"] for row in report["rows"] if row["title"].startswith("Deferred revenue")]
        assert rows, report
        findings = (one for one in report["findings"] if any(effect["row"] in rows for effect in one["effects"]))
        return [one["summary"] for one in findings if one["standing"] in ("open", "not_checked", "timing")]

    def tie_out(self, month):
        try:
            return self.integration.run_program(
                "tie-out", "--month", f"{YEAR}-{month}", "--config-dir", self.integration.folder, "--to", self.folder
            )
        except Refused as refusal:
            return str(refusal)


class Engine(tryton.Purchasing):
    """A Tryton that bills subscriptions."""

    def do(self, task, *arguments):
        return self._ask_clerk(task, *arguments, script=tryton.HERE / "tryton_billing.py")


@contextmanager
def start_tryton(folder, kind=tryton.Purchasing, preparation="set_up_deferrals"):
    erp, port = kind(HOME / "tryton-more", folder), find_ports(2)
    erp.install()
    try:
        erp.start(port)
        erp.add_products([{"sku": "SEAT", "name": "Seat", "stock": None, "tax_rate": 19}])
        erp.do(preparation)
        erp.proxy = Proxy(port + 1, port, 0)
        yield erp
        erp.proxy.stop()
    finally:
        erp.stop()


@pytest.fixture(scope="module")
def erp(tmp_path_factory):
    with start_tryton(tmp_path_factory.mktemp("tryton")) as erp:
        yield erp


@contextmanager
def open_site(folder, erp, engine=None):
    """Stripe bills, unless there is an `engine`."""
    billing = engine or Billing()
    with ExitStack() as stack:
        org = Org()
        crm = stack.enter_context(Server(org.handle))
        if engine:
            env = {name.replace("_", "_BILLING_"): value for name, value in engine.environment(engine.proxy.url).items()}
        else:
            env = ENV | {"STRIPE_URL": stack.enter_context(Server(billing.handle)).url}
        env |= erp.environment(erp.proxy.url) | {"SALESFORCE_URL": crm.url}
        site = Site(folder, "subscription", f"{'tryton_billing' if engine else 'stripe'},tryton,salesforce", env, [erp.proxy])
        site.erp, site.billing, site.org = erp, billing, org
        erp.configure(site.integration.folder)
        site.integration.edit("tables/tryton.csv", "gift_card_account,,", f"gift_card_account,{BALANCE_ACCOUNT},")
        overlay(site.integration.folder, "connectors", "tryton", limits={"concurrency": 1, "rate": "1000/s"})
        if not engine:
            overlay(site.integration.folder, "connectors", "stripe_billing", allow_private=True)
        overlay(site.integration.folder, "sources", "billing_changes", poll={"every": "1h"})
        site.set_key("since", day("01-01"))
        site.set_key("tie_out", {"at": "never", "booked_within": "0s"})
        site.integration.edit(
            "company.yaml", "  subscription:\n", f'  subscription:\n    hooks: {{service_zone: "{SERVICE_ZONE}"}}\n'
        )
        stack.enter_context(open_store(site.node, folder))
        yield site


@pytest.fixture(scope="module")
def site(erp, tmp_path_factory):
    with open_site(tmp_path_factory.mktemp("site"), erp) as site:
        site.integration.check("tryton")
        site.integration.run_program("eject", "order-to-cash", "--config-dir", site.integration.folder)
        site.integration.edit(
            "packages/order-to-cash/processes/payment.yaml", "{1h: {due: credit_note}}", "{20s: {due: credit_note}}"
        )
        with site.node:
            site.wait_until_idle()
            yield site


def play_a_month(site, name):
    site.wait_until_idle()
    invoice = site.billing.issue(site.billing.add_customer(name), day("01-15"), (3100, day("01-15"), day("02-15")))
    site.billing.collect(invoice, day("01-15"))
    with site.trouble():
        site.poll()
    assert site.list_questions() == {}
    assert site.read_revenue(name) == {"01": "17.00", "02": "14.00"}
    assert site.erp.do("read_customer", name) == "0.00"


def test_a_month_is_earned_by_its_days(site):
    play_a_month(site, "Monthly")


def test_an_upgrade_halfway_is_billed_with_the_next_month(site):
    billing, customer, rest = site.billing, site.billing.add_customer("Larger"), (day("04-16"), day("05-01"))
    billing.issue(customer, day("04-01"), (1000, day("04-01"), day("05-01")))
    invoice = billing.issue(customer, day("05-01"), (-500, *rest), (1000, *rest), (2000, day("05-01"), day("06-01")))
    site.book()
    assert site.read_lines(invoice["number"]) == ["-5.00", "10.00", "20.00"]
    assert site.read_revenue("Larger") == {"04": "10.00", "05": "25.00"}
    assert site.erp.do("read_customer", "Larger") == "41.65"


def test_a_term_that_is_cancelled_at_its_end_serves_through_the_last_local_day_without_a_credit(site):
    """The term ends at midnight in Los Angeles, when it is 1 February in the company's zone."""
    billing, customer = site.billing, site.billing.add_customer("Pacific")
    subscription = billing.subscribe(customer, day("01-01"), day("02-01"), 1, 3100, hour=8)
    billing.collect(billing.issue(customer, day("01-01"), (3100, day("01-01"), day("02-01"))), day("01-01"))
    site.book()
    billing.change(subscription, cancel_at_period_end=True)
    site.book()
    assert site.crm["RenewalForecast__c"]["Amount__c"] == 0
    billing.change(subscription, status="canceled", ended_at=at(day("02-01"), 8))
    site.book()
    first, last = day("01-01"), day("01-31")
    assert site.list_services(subscription["id"]) == [("active", first, None), ("active", first, last), ("ended", first, last)]
    assert (site.read_revenue("Pacific"), site.erp.do("read_customer", "Pacific")) == ({"01": "31.00"}, "0.00")


def test_a_year_with_more_seats_from_july(site):
    billing, customer = site.billing, site.billing.add_customer("Yearly")
    subscription = billing.subscribe(customer, day("01-01"), day("01-01", 1), 10, 120000)
    billing.issue(customer, day("01-01"), (1200000, day("01-01"), day("01-01", 1)))
    site.book()
    revenue = site.read_revenue("Yearly")
    assert [revenue[month] for month in ("01", "02", "12")] == ["1019.18", "920.55", "1019.17"]

    def amend():
        data = json.dumps({"sku": "SEAT", "quantity": 15, "from": day("07-01")})
        site.node.run_program("entity", "send", f"subscription/{subscription['id']}", "subscription.amend", "--data", data)
        site.wait_until_idle()

    def prorate(parameters):
        assert parameters["proration_date"] == at(day("06-30"), 22)
        subscription["items"]["data"][0]["quantity"], rest = parameters["quantity"], (day("07-01"), day("01-01", 1))
        billing.issue(customer, day("07-01"), (-604932, *rest), (907398, *rest))
        return {"id": "si"}

    amend()
    assert "nothing has changed" in site.list_questions()[f"subscription/{subscription['id']}"]
    assert (site.crm["Entitlement"]["Level__c"], site.crm["RenewalForecast__c"]["Amount__c"]) == ("10 x SEAT", 12000)
    site.decide(f"subscription/{subscription['id']}", "Read it again")
    billing.amend = prorate
    amend()
    site.book()
    assert (site.crm["Entitlement"]["Level__c"], site.crm["RenewalForecast__c"]["Amount__c"]) == ("15 x SEAT", 18000)
    after = site.read_revenue("Yearly")
    assert (f"{sum(map(float, after.values())):.2f}", after["06"], after["07"]) == ("15024.66", revenue["06"], "1528.77")


def test_a_downgrade_is_a_credit_that_pays_the_next_invoices(site):
    billing, customer, cash = site.billing, site.billing.add_customer("Smaller"), site.erp.do("read_balance", "1.1.3")
    billing.issue(customer, day("08-16"), (-5000, day("08-16"), day("09-01")), (2000, day("08-16"), day("09-01")))
    site.book()
    assert site.erp.do("read_balance", BALANCE_ACCOUNT) == "-35.70"
    billing.issue(customer, day("09-01"), (2000, day("09-01"), day("10-01")))
    billing.collect(billing.issue(customer, day("10-01"), (2000, day("10-01"), day("11-01"))), day("10-01"))
    site.book()
    assert site.read_revenue("Smaller") == {"08": "-30.00", "09": "20.00", "10": "20.00"}
    assert (site.erp.do("read_balance", BALANCE_ACCOUNT), site.erp.do("read_customer", "Smaller")) == ("0.00", "0.00")
    assert f"{float(site.erp.do('read_balance', '1.1.3')) - float(cash):.2f}" == "11.90"


def test_a_void_and_credit_notes_have_their_own_days_and_undo_what_is_deferred(site):
    billing, quarter = site.billing, (9200, day("10-01"), day("01-01", 1))
    names = ["Void", "Refund", "Due", "Balance"]
    voided, refunded, reduced, kept = (billing.issue(billing.add_customer(name), day("10-01"), quarter) for name in names)
    billing.collect(refunded, day("10-01"))
    billing.collect(kept, day("10-01"))
    site.book()
    billing.void(voided, day("12-01"))
    for invoice, way in ((refunded, "refund"), (reduced, "due"), (kept, "balance")):
        billing.credit(invoice, day("11-01"), 4600, way)
    with site.trouble():
        site.poll()
    assert site.list_questions() == {}
    assert site.read_revenue("Void") == {"10": "31.00", "11": "30.00", "12": "-61.00"}
    assert [site.read_revenue(name) for name in names[1:]] == [{"10": "31.00", "11": "7.38", "12": "7.62"}] * 3
    assert [site.erp.do("read_customer", name) for name in names] == ["0.00", "0.00", "54.74", "0.00"]

    # The transfer is entered in both systems.
    billing.collect(reduced, day("12-02"), "payment_record")
    site.erp.pay(site.node.read_entity(f"order/billing-{reduced['number']}")["fields"]["invoice"], "54.74")
    site.book()
    assert site.erp.do("read_customer", "Due") == "0.00"


def test_a_refund_of_unused_time_ends_the_revenue_and_a_further_credit_counts_at_once(site):
    billing = site.billing
    invoice = billing.issue(billing.add_customer("Gone"), day("10-01"), (36500, day("10-01"), day("10-01", 1)))
    billing.collect(invoice, day("10-01"))
    billing.credit(invoice, day("12-01"), 30400, "refund")
    billing.credit(invoice, day("12-02"), 1000, "refund", is_bare=True)
    site.book()
    assert site.read_revenue("Gone") == {"10": "31.00", "11": "30.00", "12": "-10.00"}


def test_a_credit_of_a_bare_amount_is_divided_over_the_lines(site):
    billing, lines = site.billing, [(9200, day("10-01"), day("01-01", 1)), (3100, day("10-01"), day("11-01"))]
    for name, way in (("Bare", "due"), ("Kept", "balance")):
        invoice = billing.issue(billing.add_customer(name), day("10-01"), *lines)
        if way == "balance":
            billing.collect(invoice, day("10-01"))
        billing.credit(invoice, day("11-01"), 6150, way, is_bare=True)
    with site.trouble():
        site.poll()
    assert site.list_questions() == {}
    assert [site.read_revenue(name) for name in ("Bare", "Kept")] == [{"10": "62.00", "11": "-8.12", "12": "7.62"}] * 2


def test_a_plain_refund_of_the_rest_of_a_year_ends_its_revenue(site):
    billing, earned = site.billing, {"01": "101.92", "02": "92.05", "03": "101.92"}
    invoice = billing.issue(billing.add_customer("Plain"), day("01-01"), (120000, day("01-01"), day("01-01", 1)))
    payment = "payment/" + billing.collect(invoice, day("01-01"))["payments"]["data"][0]["payment"]["payment_intent"]
    site.book()
    site.node.send(payment, "payment.refunded", {"id": "re_plain", "amount": money("1075.89"), "date": day("04-01")})
    site.node.wait_for_state(payment, "uncovered")
    site.decide(payment, "Write a credit note")
    assert (site.list_questions(), site.read_revenue("Plain")) == ({}, earned)

    billing.credit(invoice, day("04-02"), 90411, "refund")["refunds"][0]["refund"] = "re_plain"
    site.book()
    assert site.read_revenue("Plain") == earned


def test_a_write_off_ends_the_revenue_and_a_recovery_resumes_it(site):
    billing, today = site.billing, datetime.datetime.now(ZoneInfo("Europe/Berlin")).date()
    end = (today.replace(day=1) + datetime.timedelta(days=95)).replace(day=1)
    days = (end - datetime.date(YEAR, 12, 1)).days
    invoice = billing.issue(billing.add_customer("Lost"), day("12-01"), (days * 100, day("12-01"), str(end)))
    billing.give_up(invoice)
    site.poll()
    site.wait_until_idle()
    assert "has given up" in site.list_questions()[f"billing_invoice/{invoice['id']}"]
    planned, number = site.read_revenue("Lost"), site.node.read_entity(f"order/billing-{invoice['number']}")["fields"]["invoice"]
    site.node.run_program("entity", "send", f"invoice/{number}", "invoice.write_off", "--data", '{"reason": "Given up"}')
    site.wait_until_idle()
    left = site.read_revenue("Lost")
    assert (site.list_questions(), sum(map(Decimal, left.values()))) == ({}, 0)
    assert max(left.keys() - {"12"}) == f"{today:%Y-%m}"

    billing.collect(invoice, str(today))
    site.book()
    assert (site.read_revenue("Lost"), site.erp.do("read_customer", "Lost")) == (planned, "0.00")
    assert site.compare_deferrals(f"{today:%Y-%m}") == []


def test_the_tie_out_agrees_with_the_deferrals_until_a_clerk_changes_them(site):
    billing, erp = site.billing, site.erp
    quarter = (9200, day("10-01"), day("01-01", 1))
    invoices = [billing.issue(billing.add_customer(name), day("10-01"), quarter) for name in ("Cancelled", "Repeated")]
    invoices[1]["currency"] = "usd"
    site.book()
    assert [site.compare_deferrals(day(month)) for month in ("04", "10", "11", "12")] == [[]] * 4

    def find_move(invoice):
        domain = [("origin.invoice_line.invoice.reference", "=", f"billing-{invoice['number']}", "account.invoice.deferred")]
        [move] = erp.call("account.move", "search", [*domain, ("date", "=", day("11-01"))], 0, None, None)
        return move

    # Tryton deletes and changes no posted move, so one is cancelled, and the other is posted a second time.
    cancelled, repeated = map(find_move, invoices)
    opposite, again = (
        erp.call("account.move", "copy", [cancelled], {"origin": f"account.move,{cancelled}"}),
        erp.call("account.move", "copy", [repeated], {}),
    )
    for line in erp.call("account.move.line", "search_read", [("move", "in", opposite)], 0, None, None, ["debit", "credit"]):
        erp.call("account.move.line", "write", [line["id"]], {"debit": line["credit"], "credit": line["debit"]})
    erp.call("account.move", "post", opposite + again)
    findings = site.compare_deferrals(day("11"))
    assert len(findings) == 2 and all(any(one["number"] in text for text in findings) for one in invoices), findings


def test_the_check_asks_for_the_account_of_balances(site):
    row = f"gift_card_account,{BALANCE_ACCOUNT},"
    site.integration.edit("tables/tryton.csv", row, "gift_card_account,,")
    try:
        with pytest.raises(Refused, match="gift_card_account names no account"):
            site.integration.check("tryton")
    finally:
        site.integration.edit("tables/tryton.csv", "gift_card_account,,", row)


def test_the_tie_out_finds_what_was_billed_and_not_booked(site):
    """The fake has no balance, so the money that it has collected differs too."""
    site.node.stop()
    missed = site.billing.issue(site.billing.add_customer("Missed"), day("11-05"), (1000, day("11-05"), day("11-06")))
    report = site.tie_out("11")
    site.node.start()
    assert re.search(r"Sales less credits +\S+ +\S+ +11.90", report) and "1 sale not in the ledger" in report, report
    assert f"Order {missed['number']} is not in Tryton" in report


def test_revenue_that_is_not_deferred_is_found(tmp_path, erp):
    with open_site(tmp_path, erp) as site:
        site.billing.add("product", "prod")  # The invoice gets a number that no other test has.
        site.integration.run_program("eject", "subscription", "--config-dir", site.integration.folder)
        site.integration.edit(
            "packages/subscription/functions/orders.yaml", "line.until.substring(0, 7) > day", "line.until.substring(0, 7) < day"
        )
        with site.node, pytest.raises(AssertionError, match="31.00"):
            play_a_month(site, "Planted")


def test_a_late_invoice_in_dollars_is_not_converted_at_a_later_rate_unasked(site):
    site.erp.do("add_rate", "USD", day("11-01"), "1")
    site.billing.issue(site.billing.add_customer("Later"), day("11-02"), (1000, day("11-02"), day("11-03")))
    site.book()
    invoice = site.billing.issue(site.billing.add_customer("Dollar"), day("10-15"), (31000, day("10-15"), day("10-16")))
    invoice["currency"] = "usd"
    site.poll()
    site.wait_until_idle()
    assert "convert it at the other rate of that day" in site.list_questions()[f"order/billing-{invoice['number']}"]


@pytest.fixture
def own_site(tmp_path_factory):
    """Has a Tryton of its own. The shared one has later invoices, so it refuses a document from before a change of rates."""
    with (
        start_tryton(tmp_path_factory.mktemp("own_books")) as erp,
        open_site(tmp_path_factory.mktemp("own"), erp) as site,
        site.node,
    ):
        site.wait_until_idle()
        yield site


def test_a_credit_in_dollars_at_another_rate_leaves_nothing_in_later_months(own_site):
    site = own_site
    billing, names = site.billing, {"Line": False, "Amount": True}
    site.erp.do("add_rate", "USD", day("11-03"), "2")
    invoices = [billing.issue(billing.add_customer(name), day("11-03"), (6200, day("12-01"), day("02-01", 1))) for name in names]
    for invoice in invoices:
        invoice["currency"] = "usd"
    site.poll()
    site.wait_until_idle()
    assert [list(site.read_revenue(name)) for name in names] == [["12", f"{YEAR + 1}-01"]] * 2
    site.erp.do("add_rate", "USD", day("12-01"), "4")
    for invoice, is_bare in zip(invoices, names.values(), strict=True):
        billing.credit(invoice, day("12-01"), 6200, "due", is_bare=is_bare)["currency"] = "usd"
    site.poll()
    site.wait_until_idle()
    assert [list(site.read_revenue(name)) for name in names] == [["12"]] * 2
    assert site.compare_deferrals(day("12")) == []


def test_a_credit_note_that_is_voided_is_a_question(site):
    billing = site.billing
    invoice = billing.issue(billing.add_customer("Undone"), day("12-01"), (3100, day("12-01"), day("01-01", 1)))
    note, entity = billing.credit(invoice, day("12-03"), 1000, "due"), f"billing_invoice/{invoice['id']}"
    site.poll()
    site.wait_until_idle()
    assert entity not in site.list_questions() and site.read_revenue("Undone") == {"12": "21.00"}
    billing.void_credit(note)
    site.poll()
    site.wait_until_idle()
    assert f"taken back its credit note {note['number']} of 11.90 EUR" in site.list_questions()[entity]
    assert site.read_revenue("Undone") == {"12": "21.00"}


class TestTrytonBills:
    """Tryton numbers its invoices in the order of their days, so each test takes later months."""

    @pytest.fixture(scope="class")
    @classmethod
    def site(cls, tmp_path_factory):
        with (
            start_tryton(tmp_path_factory.mktemp("books")) as erp,
            start_tryton(tmp_path_factory.mktemp("engine"), Engine, "set_up") as engine,
            open_site(tmp_path_factory.mktemp("site"), erp, engine) as site,
        ):
            site.integration.check("tryton_billing")
            with site.node:
                site.wait_until_idle()
                yield site

    def test_each_period_is_earned_by_its_days_until_the_subscription_ends(self, site):
        engine = site.billing
        engine.do("subscribe", "Yearly", day("01-01"), 12, 10, "120.00")
        engine.do("bill", day("01-01"))
        monthly = engine.do("subscribe", "Monthly", day("01-15"), 1, 1, "31.00")
        engine.do("bill", day("01-15"), day("02-15"))
        with site.trouble():
            site.poll()
        assert site.list_questions() == {}
        revenue = site.read_revenue("Yearly")
        assert [revenue[month] for month in ("01", "02", "12")] == ["101.92", "92.05", "101.91"]
        assert f"{sum(map(float, revenue.values())):.2f}" == "1200.00"
        engine.do("end", monthly, day("03-14"))
        engine.do("bill", day("03-15"))
        site.book()
        assert site.read_revenue("Monthly") == {"01": "17.00", "02": "29.50", "03": "15.50"}
        assert site.erp.do("read_customer", "Monthly") == "73.78"
        assert site.list_services(monthly)[-2:] == [("active", day("01-15"), None), ("ended", day("01-15"), day("03-14"))]

    def test_a_renewal_that_is_signed_three_days_late_leaves_no_gap(self, site):
        engine = site.billing
        old = engine.do("subscribe", "Late", day("04-01"), 3, 1, "91.00")
        engine.do("bill", day("04-01"))
        site.book()
        engine.do("end", old, day("06-30"))
        engine.do("bill", day("07-01"))
        site.book()
        term = {"04": "30.00", "05": "31.00", "06": "30.00"}
        assert site.read_revenue("Late") == term
        new = engine.do("subscribe", "Late", day("07-01"), 3, 2, "92.00", day("07-04"))
        engine.do("bill", day("07-04"))
        site.book()
        assert site.read_revenue("Late") == term | {"07": "62.00", "08": "62.00", "09": "60.00"}
        assert (site.list_services(old)[-1][2], site.list_services(new)) == (day("06-30"), [("active", day("07-01"), None)])
        assert site.crm["Entitlement"]["Level__c"] == "2 x SEAT"
        assert [site.crm["RenewalForecast__c"][name] for name in ("Amount__c", "RenewalDate__c")] == [184, day("10-01")]
        engine.do("end", new, day("09-30"))

    def test_credit_notes_undo_what_is_deferred_and_the_tie_out_agrees(self, site):
        engine = site.billing
        for name in ("Reduced", "Refunded"):
            engine.do("subscribe", name, day("10-01"), 3, 1, "92.00")
        engine.do("subscribe", "Discounted", day("10-01"), 3, 1, "184.00", None, "-92.00")
        engine.do("bill", day("10-01"))
        site.book()
        engine.do("credit", "Reduced", day("11-01"), "46.00")
        engine.do("credit", "Discounted", day("11-01"))
        engine.do("credit", "Refunded", day("12-01"))
        with site.trouble():
            site.poll()
        assert site.list_questions() == {}
        assert site.read_revenue("Reduced") == {"10": "31.00", "11": "7.38", "12": "7.62"}
        assert site.read_revenue("Discounted") == {"10": "31.00", "11": "-31.00"}
        assert site.read_revenue("Refunded") == {"10": "31.00", "11": "30.00", "12": "-61.00"}
        assert [site.erp.do("read_customer", name) for name in ("Reduced", "Refunded")] == ["54.74", "0.00"]
        assert [site.compare_deferrals(day(month)) for month in ("02", "11", "12")] == [[]] * 3

        site.node.stop()
        engine.do("subscribe", "Missed", day("11-05"), 12, 1, "10.00")
        [missed] = engine.do("bill", day("11-05"))
        report = site.tie_out("11")
        site.node.start()
        assert re.search(r"Sales less credits +\S+ +\S+ +11.90", report) and report.count("is not in Tryton") == 1, report
        assert f"Order {missed} is not in Tryton" in report and f"The service of {missed} changes deferred" in report

    def test_a_cancelled_invoice_is_credited_today_and_a_loose_credit_note_is_a_question(self, site):
        engine = site.billing
        engine.do("subscribe", "Cancelled", day("12-01"), 1, 1, "31.00")
        engine.do("bill", day("12-01"))
        site.book()
        engine.do("cancel", "Cancelled")
        loose = engine.do("add_credit_note", "Cancelled", day("12-05"), "5.00")
        site.poll()
        site.wait_until_idle()
        [(entity, question)] = site.list_questions().items()
        assert entity == f"billing_invoice/{loose}" and "was not made from one invoice" in question
        this_month = f"{datetime.datetime.now(ZoneInfo('Europe/Berlin')):%Y-%m}"
        assert site.read_revenue("Cancelled") == {"12": "31.00", this_month: "-31.00"}
