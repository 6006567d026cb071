"""The connector against a real Odoo, in the cases that a shop's orders do not reach.

scripts/systems tests/systems/real/odoo_test.py
"""

import datetime
import itertools
import os
import sys
import time
import urllib.request
import xmlrpc.client
from collections import defaultdict
from decimal import Decimal
from pathlib import Path

import pytest

from tests.kit.node import OPENER
from tests.systems.company import overlay, set_key

from .common import find_ports, make_debtor_key
from .first_contact import compare_description, plan_orders
from .odoo import Erp, Erp16
from .proxy import OWN_HEADERS
from .staff import OdooStaff

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
from kit import Answer, Integration, Node, Refused, Server, money  # noqa: E402

HOME = Path(os.environ.get("SYSTEMS_DIR", Path(__file__).parents[3] / "target/systems")) / "odoo"
TODAY = datetime.datetime.now(datetime.UTC).date().isoformat()
YESTERDAY = str(datetime.date.fromisoformat(TODAY) - datetime.timedelta(1))
NUMBERS = itertools.count(1)


class Books:
    """The connector's operations, beside the clerk's view of the same Odoo."""

    def __init__(self, erp, integration):
        self.erp, self.integration = erp, integration
        self.customer = self.ensure_customer(name="Anna Berger", email="anna@example.com")

    def call(self, operation, **data):
        return self.integration.call("odoo", operation, data)

    def call_twice(self, operation, **data):
        """Only the first answer has a hint of what is new."""
        first, second = self.call(operation, **data), self.call(operation, **data)
        for answer in (first, second):
            answer.pop("hint", None)
        assert second == first
        return first

    def ensure_customer(self, **party):
        reference = make_debtor_key()
        return self.call_twice("ensure_customer", reference=reference, customer=party, currency="EUR")["id"]

    def book(self, order):
        return self.call_twice("book_order", reference=order["number"], customer_id=self.customer, order=order)["id"]

    def invoice(self, order, **more):
        return self.call_twice(
            "issue_invoice", reference=order["number"], customer_id=self.customer, date=TODAY, order=order, **more
        )

    def post(self, operation, **data):
        return self.call_twice(operation, reference=make_reference(), customer_id=self.customer, date=TODAY, **data)

    def read_open(self, invoice):
        return self.call("read_invoice", id=invoice["id"])["open"]["amount"]

    def read_items(self, move):
        """Returns what a document has posted, by the code of the account."""
        sums = {}
        domain = [["move_id", "=", int(move)], ["parent_state", "=", "posted"]]
        for item in self.erp.search("account.move.line", domain, "account_id", "amount_currency"):
            code = self.erp.search("account.account", [["id", "=", item["account_id"][0]]], "code")[0]["code"]
            sums[code] = round(sums.get(code, 0) + item["amount_currency"], 2)
        return sums

    def count_stock(self, sku):
        return self.erp.search("product.product", [["default_code", "=", sku]], "qty_available")[0]["qty_available"]

    def read_figures(self, first="2020-01-01", **more):
        """Returns the lists of all pages."""
        figures, cursor = defaultdict(list), {}
        while True:
            page = self.call("read_figures", **{"from": first}, until=TODAY, zone="UTC", **cursor, **more)
            cursor = {"cursor": page.pop("next", None)}
            page.pop("turnover", None)
            for name, records in page.items():
                figures[name] += records
            if cursor["cursor"] is None:
                return figures


def make_reference():
    return f"T-{next(NUMBERS)}"


def make_order(*rows, currency="EUR", **more):
    """Each row is SKU, quantity and net amount, and then tax and rate unless Odoo is to compute them."""
    lines = []
    for sku, quantity, net, *tax in rows:
        price = {"amount": round(Decimal(net) / Decimal(quantity), 8), "currency": currency}
        line = {
            "sku": sku,
            "description": "A line",
            "quantity": Decimal(quantity),
            "unit_price": price,
            "net": money(net, currency),
        }
        lines.append(line | ({"tax": money(tax[0], currency), "tax_rate": tax[1]} if tax else {}))
    tax = sum(Decimal(row[3]) for row in rows if len(row) > 3)
    total = sum(Decimal(row[2]) for row in rows) + tax
    order = {"number": make_reference(), "date": TODAY, "customer": {"name": "Anna Berger"}, "lines": lines}
    return order | {"total": money(total, currency)} | ({"tax": money(tax, currency)} if len(rows[0]) > 3 else {}) | more


@pytest.fixture(scope="module", params=[Erp, Erp16], ids=["odoo", "odoo16"])
def books(request, tmp_path_factory):
    work = tmp_path_factory.mktemp("odoo")
    erp, port = request.param(HOME, work), find_ports(1)
    erp.install()
    try:
        erp.start(port)
        goods = [("MUG", 1000, 19), ("BOOK", 1000, 7), ("RARE", 1, 19), ("COURSE", None, 0)]
        erp.add_products([{"sku": sku, "name": sku.capitalize(), "stock": stock, "tax_rate": rate} for sku, stock, rate in goods])
        integration = Integration(work / "integration", f"vendure,{erp.system}", env=erp.environment(f"http://127.0.0.1:{port}"))
        erp.configure(integration.folder)
        yield Books(erp, integration)
    finally:
        erp.stop()


def test_the_roles_own_steps_leave_the_books_as_they_were_in_another_currency(books):
    before = books.erp.read_books()
    books.integration.verify("odoo", sku="MUG", currency="USD")
    after = books.erp.read_books()
    for name in ("receivables", "revenue", "tax", "bank", "stock", "drafts"):
        assert after[name] == before[name], name
    assert after["credit_notes"] == before["credit_notes"] + 2 and after["sales_orders"] == before["sales_orders"] + 2


def test_a_check_plans_a_shops_orders_and_writes_nothing(books: Books, tmp_path: Path) -> None:
    plan_orders(books.erp, "odoo", books.integration, tmp_path / "integration")


def test_a_check_compares_our_fields_with_the_models(books: Books, tmp_path: Path) -> None:
    compare_description(books.erp, "odoo", books.integration, tmp_path / "integration")


def test_checks_say_what_is_missing(books):
    books.integration.check("odoo")
    changes = [("tables/odoo.csv", old, "NONE") for old in ("BNK1", "CLR", "4970", "SHIPPING")]
    for path, old, new in [*changes, ("tables/odoo_taxes.csv", "19%", "NONE"), ("tables/odoo_taxes.csv", "DE,7,", "DE,8,")]:
        books.integration.edit(path, old, new)
        try:
            with pytest.raises(Refused, match="NONE|rate 8"):
                books.integration.check("odoo")
        finally:
            books.integration.edit(path, new, old)


@pytest.mark.parametrize("currency", ["EUR", "USD"])
@pytest.mark.parametrize("is_sold", [True, False])
def test_the_ledger_has_the_shops_net_and_tax_of_each_rate(books, currency, is_sold):
    mugs = [("MUG", 3, "100.00", "19.01", 19), ("MUG", 7, "0.80", "0.14", 19), (None, 1, "-10.03", "-1.89", 19)]
    others = [("BOOK", "2.5", "10.01", "0.71", 7), (None, 3, "-1.00", "-0.06", 7), ("COURSE", 1, "50.00", "0.00", 0)]
    order = make_order(*mugs, *others, currency=currency)
    sale = {"sales_order_id": books.book(order)} if is_sold else {}
    invoice = books.invoice(order, **sale)
    booked = {"8400": -90.77, "1776": -17.26, "8300": -9.01, "1771": -0.65, "8200": -50, "1410": 167.69}
    assert books.read_items(invoice["id"]) == booked
    assert invoice["total"] == invoice["open"] == order["total"]
    assert sorted((part["tax_rate"], float(part["tax"]["amount"])) for part in invoice["parts"]) == [
        (0, 0),
        (7, 0.65),
        (19, 17.26),
    ]
    if is_sold:
        [sold] = books.erp.search("sale.order", [["id", "=", int(sale["sales_order_id"])]], "invoice_ids", "invoice_status")
        assert (sold["invoice_ids"], sold["invoice_status"]) == ([int(invoice["id"])], "invoiced")
    whole = {"parts": invoice["parts"], "total": invoice["total"], "apply": invoice["total"]}
    note = books.post("credit_invoice", invoice_id=invoice["id"], reason="Returned", **whole)
    assert books.read_items(note["id"]) == {code: -amount for code, amount in booked.items()}
    assert books.read_open(invoice) == 0


def test_a_clerk_can_credit_an_invoice_whose_tax_is_rounded_otherwise(books):
    rows = [("MUG", 3, "100.00", "19.01", 19), ("BOOK", 2, "35.98", "2.53", 7), ("MUG", 1, "-10.00", "-1.90", 19)]
    invoice = books.invoice(make_order(*rows, currency="USD"))
    books.erp.credit(invoice["number"])
    found = books.call("read_invoice", id=invoice["id"])
    assert (found["credited"], found["open"]["amount"]) == (invoice["total"], 0)


@pytest.mark.parametrize("is_sold", [True, False])
def test_odoo_taxes_an_order_that_has_no_tax(books, is_sold):
    order = make_order(("MUG", 2, "100.00"), ("BOOK", 1, "10.00"))
    invoice = books.invoice(order, **({"sales_order_id": books.book(order)} if is_sold else {}))
    assert (invoice["total"], invoice["tax"]) == (money("129.70", "EUR"), money("19.70", "EUR"))


def test_what_odoo_would_book_differently_is_not_posted(books):
    posted = [["state", "=", "posted"]]
    before = books.erp.call("account.move", "search_count", posted)
    for order, reason in [
        (make_order(("MUG", 1, "100.00", "25.00", 19)), "not 125.00 EUR with 25.00 EUR tax.*more than rounding"),
        (make_order(("MUG", "0.125", "100.00", "19.00", 19)), "too few decimals"),
        (make_order(("MUG", 1, "100.00", "20.00", 20)), "no row for 20 % without a country"),
        (make_order(("NOTHING", 1, "100.00", "19.00", 19)), "internal reference NOTHING"),
        (make_order(("MUG", 1, "100.00", "19.00", 19), currency="CHF"), "CHF is not active"),
    ]:
        with pytest.raises(Refused, match=reason):
            books.invoice(order)
    assert books.erp.call("account.move", "search_count", posted) == before


def test_a_draft_whose_rates_differ_is_not_posted_although_its_total_is_right(books):
    order = make_order(("MUG", 1, "100.00", "20.00", 19), ("BOOK", 1, "100.00", "6.00", 7))
    with pytest.raises(Refused, match="as the tax of one rate"):
        books.invoice(order)
    assert [row["state"] for row in books.erp.search("account.move", [["invoice_origin", "=", order["number"]]], "state")] == [
        "draft"
    ]


def test_an_invoice_that_a_clerk_has_reset_or_cancelled_is_not_posted_again(books):
    order = make_order(("MUG", 1, "10.00", "1.90", 19))
    invoice = books.invoice(order)
    books.erp.call("account.move", "button_draft", [int(invoice["id"])])
    with pytest.raises(Refused, match="was reset to a draft"):
        books.invoice(order)
    books.erp.cancel(invoice["number"])
    with pytest.raises(Refused, match="was cancelled in Odoo"):
        books.invoice(order)
    with pytest.raises(Refused, match="is cancelled"):
        books.post("book_payment", invoice_id=invoice["id"], account="bank", amount=money("1.00"))


def test_a_payment_that_a_clerk_has_moved_to_another_invoice_stays_there(books):
    first, second = (books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19))) for _ in range(2))
    named = {"reference": make_reference(), "amount": money("11.90")}
    payment = named | {"customer_id": books.customer, "date": TODAY, "account": "bank", "invoice_id": first["id"]}
    booked = books.call("book_payment", **payment)["id"]
    domain = [
        "|",
        ["payment_id", "=", int(booked)],
        ["move_id", "=", int(second["id"])],
        ["account_type", "=", "asset_receivable"],
    ]
    items = books.erp.call("account.move.line", "search", domain)
    for method in ("remove_move_reconcile", "reconcile"):
        books.erp.call("account.move.line", method, items)
    with pytest.raises(Refused, match="is set against another document"):
        books.call("book_payment", **payment)
    assert [books.read_open(one) for one in (first, second)] == [Decimal("11.90"), 0]
    books.erp.pay(first["number"], "11.90")
    assert books.call("read_invoice", id=first["id"], **named).get("booked") is None


def test_the_invoice_of_a_contact_person_is_that_of_the_company(books):
    firm, order = books.ensure_customer(name="Holding", company=True), make_order(("MUG", 1, "10.00", "1.90", 19))
    person = books.erp.call("res.partner", "create", {"name": "Buyer", "parent_id": int(firm)})
    sale = {"reference": order["number"], "date": TODAY, "order": order}
    invoice = books.call("issue_invoice", customer_id=str(person), **sale)["id"]
    assert books.call("issue_invoice", customer_id=firm, **sale)["id"] == invoice
    named = {"reference": make_reference(), "amount": money("11.90")}
    books.call_twice("book_payment", customer_id=firm, date=TODAY, account="bank", invoice_id=invoice, **named)
    assert books.call("read_invoice", id=invoice, **named)["booked"] == money("11.90")


@pytest.mark.parametrize("operation", ["book_order", "issue_invoice"])
def test_a_contacts_fiscal_position_stops_only_the_taxes_that_it_replaces(books, operation):
    def post(*row):
        order = make_order(row)
        dated = {"date": TODAY} if operation == "issue_invoice" else {}
        return books.call(operation, reference=order["number"], customer_id=customer, order=order, **dated)

    def set_position(position):
        books.erp.call("res.partner", "write", [int(customer)], {"property_account_position_id": position})

    customer = books.ensure_customer(name=f"Embassy {make_reference()}")
    [full] = books.erp.search("account.tax", [["name", "=", "19%"], ["type_tax_use", "=", "sale"]], "id")
    exempt = {"name": f"Exempt {customer}", "amount": 0, "original_tax_ids": [full["id"]]}
    positions = [{"name": "Diplomats", "tax_ids": [[0, 0, exempt]]}, {"name": "Tax unit"}]
    diplomats, unit = books.erp.call("account.fiscal.position", "create", positions)
    set_position(diplomats)
    with pytest.raises(Refused, match="fiscal position .*Diplomats"):
        post("MUG", 1, "100.00", "19.00", 19)
    assert post("BOOK", 1, "100.00", "7.00", 7)["id"]
    set_position(unit)
    with pytest.raises(Refused, match="fiscal position .*Tax unit"):
        post("BOOK", 1, "100.00", "7.00", 7)
    assert post("MUG", 1, "100.00")["id"]


def test_a_fiscal_position_that_odoo_detects_stops_the_tax_that_it_replaces(books):
    def book(postal_code):
        order = make_order(("MUG", 1, "100.00", "19.00", 19), ship_to={"country": "DE", "postal_code": postal_code})
        return books.call("book_order", reference=order["number"], customer_id=customer, order=order)

    customer = books.ensure_customer(name="Islander", address={"country": "DE", "postal_code": "20457"})
    [full] = books.erp.search("account.tax", [["name", "=", "19%"], ["type_tax_use", "=", "sale"]], "id")
    [germany] = books.erp.search("res.country", [["code", "=", "DE"]], "id")
    exempt = {"name": f"Island {customer}", "amount": 0, "original_tax_ids": [full["id"]]}
    place = {"country_id": germany["id"], "zip_from": "27498", "zip_to": "27498", "auto_apply": True, "sequence": 0}
    position = books.erp.call("account.fiscal.position", "create", {"name": "Heligoland", "tax_ids": [[0, 0, exempt]]} | place)
    with pytest.raises(Refused, match="gets the fiscal position .*Heligoland"):
        book("27498")
    assert book("27499")["id"]
    # Odoo itself agrees.
    order = make_order(("MUG", 1, "100.00"), ship_to={"country": "DE", "postal_code": "27498"})
    booked = books.call("book_order", reference=order["number"], customer_id=customer, order=order)
    [sale] = books.erp.search("sale.order", [["id", "=", int(booked["id"])]], "fiscal_position_id", "amount_tax")
    assert (sale["fiscal_position_id"][0], sale["amount_tax"]) == (position, 0)


def test_the_rate_star_takes_the_tax_of_a_tax_engine(books):
    books.integration.edit("tables/odoo_taxes.csv", "DE,7,", "US,*,,19%,\nDE,7,")
    order = make_order(
        ("MUG", 1, "100.00", "8.88", Decimal("8.875")), ship_to={"country": "US", "region": "NY", "city": "Albany"}
    )
    items = books.read_items(books.invoice(order)["id"])
    books.integration.edit("tables/odoo_taxes.csv", "US,*,,19%,\n", "")
    assert items["1776"] == -8.88
    [address] = books.erp.search("res.partner", [["city", "=", "Albany"]], "type", "state_id")
    assert address["type"] == "delivery" and address["state_id"][1].startswith("New York")


def test_customers_are_found_before_they_are_created(books):
    def add(**values):
        return str(books.erp.call("res.partner", "create", {"name": "Somebody", **values}))

    archived = add(email="Old_One@example.com", active=False)
    assert books.ensure_customer(name="Other", email="old_one@EXAMPLE.com") == archived
    assert books.ensure_customer(name="Other", email="old%one@example.com") != archived
    active = add(email="old_one@example.com")
    assert books.ensure_customer(name="Other", email="old_one@example.com") == active
    company = add(vat="DE136695976", is_company=True)
    add(parent_id=int(company), email="buyer@example.com")
    assert books.ensure_customer(name="Other", tax_id="de 136 695 976", email="old_one@example.com") == company
    assert books.ensure_customer(name="Other", email="buyer@example.com") == company
    assert books.ensure_customer(name="No email") != books.ensure_customer(name="No email")
    add(email="old_one@example.com")
    with pytest.raises(Refused, match="several customers"):
        books.ensure_customer(name="Other", email="old_one@example.com")


def test_a_company_is_found_by_its_name_and_never_by_the_email_of_its_contact(books):
    known = str(books.erp.call("res.partner", "create", {"name": "100% Müller_GmbH \\ Co", "is_company": True}))
    assert books.ensure_customer(name="100% MÜLLER_GMBH \\ CO", company=True, email="anna@example.com") == known
    new = books.ensure_customer(name="100%", company=True, email="contact@example.com")
    assert new != known and books.erp.search("res.partner", [["id", "=", int(new)]], "is_company")[0]["is_company"]
    assert books.ensure_customer(name="Another Ltd", company=True, email="contact@example.com") != new


@pytest.mark.parametrize("currency", ["EUR", "USD"])
def test_payments_credit_notes_and_refunds_are_reconciled(books, currency):
    def credit(apply):
        part = {"tax_rate": 19, "net": money("10.00", currency), "tax": money("1.91", currency)}
        amounts = {"parts": [part], "total": money("11.91", currency), "apply": money(apply, currency)}
        return books.post("credit_invoice", invoice_id=invoice["id"], reason="Scratched", **amounts)

    invoice = books.invoice(make_order(("MUG", 1, "100.00", "19.00", 19), currency=currency))
    books.post("book_payment", invoice_id=invoice["id"], account="clearing", amount=money("19.00", currency))
    assert books.read_open(invoice) == 100
    for apply, left in [("0.00", "100.00"), ("5.00", "95.00"), ("11.91", "83.09")]:
        note = credit(apply)
        assert books.read_open(invoice) == Decimal(left)
        if owed := Decimal("11.91") - Decimal(apply):
            books.post("book_refund", credit_note_id=note["id"], account="bank", amount=money(owed, currency))
        assert books.erp.search("account.move", [["id", "=", int(note["id"])]], "amount_residual")[0]["amount_residual"] == 0
    assert books.call("read_invoice", id=invoice["id"])["credited"] == money("35.73", currency)
    assert [one["id"] for one in books.call("suggest_invoices", amount=money("83.09", currency))["invoices"]] == [invoice["id"]]
    books.post("book_payment", invoice_id=invoice["id"], account="bank", amount=money("83.09", currency))
    assert books.read_open(invoice) == 0
    domain = [["move_id", "=", int(invoice["id"])], ["display_type", "=", "payment_term"]]
    assert books.erp.search("account.move.line", domain, "reconciled")[0]["reconciled"]
    with pytest.raises(Refused, match="are open"):
        credit("1.00")


@pytest.mark.parametrize("currency", ["EUR", "USD"])
def test_money_without_an_invoice_and_payouts_reach_the_ledger(books, currency):
    before = books.erp.read_books()
    for amount in ("120.00", "-20.00"):
        books.post("book_payment", account="clearing", amount=money(amount, currency))
    amounts = {"amount": money("96.99", currency), "fees": money("3.01", currency)}
    payout = books.call_twice("book_payout", reference=make_reference(), date=TODAY, **amounts)
    after = books.erp.read_books()
    changes = [Decimal(after[name][currency]) - Decimal(before[name][currency]) for name in ("receivables", "clearing", "bank")]
    assert changes == [-100, 0, Decimal("96.99")]
    [fees] = books.erp.search(
        "account.move.line", [["move_id", "=", int(payout["id"])], ["account_id.code", "=", "4970"]], "balance"
    )
    assert fees["balance"] == {"EUR": 3.01, "USD": 2.41}[currency]


@pytest.mark.parametrize("route", ["ship_only", "pick_pack_ship"])
def test_goods_leave_and_return_once_even_if_too_few_are_in_stock(books, route):
    [warehouse] = books.erp.call("stock.warehouse", "search", [])
    books.erp.call("stock.warehouse", "write", [warehouse], {"delivery_steps": route})
    try:
        mugs = books.count_stock("MUG")
        order = make_order(("MUG", 3, "100.00", "19.00", 19), ("RARE", 2, "10.00", "1.90", 19), ("MUG", 1, "1.00", "0.19", 19))
        sale = {"id": books.book(order), "reference": order["number"], "date": TODAY}
        books.call_twice("deliver_order", **sale)
        assert (books.count_stock("MUG"), books.count_stock("RARE")) == (mugs - 4, -1)
        assert books.invoice(order, sales_order_id=sale["id"])["total"] == order["total"]
        with pytest.raises(Refused, match="has been delivered"):
            books.call("cancel_order", id=sale["id"])
        books.call_twice("return_order", **sale)
        books.call("deliver_order", **sale)
        assert (books.count_stock("MUG"), books.count_stock("RARE")) == (mugs, 1)
    finally:
        books.erp.call("stock.warehouse", "write", [warehouse], {"delivery_steps": "ship_only"})


def test_goods_keep_their_day_when_the_answer_to_their_validation_is_lost(books, tmp_path):
    def forward(request):
        headers = {name: value for name, value in request.headers.items() if name not in OWN_HEADERS}
        with OPENER.open(urllib.request.Request(books.erp.url + request.target, request.body, headers)) as answer:
            body = answer.read()
        return Server.CUT if b"button_validate" in request.target.encode() + request.body else Answer(200, body)

    days = [str(datetime.date.fromisoformat(TODAY) - datetime.timedelta(ago)) for ago in (3, 2, 1)]
    customer = {"name": "Anna Berger", "email": "anna@example.com"}
    order, mug = make_order(("MUG", 2, "20.00", "3.80", 19), date=days[0], customer=customer), {"sku": "MUG", "quantity": 1}
    report = {"order": order, "changed_at": f"{TODAY}T00:00:00Z", "shipped": True, "shipped_on": {"date": days[1]}}
    report["payments"] = [{"id": f"card-{order['number']}", "date": days[0], "amount": order["total"]}]
    report["shipments"] = [{"date": day, "goods": [mug]} for day in days[:2]]
    report["withdrawn"] = [mug | {"fate": "returned", "date": days[2]}]
    transfers = [["sale_id.origin", "=", f"shop-{order['number']}"], ["state", "=", "done"]]
    with Server(forward) as proxy:
        integration = Integration(tmp_path / "it", books.erp.system, env=books.erp.environment(proxy.url))
        books.erp.configure(integration.folder)
        set_key(integration.folder, "since", "2020-01-01")
        set_key(integration.folder, "tie_out", {"at": "never"})
        overlay(integration.folder, "sources", "erp", poll={"every": "1h", "start": f"{TODAY}T23:59:00Z"})
        with Node(integration) as node:
            node.send(f"order/shop-{order['number']}", "order.reported", report)
            node.wait_until(
                lambda: [row["date_done"][:10] for row in books.erp.search("stock.picking", transfers, "date_done")] == days,
                "two deliveries and a return on their days",
                180,
            )


def test_a_cancelled_order_keeps_its_invoice_and_is_not_delivered(books):
    order = make_order(("MUG", 1, "10.00", "1.90", 19), date="2026-01-02")
    sale = books.book(order)
    invoice = books.invoice(order, sales_order_id=sale)
    books.erp.call("sale.order", "action_lock", [int(sale)])
    books.call_twice("cancel_order", id=sale)
    [row] = books.erp.search("sale.order", [["id", "=", int(sale)]], "state", "date_order")
    assert (row["state"], row["date_order"][:10], books.read_open(invoice)) == ("cancel", "2026-01-02", Decimal("11.90"))
    with pytest.raises(Refused, match="is cancelled"):
        books.call("deliver_order", id=sale, reference=order["number"], date=TODAY)


def test_an_order_of_services_is_delivered_without_goods(books):
    order = make_order(("COURSE", 1, "10.00", "0.00", 0))
    sale = {"id": books.book(order), "reference": order["number"], "date": TODAY}
    assert books.call("deliver_order", **sale) == books.call("return_order", **sale) == {}


def test_a_link_for_paying_replaces_the_one_before(books):
    invoice = books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19)))
    for url in ("https://pay.example/old", "https://pay.example/new?a=1&b=<2>"):
        books.call_twice("add_pay_link", invoice_id=invoice["id"], url=url)
    [row] = books.erp.search("account.move", [["id", "=", int(invoice["id"])]], "narration")
    assert row["narration"].count("Pay online") == 1 and "new?a=1&amp;b=&lt;2&gt;" in row["narration"]


def test_the_poll_reports_what_a_clerk_does(books):
    paid, credited, cancelled, settled, untouched = (books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19))) for _ in range(5))
    books.erp.pay(settled["number"], "11.90")
    first = books.call("list_changed_invoices", cursor={"since": "2020-01-01T00:00:00Z"})
    books.erp.pay(paid["number"], "5.00")
    books.erp.credit(credited["number"])
    books.erp.cancel(cancelled["number"])
    books.erp.credit(settled["number"])
    changes = books.call("list_changed_invoices", cursor={"since": "2020-01-01T00:00:00Z"})["changes"]
    changed = {(one["id"], one["number"]) for one in changes if one not in first["changes"]}
    assert changed == {(one["id"], one["number"]) for one in (paid, credited, cancelled, settled)}
    assert [books.read_open(one) for one in (paid, credited, cancelled, untouched)] == [Decimal("6.90"), 0, 0, Decimal("11.90")]
    assert books.call("read_invoice", id=cancelled["id"])["cancelled"]
    assert books.call("read_invoice", id=settled["id"])["credited"] == settled["total"]


def test_the_poll_reports_a_transaction_that_later_ones_have_overtaken(books):
    slow = books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19)))
    with books.erp.server.hold_transaction(f"env['account.move'].browse({slow['id']}).button_cancel()"):
        fast = [books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19))) for _ in range(2)]
        first = books.call("list_changed_invoices", cursor={"since": "2020-01-01T00:00:00Z"})
        assert fast[1]["id"] in [one["id"] for one in first["changes"]]
    changes = books.call("list_changed_invoices", cursor={"since": "2020-01-01T00:00:00Z"})["changes"]
    assert [one["id"] for one in changes if one not in first["changes"]] == [slow["id"]]


def test_an_open_order_is_invoiced_to_the_survivor_of_a_merge(books):
    twin, survivor = (books.ensure_customer(name=f"Merge {n}", company=True) for n in (1, 2))
    booked, unbooked = (make_order(("MUG", 1, "10.00", "1.90", 19)) for _ in range(2))
    sale = books.call("book_order", reference=booked["number"], customer_id=twin, order=booked)["id"]
    OdooStaff(books.erp).merge_customers(twin, survivor)
    for order, more in ((booked, {"sales_order_id": sale}), (unbooked, {})):
        invoice = books.call_twice("issue_invoice", reference=order["number"], customer_id=twin, date=TODAY, order=order, **more)
        assert books.call("read_invoice", id=invoice["id"])["customer_id"] == survivor


@pytest.mark.parametrize(("amount", "currency"), [("19.00", "EUR"), ("119.00", "USD")])
def test_a_reversed_payment_leaves_the_books_as_they_were(books: Books, amount: str, currency: str) -> None:
    invoice = books.invoice(make_order(("MUG", 1, "100.00", "19.00", 19), currency=currency))
    before = books.erp.read_books()
    payment = {"reference": make_reference(), "invoice_id": invoice["id"], "date": TODAY, "amount": money(amount, currency)}
    books.call("book_payment", customer_id=books.customer, account="bank", **payment)
    with pytest.raises(Refused, match="another invoice"):
        books.call("reverse_payment", **payment | {"invoice_id": "0"})
    books.call_twice("reverse_payment", **payment)
    after = books.erp.read_books()
    for name in ("receivables", "bank", "drafts"):
        assert after[name] == before[name], name
    assert books.read_open(invoice) == 119
    books.post("book_payment", invoice_id=invoice["id"], account="bank", amount=invoice["total"])
    assert books.read_open(invoice) == 0


def test_the_sale_and_the_payment_of_another_customer_are_not_taken_over(books):
    order = make_order(("MUG", 1, "10.00", "1.90", 19))
    stranger = books.ensure_customer(name="Second shop", email="second@example.com")
    for operation, data in {
        "book_order": {"order": order},
        "book_payment": {"account": "bank", "amount": money("5.00"), "date": TODAY},
    }.items():
        books.call(operation, reference=order["number"], customer_id=books.customer, **data)
        with pytest.raises(Refused, match="belongs to another customer"):
            books.call(operation, reference=order["number"], customer_id=stranger, **data)


def test_hooks_add_values_and_cannot_replace_a_price(books):
    order, package = make_order(("MUG", 1, "10.00", "1.90", 19)), {"is": books.erp.system}
    with (
        books.integration.adapt("odoo", **package, hooks={"line_values": {"price_unit": "1"}}),
        pytest.raises(Refused, match="may not set price_unit"),
    ):
        books.book(order)
    head = {"incoterm_location": "'Bonn'"}
    with books.integration.adapt(
        "odoo", **package, hooks={"sales_order_values": head, "invoice_values": head, "line_values": {"sequence": "77"}}
    ):
        sale = books.book(order)
        invoice = books.invoice(order, sales_order_id=sale)["id"]
    for model, lines, id in (("sale.order", "order_line", sale), ("account.move", "invoice_line_ids", invoice)):
        assert books.erp.search(
            model, [["id", "=", int(id)], ["incoterm_location", "=", "Bonn"], [f"{lines}.sequence", "=", 77]], "id"
        )


def list_lines(entry):
    lines = [one for one in entry["lines"] if one["amount"]["amount"]]
    return sorted((one["account"], float(one["amount"]["amount"]), one.get("settles", "")) for one in lines)


@pytest.mark.parametrize("currency", ["EUR", "USD"])
def test_the_figures_follow_an_order_through_the_ledger(books, currency):
    order = make_order(("MUG", 2, "100.00", "19.00", 19), currency=currency)
    sale = {"id": books.book(order), "reference": order["number"], "date": TODAY}
    books.call("deliver_order", **sale)
    invoice = books.invoice(order, sales_order_id=sale["id"])
    payment = {"reference": make_reference(), "invoice_id": invoice["id"], "account": "clearing", "text": "Card"}
    books.call("book_payment", customer_id=books.customer, date=TODAY, amount=money("114.00", currency), **payment)
    part = {"tax_rate": 19, "net": money("10.00", currency), "tax": money("1.90", currency)}
    amounts = {"parts": [part], "total": money("11.90", currency), "apply": money("5.00", currency)}
    note = books.post("credit_invoice", invoice_id=invoice["id"], reason="Scratched", **amounts)
    books.post("book_refund", credit_note_id=note["id"], account="bank", amount=money("6.90", currency))
    books.call("return_order", **sale)
    mistake, unpaid = (books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19), currency=currency)) for _ in range(2))
    books.erp.cancel(mistake["number"])

    figures = books.read_figures()
    billed, paid, credited, refunded, cancelled, _ = figures["entries"][-6:]
    assert list_lines(billed) == [("receivable", 119, ""), ("revenue", -100, ""), ("tax", -19, "")]
    assert list_lines(paid) == [("clearing", 114, ""), ("receivable", -114, invoice["id"])]
    assert list_lines(credited) == [
        ("receivable", -6.9, ""),
        ("receivable", -5, invoice["id"]),
        ("revenue", 10, ""),
        ("tax", 1.9, ""),
    ]
    assert list_lines(refunded) == [("bank", -6.9, ""), ("receivable", 6.9, note["id"])]
    assert (billed["kind"], credited["kind"], credited["corrects"], cancelled["void"]) == (
        "invoice",
        "credit_note",
        invoice["id"],
        True,
    )
    assert order["number"] in billed["references"] and paid["references"] == [payment["reference"], "Card"]
    assert billed["customer"] == paid["customer"] == {"name": "Anna Berger", "email": "anna@example.com"}
    assert [one["tax"] for one in billed["lines"] if "tax" in one] == [{"name": "19%", "rate": 19, "countries": ["DE"]}] * 2
    moved = [(one["sku"], one["quantity"]) for one in figures["stock_moves"] if order["number"] in one["references"]]
    assert moved == [("MUG", 2), ("MUG", -2)]
    assert "COURSE" in figures["services"] and "MUG" not in figures["services"]

    # From tomorrow on, all of today is in the opening figures.
    later = books.read_figures(str(datetime.date.fromisoformat(TODAY) + datetime.timedelta(1)))
    assert money(books.erp.read_books()["clearing"][currency], currency) in later["clearing_before"]
    still_open = [(one["id"], one["open"]) for one in later["open_items"] if int(one["id"]) >= int(invoice["id"])]
    assert still_open == [(unpaid["id"], unpaid["total"])]


def receive(books, currency="EUR"):
    """Returns an invoice that a transfer has paid yesterday, and the input of `book_return` for that transfer."""
    invoice = books.invoice(make_order(("MUG", 1, "100.00", "19.00", 19), currency=currency))
    same = {"customer_id": books.customer, "invoice_id": invoice["id"], "amount": invoice["total"]}
    books.call("book_payment", reference=(payment := make_reference()), account="bank", date=YESTERDAY, **same)
    return invoice, same | {"reference": make_reference(), "payment": payment, "date": TODAY}


@pytest.mark.parametrize("currency", ["EUR", "USD"])
def test_a_returned_transfer_settles_its_receipt_and_opens_the_invoice(books, currency):
    invoice, returned = receive(books, currency)
    [dollar] = books.erp.search("res.currency", [["name", "=", "USD"]], "id")
    rate = books.erp.call("res.currency.rate", "create", {"currency_id": dollar["id"], "name": TODAY, "rate": 1.1})
    # The return follows its receipt, and not the table.
    books.integration.edit("tables/odoo.csv", "BNK1", "WAL")
    try:
        books.call_twice("book_return", **returned)
    finally:
        books.integration.edit("tables/odoo.csv", "WAL", "BNK1")
        books.erp.call("res.currency.rate", "unlink", [rate])
    assert books.read_open(invoice) == 119
    entries = books.read_figures(YESTERDAY)["entries"]
    [came], [went] = ([one for one in entries if returned[name] in one["references"]] for name in ("payment", "reference"))
    assert (came["day"], list_lines(came)) == (YESTERDAY, [("bank", 119, ""), ("receivable", -119, "")])
    assert (went["day"], list_lines(went)) == (TODAY, [("bank", -119, ""), ("receivable", 119, "")])
    assert (went["kind"], went.get("corrects"), went["journal"]) == ("other", None, came["journal"])
    [group], [same] = ([line["group"] for line in one["lines"] if line["account"] == "receivable"] for one in (came, went))
    assert group == same
    books.post("book_payment", invoice_id=invoice["id"], account="bank", amount=invoice["total"])
    books.call("book_return", **returned)
    assert books.read_open(invoice) == 0


def test_a_transfer_that_a_clerk_has_matched_otherwise_is_not_returned(books):
    (_, returned), other = receive(books), books.invoice(make_order(("MUG", 1, "100.00", "19.00", 19)))
    for change, reason in [({"payment": "NONE"}, "no posted payment NONE"), ({"amount": money("5.00")}, "not 5.00 EUR")]:
        with pytest.raises(Refused, match=reason):
            books.call("book_return", **returned | change)
    domain = ["|", ["payment_id.payment_reference", "=", returned["payment"]], ["move_id", "=", int(other["id"])]]
    items = books.erp.call("account.move.line", "search", [*domain, ["account_type", "=", "asset_receivable"]])
    for method in ("remove_move_reconcile", "reconcile"):
        books.erp.call("account.move.line", method, items)
    with pytest.raises(Refused, match=f"somebody has matched the payment .* with {other['number']}"):
        books.call("book_return", **returned)
    assert not books.erp.search("account.payment", [["payment_reference", "=", returned["reference"]]], "id")
    assert books.read_open(other) == 0


def find_id(books, model, **fields):
    [row] = books.erp.search(model, [[name, "=", value] for name, value in fields.items()], "id")
    return row["id"]


def write_by_hand(books, *lines, **head):
    """Posts a clerk's invoice of 10.00 for each line, which is a SKU or None, and the code of an account or None."""
    values = [
        {"name": "By hand", "price_unit": 10}
        | ({"product_id": find_id(books, "product.product", default_code=sku)} if sku else {})
        | ({"account_id": find_id(books, "account.account", code=code)} if code else {})
        for sku, code in lines
    ]
    head |= {"move_type": "out_invoice", "partner_id": int(books.customer), "invoice_line_ids": [[0, 0, one] for one in values]}
    move = books.erp.call("account.move", "create", head)
    books.erp.call("account.move", "action_post", [move])
    return {"id": str(move)}


def rebook(books, document, code=None):
    """Resets a document to a draft and posts it again, as a clerk. With `code`, its lines get that account."""
    move = int(document["id"])
    books.erp.call("account.move", "button_draft", [move])
    lines = books.erp.call("account.move.line", "search", [["move_id", "=", move], ["display_type", "=", "product"]])
    values = {"account_id": find_id(books, "account.account", code=code)} if code else {"name": "Renamed"}
    books.erp.call("account.move.line", "write", lines, values)
    books.erp.call("account.move", "action_post", [move])


def read_misplaced(books, *documents):
    """Returns the amounts and the codes of both accounts, for each document."""
    entries = {one["id"]: one.get("misplaced") or [] for one in books.read_figures(TODAY)["entries"]}
    return [
        [(one["amount"]["amount"], one["account"][:4], one["instead_of"][:4]) for one in entries[document["id"]]]
        for document in documents
    ]


def correct(books, operation, invoice, **more):
    parts = [{"tax_rate": 19, "net": money("10.00"), "tax": money("1.90")}]
    return books.post(operation, invoice_id=invoice["id"], reason="Agreed", parts=parts, total=money("11.90"), **more)


def test_right_books_have_no_misplaced_revenue(books):
    rows = [("MUG", 2, "100.00", "19.00", 19), ("BOOK", 1, "10.00", "0.70", 7), (None, 1, "5.00", "0.95", 19)]
    invoice, untaxed = books.invoice(make_order(*rows)), books.invoice(make_order(("BOOK", 1, "10.00")))
    export = books.invoice(make_order(("MUG", 1, "10.00", "0.00", 0), ship_to={"country": "CH"}))
    goods = [{"sku": "MUG", "quantity": 1, "net": money("10.00")}]
    ours = [invoice, untaxed, export, correct(books, "credit_invoice", invoice, apply=money("0.00"), goods=goods)]
    books.integration.edit("tables/odoo.csv", "write_off_account,,", "write_off_account,8200,")
    try:
        ours.append(correct(books, "credit_invoice", invoice, apply=money("0.00"), purpose="write_off"))
        ours += [correct(books, "debit_invoice", invoice, purpose="write_off"), correct(books, "debit_invoice", invoice)]
        summary = make_order(*rows)
        summary["lines"] = [line | {"country": "DE", "sku": None} for line in summary["lines"]]
        ours += [books.invoice(summary), books.post("issue_credit_note", order=summary)]
        for document in ours:
            rebook(books, document)
        hook = {"line_values": {"account_id": str(find_id(books, "account.account", code="8200"))}}
        with books.integration.adapt("odoo", **{"is": books.erp.system}, hooks=hook):
            hooked = books.invoice(make_order(rows[0]))
        ours += [hooked, correct(books, "credit_invoice", hooked, apply=money("0.00"), goods=goods)]
        pair = {name: find_id(books, "account.account", code=code) for name, code in [("src", "8400"), ("dest", "8125")]}
        mapped = {"name": make_reference(), "account_ids": [[0, 0, {f"account_{name}_id": id for name, id in pair.items()}]]}
        abroad = write_by_hand(
            books, ("MUG", None), fiscal_position_id=books.erp.call("account.fiscal.position", "create", mapped)
        )
        assert "8125" in books.read_items(abroad["id"])
        by_hand = write_by_hand(books, ("MUG", None), ("BOOK", None), ("COURSE", None), (None, "8200"), (None, None))
        documents = [*ours, abroad, by_hand]
        assert read_misplaced(books, *documents) == [[]] * len(documents)
    finally:
        books.integration.edit("tables/odoo.csv", "write_off_account,8200,", "write_off_account,,")


def test_revenue_that_a_clerk_has_moved_is_misplaced(books):
    invoice, credited = (books.invoice(make_order(("MUG", 3, "100.00", "19.00", 19))) for _ in range(2))
    export = books.invoice(make_order(("MUG", 1, "10.00", "0.00", 0), ship_to={"country": "CH"}))
    note, recovery = (
        correct(books, "credit_invoice", credited, apply=money("0.00")),
        correct(books, "debit_invoice", credited),
    )
    for document, code in [(invoice, "8120"), (export, "8400"), (note, "8200"), (recovery, "8200")]:
        rebook(books, document, code)
    by_hand = write_by_hand(books, ("BOOK", "8400"), ("MUG", None))
    assert read_misplaced(books, invoice, export, note, recovery, by_hand) == [
        [(100, "8120", "8400")],
        [(10, "8400", "8120")],
        [(-10, "8200", "8400")],
        [(10, "8200", "8400")],
        [(10, "8400", "8300")],
    ]
    # A credit note follows its invoice to the wrong account, and stays there when the invoice is corrected.
    follower = correct(books, "credit_invoice", invoice, apply=money("0.00"))
    rebook(books, invoice, "8400")
    assert read_misplaced(books, invoice, follower) == [[], [(-10, "8120", "8400")]]
    sides = [("8400", 7), ("8120", -7)]
    lines = [{"account_id": find_id(books, "account.account", code=code), "balance": n, "tax_ids": []} for code, n in sides]
    move = books.erp.call("account.move", "create", {"line_ids": [[0, 0, line] for line in lines]})
    books.erp.call("account.move", "action_post", [move])
    [entry] = (one for one in books.read_figures(TODAY)["entries"] if one["id"] == str(move))
    assert list_lines(entry) == [("revenue", -7, ""), ("revenue", 7, "")]


def test_a_new_account_of_a_product_is_read_again_and_leaves_older_invoices_right(books):
    sku = make_reference()
    books.erp.add_products([{"sku": sku, "name": "Lesson", "stock": None, "tax_rate": 19}])
    older, ahead = write_by_hand(books, (sku, None)), write_by_hand(books, (sku, "8200"))
    assert read_misplaced(books, older, ahead) == [[], [(10, "8200", "8400")]]
    # Odoo's times have whole seconds.
    time.sleep(1.1)
    since = datetime.datetime.now(datetime.UTC).isoformat()
    assert {older["id"], ahead["id"]} <= {*books.read_figures(TODAY, since=since)["unchanged"]}
    account = {"property_account_income_id": find_id(books, "account.account", code="8200")}
    books.erp.call("product.product", "write", [find_id(books, "product.product", default_code=sku)], account)
    entries = books.read_figures(TODAY, since=since)["entries"]
    assert [(one["id"], one.get("misplaced")) for one in entries] == [(older["id"], None), (ahead["id"], None)]


@pytest.mark.parametrize("fee", ["0.00", "50.00"])
def test_a_whole_credit_gives_each_account_back_what_it_has(books, fee):
    sku = make_reference()
    books.erp.add_products([{"sku": sku, "name": "Old plan", "stock": None, "tax_rate": 19}])
    account = {"property_account_income_id": find_id(books, "account.account", code="8200")}
    books.erp.call("product.product", "write", [find_id(books, "product.product", default_code=sku)], account)
    rows = [("MUG", 1, "100.00", "19.00", 19), (sku, 1, "-50.00", "-9.50", 19)]
    invoice = books.invoice(make_order(*rows, (None, 1, fee, f"{Decimal(fee) * Decimal('0.19'):.2f}", 19)))
    amounts = {"parts": invoice["parts"], "total": invoice["total"], "apply": invoice["total"]}
    goods = [{"sku": "MUG", "quantity": 1, "net": money("100.00")}]
    note = books.post("credit_invoice", invoice_id=invoice["id"], reason="Void", goods=goods, **amounts)
    posted = books.read_items(invoice["id"])
    assert posted["8200"] == 50 and books.read_items(note["id"]) == {code: -amount for code, amount in posted.items()}


def test_a_price_cut_and_the_rest_come_off_the_accounts_that_have_them(books):
    def credit(net, **more):
        tax, total = (money(f"{Decimal(net) * Decimal(factor):.2f}") for factor in ("0.19", "1.19"))
        parts = [invoice["parts"][0] | {"net": money(net), "tax": tax}]
        note = books.post(
            "credit_invoice", invoice_id=invoice["id"], reason="Less", parts=parts, total=total, apply=total, **more
        )
        return {code: amount for code, amount in books.read_items(note["id"]).items() if code.startswith("8")}

    sku = make_reference()
    books.erp.add_products([{"sku": sku, "name": "Hose", "stock": None, "tax_rate": 19}])
    account = {"property_account_income_id": find_id(books, "account.account", code="8200")}
    books.erp.call("product.product", "write", [find_id(books, "product.product", default_code=sku)], account)
    invoice = books.invoice(make_order(("MUG", 2, "100.00", "19.00", 19), (sku, 10, "50.00", "9.50", 19)))
    assert credit("20.00", price_cuts=[{"sku": sku, "quantity": 0, "net": money("20.00")}]) == {"8200": 20}
    assert credit("50.00", goods=[{"sku": "MUG", "quantity": 1, "net": money("50.00")}]) == {"8400": 50}
    assert credit("80.00") == {"8400": 50, "8200": 30}


def make_address(street):
    return {"street": street, "city": "Hamburg", "postal_code": "20457", "country": "DE"}


def read_streets(books, model, domain, field):
    contacts = [row[field][0] for row in books.erp.search(model, domain, field)]
    return [books.erp.search("res.partner", [["id", "=", id]], "street")[0]["street"] for id in contacts]


@pytest.mark.parametrize("is_sold", [True, False])
def test_a_customer_who_has_moved_is_invoiced_at_the_new_address_and_stays_as_they_are(books, is_sold):
    buyer = {"name": f"Mover {make_reference()}", "email": f"{make_reference()}@example.com".lower()}
    customer = books.ensure_customer(**buyer, address=make_address("1 Old Road"))
    contacts = [["id", "child_of", int(customer)]]

    def sell(street):
        order = make_order(("MUG", 1, "10.00", "1.90", 19), customer=buyer | {"address": make_address(street)})
        same = {"reference": order["number"], "customer_id": customer, "order": order}
        sale = {"sales_order_id": books.call_twice("book_order", **same)["id"]} if is_sold else {}
        invoice = books.call_twice("issue_invoice", date=TODAY, **same, **sale)
        streets = read_streets(books, "account.move", [["id", "=", int(invoice["id"])]], "partner_id")
        streets += read_streets(books, "stock.picking", [["sale_id.origin", "=", order["number"]]], "partner_id")
        assert (invoice["customer_id"], invoice["customer"]) == (customer, buyer["name"])
        return invoice, set(streets)

    invoice, streets = sell("2 New Road")
    assert (streets, sell("2 new road")[1], sell("1 Old Road")[1]) == ({"2 New Road"}, {"2 New Road"}, {"1 Old Road"})
    assert [[*row.values()][1:] for row in books.erp.search("res.partner", contacts, "name", "email", "type", "street")] == [
        [*buyer.values(), "contact", "1 Old Road"],
        [*buyer.values(), "invoice", "2 New Road"],
    ]
    assert books.ensure_customer(**buyer, address=make_address("2 New Road")) == customer
    same = {"customer_id": customer, "date": TODAY, "invoice_id": invoice["id"]}
    books.call_twice("book_payment", reference=make_reference(), account="bank", amount=invoice["total"], **same)
    whole = {"parts": invoice["parts"], "total": invoice["total"], "apply": money("0.00"), "reason": "Back"}
    note = books.call_twice("credit_invoice", reference=make_reference(), **whole, **same)
    assert read_streets(books, "account.move", [["id", "=", int(note["id"])]], "partner_id") == ["2 New Road"]
    refund = {"credit_note_id": note["id"], "account": "bank", "amount": note["total"]}
    books.call_twice("book_refund", reference=make_reference(), customer_id=customer, date=TODAY, **refund)
    owed = books.erp.search("account.move.line", [["partner_id", "child_of", int(customer)]], "partner_id")
    assert {row["partner_id"][0] for row in owed} == {int(customer)}
    assert [one["customer"] for one in books.read_figures(TODAY)["entries"][-6:]] == [buyer] * 6


def test_the_invoice_address_of_an_order_is_not_synced_as_the_customers_own(books, tmp_path):
    buyer = {"name": f"Mover {make_reference()}"}
    customer = books.ensure_customer(**buyer, address=make_address("1 Old Road"))
    order = make_order(("MUG", 1, "10.00", "1.90", 19), customer=buyer | {"address": make_address("2 New Road")})
    books.call("issue_invoice", reference=order["number"], customer_id=customer, date=TODAY, order=order)
    erp = books.erp
    sync = Integration(tmp_path / "it", f"woocommerce,{erp.system}", env=erp.environment(erp.url), template="customer-sync")
    assert sync.call("odoo", "read_customer", {"id": customer})["record"]["billing"]["street"] == "1 Old Road"


def test_a_corrected_address_reaches_only_the_deliveries_that_have_not_left(books):
    order = make_order(("MUG", 3, "30.00", "5.70", 19), ship_to=make_address("3 Wrong Road"))
    sale = books.book(order)
    books.call("deliver_goods", id=sale, date=TODAY, goods=[{"sku": "MUG", "quantity": 1}])
    position = books.erp.call("account.fiscal.position", "create", {"name": make_reference()})
    books.erp.call("sale.order", "write", [int(sale)], {"fiscal_position_id": position, "locked": True})
    corrected = order | {"ship_to": make_address("4 Right Road")}
    books.call_twice("correct_address", id=sale, customer_id=books.customer, order=corrected)
    books.call("deliver_goods", id=sale, date=TODAY, goods=[{"sku": "MUG", "quantity": 2}])
    transfers = [["sale_id", "=", int(sale)]]
    assert read_streets(books, "stock.picking", transfers, "partner_id") == ["3 Wrong Road", "4 Right Road", "4 Right Road"]
    own = [["id", "=", int(sale)], ["fiscal_position_id", "=", position]]
    assert read_streets(books, "sale.order", own, "partner_shipping_id") == ["4 Right Road"]
    assert not books.erp.search("stock.picking", [*transfers, ["activity_ids", "!=", False]], "id")


@pytest.mark.parametrize("policy", ["order", "delivery"])
@pytest.mark.parametrize("story", ["reduce deliver", "credit reduce deliver", "deliver credit return", "deliver return credit"])
def test_an_invoiced_sales_order_offers_nothing_to_invoice(books, policy, story):
    """An exchange before shipping only reduces the order, since the next invoice sets the goods off."""
    sku = make_reference()
    books.erp.add_products([{"sku": sku, "name": "Shirt", "stock": 9, "tax_rate": 19}])
    books.erp.call("product.product", "write", [find_id(books, "product.product", default_code=sku)], {"invoice_policy": policy})
    order = make_order((sku, 3, "30.00", "5.70", 19))
    sale = books.book(order)
    invoice, one = books.invoice(order, sales_order_id=sale), {"sku": sku, "quantity": 1}
    steps = {
        "reduce": lambda: books.call_twice("reduce_order", id=sale, goods=[one | {"quantity": 2}]),
        "deliver": lambda: books.call_twice("deliver_order", id=sale, reference=order["number"], date=TODAY),
        "return": lambda: books.call_twice("return_goods", id=sale, reference=order["number"], date=TODAY, goods=[one]),
        "credit": lambda: correct(books, "credit_invoice", invoice, apply=money("11.90"), goods=[one | {"net": money("10.00")}]),
    }
    for step in [None, *story.split()]:
        steps.get(step, list)()
        assert not books.erp.search("sale.order", [["id", "=", int(sale)], ["invoice_status", "=", "to invoice"]], "id"), step
    form = books.erp.call("sale.advance.payment.inv", "create", {"sale_order_ids": [int(sale)]})
    with pytest.raises(xmlrpc.client.Fault, match="No items are available to invoice"):
        books.erp.call("sale.advance.payment.inv", "create_invoices", [form])


def test_goods_that_no_invoice_has_had_stay_to_invoice(books):
    order = make_order(("MUG", 3, "30.00", "5.70", 19))
    sale = books.book(order)
    invoice = books.invoice(make_order(("MUG", 2, "20.00", "3.80", 19)), sales_order_id=sale, is_part=True)
    correct(books, "credit_invoice", invoice, apply=money("0.00"), goods=[{"sku": "MUG", "quantity": 1, "net": money("10.00")}])
    books.call("deliver_order", id=sale, reference=order["number"], date=TODAY)
    assert books.erp.search("sale.order", [["id", "=", int(sale)]], "invoice_status")[0]["invoice_status"] == "to invoice"


def test_the_balances_of_subscribers_need_the_account_for_gift_cards(books, tmp_path):
    erp = books.erp
    billing = Integration(tmp_path / "it", f"stripe,{erp.system}", env=erp.environment(erp.url), template="subscription")
    erp.configure(billing.folder)
    billing.edit("tables/odoo.csv", "deferred_revenue_account,,", "deferred_revenue_account,0990,")
    booking = {"customer_id": books.customer, "date": TODAY, "account": "gift_card", "amount": money("5.00")}

    def refuse(reason):
        with pytest.raises(Refused, match=reason):
            billing.check("odoo")
        with pytest.raises(Refused, match=reason):
            billing.call("odoo", "book_payment", booking | {"reference": make_reference()})

    refuse("odoo.csv has no gift_card_account")
    [account] = erp.search("account.account", [["id", "=", erp.find_journal("WAL")["default_account_id"][0]]], "code")
    billing.edit("tables/odoo.csv", "gift_card_account,,", f"gift_card_account,{account['code']},")
    refuse("odoo.csv has no gift_card_journal")
    billing.edit("tables/odoo.csv", "gift_card_journal,,", "gift_card_journal,CLR,")
    with pytest.raises(Refused, match="are not booked on the gift_card_account"):
        billing.check("odoo")
    billing.edit("tables/odoo.csv", "gift_card_journal,CLR,", "gift_card_journal,WAL,")
    billing.check("odoo")


def test_two_companies_of_one_database_see_only_their_own_invoices(books):
    erp, user = books.erp, books.erp.keys["connector"][0]
    invoice = books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19)))
    [first] = erp.search("res.company", [], "id")
    second = erp.call("res.company", "create", {"name": "Second"})
    erp.call("account.journal", "create", {"name": "Sales", "code": "S2", "type": "sale", "company_id": second})
    erp.call("res.users", "write", [user], {"company_ids": [[4, second]]})

    def find(company_id):
        with books.integration.adapt("odoo", True, **{"is": erp.system}, settings={"company_id": company_id}):
            changes = books.call("list_changed_invoices", cursor={"since": "2020-01-01T00:00:00Z"})["changes"]
            return bool(changes), len(books.call("find_invoices", numbers=[invoice["number"]])["invoices"])

    try:
        assert (find(first["id"]), find(second)) == ((True, 1), (False, 0))
        with pytest.raises(Refused, match="setting company_id"):
            find(0)
        with books.integration.adapt("odoo", **{"is": erp.system}, settings={"company_id": first["id"]}):
            books.integration.check("odoo")
            books.invoice(make_order(("MUG", 1, "10.00", "1.90", 19)))
    finally:
        erp.call("res.users", "write", [user], {"company_ids": [[3, second]]})
