"""A node books the changes of orders in a real Tryton and a real Odoo. The clerk's own view of the books is the judge.

scripts/systems tests/systems/real/plan_test.py
"""

import datetime
import itertools
import os
import sys
import time
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path

import pytest

from tests.systems.company import overlay, set_key

from . import odoo, tryton
from .common import find_ports
from .proxy import Proxy

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
from kit import PROGRAM, Integration, Node, Refused, money  # noqa: E402, F401

HOME = Path(os.environ.get("SYSTEMS_DIR", Path(__file__).parents[3] / "target/systems"))
TODAY = datetime.datetime.now(datetime.UTC).date()
LAST_MONTH = TODAY.replace(day=1) - datetime.timedelta(days=1)
# The net price and the tax rate of each product.
PRODUCTS = {"MUG": (Decimal(10), 19), "LAMP": (Decimal(50), 19), "BOOK": (Decimal(20), 7)}
NUMBERS = itertools.count(1001)


class Sale:
    """An order as its shop reports it."""

    def __init__(self, site, day=TODAY, country="DE", tax_id=None, rate=None, **quantities):
        self.site, self.number, self.day, self.rate = site, str(next(NUMBERS)), str(day), rate
        self.entity, self.revision = f"order/shop-{self.number}", 0
        self.customer = {"name": f"Buyer {self.number}", "email": f"b{self.number}@example.test", "tax_id": tax_id}
        self.customer["address"] = {"street": "Weg 1", "city": "Town", "postal_code": "10115", "country": country}
        self.facts = {"shipped": False, "payments": [], "refunds": [], "withdrawn": []}
        self.edit(**quantities)

    def write_line(self, sku, quantity):
        price, rate = PRODUCTS[sku][0], PRODUCTS[sku][1] if self.rate is None else self.rate
        amounts = {"unit_price": money(price), "net": money(price * quantity), "tax": money(price * quantity * rate / 100)}
        return {"sku": sku, "description": sku.title(), "quantity": quantity, "tax_rate": rate} | amounts

    def edit(self, **quantities):
        lines = [self.write_line(sku, quantity) for sku, quantity in quantities.items()]
        net, tax = (sum(line[name]["amount"] for line in lines) for name in ("net", "tax"))
        self.order = {"number": self.number, "date": self.day, "customer": self.customer, "lines": lines}
        self.order |= {"tax": money(tax), "total": money(net + tax)}
        return self

    def pay(self, amount=None, **more):
        paid = {"id": f"card-{self.number}-{len(self.facts['payments'])}", "date": self.day}
        self.facts["payments"].append(paid | {"amount": money(amount) if amount else self.order["total"]} | more)
        return self

    def ship(self, day=None):
        self.facts |= {"shipped": True, "shipped_on": {"date": str(day or self.day)}}
        return self

    def ship_part(self, day, **quantities):
        goods = [{"sku": sku, "quantity": quantity} for sku, quantity in quantities.items()]
        self.facts.setdefault("shipments", []).append({"date": str(day), "goods": goods})
        return self

    def refund(self, sku, quantity, fate):
        line, goods = self.write_line(sku, quantity), {"sku": sku, "quantity": quantity}
        self.facts["withdrawn"].append(goods | {"fate": fate, "date": str(TODAY)})
        parts = [{name: line[name] for name in ("tax_rate", "net", "tax")}]
        return self.pay_back(line["net"]["amount"] + line["tax"]["amount"], parts=parts, goods=[goods | {"net": line["net"]}])

    def pay_back(self, amount, **more):
        refund = {"id": f"re-{self.number}-{len(self.facts['refunds'])}", "date": str(TODAY), "amount": money(amount)}
        self.facts["refunds"].append(refund | more)
        return self

    def report(self, *states):
        """Sends it, and returns its record once the node is idle."""
        self.revision += 1
        data = {"order": self.order, "changed_at": f"{TODAY}T00:00:{self.revision:02}Z"} | self.facts
        self.site.node.send(self.entity, "order.reported", data)
        self.site.wait_until_idle()
        record = self.site.node.read_entity(self.entity)
        assert record["status"] in states, self.site.list_questions()
        return record


class Site:
    def __init__(self, erp, integration):
        self.erp, self.integration, self.node = erp, integration, Node(integration)
        self.is_odoo = erp.system == "odoo"

    def wait_until_idle(self):
        def is_idle():
            before = self.node.request("GET", "/v1/records?limit=10").body["items"]
            time.sleep(0.4)
            calls = sum(
                max(one["waiting"] or 0, one["in_flight"]) for one in self.node.request("GET", "/v1/connectors").body["items"]
            )
            return not calls and self.node.request("GET", "/v1/records?limit=10").body["items"] == before

        self.node.wait_until(is_idle, "the node to be idle", 600)

    def list_questions(self):
        return [
            one["summary"]
            for one in self.node.list_exceptions()
            if one["entity"].split("/")[0] in ("order", "invoice", "payment")
        ]

    def decide(self, sale, *words):
        [question] = (one for one in self.node.list_exceptions() if one["entity"] == getattr(sale, "entity", sale))
        self.node.run_program("exceptions", "decide", question["id"], *words, "--reason", "Checked")
        self.wait_until_idle()

    def read_sums(self):
        books = self.erp.read_books()
        sums = {name: Decimal(books[name]["EUR"]) for name in ("revenue", "tax", "receivables", "clearing")}
        return sums | books["stock"] | {"invoices": len(books["invoices"]), "drafts": books["drafts"]}

    @contextmanager
    def expect_changes(self, **changes):
        """The books change by just these amounts, and no question is left."""
        before = self.read_sums()
        yield
        assert self.list_questions() == []
        found = {name: total - before[name] for name, total in self.read_sums().items() if total != before[name]}
        assert found == {name: Decimal(change) for name, change in changes.items()}

    def search(self, model, domain, *fields):
        if self.is_odoo:
            return self.erp.search(model, domain, *fields)
        return self.erp.call(model, "search_read", domain, 0, None, [["id", "ASC"]], list(fields))

    def list_days(self, sale):
        """Returns the days of the invoices, of the payments, and of the stock moves to the customer."""
        reference = f"shop-{sale.number}"
        if self.is_odoo:
            rows = self.search("account.move", [["invoice_origin", "=", reference]], "date")
            rows += self.search("account.payment", [["payment_reference", "like", f"card-{sale.number}"]], "date")
            rows += self.search("stock.move", [["sale_line_id.order_id.origin", "=", reference], ["state", "=", "done"]], "date")
            return [row["date"][:10] for row in rows]
        days = [row["move."]["date"] for row in self.search("account.invoice", [["reference", "=", reference]], "move.date")]
        days += [row["date"] for row in self.search("account.move", [["description", "like", f"card-{sale.number}%"]], "date")]
        moves = self.search("stock.move", [["sale.reference", "=", reference], ["state", "=", "done"]], "effective_date")
        return days + [row["effective_date"] for row in moves]

    def restore(self, backup):
        self.node.stop()
        self.integration.run_program("store", "restore", backup, "--set", f"node.data_dir={self.node.data}")
        self.node.start()


@pytest.fixture(scope="module", params=[tryton, odoo], ids=["tryton", "odoo"])
def site(request, tmp_path_factory):
    work, port = tmp_path_factory.mktemp("plan"), find_ports(2)
    erp = request.param.Erp(HOME / request.param.Erp.system, work)
    erp.install()
    try:
        erp.start(port)
        erp.add_products([{"sku": sku, "name": sku, "stock": 1000, "tax_rate": rate} for sku, (_, rate) in PRODUCTS.items()])
        proxy = Proxy(port + 1, port, 0)
        integration = Integration(work / "integration", erp.system, env=erp.environment(proxy.url))
        erp.configure(integration.folder)
        overlay(integration.folder, "connectors", erp.system, limits={"rate": "1000/s", "concurrency": 1})
        set_key(integration.folder, "tie_out", {"at": "never"})
        overlay(integration.folder, "sources", "erp", poll={"every": "1h"})
        settings = {"cash_discount": 2, "tolerance": ["0.05 EUR"], "own_shops": ["shop"]}
        set_key(integration.folder, "uses", {"order-to-cash": {"settings": settings}})
        site = Site(erp, integration)
        site.proxy = proxy
        with site.node:
            yield site
        proxy.stop()
    finally:
        erp.stop()


def test_a_sale_that_is_read_a_month_late_has_its_own_days(site):
    with site.expect_changes(revenue=20, tax="3.80", clearing="23.80", MUG=-2, invoices=1):
        sale = Sale(site, LAST_MONTH, MUG=2).pay().ship()
        sale.report("paid")
    assert site.list_days(sale) == [str(LAST_MONTH)] * 3


def test_goods_that_are_added_after_the_payment_get_an_invoice_that_stays_open(site):
    sale = Sale(site, MUG=2)
    with site.expect_changes(revenue=70, tax="13.30", clearing="23.80", receivables="59.50", MUG=-2, LAMP=-1, invoices=2):
        sale.pay(assumed=True).report("awaiting_shipment")
        sale.edit(MUG=2, LAMP=1).facts["payments"][0]["amount"] = sale.order["total"]
        sale.ship().report("awaiting_payment")
    with site.expect_changes(clearing="59.50", receivables="-59.50"):
        sale.pay("59.50").report("paid")
    with site.expect_changes(revenue=-50, tax="-9.50", clearing="-59.50", LAMP=1):
        sale.refund("LAMP", 1, "returned").report("paid")


def test_an_exchange_for_something_cheaper_is_refunded_by_its_difference(site):
    sale = Sale(site, LAMP=1, MUG=1)
    with site.expect_changes(revenue=30, tax="3.30", clearing="33.30", MUG=-1, BOOK=-1, invoices=2):
        sale.pay().report("awaiting_shipment")
        sale.edit(MUG=1, BOOK=1).pay_back("38.10").ship().report("paid")


def test_goods_that_are_refunded_stay_in_stock_or_return_to_it(site):
    sale = Sale(site, MUG=5, BOOK=2)
    with site.expect_changes(revenue=50, tax="7.10", clearing="57.10", MUG=-3, BOOK=-1, invoices=1):
        sale.pay().report("awaiting_shipment")
        sale.refund("MUG", 1, "unsent").report("awaiting_shipment")
        sale.ship().refund("MUG", 1, "returned").report("paid")
        sale.refund("BOOK", 1, "unknown").report("asking")
        site.decide(sale, "The goods are back")
    if site.is_odoo:
        [order] = site.search("sale.order", [["origin", "=", f"shop-{sale.number}"]], "id")
        lines = site.search("sale.order.line", [["order_id", "=", order["id"]]], "qty_invoiced", "qty_delivered")
        assert [(line["qty_invoiced"], line["qty_delivered"]) for line in lines] == [(3, 3), (1, 1)]
    else:
        notes = site.search(
            "account.invoice.line", [["invoice.party.name", "=", sale.customer["name"]], ["quantity", "<", 0]], "product.code"
        )
        assert [line["product."]["code"] for line in notes] == ["MUG", "MUG", "BOOK"]


@pytest.mark.parametrize("site", [odoo], ids=["odoo"], indirect=True)
def test_goods_that_are_taken_off_an_older_order_neither_leave_nor_come_back(site):
    sale = Sale(site, LAST_MONTH, MUG=3).pay()
    sale.report("awaiting_shipment")
    sale.refund("MUG", 1, "unsent").ship(TODAY).report("paid")
    domain = [["sale_line_id.order_id.origin", "=", f"shop-{sale.number}"], ["state", "!=", "cancel"]]
    moves = site.search("stock.move", domain, "picking_code", "state", "product_qty")
    assert [(move["picking_code"], move["state"], move["product_qty"]) for move in moves] == [("outgoing", "done", 2)]


def test_after_a_restore_nothing_is_booked_twice(site, tmp_path):
    site.node.run_program("store", "backup", tmp_path / "backup")
    sale = Sale(site, MUG=3)
    with site.expect_changes(revenue=10, tax="1.90", clearing="11.90", MUG=-1, invoices=1):
        sale.report("awaiting_shipment")
        sale.customer["address"]["street"] = "Neuer Weg 2"
        sale.pay().ship().refund("MUG", 1, "returned").report("paid")
        site.restore(tmp_path / "backup")
        sale.refund("MUG", 1, "returned").report("paid")
    site.node.run_program("store", "confirm-restore", "--reason", "The shop has reported all again")


def test_after_a_restore_a_credit_note_that_was_set_off_is_not_paid_out(site, tmp_path):
    sale = Sale(site, MUG=3).ship()
    invoice = sale.report("awaiting_payment")["fields"]["invoice"]
    site.node.run_program("store", "backup", tmp_path / "backup")
    with site.expect_changes(revenue=-10, tax="-1.90", receivables="-35.70"):
        sale.edit(MUG=2).report("asking")
        site.erp.pay(invoice, "23.80")
        site.restore(tmp_path / "backup")
        sale.report("asking")
        site.decide(sale, "They do not come back")
    site.node.run_program("store", "confirm-restore", "--reason", "The shop has reported all again")


def test_an_order_that_is_taxed_anew_for_another_country_is_left_to_a_person(site):
    sale = Sale(site, MUG=1).pay()
    sale.report("awaiting_shipment")
    sale.customer["address"]["country"], sale.rate = "AT", 20
    with site.expect_changes():
        sale.edit(MUG=1).report("asking")
        assert "is invoiced for DE, and now goes to AT" in site.list_questions()[0]
        site.decide(sale, "It is booked by hand")


def test_an_invoice_from_before_the_go_live_is_taken_over_and_its_refund_is_booked(site):
    sale = Sale(site, LAST_MONTH, MUG=2).pay().ship()
    call = lambda operation, **data: site.integration.call(site.erp.system, operation, data)  # noqa: E731
    customer = call("ensure_customer", reference="by-hand", customer=sale.customer, currency="EUR")["id"]
    by_hand = {"customer_id": customer, "date": sale.day}
    invoice = call("issue_invoice", reference=sale.number, order=sale.order, **by_hand)
    call("book_payment", reference="by-hand", account="clearing", amount=sale.order["total"], invoice_id=invoice["id"], **by_hand)
    sale.facts["since"] = f"{TODAY.replace(day=1)}T00:00:00Z"
    with site.expect_changes(revenue=-10, tax="-1.90", clearing="-11.90"):
        sale.report("skipped")
        sale.refund("MUG", 1, "kept").report("paid")


def test_foreign_tax_waits_once_for_its_row(site):
    sales = [Sale(site, country="CY", MUG=1).pay() for _ in range(2)]
    for sale in sales:
        sale.report("refused")
    [group] = site.node.request("GET", "/v1/inbox?owner=order-management").body["groups"]
    assert group["count"] == 2 and 'no row for 19 % in the country "CY"' in group["cause"], group
    for sale in sales:
        site.decide(sale, "It is booked by hand")


def test_a_locked_period_is_said_and_a_person_chooses_a_later_day(site):
    earlier = LAST_MONTH.replace(day=1) - datetime.timedelta(days=1)
    if site.is_odoo:
        site.erp.call(
            "res.company", "write", [site.search("res.company", [], "id")[0]["id"]], {"fiscalyear_lock_date": str(earlier)}
        )
    else:
        periods = site.search("account.period", [["end_date", "<=", str(earlier)]], "id")
        site.erp.call("account.period", "close", [period["id"] for period in periods])
    sale = Sale(site, earlier, MUG=1).pay()
    with site.expect_changes(revenue=10, tax="1.90", clearing="11.90", invoices=1):
        sale.report("refused")
        assert str(earlier) in site.list_questions()[0]
        site.decide(sale, "Try again", "--set", f"not_before={LAST_MONTH}")
    assert site.list_days(sale) == [str(LAST_MONTH)] * 2


@pytest.mark.parametrize("site", [odoo], ids=["odoo"], indirect=True)
def test_reverse_charge_and_exports_have_their_own_tax_and_account(site):
    for place, wanted in [
        ({"country": "NL", "tax_id": "NL123456782B01"}, ("0% EU D", "8125")),
        ({"country": "CH"}, ("0% EX", "8120")),
    ]:
        sale = Sale(site, rate=0, MUG=1, **place).pay()
        sale.report("awaiting_shipment")
        domain = [["move_id.invoice_origin", "=", f"shop-{sale.number}"], ["display_type", "=", "product"]]
        [line] = site.search("account.move.line", domain, "tax_ids", "account_id")
        [tax] = site.search("account.tax", [["id", "in", line["tax_ids"]]], "name")
        [account] = site.search("account.account", [["id", "=", line["account_id"][0]]], "code")
        assert (tax["name"], account["code"]) == wanted


@pytest.mark.parametrize("site", [odoo], ids=["odoo"], indirect=True)
def test_a_gift_card_is_a_liability_until_it_is_spent(site):
    account = site.erp.call(
        "account.account", "create", {"code": "1796X", "name": "Gift cards", "account_type": "liability_current"}
    )
    journal = site.erp.call("account.journal", "create", {"code": "GIFT", "name": "Gift cards", "type": "bank"})
    methods = site.erp.call("account.payment.method.line", "search", [["journal_id", "=", journal]])
    site.erp.call("account.payment.method.line", "write", methods, {"payment_account_id": account})
    site.integration.edit("tables/odoo.csv", "gift_card_account,", "gift_card_account,1796X")
    site.integration.edit("tables/odoo.csv", "gift_card_journal,", "gift_card_journal,GIFT")
    site.node.stop()
    site.node.start()
    sold, spent = Sale(site, rate=0, LAMP=1), Sale(site, LAMP=2)
    sold.order["lines"][0] |= {"sku": None, "liability": "gift_card"}
    with site.expect_changes(revenue=100, tax=19, clearing=119, invoices=2):
        sold.pay().report("awaiting_shipment")
        spent.pay("50.00", gift_card=True).pay("69.00").report("awaiting_shipment")
    assert [line["balance"] for line in site.search("account.move.line", [["account_id", "=", account]], "balance")] == [-50, 50]


def list_invoices(site, sale):
    """Returns the day and the total of each invoice."""
    like = f"shop-{sale.number}%"
    if site.is_odoo:
        rows = site.search("account.move", [["invoice_origin", "=like", like]], "date", "amount_total")
        return sorted((row["date"], f"{row['amount_total']:.2f}") for row in rows)
    rows = site.search("account.invoice", [["reference", "like", like]], "move.date", "total_amount")
    return [(row["move."]["date"], str(row["total_amount"])) for row in rows]


def receive(site, payer, amount, text, day=TODAY):
    """Imports a line of the bank statement, and returns its record."""
    line, path = f"L{next(NUMBERS)}", site.integration.folder.parent / "statement.csv"
    path.write_text(f"id,date,amount,currency,name,text\n{line},{day},{amount},EUR,{payer},{text}\n")
    site.node.run_program("batch", path, "--source", "bank")
    site.wait_until_idle()
    return f"payment/{line}"


def locate_invoice(number):
    return f"invoice/{number.replace('/', '-')}"


def read_invoice(site, number):
    return site.node.read_entity(locate_invoice(number))


def restart(site):
    site.node.stop()
    site.node.start()


def test_each_shipment_of_an_unpaid_order_has_its_own_invoice_also_after_a_restore(site, tmp_path):
    sale = Sale(site, LAST_MONTH, MUG=5, BOOK=1)
    sale.report("awaiting_shipment")
    site.node.run_program("store", "backup", tmp_path / "backup")
    with site.expect_changes(revenue=20, tax="3.80", receivables="23.80", MUG=-2, invoices=1):
        sale.ship_part(LAST_MONTH, MUG=2).report("awaiting_payment")
    site.restore(tmp_path / "backup")
    with site.expect_changes(revenue=40, tax="5.20", receivables="45.20", MUG=-2, BOOK=-1, invoices=1):
        sale.edit(MUG=4, BOOK=1).ship_part(TODAY, MUG=2, BOOK=1).ship(TODAY).report("awaiting_payment")
    site.node.run_program("store", "confirm-restore", "--reason", "The shop has reported all again")
    assert list_invoices(site, sale) == [(str(LAST_MONTH), "23.80"), (str(TODAY), "45.20")]


def test_a_paid_order_leaves_the_stock_shipment_by_shipment_and_its_rest_is_refunded(site):
    sale = Sale(site, LAST_MONTH, MUG=5, BOOK=1).pay()
    with site.expect_changes(revenue=70, tax="10.90", clearing="80.90", MUG=-2, invoices=1):
        sale.ship_part(LAST_MONTH, MUG=2).report("awaiting_shipment")
    assert site.list_days(sale)[-1] == str(LAST_MONTH)
    with site.expect_changes(revenue=-10, tax="-1.90", clearing="-11.90", MUG=-2, BOOK=-1):
        sale.refund("MUG", 1, "unsent").report("awaiting_shipment")
        sale.ship_part(TODAY, MUG=2, BOOK=1).ship(TODAY).report("paid")


def test_an_order_that_is_cancelled_after_its_first_shipment_gets_that_back(site):
    sale = Sale(site, MUG=3).pay().ship_part(TODAY, MUG=1)
    with site.expect_changes(invoices=1):
        sale.report("awaiting_shipment")
        sale.pay_back("35.70").facts |= {"cancelled": True, "incomplete": True}
        sale.report("asking")
        site.decide(sale, "The goods are back")


def test_a_backorder_without_stock_is_not_forced(site):
    sale = Sale(site, LAST_MONTH, LAMP=2000).pay().ship_part(LAST_MONTH, LAMP=1)
    sale.report("awaiting_shipment")
    with site.expect_changes():
        sale.ship_part(TODAY, LAMP=1999).ship(TODAY).report("refused")
        assert "too few" in site.list_questions()[0]
        site.decide(sale, "It is booked by hand")


def test_a_transfer_may_name_its_order_before_or_after_the_invoice(site):
    prepaid, delivered = Sale(site, MUG=1), Sale(site, MUG=2).ship()
    delivered.facts["collect"] = False
    with site.expect_changes(revenue=30, tax="5.70", MUG=-3, invoices=2):
        prepaid.report("awaiting_shipment")
        delivered.report("awaiting_payment")
        receive(site, prepaid.customer["name"], "11.90", f"Bestellung {prepaid.number}")
        receive(site, "Parcel service", "23.80", f"Cash on delivery for order {delivered.number}")
        prepaid.ship().report("paid")
    assert site.node.read_entity(delivered.entity)["status"] == "paid"
    stray = receive(site, "Somebody else", "5.00", f"Order 7 and {prepaid.number}")
    assert "fit no invoice" in site.list_questions()[0]
    site.decide(stray, "It is booked by hand")
    assert "order/shop-7" not in site.node.run_program("entity", "list", "order")


def test_a_transfer_that_names_orders_is_divided_among_their_invoices(site):
    def ship_in_parts(sale):
        sale.ship_part(TODAY, MUG=1).report("awaiting_payment")
        return sale

    parcels, twice, early = [Sale(site, MUG=1).ship(), Sale(site, MUG=2).ship()], Sale(site, MUG=1, LAMP=1), Sale(site, MUG=3)
    with site.expect_changes(revenue="118.80", tax="22.57", MUG=-5, LAMP=-1, invoices=6):
        for sale in parcels:
            sale.facts["collect"] = False
            sale.report("awaiting_payment")
        receive(site, "Parcel service", "35.70", f"Order {parcels[0].number} order {parcels[1].number}")
        ship_in_parts(twice).ship_part(TODAY, LAMP=1).ship().report("awaiting_payment")
        receive(site, twice.customer["name"], "69.97", f"Order {twice.number} less discount")
        receive(site, early.customer["name"], "35.70", f"Order {ship_in_parts(early).number}")


def test_a_payment_on_the_day_of_the_go_live_counts_by_its_time(site):
    sale = Sale(site, MUG=2).pay(at=f"{TODAY}T00:00:01Z")
    call = lambda operation, **data: site.integration.call(site.erp.system, operation, data)  # noqa: E731
    customer = call("ensure_customer", reference=sale.number, customer=sale.customer, currency="EUR")["id"]
    by_hand = {"reference": sale.number, "customer_id": customer, "date": sale.day}
    call("issue_invoice", order=sale.order, **by_hand)
    call("book_payment", account="clearing", amount=sale.order["total"], **by_hand)
    sale.facts["since"] = f"{TODAY}T00:00:02Z"
    with site.expect_changes(revenue=-10, tax="-1.90", clearing="-11.90"):
        sale.report("skipped")
        sale.refund("MUG", 1, "kept").report("awaiting_payment")


@pytest.mark.parametrize("site", [tryton], ids=["tryton"], indirect=True)
def test_credits_and_set_offs_keep_goods_and_shipping_on_their_accounts(site):
    def sum_accounts(sale):
        lines = site.search("account.invoice.line", [["invoice.party.name", "=", sale.customer["name"]]], "account", "amount")
        return sorted(
            sum(Decimal(one["amount"]) for one in lines if one["account"] == key) for key in {one["account"] for one in lines}
        )

    cancelled, exchanged = Sale(site, LAMP=1).ship(), Sale(site, MUG=1).pay()
    cancelled.order["lines"].append(cancelled.write_line("MUG", 1) | {"sku": None, "shipping": True})
    cancelled.order |= {"tax": money("11.40"), "total": money("71.40")}
    cancelled.report("awaiting_payment")
    cancelled.facts["cancelled"] = True
    cancelled.report("asking")
    site.decide(cancelled, "The goods are back")
    exchanged.report("awaiting_shipment")
    exchanged.edit(LAMP=1).report("awaiting_payment")
    assert (sum_accounts(cancelled), sum_accounts(exchanged)) == ([0, 0], [50])


def test_a_refund_of_shipping_comes_off_the_account_for_shipping(site):
    if site.is_odoo:
        [product] = site.search("product.product", [["default_code", "=", "SHIPPING"]], "id")
        account = site.erp.call("account.account", "create", {"code": "8409X", "name": "Shipping", "account_type": "income"})
        site.erp.call("product.product", "write", [product["id"]], {"property_account_income_id": account})
    sale = Sale(site, LAMP=2)
    sale.order["lines"].append(sale.write_line("MUG", 1) | {"sku": None, "shipping": True})
    sale.order |= {"tax": money("20.90"), "total": money("130.90")}
    sale.pay().ship().report("paid")
    shipping = {"tax_rate": 19, "net": money(4), "tax": money("0.76"), "shipping": True}
    sale.pay_back("4.76", parts=[shipping]).report("paid")
    refund = sale.refund("LAMP", 1, "returned").facts["refunds"][-1]
    refund |= {"amount": money("64.26"), "parts": [*refund["parts"], shipping]}
    sale.report("paid")
    if site.is_odoo:
        domain = [["partner_id.name", "=", sale.customer["name"]], ["account_id.account_type", "=", "income"]]
        lines = [
            (row["account_id"][0], -row["balance"]) for row in site.search("account.move.line", domain, "account_id", "balance")
        ]
    else:
        rows = site.search("account.invoice.line", [["invoice.party.name", "=", sale.customer["name"]]], "account", "amount")
        lines = [(row["account"], Decimal(row["amount"])) for row in rows]
    assert sorted(sum(amount for own, amount in lines if own == account) for account in dict(lines)) == [2, 50]
    assert site.list_questions() == []


def test_a_discount_and_a_small_difference_are_credited_and_another_deduction_is_asked_about(site):
    sales = [Sale(site, day, LAMP=2).ship() for day in (TODAY, LAST_MONTH.replace(day=1), TODAY)]
    numbers = [sale.report("awaiting_payment")["fields"]["invoice"] for sale in sales]
    with site.expect_changes(revenue=-2, tax="-0.38", receivables=-119):
        receive(site, sales[0].customer["name"], "116.62", f"{numbers[0]} less 2 %")
    with site.expect_changes(revenue="-0.03", tax="-0.01", receivables=-119):
        receive(site, sales[1].customer["name"], "118.96", numbers[1])
    with site.expect_changes(revenue=-4, tax="-0.76", receivables=-119):
        receive(site, sales[2].customer["name"], "114.24", numbers[2])
        assert "4.76 EUR" in site.list_questions()[0]
        site.decide(locate_invoice(numbers[2]), "Write it off")
    assert [read_invoice(site, number)["fields"]["status"] for number in numbers] == ["paid", "paid", "written off"]


@pytest.mark.parametrize("site", [odoo], ids=["odoo"], indirect=True)
def test_odoos_own_terms_decide_about_a_discount(site):
    terms = {"name": "3/7 net 30", "early_discount": True, "discount_percentage": 3, "discount_days": 7}
    terms = site.erp.call("account.payment.term", "create", terms | {"early_pay_discount_computation": "included"})
    sale = Sale(site, LAMP=2)
    customer = {"name": sale.customer["name"], "email": sale.customer["email"], "property_payment_term_id": terms}
    site.erp.call("res.partner", "create", customer)
    number = sale.ship().report("awaiting_payment")["fields"]["invoice"]
    with site.expect_changes(revenue=-3, tax="-0.57", receivables=-119):
        receive(site, sale.customer["name"], "115.43", number)


def test_a_debt_that_a_clerk_writes_off_is_not_paid_and_cannot_be_paid_out(site):
    sales = [Sale(site, MUG=1).ship() for _ in range(2)]
    lost, paid = (sale.report("awaiting_payment")["fields"]["invoice"] for sale in sales)
    site.erp.sabotage([{"kind": "write_off", "invoice": lost, "order": sales[0].number, "amount": "0"}])
    site.erp.pay(paid, "11.90")
    for number in (lost, paid):
        site.node.send(locate_invoice(number), "invoice.changed", {"id": read_invoice(site, number)["fields"]["id"]})
    site.wait_until_idle()
    assert [read_invoice(site, number)["fields"]["status"] for number in (lost, paid)] == ["written off", "paid"]
    assert [site.node.read_entity(sale.entity)["status"] for sale in sales] == ["reversed", "paid"]


def test_a_paid_and_shipped_order_of_a_known_customer_keeps_to_its_requests(site):
    first, second = Sale(site, MUG=1).pay().ship(), Sale(site, MUG=2)
    second.customer |= first.customer
    first.order["ship_to"] = second.order["ship_to"] = first.customer["address"]
    first.report("paid")
    before = site.proxy.requests
    second.pay().ship().report("paid")
    assert site.proxy.requests - before == (15 if site.is_odoo else 23)
    fields = site.node.read_entity(second.entity)["fields"]
    entities = [second.entity, locate_invoice(fields["invoice"]), f"payment/card-{second.number}-0"]
    assert sum(site.node.read_entity(entity)["seq"] for entity in entities) == 10


def test_a_provider_has_its_own_clearing_account_which_its_payout_clears(site):
    if site.is_odoo:
        journal = site.erp.call("account.journal", "create", {"code": "PP", "name": "PayPal", "type": "bank"})
        account = site.erp.find_journal("PP")["default_account_id"][0]
        methods = site.erp.call("account.payment.method.line", "search", [["journal_id", "=", journal]])
        site.erp.call("account.payment.method.line", "write", methods, {"payment_account_id": account})
        site.integration.edit("tables/odoo.csv", "fees_account,", "clearing_journal_paypal,PP,\nfees_account,")
    else:
        [shared] = site.search("account.account", [["code", "=", "1.1.3"]], "id")
        [account] = site.erp.call("account.account", "copy", [shared["id"]], {"code": "1.1.9"})
        site.integration.edit("tables/tryton.csv", "fees_account,", "clearing_account_paypal,1.1.9,\nfees_account,")
    restart(site)

    def list_amounts():
        lines = site.search("account.move.line", [["account_id" if site.is_odoo else "account", "=", account]], "debit", "credit")
        return [Decimal(str(line["debit"])) - Decimal(str(line["credit"])) for line in lines]

    sale = Sale(site, MUG=3).pay(provider="paypal").ship()
    sale.refund("MUG", 1, "kept").report("paid")
    assert list_amounts() == [Decimal("35.70"), Decimal("-11.90")]
    payout = receive(site, "PayPal Europe", "23.00", "Withdrawal")
    site.decide(payout, "It is a payout", "--data", "fees=0.80", "--data", "provider=PayPal")
    assert (sum(list_amounts()), site.list_questions()) == (0, [])
