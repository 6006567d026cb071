"""Stripe Billing's invoices in the ERPs that defer revenue by our entries. The judge is the ERP's balance of each month."""

import json
import re
from collections import Counter
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import erps
import fake_xero
import pytest
from fake_billing import Billing
from fake_stripe import ENV
from judge_xero import USUAL_SCOPES
from kit import Integration, Node, Refused, Server, money
from shop import build_buyer, build_order

from tests.systems.company import add_rows, overlay, set_key

# The last year that has ended, so that all its days are in the past.
YEAR, TODAY = date.today().year - 1, datetime.now(UTC).date()
QUARTER = (9200, f"{YEAR}-10-01", f"{YEAR + 1}-01-01")


class Xero(erps.Xero):
    row, account, rate_of_dollar, writes_of_year = "deferred_revenue", "825", Decimal("0.8"), 2

    def prepare(self, folder):
        code = self.fake.add_tax_code(19)
        self.fake.rows["TaxRates"].append(self.fake.rows["TaxRates"][0] | {"Name": code, "TaxType": code, "EffectiveRate": 19})
        add_rows(folder, "xero_taxes", [("DE", 19, "", code)])
        self.integration.set_scope("xero", f"{USUAL_SCOPES} accounting.manualjournals")
        self.fake.rows["Accounts"][-1]["EnablePaymentsToAccount"] = True

    def find_day(self, details):
        return str(datetime.fromtimestamp(fake_xero.to_seconds(details["Date"]), UTC).date())

    def lock(self, day):
        self.fake.lock_date = day or "1970-01-01"

    def void_entry(self, key):
        self.fake.find("ManualJournals", key)["Status"] = "VOIDED"


class QuickBooks(erps.QuickBooks):
    row, account, rate_of_dollar, writes_of_year, lock = "deferred_revenue", "Deferred", Decimal("0.85"), 12, Xero.lock

    def prepare(self, folder):
        for name, kind, group in (("Deferred", "Other Current Liability", "Liability"), ("Sales", "Income", "Revenue")):
            self.fake.add(
                "Account", {"Id": name.lower(), "FullyQualifiedName": name, "AccountType": kind, "Classification": group}
            )
        add_rows(folder, "quickbooks_taxes", [("DE", 19, "", self.fake.add_tax_code(19))])

    def find_day(self, details):
        return details["TxnDate"]

    def void_entry(self, key):
        self.fake.delete("JournalEntry", key)


class Odoo(erps.Odoo):
    row, account, rate_of_dollar, writes_of_year = "deferred_revenue_account", "0990", Decimal("0.8"), 24

    def prepare(self, folder):
        self.accounts = {key: "deferred" if name == self.account else name for key, name in self.name_accounts().items()}

    def find_day(self, details):
        return details.get("date", "")

    def lock(self, day):
        self.program.call("res.company", "write", [1], {"fiscalyear_lock_date": day or False})

    def void_entry(self, key):
        self.program.call("account.move", "button_cancel", [int(key)])


class Odoo16(Odoo, erps.Odoo16):
    pass


ERPS = {"xero": Xero, "quickbooks": QuickBooks, "odoo19": Odoo, "odoo16": Odoo16}


class Site:
    def __init__(self, erp, billing, node):
        self.erp, self.billing, self.node = erp, billing, node

    def issue(self, day, *lines, currency=None):
        invoice = self.billing.issue(self.billing.add_customer(f"Buyer{len(self.billing.objects)}"), day, *lines)
        invoice["currency"] = currency or self.erp.currency.lower()
        return invoice

    def credit(self, invoice, *arguments, **named):
        self.billing.credit(invoice, *arguments, **named)["currency"] = invoice["currency"]

    def settle(self):
        """Polls, and returns the open questions once nothing has changed for a second and no record waits for the ERP."""
        self.node.poll("billing_changes")
        seen = []

        def is_idle():
            records, connectors = (
                self.node.request("GET", f"/v1/{path}").body["items"] for path in ("records?limit=200", "connectors")
            )
            is_busy = any(one["waiting"] or one["in_flight"] for one in connectors)
            if is_busy or any(one["status"] == "awaiting_books" for one in records) or not seen or seen[0] != records:
                seen[:] = records, datetime.now(UTC)
            return datetime.now(UTC) - seen[1] > timedelta(seconds=1)

        self.node.wait_until(is_idle, "the node to be idle", 240)
        return {
            one["entity"]: one["summary"] for one in self.node.list_exceptions() if not one["entity"].startswith("tie_out_cause/")
        }

    def read_credits(self):
        credits = Counter()
        for document in self.erp.read_documents().values():
            for account, debit in document.postings.items():
                credits[account, self.erp.find_day(document.details)[:7].removeprefix(f"{YEAR}-")] -= debit
        return credits

    def read_months(self, account):
        """Returns what each month has credited to an account since the test began."""
        changes = self.read_credits()
        changes.subtract(self.before)
        return {month: f"{amount:.2f}" for (name, month), amount in sorted(changes.items()) if name == account and amount}

    def tie_out(self, month):
        """Returns the findings about revenue. The fake of Stripe has no balance, so money differs."""
        try:
            output = self.node.run_program("close", "--run", "--month", month, "--json")
        except Refused as refusal:
            output = str(refusal)
        report = json.JSONDecoder().raw_decode(output)[0]["tie_outs"][0]["report"]
        rows = {row["id"] for row in report["rows"] if re.search("revenue|^sales", row["title"], re.IGNORECASE)}
        findings = (one for one in report["findings"] if any(effect["row"] in rows for effect in one["effects"]))
        return [one["summary"] for one in findings if one["standing"] in ("open", "not_checked", "timing")]


@pytest.fixture(scope="module", params=ERPS)
def prepared(request, tmp_path_factory):
    billing, folder = Billing(), tmp_path_factory.mktemp(request.param)
    billing.product["metadata"]["sku"] = erps.SKU
    with ERPS[request.param](folder) as erp, Server(billing.handle) as stripe:
        urls, env = {erp.system: erp.server.url}, erp.env | ENV | {"STRIPE_URL": stripe.url}
        erp.integration = Integration(folder / "integration", f"stripe,{erp.package}", urls, env, "subscription")
        folder = erp.integration.folder
        if isinstance(erp, erps.Real):
            erp.program.configure(folder)
        erp.further_rows = {name: value for name, value in erp.further_rows.items() if "clearing" not in name}
        erp.add_accounts(folder)
        erp.prepare(folder)
        with pytest.raises(Refused, match=f"csv has no {erp.row}"):
            erp.integration.check(erp.system, *erp.options)
        erp.integration.edit(f"tables/{erp.system}.csv", f"{erp.row},,", f"{erp.row},{erp.account},")
        erp.integration.check(erp.system, *erp.options)
        overlay(folder, "connectors", erp.system, breaker={"failures": 1000})
        overlay(folder, "sources", "billing_changes", poll={"every": "1h"})
        set_key(folder, "since", f"{YEAR}-01-01")
        set_key(folder, "tie_out", {"at": "never", "booked_within": "0s"})
        with Node(erp.integration) as node:
            erp.sign_in(node)
            yield Site(erp, billing, node)


@pytest.fixture
def site(prepared):
    prepared.before = prepared.read_credits()
    yield prepared
    prepared.erp.loses_answer = None
    prepared.erp.lock(None)


def test_a_year_adds_up_and_its_refund_ends_it_although_answers_are_lost(site):
    site.erp.loses_answer = lambda number: number % 4 == 0
    invoice = site.issue(f"{YEAR}-01-01", (120000, f"{YEAR}-01-01", f"{YEAR + 1}-01-01"))
    site.billing.collect(invoice, f"{YEAR}-01-01")["payments"]["data"][0]["currency"] = invoice["currency"]
    assert site.settle() == {}
    months = site.read_months("sales")
    assert ([months[month] for month in ("01", "02", "12")], sum(map(Decimal, months.values()))) == (
        ["101.92", "92.05", "101.91"],
        1200,
    )
    site.credit(invoice, f"{YEAR}-04-01", 90411, "refund")
    assert site.settle() == {}
    assert site.read_months("sales") == {"01": "101.92", "02": "92.05", "03": "101.92"}
    assert site.erp.lost > 1


def test_an_upgrade_and_two_equal_credits_of_one_day_each_count(site):
    invoice = site.issue(QUARTER[1], (-9200, *QUARTER[1:]), (27600, *QUARTER[1:]))
    assert site.settle() == {}
    for _ in range(2):
        site.credit(invoice, f"{YEAR}-11-01", 3050, "due", is_bare=True)
        assert site.settle() == {}
    assert site.read_months("sales") == {"10": "62.00", "11": "30.00", "12": "31.00"}


def test_dollars_are_deferred_at_the_rate_of_their_invoice(site):
    site.issue(QUARTER[1], QUARTER, currency="usd")
    assert site.settle() == {}
    rate = site.erp.rate_of_dollar
    assert site.read_months("deferred") == {"10": f"{61 * rate:.2f}", "11": f"{-30 * rate:.2f}", "12": f"{-31 * rate:.2f}"}


def test_dollars_that_add_up_to_a_cent_are_deferred_at_the_rate_of_their_invoice(site):
    site.issue(QUARTER[1], (-9199, QUARTER[1], f"{YEAR}-11-01"), QUARTER, currency="usd")
    assert site.settle() == {}
    assert site.read_months("deferred")["12"] == f"{-31 * site.erp.rate_of_dollar:.2f}"


def test_a_write_off_ends_the_revenue_and_a_recovery_resumes_it(site):
    end = (TODAY.replace(day=1) + timedelta(days=95)).replace(day=1)
    invoice = site.issue(f"{YEAR}-12-01", ((end - date(YEAR, 12, 1)).days * 100, f"{YEAR}-12-01", str(end)))
    assert site.settle() == {}
    planned, number = (
        site.read_months("deferred"),
        site.node.read_entity(f"order/billing-{invoice['number']}")["fields"]["invoice"],
    )
    key = re.sub(r"[^\w.-]+", "-", number)
    site.node.run_program("entity", "send", f"invoice/{key}", "invoice.write_off", "--data", '{"reason": "Given up"}')
    assert site.settle() == {}
    left = site.read_months("deferred")
    assert (max(left.keys() - {"12"}), sum(map(Decimal, left.values()))) == (f"{TODAY:%Y-%m}", 0)
    site.billing.collect(invoice, str(TODAY))["payments"]["data"][0]["currency"] = invoice["currency"]
    assert (site.settle(), site.read_months("deferred")) == ({}, planned)


def test_the_tie_out_agrees_until_a_clerk_voids_an_entry(site):
    before = site.erp.read_documents()
    invoice = site.issue(QUARTER[1], QUARTER)
    assert site.settle() == {}
    assert [site.tie_out(month) for month in (f"{YEAR}-03", f"{YEAR}-10", f"{YEAR}-11", f"{TODAY:%Y-%m}")] == [[]] * 4
    [november] = (
        key for key, one in site.erp.read_documents().items() if key not in before and one.postings.get("deferred") == 30
    )
    site.erp.void_entry(november)
    [finding] = site.tie_out(f"{YEAR}-11")
    assert invoice["number"] in finding


def test_a_credit_to_the_balance_is_deferred_or_left_to_a_person(site):
    invoice = site.issue(QUARTER[1], (-9200, *QUARTER[1:]))
    if "no_gift_cards" in site.erp.declares:
        assert (list(site.settle()), site.read_months("sales")) == ([f"billing_invoice/{invoice['id']}"], {})
    else:
        assert (site.settle(), site.read_months("sales")) == ({}, {"10": "-31.00", "11": "-30.00", "12": "-31.00"})


def plan(site, *lines):
    """Books an invoice of a year without the node, and returns the input of its deferral."""
    erp, day = site.erp, f"{YEAR}-01-01"
    buyer = build_buyer(erp)
    order = build_order(erp, buyer, price="365.00")
    count = len(lines)
    order |= {"date": day, "lines": order["lines"] * count} | {
        name: money(order[name]["amount"] * count, erp.currency) for name in ("tax", "total")
    }
    reference = f"billing-{order['number']}"
    customer = erp.call("ensure_customer", reference=reference, customer=buyer, currency=erp.currency)["id"]
    erp.call("issue_invoice", reference=reference, customer_id=customer, date=day, order=order)
    year = {"sku": erps.SKU, "net": order["lines"][0]["net"], "date": day, "from": day, "until": f"{YEAR}-12-31", "share": 1}
    lines = [year | line for line in lines]
    document = {"id": order["number"], "reference": reference, "net": money(365 * count, erp.currency), "lines": lines}
    return {"reference": reference, "lines": lines, "documents": [document], "invoice": {"date": day, "total": order["total"]}}


def test_a_closed_period_gets_no_entry_and_a_repeat_none_twice(site):
    request = plan(site, {})
    site.erp.lock(f"{YEAR}-01-31")
    with pytest.raises(Refused, match="lock|closed"):
        site.erp.call("defer_revenue", **request)
    assert site.read_months("deferred") == {}
    site.erp.lock(None)
    writes = site.erp.writes
    site.erp.call("defer_revenue", **request)
    months = site.read_months("deferred")
    assert (site.erp.writes - writes, len(months)) == (site.erp.writes_of_year, 12)
    assert (site.erp.call("defer_revenue", **request), site.read_months("deferred")) == ({"missing": 0}, months)


def test_a_long_invoice_of_many_periods_adds_up(site):
    request = plan(site, *({"until": str(date(YEAR + 2, 12, 31) - timedelta(days=number % 50))} for number in range(250)))
    site.erp.call("defer_revenue", **request)
    months = site.read_months("deferred")
    assert (len(months), sum(map(Decimal, months.values()))) == (36, 0)
