"""The connector against a real Tryton, in the rarer cases: scripts/systems tests/systems/real/tryton_test.py"""

import datetime
import itertools
import os
import re
import sys
import urllib.parse
from contextlib import contextmanager
from decimal import Decimal
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest

from tests.systems.company import set_key

from .common import find_ports, make_debtor_key
from .first_contact import compare_description, plan_orders
from .staff import TrytonStaff
from .tryton import Erp

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
from kit import Integration, Node, Refused, money  # noqa: E402

HOME = Path(os.environ.get("SYSTEMS_DIR", Path(__file__).parents[3] / "target/systems")) / "tryton"
TODAY = datetime.datetime.now(datetime.UTC).date()
NUMBERS = itertools.count(1)
PRODUCTS = [("MUG", 100_000, 19), ("LAMP", 2, 19), ("BOOK", 1000, 7), ("COURSE", None, 0)]


class Books:
    """The connector's operations, beside the administrator's view of the same Tryton."""

    def __init__(self, erp, integration):
        self.erp, self.integration = erp, integration
        self.customer = self.ensure_customer(name="Anna Berger", email="anna@example.com")

    def call(self, operation, **data):
        return self.integration.call("tryton", operation, data)

    def call_twice(self, operation, **data):
        """Only the first answer has a hint of what is new."""
        first, second = self.call(operation, **data), self.call(operation, **data)
        for answer in (first, second):
            answer.pop("hint", None)
        assert second == first
        return first

    def post(self, operation, **data):
        return self.call_twice(operation, **{"reference": make_reference(), "date": str(TODAY)} | data)

    def ensure_customer(self, **party):
        reference = make_debtor_key()
        return self.call_twice("ensure_customer", reference=reference, customer=party, currency="EUR")["id"]

    def book(self, order):
        return self.call_twice("book_order", reference=order["number"], customer_id=self.customer, order=order)["id"]

    def invoice(self, order, **more):
        return self.post("issue_invoice", **{"reference": order["number"], "customer_id": self.customer, "order": order} | more)

    def pay(self, invoice, amount, **more):
        amount = money(amount, invoice["total"]["currency"])
        self.post("book_payment", customer_id=self.customer, account="bank", amount=amount, invoice_id=invoice["id"], **more)

    def credit(self, invoice, parts, apply):
        currency = invoice["total"]["currency"]
        total = money(sum(Decimal(part["net"]["amount"]) + Decimal(part["tax"]["amount"]) for part in parts), currency)
        data = {"invoice_id": invoice["id"], "customer_id": self.customer, "reason": "Broken", "parts": parts}
        return self.post("credit_invoice", total=total, apply=money(apply, currency), **data)

    def read(self, model, id, *fields):
        return self.erp.call(model, "read", [int(id)], fields)[0]

    def add(self, model, **values):
        return self.erp.call(model, "create", [values])[0]

    def find(self, model, **values):
        (id,) = self.erp.call(model, "search", [[name, "=", value] for name, value in values.items()], 0, None, None)
        return id

    @contextmanager
    def expect_changes(self, currency="EUR", **expected):
        """Checks that the block changes exactly these ledgers and stocks, and leaves no draft."""

        def read():
            books = self.erp.read_books()
            ledgers = {name: Decimal(books[name][currency]) for name in ("receivables", "revenue", "tax", "bank", "clearing")}
            return ledgers | books["stock"] | {"drafts": books["drafts"]}

        before = read()
        yield
        changes = {name: value - before[name] for name, value in read().items() if value != before[name]}
        assert changes == {name: Decimal(value) for name, value in expected.items()}


def make_reference():
    return f"T-{next(NUMBERS)}"


def make_order(*rows, currency="EUR", **more):
    """Each row is SKU, quantity and net amount, and then tax and rate unless Tryton is to compute them."""
    lines = []
    for sku, quantity, net, *tax in rows:
        price = {"amount": round(Decimal(net) / quantity, 8), "currency": currency}
        line = {"sku": sku, "description": "A line", "quantity": quantity, "unit_price": price, "net": money(net, currency)}
        lines.append(line | ({"tax": money(tax[0], currency), "tax_rate": tax[1]} if tax else {}))
    tax = sum(Decimal(row[3]) for row in rows if len(row) > 3)
    total = money(sum(Decimal(row[2]) for row in rows) + tax, currency)
    order = {"number": make_reference(), "date": str(TODAY), "customer": {"name": "Anna Berger"}, "lines": lines, "total": total}
    return order | ({"tax": money(tax, currency)} if len(rows[0]) > 3 else {}) | more


def make_simple_order(currency="EUR", **more):
    return make_order(("MUG", 3, "100.00", "19.00", 19), currency=currency, **more)


@pytest.fixture(scope="module")
def books(tmp_path_factory):
    work, port = tmp_path_factory.mktemp("tryton"), find_ports(1)
    erp = Erp(HOME, work)
    erp.install()
    erp.start(port)
    try:
        erp.add_products([{"sku": sku, "name": sku, "stock": stock, "tax_rate": rate} for sku, stock, rate in PRODUCTS])
        integration = Integration(work / "integration", "tryton", env=erp.environment(f"http://127.0.0.1:{port}"))
        erp.configure(integration.folder)
        yield Books(erp, integration)
    finally:
        erp.stop()


def test_the_roles_hold_with_lost_answers_in_another_currency(books):
    with books.expect_changes("USD"):
        books.integration.verify("tryton", sku="MUG", currency="USD")


def test_a_check_plans_a_shops_orders_and_writes_nothing(books: Books, tmp_path: Path) -> None:
    plan_orders(books.erp, "tryton", books.integration, tmp_path / "integration")


def test_a_check_compares_our_fields_with_the_models(books: Books, tmp_path: Path) -> None:
    compare_description(books.erp, "tryton", books.integration, tmp_path / "integration")


def test_checks_pass_and_name_what_is_missing(books):
    books.integration.check("tryton")
    books.integration.edit("tables/tryton_taxes.csv", "DE,7,", "DE,8,")
    books.integration.edit("tables/tryton.csv", "1.1.3", "9.9.9")
    try:
        with pytest.raises(Refused, match=r"(?s)code 9\.9\.9.*USt 7 % with the rate 8"):
            books.integration.check("tryton")
    finally:
        books.integration.edit("tables/tryton_taxes.csv", "DE,8,", "DE,7,")
        books.integration.edit("tables/tryton.csv", "9.9.9", "1.1.3")


@pytest.mark.parametrize("with_sale", [True, False])
def test_an_invoice_has_the_net_and_tax_of_the_shop_and_is_credited_in_full(books, with_sale):
    order = make_order(
        ("MUG", 7001, "1000.03", "190.01", 19),  # no price of four decimals gives this amount
        ("MUG", 1, "0.13", "0.02", 19),
        ("MUG", 1, "0.13", "0.02", 19),
        ("BOOK", 3, "10.00", "0.69", 7),
        ("COURSE", 1, "50.00", "0.00", 0),
        ("LAMP", 1, "20.00", "0.00", 0),  # not its usual tax
        (None, 1, "4.12", "0.79", 19),
        (None, 1, "-5.00", "-0.96", 19),
    )
    with books.expect_changes(receivables="1269.98", revenue="1079.41", tax="190.57"):
        invoice = books.invoice(order, **({"sales_order_id": books.book(order)} if with_sale else {}))
    parts = {part["tax_rate"]: (part["net"], part["tax"]) for part in invoice["parts"]}
    expected = {19: ("999.41", "189.88"), 7: ("10.00", "0.69"), 0: ("70.00", "0.00")}
    assert parts == {rate: (money(net, "EUR"), money(tax, "EUR")) for rate, (net, tax) in expected.items()}
    with books.expect_changes(receivables="-1269.98", revenue="-1079.41", tax="-190.57"):
        note = books.credit(invoice, invoice["parts"], "1269.98")
    assert [books.read("account.invoice", one["id"], "state")["state"] for one in (invoice, note)] == ["paid", "paid"]
    assert books.call("read_invoice", id=invoice["id"])["credited"] == invoice["total"]


@pytest.mark.parametrize(("currency", "tax"), [("EUR", "19.01"), ("USD", "18.99")])
def test_a_clerk_can_credit_an_invoice_whose_tax_is_rounded_otherwise(books, currency, tax):
    with books.expect_changes(currency):
        invoice = books.invoice(make_order(("MUG", 3, "100.00", tax, 19), currency=currency))
        books.erp.credit(invoice["number"])
    assert books.call("read_invoice", id=invoice["id"])["credited"] == invoice["total"]


@pytest.mark.parametrize("with_sale", [True, False])
def test_an_order_without_tax_gets_the_taxes_of_products_and_customer(books, with_sale):
    def invoice(customer, **more):
        order = make_order(("MUG", 2, "100.00"), ("BOOK", 1, "10.00"), (None, 1, "5.00"), **more)
        booked = with_sale and books.call_twice("book_order", reference=order["number"], customer_id=customer, order=order)
        return books.invoice(order, customer_id=customer, **({"sales_order_id": booked["id"]} if booked else {}))

    assert invoice(books.customer)["tax"] == money("20.65", "EUR")
    line = {"origin_tax": books.find("account.tax", name="USt 19 %"), "tax": books.find("account.tax", name="USt 0 %")}
    rule = books.add("account.tax.rule", name="Export", kind="sale", lines=[["create", [line]]])
    abroad = str(books.add("party.party", name="Abroad", customer_tax_rule=rule))
    assert invoice(abroad)["tax"] == invoice(abroad, ship_to={"country": "DK"})["tax"] == money("0.70", "EUR")


@pytest.mark.parametrize("operation", ["book_order", "issue_invoice"])
def test_a_customers_tax_rule_stops_only_the_taxes_that_it_replaces(books, operation):
    def post(*row):
        order, dated = make_order(row), {"date": str(TODAY)} if operation == "issue_invoice" else {}
        return books.call(operation, reference=order["number"], customer_id=customer, order=order, **dated)

    full, reduced, none = (books.find("account.tax", name=f"USt {rate} %") for rate in (19, 7, 0))
    lines = [{"origin_tax": full, "tax": none}, {"origin_tax": reduced, "end_date": datetime.date(2020, 12, 31)}]
    rule = books.add("account.tax.rule", name="Diplomats", kind="sale", lines=[["create", lines]])
    customer = str(books.add("party.party", name="Embassy", customer_tax_rule=rule))
    with books.expect_changes(), pytest.raises(Refused, match="tax rule .*Diplomats.* replaces the tax .*USt 19 %"):
        post("MUG", 1, "100.00", "19.00", 19)
    assert post("BOOK", 1, "100.00", "7.00", 7)["id"]
    assert post("MUG", 1, "100.00", "0.00", 0)["id"]


def test_goods_move_on_their_own_day_whatever_the_zone_of_tryton(books):
    # These two zones never have the same day.
    ours, theirs, company = "Etc/GMT+12", "Pacific/Kiritimati", books.find("company.company")
    today, orders = datetime.datetime.now(ZoneInfo(ours)).date(), [make_simple_order(), make_simple_order()]
    now, later = ({"id": books.book(order), "reference": order["number"]} for order in orders)
    set_key(books.integration.folder, "zone", ours)
    books.erp.call("company.company", "write", [company], {"timezone": theirs})
    try:
        books.call("deliver_order", date=str(today), **now)
        books.call("return_order", date=str(today), **now)
        with pytest.raises(Refused, match="but in Tryton it is still"):
            books.call("deliver_order", date=str(today + datetime.timedelta(days=35)), **later)
    finally:
        set_key(books.integration.folder, "zone", "UTC")
        books.erp.call("company.company", "write", [company], {"timezone": None})
    for model in ("stock.shipment.out", "stock.shipment.out.return"):
        [newest] = books.erp.call(model, "search", [["state", "=", "done"]], 0, 1, [["id", "DESC"]])
        assert str(books.read(model, newest, "effective_date")["effective_date"]) == str(today)


@pytest.mark.parametrize("invoice_first", [True, False])
def test_a_sale_is_done_when_it_is_delivered_and_paid(books, invoice_first):
    ship_to = {"name": "Ben\tBerger", "street": "Am Markt 1", "street2": "3. OG", "city": "Kiel", "country": "DE"}
    order = make_order(("LAMP", 5, "100.00", "19.00", 19), ("COURSE", 1, "1.00", "0.00", 0), ship_to=ship_to)
    with books.expect_changes(revenue=101, tax=19, bank=120, LAMP=-5):
        sale = books.book(order)
        invoice = invoice_first and books.invoice(order, sales_order_id=sale)
        books.post("deliver_order", id=sale, date=str(TODAY - datetime.timedelta(days=1)))
        invoice = invoice or books.invoice(order, sales_order_id=sale)
        books.pay(invoice, "20.00")
        books.pay(invoice, "100.00")
    row = books.read("sale.sale", sale, "state", "to_invoice", "shipment_address.party_name", "shipment_address.street")
    assert row["state"] == "done" and not row["to_invoice"]
    assert (row["shipment_address."]["party_name"], row["shipment_address."]["street"]) == ("Ben Berger", "Am Markt 1\n3. OG")
    with pytest.raises(Refused, match="delivered already"):
        books.call("cancel_order", id=sale)
    with books.expect_changes(LAMP=5):
        books.post("return_order", id=sale)


def test_a_cancelled_order_ends_and_its_invoice_stays(books):
    with books.expect_changes():
        sale = books.book(make_simple_order())
        books.call_twice("cancel_order", id=sale)
    assert books.read("sale.sale", sale, "state")["state"] == "done"
    with pytest.raises(Refused, match="cancelled in Tryton"):
        books.post("deliver_order", id=sale)
    order = make_simple_order()
    sale = books.book(order)
    invoice = books.invoice(order, sales_order_id=sale)
    books.call_twice("cancel_order", id=sale)
    assert books.call("read_invoice", id=invoice["id"]) == invoice


def test_dollars_are_reconciled_although_the_rate_has_changed(books):
    tomorrow = str(TODAY + datetime.timedelta(days=1))
    books.add("currency.currency.rate", currency=books.find("currency.currency", code="USD"), date=tomorrow, rate="1.25")
    with books.expect_changes("USD", revenue=90, tax="17.10", bank="119.00", clearing="-11.90"):
        invoice = books.invoice(make_simple_order("USD"))
        books.pay(invoice, "33.33")
        books.pay(invoice, "85.67", date=tomorrow, text="Two\nlines")
        note = books.credit(invoice, [{"tax_rate": 19, "net": money("10.00", "USD"), "tax": money("1.90", "USD")}], "0")
        refund = {"credit_note_id": note["id"], "customer_id": books.customer, "account": "clearing", "date": tomorrow}
        books.post("book_refund", amount=money("11.90", "USD"), **refund)
    assert [books.read("account.invoice", one["id"], "state")["state"] for one in (invoice, note)] == ["paid", "paid"]
    with pytest.raises(Refused, match="only 0.00 USD of .* are open"):
        books.post("book_refund", amount=money("0.01", "USD"), **refund)


def test_money_beyond_an_invoice_is_booked_only_on_the_account(books):
    with books.expect_changes(receivables=-10, revenue=100, tax=19, bank="128.00", clearing="0.50"):
        invoice = books.invoice(make_simple_order())
        with pytest.raises(Refused, match="only 119.00 EUR of .* are open, not 125.00 EUR"):
            books.pay(invoice, "125.00")
        books.pay(invoice, "119.00")
        books.post("book_payment", customer_id=books.customer, account="clearing", amount=money("10.00", "EUR"))
        books.post("book_payout", amount=money("9.00", "EUR"), fees=money("0.50", "EUR"))
    assert books.read("account.invoice", invoice["id"], "state")["state"] == "paid"


def test_what_cannot_be_booked_exactly_is_not_posted(books):
    invoice = books.invoice(make_simple_order())
    books.pay(invoice, "100.00")
    with books.expect_changes():
        for order, reason in [
            (make_order(("NONE", 1, "1.00", "0.19", 19)), "no active product, or several, with the code NONE"),
            (make_order(("MUG", 1, "1.00", "0.20", 20)), "no row for 20 % without a country"),
            (make_simple_order("CHF"), "no currency CHF"),
        ]:
            with pytest.raises(Refused, match=reason):
                books.book(order)
        with pytest.raises(Refused, match="only 19.00 EUR of .* are open"):
            books.credit(invoice, invoice["parts"], "119.00")
    sale = books.book(make_simple_order())
    with books.expect_changes(drafts=1), pytest.raises(Refused, match="with 19.00 EUR tax in Tryton, not 107.10 EUR"):
        books.invoice(make_order(("MUG", 3, "90.00", "17.10", 19)), sales_order_id=sale)


def test_an_invoice_of_an_earlier_day_is_booked_on_that_day(books):
    books.invoice(make_simple_order())
    day = str(TODAY - datetime.timedelta(days=20))
    invoice = books.invoice(make_simple_order(), date=day)
    assert books.read("account.invoice", invoice["id"], "move.date")["move."]["date"] == day


def test_customers_are_found_and_never_guessed(books):
    def add(email):
        return books.add("party.party", name=email, contact_mechanisms=[["create", [{"type": "email", "value": email}]]])

    existing, _ = add("Carl_B@example.com"), add("carlxb@example.com")
    assert books.ensure_customer(name="C", email="carl_b@EXAMPLE.com") == str(existing)
    archived = add("dora@example.com")
    books.erp.call("party.party", "write", [archived], {"active": False})
    assert books.ensure_customer(name="D", email="dora@example.com") == str(archived)
    order = make_simple_order()
    sale = books.call("book_order", reference=order["number"], customer_id=str(archived), order=order)["id"]
    assert books.invoice(order, customer_id=str(archived), sales_order_id=sale)["customer_id"] == str(archived)
    active = add("dora@example.com")
    assert books.ensure_customer(name="D", email="dora@example.com") == str(active)
    add("dora@example.com")
    with pytest.raises(Refused, match="several customers in Tryton fit"):
        books.ensure_customer(name="D", email="dora@example.com")
    company = books.ensure_customer(name="E GmbH", tax_id="DE 136 695 976", address={"city": "Köln", "country": "DE"})
    assert books.ensure_customer(name="E", tax_id="de136695976", email="carl_b@example.com") == company
    assert books.invoice(make_simple_order(), customer_id=company)["customer"] == "E GmbH"


def test_a_company_is_found_by_its_name_and_not_by_a_contact(books):
    existing = books.add("party.party", name="Öl & 100% Söhne")
    books.add("party.address", party=existing, postal_code="20457")
    firm = {"email": "anna@example.com", "company": True, "address": {"postal_code": "20457", "country": "DE"}}
    assert books.ensure_customer(name="öl & 100% SÖHNE", **firm) == str(existing)
    assert books.ensure_customer(name="Al & 100% Söhne", **firm) not in (str(existing), books.customer)


def test_what_a_clerk_does_is_noticed(books):
    def list_changes():
        result = books.call("list_changed_invoices", cursor={"since": f"{TODAY}T00:00:00Z"})
        assert not result["more"]
        return {(change["number"], change["revision"]) for change in result["changes"]}

    paid, credited, cancelled = invoices = [books.invoice(make_order(("MUG", 1, "200.00", "38.00", 19))) for _ in range(3)]
    before = list_changes()
    books.erp.pay(paid["number"], "0.77")
    books.erp.credit(credited["number"])
    books.erp.cancel(cancelled["number"])
    assert {number for number, _ in list_changes() - before} == {invoice["number"] for invoice in invoices}
    rows = [books.call("read_invoice", id=invoice["id"]) for invoice in invoices]
    assert [(row["open"]["amount"], row["credited"]["amount"], row["cancelled"]) for row in rows] == [
        (Decimal("237.23"), 0, False),
        (0, 238, False),
        (0, 0, True),
    ]
    match = {"id": paid["id"], "number": paid["number"], "customer": "Anna Berger", "open": money("237.23", "EUR")}
    assert books.call("suggest_invoices", amount=match["open"]) == {"invoices": [match]}
    assert books.call("find_invoices", numbers=[paid["number"], cancelled["number"], "%"]) == {"invoices": [match]}


def test_a_pay_link_is_noted_once(books):
    invoice = books.invoice(make_simple_order())
    books.call_twice("add_pay_link", invoice_id=invoice["id"], url="https://pay.example/1")
    note = books.find("ir.note", resource=f"account.invoice,{invoice['id']}")
    assert books.read("ir.note", note, "message")["message"] == "Pay online: https://pay.example/1"


def test_an_open_order_is_invoiced_to_the_survivor_of_a_merge(books):
    twin, survivor = (books.ensure_customer(name=f"Merge {n}", email=f"merge{n}@example.com") for n in (1, 2))
    booked, unbooked = make_simple_order(), make_simple_order()
    sale = books.call("book_order", reference=booked["number"], customer_id=twin, order=booked)["id"]
    TrytonStaff(books.erp).merge_customers(twin, survivor)
    for invoice in (books.invoice(booked, customer_id=twin, sales_order_id=sale), books.invoice(unbooked, customer_id=twin)):
        assert books.call("read_invoice", id=invoice["id"])["customer_id"] == survivor


@pytest.mark.parametrize(("amount", "currency"), [("19.00", "EUR"), ("19.00", "USD"), ("119.00", "EUR")])
def test_a_reversed_payment_leaves_the_books_as_they_were(books: Books, amount: str, currency: str) -> None:
    invoice, reference = books.invoice(make_simple_order(currency)), make_reference()
    reversal = {"reference": reference, "invoice_id": invoice["id"], "amount": money(amount, currency)}
    user, group = books.find("res.user", login="syncline"), books.find("res.group", name="Accounting Administration")
    with books.expect_changes(currency):
        books.pay(invoice, amount, reference=reference)
        if amount == "119.00":
            with books.expect_changes(currency), pytest.raises(Refused, match="needs the group"):
                books.post("reverse_payment", **reversal)
            books.erp.call("res.user", "write", [user], {"groups": [["add", [group]]]})
        books.post("reverse_payment", **reversal)
    books.erp.call("res.user", "write", [user], {"groups": [["remove", [group]]]})
    assert books.call("read_invoice", id=invoice["id"])["open"] == invoice["total"]
    books.pay(invoice, "119.00")
    assert books.read("account.invoice", invoice["id"], "state")["state"] == "paid"


def test_the_pages_divide_and_unapply_a_payment_and_cancel_an_order(books: Books) -> None:
    def read_page(entity: str) -> str:
        return re.sub(r"\s*(<[^>]*>\s*)+", " ", node.request("GET", f"/entities/{entity}").body)

    def act(entity: str, sentence: str, form: dict[str, str]) -> None:
        headers = {"content-type": "application/x-www-form-urlencoded"}
        body = urllib.parse.urlencode(form | {"seen": node.read_entity(entity)["seq"]}).encode()
        assert sentence in node.request("POST", f"/actions/{entity}", body, headers).body
        assert node.request("POST", f"/actions/{entity}", body + b"&confirmed=yes", headers).status == 200

    with Node(books.integration, "auth.open=true") as node:
        invoices = []
        for order in ("order/shop-1", "order/shop-2"):
            node.send(order, "order.reported", {"changed_at": f"{TODAY}T00:00:00Z", "order": make_simple_order()})
            invoices.append("invoice/" + node.wait_for_state(order, "awaiting_payment")["fields"]["invoice"].replace("/", "-"))
            node.wait_for_state(invoices[-1], "open")
        line = {"channel": "transfer", "payer": "ANNA BERGER", "text": "", "date": str(TODAY), "invoices": []}
        node.send("payment/L1", "payment.received", line | {"amount": money("150.00")})
        node.wait_for_state("payment/L1", "unapplied")
        assert node.request("GET", "/actions/payment/L1?name=Apply+to+invoices").body.count(f"share.{invoices[0]}") == 1
        with books.expect_changes(receivables="-150", bank="150"):
            shares = {f"share.{invoices[0]}": "100", f"fill.{invoices[1]}": "on"}
            act("payment/L1", "Tryton will apply 150.00 EUR", {"choice": "Apply to invoices"} | shares)
            node.wait_for_state("payment/L1", "applied")
        assert "69.00 EUR is open" in read_page(invoices[1])
        with books.expect_changes(receivables="150", bank="-150"):
            act("payment/L1", "Tryton will reverse 150.00 EUR", {"choice": "Unapply", "ask.invoice": "all", "reason": "Mixed up"})
            node.wait_for_state("payment/L1", "unapplied")
        act("payment/L1", "Tryton will apply 119.00 EUR", {"choice": "Apply to invoices", f"fill.{invoices[1]}": "on"})
        node.wait_for_state(invoices[1], "settled")
        node.wait_for_state("payment/L1", "unapplied")
        act("payment/L1", "Tryton will reverse 119.00 EUR", {"choice": "Unapply", "ask.invoice": "all", "reason": "Again"})
        node.wait_for_state(invoices[1], "not_reversed")
        assert "needs the group Accounting Administration" in read_page("payment/L1")
        with books.expect_changes(receivables="-119", revenue="-100", tax="-19"):
            act("order/shop-1", "will be credited", {"choice": "Cancel order", "reason": "Sent back"})
            node.wait_for_state(invoices[0], "settled")
        page = read_page("order/shop-1")
        assert "Tryton reversed the payment of 100.00 EUR" in page and "Tryton booked credit note" in page
        assert "Agrees" in page and "Differs" not in page and "Recorded:" not in page


def test_the_sale_and_the_payment_of_another_customer_are_not_taken_over(books):
    order = make_order(("MUG", 1, "10.00", "1.90", 19))
    stranger = books.ensure_customer(name="Second shop", email="second@example.com")
    for operation, data in {
        "book_order": {"order": order},
        "book_payment": {"account": "bank", "amount": money("5.00"), "date": str(TODAY)},
    }.items():
        books.call(operation, reference=order["number"] + operation, customer_id=books.customer, **data)
        with pytest.raises(Refused, match="belongs to another customer"):
            books.call(operation, reference=order["number"] + operation, customer_id=stranger, **data)


def test_hooks_add_values_and_cannot_replace_the_customer(books):
    order, head = make_simple_order(), {"comment": "'K-7'"}
    with (
        books.integration.adapt("tryton", hooks={"sales_order_values": {"party": "1"}}),
        pytest.raises(Refused, match="may not set party"),
    ):
        books.book(order)
    with books.integration.adapt(
        "tryton", hooks={"sales_order_values": head, "invoice_values": head, "line_values": {"note": "line.sku"}}
    ):
        documents = {"sale.sale": books.book(order), "account.invoice": books.invoice(make_simple_order())["id"]}
    for model, id in documents.items():
        row = books.read(model, id, "comment", "lines.note")
        assert (row["comment"], row["lines."][0]["note"]) == ("K-7", "MUG")


def test_a_payment_that_was_reversed_does_not_pay_its_invoice_again(books):
    invoice, reference = books.invoice(make_simple_order()), make_reference()
    books.pay(invoice, "19.00", reference=reference)
    books.post("reverse_payment", reference=reference, invoice_id=invoice["id"], amount=money("19.00"))
    with pytest.raises(Refused, match="was cancelled in Tryton"):
        books.pay(invoice, "19.00", reference=reference)
    assert books.call("read_invoice", id=invoice["id"])["open"] == invoice["total"]


def test_the_hint_of_an_earlier_release_pays_an_invoice(books):
    invoice = books.invoice(make_simple_order())
    row = books.read("account.invoice", invoice["id"], "number", "account", "party")
    payment = {"reference": make_reference(), "date": str(TODAY), "customer_id": books.customer, "account": "bank"}
    hint = {"balance": row | {"open": 119}}
    with books.expect_changes(receivables=-119, bank=119):
        books.call("book_payment", invoice_id=invoice["id"], amount=invoice["total"], hint=hint, **payment)
    assert books.read("account.invoice", invoice["id"], "state")["state"] == "paid"


def test_an_inactive_email_address_counts_only_if_no_active_one_fits(books):
    def add(name):
        address = {"type": "email", "value": "former@example.com"}
        return str(books.add("party.party", name=name, contact_mechanisms=[["create", [address]]]))

    former = add("Former")
    address = books.find("party.contact_mechanism", party=int(former))
    books.erp.call("party.contact_mechanism", "write", [address], {"active": False})
    assert books.ensure_customer(name="F", email="former@example.com") == former
    present = add("Present")
    assert books.ensure_customer(name="F", email="former@example.com") == present


def test_only_an_identifier_that_is_a_tax_id_tells_namesakes_apart(books):
    firm = {"name": "Twin AG", "company": True, "address": {"postal_code": "8001", "country": "DE"}}
    numbered = books.add("party.party", name="Twin AG", identifiers=[["create", [{"code": "10042"}]]])
    books.add("party.address", party=numbered, postal_code="8001")
    assert books.ensure_customer(tax_id="CHE-111.111.111", **firm) == str(numbered)
    firm["name"] = "Other Twin AG"
    assert books.ensure_customer(tax_id="CHE-222.222.222", **firm) != books.ensure_customer(tax_id="CHE-333.333.333", **firm)


def read_entries(books, **more):
    """Returns today's entries by their ids, without those that have not changed `since`."""
    request, entries = {"from": str(TODAY), "until": str(TODAY), "zone": "UTC"} | more, {}
    page = books.call("read_figures", **request)
    while page["next"]["list"] == "entries":
        page = books.call("read_figures", cursor=page["next"], **request)
        entries |= {entry["id"]: entry for entry in page["entries"]}
    return entries


@contextmanager
def allow_returns(books):
    user, group = books.find("res.user", login="syncline"), books.find("res.group", name="Accounting Administration")
    action = books.find("ir.action.wizard", wiz_name="account.move.reconcile_lines")
    books.erp.call("ir.action.wizard", "write", [action], {"groups": [["add", [group]]]})
    books.erp.call("res.user", "write", [user], {"groups": [["add", [group]]]})
    try:
        yield
    finally:
        books.erp.call("res.user", "write", [user], {"groups": [["remove", [group]]]})


@pytest.mark.parametrize(("amount", "currency"), [("19.00", "EUR"), ("119.00", "EUR"), ("119.00", "USD")])
def test_a_returned_transfer_is_an_entry_of_its_own_that_settles_its_receipt(books, amount, currency):
    invoice, payment, reference = books.invoice(make_simple_order(currency)), make_reference(), make_reference()
    back = {"payment": payment, "invoice_id": invoice["id"], "customer_id": books.customer, "amount": money(amount, currency)}
    with books.expect_changes(currency), allow_returns(books):
        books.pay(invoice, amount, reference=payment)
        returned = books.post("book_return", reference=reference, **back)["id"]
        with pytest.raises(Refused, match="reconciled the move .* with something else"):
            books.post("book_return", **back)
    assert books.call("read_invoice", id=invoice["id"])["open"] == invoice["total"]
    entries = read_entries(books)
    pair = [entries[str(books.find("account.move", description=payment))], entries[returned]]
    assert (pair[1]["kind"], pair[1]["references"], pair[1].get("corrects")) == ("other", [reference], None)
    assert {line["account"]: line["amount"]["amount"] for line in pair[1]["lines"]} == {
        "bank": -Decimal(amount),
        "receivable": Decimal(amount),
    }
    first, second = (line for entry in pair for line in entry["lines"] if line["account"] == "receivable")
    assert first["group"] == second["group"] and not first.get("settles") and not second.get("settles")
    books.pay(invoice, "119.00")
    assert books.read("account.invoice", invoice["id"], "state")["state"] == "paid"


def test_a_transfer_of_a_closed_period_is_returned_on_a_later_day(books):
    day, payment = f"{TODAY.year - 1}-01-15", make_reference()
    invoice = books.invoice(make_simple_order(), date=day)
    books.pay(invoice, "119.00", reference=payment, date=day)
    period = books.read("account.move", books.find("account.move", description=payment), "period")["period"]
    books.erp.call("account.period", "close", [period])
    back = {"payment": payment, "invoice_id": invoice["id"], "customer_id": books.customer, "amount": money("119.00")}
    with pytest.raises(Refused, match="may not run Reconcile Lines"):
        books.post("book_return", **back)
    with allow_returns(books):
        with pytest.raises(Refused, match="no open period"):
            books.post("book_return", date=day, **back)
        assert books.read("account.invoice", invoice["id"], "state")["state"] == "paid"
        with books.expect_changes(receivables=119, bank=-119):
            returned = books.post("book_return", **back)["id"]
    assert books.read("account.move", returned, "date")["date"] == str(TODAY)
    assert books.call("read_invoice", id=invoice["id"])["open"] == invoice["total"]


def read_shipments(books, sale):
    rows = books.read("sale.sale", sale, "shipments.state", "shipments.delivery_address.street")["shipments."]
    return sorted((row["state"], row["delivery_address."]["street"]) for row in rows)


def make_order_for(street):
    address = {"street": street, "city": "Kiel", "country": "DE"}
    return make_simple_order(customer={"name": "Anna Berger", "address": address}, ship_to=address)


def test_a_corrected_address_reaches_open_shipments_and_the_invoice(books):
    order = make_order_for("Typo 1")
    sale = books.book(order)
    corrected = {"id": sale, "customer_id": books.customer, "order": make_order_for("Right 1") | {"number": order["number"]}}
    invoice = books.invoice(corrected["order"], sales_order_id=sale)
    assert books.read("account.invoice", invoice["id"], "invoice_address.street")["invoice_address."]["street"] == "Right 1"
    books.erp.call("stock.shipment.out", "assign_try", books.read("sale.sale", sale, "shipments")["shipments"])
    books.call_twice("correct_address", **corrected)
    assert read_shipments(books, sale) == [("assigned", "Right 1")]
    books.erp.call("stock.shipment.out", "wait", books.read("sale.sale", sale, "shipments")["shipments"])
    books.call("deliver_goods", id=sale, date=str(TODAY), goods=[{"sku": "MUG", "quantity": 1}])
    assert read_shipments(books, sale) == [("done", "Right 1"), ("waiting", "Right 1")]
    back_order = max(books.read("sale.sale", sale, "shipments")["shipments"])
    for button in ("assign_try", "pick"):
        books.erp.call("stock.shipment.out", button, [back_order])
    with pytest.raises(Refused, match="picked already"):
        books.call("correct_address", **corrected | {"order": make_order_for("Late 1")})


def test_a_customer_who_has_moved_keeps_the_old_address_on_the_old_documents(books):
    orders = {street: make_order_for(street) for street in ("Old 1", "New 2")}
    sales = {street: books.book(order) for street, order in orders.items()}
    for street, sale in sales.items():
        invoice = books.invoice(orders[street], sales_order_id=sale)
        assert books.read("account.invoice", invoice["id"], "invoice_address.street")["invoice_address."]["street"] == street
        assert read_shipments(books, sale) == [("waiting", street)]


@pytest.mark.parametrize("kept", [[], [("MUG", 1, "50.00", "9.50", 19)]])
def test_a_whole_credit_gives_each_account_back_what_it_has(books, kept):
    def read_accounts(document):
        lines = books.read("account.invoice", document["id"], "lines.account", "lines.amount")["lines."]
        return sorted((line["account"], Decimal(line["amount"])) for line in lines)

    sku = make_reference()
    books.erp.add_products([{"sku": sku, "name": "Old plan", "stock": None, "tax_rate": 19}])
    services, tax = books.find("account.account", code="4.1.2"), books.find("account.tax", name="USt 19 %")
    values = {"name": "Plans", "accounting": True, "account_revenue": services, "customer_taxes": [["add", [tax]]]}
    template = books.read("product.product", books.find("product.product", code=sku), "template")["template"]
    books.erp.call("product.template", "write", [template], {"account_category": books.add("product.category", **values)})
    rows = [("MUG", 2, "100.00", "19.00", 19), (sku, 1, "-50.00", "-9.50", 19)]
    invoice = books.invoice(make_order(*rows, *kept))
    amounts = {"parts": invoice["parts"], "total": invoice["total"], "apply": invoice["total"]}
    goods = [{"sku": "MUG", "quantity": 2, "net": money("100.00")}]
    note = books.post(
        "credit_invoice", invoice_id=invoice["id"], customer_id=books.customer, reason="Void", goods=goods, **amounts
    )
    assert (services, -50) in read_accounts(invoice)
    assert read_accounts(note) == sorted((account, -amount) for account, amount in read_accounts(invoice))


def test_revenue_on_another_account_than_that_of_its_category_is_misplaced(books):
    def write_by_hand(quantity, **line):
        values = {"account": services, "quantity": quantity, "unit_price": "40.00", "currency": model["currency"]} | line
        invoice = books.add("account.invoice", type="out", lines=[["create", [values]]], **model)
        books.erp.call("account.invoice", "post", [invoice])
        return str(books.read("account.invoice", invoice, "move")["move"])

    def list_misplaced(**more):
        return {id: entry["misplaced"] for id, entry in read_entries(books, **more).items() if entry.get("misplaced")}

    goods, services = (books.find("account.account", code=code) for code in ("4.1.1", "4.1.2"))
    ours = books.invoice(make_order(("MUG", 3, "100.00", "19.00", 19), (None, 1, "-5.00", "-0.95", 19)))
    books.credit(ours, ours["parts"], "113.05")
    model = books.read("account.invoice", ours["id"], "party", "invoice_address", "account", "journal", "currency")
    del model["id"]
    course = books.read("product.product", books.find("product.product", code="COURSE"), "default_uom", "template")
    product = {"product": course["id"], "unit": course["default_uom"]}
    product["taxes"] = [["add", [books.find("account.tax", name="USt 0 %")]]]
    write_by_hand(1)
    write_by_hand(1, account=goods, **product)
    assert list_misplaced() == {}

    wrong, credit = write_by_hand(1, **product), write_by_hand(-1, **product)
    names = {
        key: books.read("account.account", id, "rec_name")["rec_name"]
        for key, id in (("account", services), ("instead_of", goods))
    }
    assert list_misplaced() == {wrong: [names | {"amount": money("40.00")}], credit: [names | {"amount": money("-40.00")}]}
    with books.integration.adapt("tryton", hooks={"line_values": {"account": str(services)}}):
        assert list_misplaced() == {}

    lines = [{"account": goods, "debit": "7.00", "credit": "0"}, {"account": services, "debit": "0", "credit": "7.00"}]
    place = books.read("account.move", wrong, "journal", "period", "date")
    move = books.add("account.move", lines=[["create", lines]], **{name: place[name] for name in ("journal", "period", "date")})
    moved = read_entries(books)[str(move)]["lines"]
    assert sorted((line["account"], line["amount"]["amount"]) for line in moved) == [("revenue", -7), ("revenue", 7)]

    # The invoices of a product that gets another category were right when they were written.
    category = books.add("product.category", name="Courses", accounting=True, account_revenue=services)
    books.erp.call("product.template", "write", [course["template"]], {"account_category": category})
    edited = books.read("product.template", course["template"], "write_date")["write_date"]
    assert list_misplaced() == {}
    assert wrong in read_entries(books, since=edited.replace(" ", "T") + "Z")
