"""The package `subscription` with a real Tryton, with kills and cut answers. The judge is Tryton's revenue by month.
Stripe Billing and Salesforce are fakes.

scripts/systems tests/systems/real/subscription_test.py
"""

import datetime
import json
import re
from contextlib import contextmanager

import pytest

from tests.systems.company import overlay

from . import tryton
from .common import find_ports
from .proxy import Proxy
from .scenario import HOME, Answer, Refused, Scenario, Server

# isort: split
from fake_billing import Billing, at
from fake_stripe import ENV

# The last year that has ended, so that all its days are in the past.
YEAR = datetime.date.today().year - 1
BALANCE_ACCOUNT = "2.3.3"


def day(text, later=0):
    return f"{YEAR + later}-{text}"


class Site(Scenario):
    def poll(self):
        self.node.run_program("source", "poll", "billing_changes")

    def book(self):
        self.poll()
        self.wait_until_idle()
        assert self.list_questions() == {}

    def read_revenue(self, name):
        """Returns a customer's revenue by the months of the year."""
        return {month.removeprefix(f"{YEAR}-"): amount for month, amount in self.erp.do("read_revenue", name).items()}

    def handle_crm(self, request):
        if request.path.endswith("/token"):
            return {"access_token": "token", "expires_in": 3600}
        self.crm[request.path.split("/")[-3]] = json.loads(request.body)
        return Answer(201, {"id": "1"})


@pytest.fixture(scope="module")
def erp(tmp_path_factory):
    erp, port = tryton.Purchasing(HOME / "tryton-more", tmp_path_factory.mktemp("tryton")), find_ports(2)
    erp.install()
    try:
        erp.start(port)
        erp.do("set_up_deferrals")
        erp.add_products([{"sku": "SEAT", "name": "Seat", "stock": None, "tax_rate": 19}])
        erp.proxy = Proxy(port + 1, port, 0)
        yield erp
        erp.proxy.stop()
    finally:
        erp.stop()


@contextmanager
def open_site(folder, erp):
    billing = Billing()
    with Server(billing.handle) as stripe, Server(None) as crm:
        env = erp.environment(erp.proxy.url) | ENV | {"STRIPE_URL": stripe.url, "SALESFORCE_URL": crm.url}
        site = Site(folder, "subscription", "stripe,tryton,salesforce", env, [erp.proxy])
        site.erp, site.billing, site.crm, crm.handle = erp, billing, {}, site.handle_crm
        erp.configure(site.integration.folder)
        site.integration.edit("tables/tryton.csv", "gift_card_account,,", f"gift_card_account,{BALANCE_ACCOUNT},")
        overlay(site.integration.folder, "connectors", "tryton", limits={"concurrency": 1, "rate": "1000/s"})
        overlay(site.integration.folder, "connectors", "stripe_billing", allow_private=True)
        overlay(site.integration.folder, "sources", "billing_changes", poll={"every": "1h"})
        site.set_key("since", day("01-01"))
        site.set_key("tie_out", {"at": "never"})
        yield site


@pytest.fixture(scope="module")
def site(erp, tmp_path_factory):
    with open_site(tmp_path_factory.mktemp("site"), erp) as site:
        site.integration.check("tryton")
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


def test_a_refund_of_unused_time_ends_the_revenue_and_a_credit_of_a_bare_amount_counts_at_once(site):
    billing = site.billing
    invoice = billing.issue(billing.add_customer("Gone"), day("10-01"), (36500, day("10-01"), day("10-01", 1)))
    billing.collect(invoice, day("10-01"))
    billing.credit(invoice, day("12-01"), 30400, "refund")
    billing.credit(invoice, day("12-02"), 1000, "refund")
    billing.list("credit_note_line_item")[-1]["invoice_line_item"] = None
    site.book()
    assert site.read_revenue("Gone") == {"10": "31.00", "11": "30.00", "12": "-10.00"}


def test_the_tie_out_finds_what_was_billed_and_not_booked(site):
    """The fake has no balance, so the money that it has collected differs too."""

    def tie_out():
        try:
            return site.integration.run_program(
                "tie-out", "--month", f"{YEAR}-11", "--config-dir", site.integration.folder, "--to", site.folder
            )
        except Refused as refusal:
            return str(refusal)

    site.node.stop()
    missed = site.billing.issue(site.billing.add_customer("Missed"), day("11-05"), (1000, day("11-05"), day("11-06")))
    report = tie_out()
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
