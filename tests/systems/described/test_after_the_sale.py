"""Stories of a British shop with WooCommerce, Xero and Stripe, each to its end in the books and in the node's tie-out.

All three are fakes, and prove nothing about their vendors. Stripe sends no webhook unless a story says so.
"""

import time
from datetime import UTC, datetime
from decimal import Decimal

import fake_stripe
import pytest
from kit import Answer, Integration, Node, Refused, Server, parse_json
from test_figures_erps import XeroWithReports
from test_figures_sources import Stripe as StripeWithLines
from test_woocommerce import select_by_status

from tests.systems.company import overlay, set_key

NOW = datetime.now(UTC)


class Stripe(StripeWithLines):
    def read(self, kind, id_, parameters):
        if kind == "balance":
            held = sum(line["amount"] - line["fee"] for line in self.list("balance_transaction"))
            return {"available": [{"amount": held, "currency": "gbp"}], "pending": []}
        if kind == "event":
            return {"object": "list", "data": self.list(kind)[::-1], "has_more": False}
        if kind == "balance_transaction" and "expand" in parameters:
            return super().read(kind, id_, parameters)
        return fake_stripe.Stripe.read(self, kind, id_, parameters)

    def tell(self, kind, subject):
        return self.add("event", "evt", type=kind, created=int(time.time()), data={"object": dict(subject)})

    def move(self, category, amount, source, **more):
        self.add_line(category, amount, source, at=NOW, currency="gbp", **more)


class Xero(XeroWithReports):
    calls_left = 712

    def handle(self, request):
        answer = super().handle(request)
        answer = answer if isinstance(answer, Answer) else Answer(200, answer)
        self.calls_left -= 1
        return Answer(answer.status, answer.body, {**answer.headers, "x-daylimit-remaining": str(self.calls_left)})

    def answer(self, request, kind, *rest):
        answer = super().answer(request, kind, *rest)
        for row in answer["Reports"][0]["Rows"][1]["Rows"] if kind == "Reports" else []:
            row["Cells"][1]["Value"] = "0.00"
        return answer


class Shop:
    def __init__(self):
        self.orders, self.refunds = {}, {}

    def handle(self, request):
        if "/settings/" in request.path:
            return {"value": "2"}
        rows = select_by_status(self.orders.values(), request.query)
        if request.path.endswith("/refunds"):
            own = request.path.split("/")[-2]
            rows = [refund for key, refund in self.refunds.items() if own == str(key) or not own.isdigit()]
        return Answer(200, rows, {"x-wp-totalpages": "1", "x-wp-total": str(len(rows))})

    def place(self, number, net, country="GB", method="ppcp-gateway", shipping="flat_rate", name="Tea"):
        """Adds a paid and shipped order with 20 % of British tax, or edits it."""
        tax, at = f"{net / 5:.2f}", f"{NOW:%FT%T}"
        address = {"first_name": "Buyer", "last_name": f"No{number}", "company": "", "address_1": "1 Quay", "address_2": ""}
        address |= {"city": "Town", "state": "", "postcode": "2000", "country": country, "email": f"b{number}@example.test"}
        amounts = {"total": f"{net:.2f}", "total_tax": tax, "taxes": [{"id": 1, "total": tax}], "meta_data": []}
        rate = {"rate_id": 1, "rate_code": "GB-VAT-1", "rate_percent": 20, "compound": False}
        times = {f"date_{what}{zone}": at for what in ("created", "paid", "completed") for zone in ("", "_gmt")}
        self.orders[number] = times | {
            "id": number,
            "number": str(number),
            "status": "completed",
            "currency": "GBP",
            "prices_include_tax": False,
            "total": f"{net * 1.2:.2f}",
            "total_tax": tax,
            "date_modified_gmt": f"{datetime.now(UTC):%FT%T}",
            "customer_id": 0,
            "billing": address,
            "shipping": address,
            "payment_method": method,
            "transaction_id": f"pi_{number}",
            "meta_data": [],
            "line_items": [{"name": name, "sku": "TEA", "quantity": 1, **amounts}],
            "shipping_lines": [{"method_title": "", "method_id": shipping, "total": "0.00", "total_tax": "0.00", "taxes": []}],
            "tax_lines": [rate | {"tax_total": tax, "shipping_tax_total": "0.00"}],
            "fee_lines": [],
            "refunds": [],
        }
        return self.orders[number]

    def refund(self, number):
        order, at = self.orders[number], f"{datetime.now(UTC):%FT%T}"
        lines = {name: [] for name in ("line_items", "fee_lines", "shipping_lines", "meta_data")}
        own = {"id": 9000 + number, "parent_id": number, "amount": order["total"], "reason": ""}
        self.refunds[number] = own | lines | {"date_created": at, "date_created_gmt": at}
        order |= {"refunds": [{"id": own["id"]}], "date_modified_gmt": at}


class Story(Node):
    def wait_for_books(self, **balances):
        wanted = {account: Decimal(str(amount)) for account, amount in balances.items()}
        self.wait_for(lambda: self.xero.read_books() == wanted, lambda: f"{wanted}, not {self.xero.read_books()}")

    def wait_for_question(self, text):
        def find():
            return [one for one in self.list_exceptions() if text in one["summary"]]

        return self.wait_until(find, f"a question with {text!r}")[0]

    def list_findings(self):
        """Returns the standing and the note of each difference. Without a statement, the bank may be unchecked."""
        try:
            output = self.run_program("close", "--run", "--month", f"{NOW:%Y-%m}", "--json")
        except Refused as refusal:
            output = str(refusal)
        findings = parse_json(output[: output.rindex("}") + 1])["tie_outs"][0]["report"]["findings"]
        return [(one["standing"], one["note"] or one["summary"]) for one in findings if one["cause"] != "no_statement"]


@pytest.fixture
def story(tmp_path):
    shop, xero, stripe = Shop(), Xero(), Stripe()
    with Server(shop.handle) as front, Server(xero.handle) as erp, Server(stripe.handle) as provider:
        urls = {"woocommerce": front.url, "xero": erp.url, "stripe": provider.url}
        integration = Integration(tmp_path / "integration", "woocommerce,xero,stripe", urls, fake_stripe.ENV)
        integration.edit("tables/xero.csv", "disputes,,", "disputes,620,")
        integration.edit("tables/xero.csv", "exchange,,", "exchange,497,")
        (integration.folder / "banks").mkdir()
        (integration.folder / "banks/paypal.yaml").write_text("{settlement: paypal, like: paypal}")
        layout = "{bank: my_bank, currency: GBP, columns: {date: Day, amount: Sum, name: Partner, text: Memo}}"
        (integration.folder / "banks/my_bank.yaml").write_text(layout)
        with (integration.folder / "tables/woocommerce_methods.csv").open("a") as methods:
            methods.write("mollie_wc_gateway_ideal,shop,\nmollie_wc_gateway_creditcard,shop,\n")
        daily = {"calls": 5000, "left": "headers['x-daylimit-remaining']"}
        overlay(integration.folder, "connectors", "xero", limits={"rate": None, "burst": None, "daily": daily})
        set_key(integration.folder, "zone", "UTC")
        set_key(integration.folder, "tie_out", {"at": "never", "booked_within": "1s"})
        with Story(integration) as node:
            node.shop, node.xero, node.stripe = shop, xero, stripe
            yield node
        assert not erp.errors + provider.errors + front.errors


def test_an_order_that_is_picked_up_has_the_tax_that_the_shop_has_charged(story):
    story.shop.place(8, 50, country="IE", shipping="local_pickup", name="Cable &gt; 3&nbsp;m")
    story.poll("woocommerce")
    story.wait_for_books(clearing=60, sales=-50, tax=-10)
    [line] = story.xero.rows["Invoices"][0]["LineItems"]
    assert (line["TaxType"], line["Description"]) == ("OUTPUT2", "Cable > 3\N{NO-BREAK SPACE}m (TEA)")
    assert story.list_findings() == []


def test_an_order_that_is_edited_while_it_waits_is_paid_with_its_first_total(story):
    story.shop.place(7, 20, country="IE")
    story.poll("woocommerce")
    story.wait_for_question("the tax of GB, but the goods go to IE")
    time.sleep(1)  # the shop's times have whole seconds
    story.shop.place(7, 50)
    story.poll("woocommerce")
    story.wait_for_books(clearing=24, receivables=36, sales=-50, tax=-10)
    assert story.list_findings() == []


def test_chargebacks_that_only_the_poll_brings_are_booked_and_tie_out(story):
    stripe, disputes = story.stripe, {}
    for number in (701, 702):
        story.shop.place(number, 100, method="stripe")
        paid = {"payment_intent": f"pi_{number}", "currency": "gbp"}
        stripe.move("charge", 12000, stripe.add("charge", "ch", **paid))
        taken = {
            "amount": 12000,
            "status": "needs_response",
            "reason": "fraudulent",
            "balance_transactions": [{"amount": -12000}],
        }
        disputes[number] = stripe.add("dispute", "dp", **paid, **taken)
    story.poll("woocommerce")
    story.wait_for_books(clearing=240, sales=-200, tax=-40)
    for dispute in disputes.values():
        stripe.move("dispute", -12000, dispute)
        stripe.tell("charge.dispute.created", dispute)
    story.poll("stripe")
    story.wait_for_books(disputes=240, sales=-200, tax=-40)
    assert story.list_findings() == []
    for number, status in [(701, "lost"), (702, "won")]:
        disputes[number]["status"] = status
        stripe.tell("charge.dispute.closed", disputes[number])
    stripe.move("dispute_reversal", 12000, disputes[702])
    story.poll("stripe")
    story.wait_for_books(clearing=120, disputes=120, sales=-200, tax=-40)
    assert [standing for standing, _ in story.list_findings()] == ["open"], "the lost one has no credit note yet"
    story.shop.refund(701)
    story.poll("woocommerce")
    story.wait_for_books(clearing=120, sales=-100, tax=-20)
    assert story.list_findings() == []


def test_an_event_counts_once_if_both_the_webhook_and_the_poll_bring_it(story):
    payout = story.stripe.add("payout", "po", status="paid", amount=500, currency="gbp", arrival_date=int(time.time()))
    event = story.stripe.tell("payout.paid", payout)
    fake_stripe.notify(story, event["type"], payout, event["id"])
    seq = story.wait_for_state(f"payout/{payout['id']}", "expected")["seq"]
    later = story.stripe.add("payout", "po", **{name: payout[name] for name in payout.keys() - {"id"}})
    story.stripe.tell("payout.paid", later)
    story.poll("stripe")
    story.wait_for_state(f"payout/{later['id']}", "expected")
    assert story.read_entity(f"payout/{payout['id']}")["seq"] == seq


def test_the_exchange_difference_of_a_payout_is_asked_for_and_empties_the_clearing_account(story, tmp_path):
    stripe = story.stripe
    # The fake has one currency, so the order stands for one that the ERP has valued at 120.00.
    story.shop.place(9, 100, method="stripe")
    paid = {"status": "paid", "automatic": True, "reconciliation_status": "completed", "arrival_date": int(time.time())}
    payout = stripe.add("payout", "po", amount=11461, currency="gbp", **paid)
    stripe.move("charge", 11800, "ch_9", fee=339, exchange_rate=Decimal("0.784"))
    story.poll("woocommerce")
    (tmp_path / "bank.csv").write_text(f"id,date,amount,currency,name,text\nL1,{NOW:%F},114.61,GBP,Stripe,{payout['id']}\n")
    story.run_program("batch", tmp_path / "bank.csv", "--source", "bank")
    question = story.wait_for_question("118.00 GBP that the provider has converted")
    story.run_program("exceptions", "decide", question["id"], "Book the difference", "--data", "booked=120")
    story.wait_for_books(bank="114.61", fees="3.39", exchange=2, sales=-100, tax=-20)


def test_a_write_off_explains_its_difference_and_a_later_payment_takes_it_back(story):
    story.shop.place(5, 50, method="bacs")
    story.poll("woocommerce")
    number = story.wait_for_state("order/woocommerce-5", "awaiting_payment")["fields"]["invoice"]
    story.wait_for_state(f"invoice/{number}", "open")
    story.run_program("entity", "send", f"invoice/{number}", "invoice.write_off", "--data", '{"reason": "Insolvent"}')
    story.wait_for_state(f"invoice/{number}", "settled")
    assert story.list_findings() == [("accepted", "Decided in Syncline: write-off.")]
    paid = {"payment_intent": "pi_late", "currency": "gbp", "status": "succeeded", "captured": True, "amount_captured": 6000}
    charge = story.stripe.add("charge", "ch", metadata={"invoice": number}, **paid)
    story.stripe.move("charge", 6000, charge)
    story.stripe.tell("charge.succeeded", charge)
    story.poll("stripe")
    story.wait_for_books(clearing=60, sales=-50, tax=-10)
    assert story.list_findings() == []


def test_a_new_app_books_as_many_orders_as_xeros_own_count_allows(story):
    for number in range(1, 41):
        story.shop.place(number, 10)
    story.poll("woocommerce")
    story.wait_for_books(clearing=480, sales=-400, tax=-80)
    assert 0 < story.xero.calls_left < 500


def import_file(story, folder, text):
    (folder / "export.csv").write_text(text)
    return parse_json(story.run_program("statement", "import", folder / "export.csv", "--json"))


def write_mollie(*rows):
    head = "Date,Currency,Amount,ID,Description,Settlement currency,Settlement amount,Settlement reference\n"
    return head + "".join(f"{NOW:%F %T},GBP,{amount},{id_},{text},GBP,{amount},7654321.2701.01\n" for id_, text, amount in rows)


@pytest.mark.parametrize("is_bank_first", [True, False])
def test_a_settlement_file_books_the_payout_whichever_file_comes_first(story, tmp_path, is_bank_first):
    story.shop.place(1, 100, method="mollie_wc_gateway_ideal")["transaction_id"] = "tr_1"
    story.shop.place(2, 50, method="mollie_wc_gateway_creditcard")["transaction_id"] = "tr_2"
    story.shop.refund(2)
    story.poll("woocommerce")
    story.wait_for_books(clearing=120, sales=-100, tax=-20)
    rows = [
        ("tr_1", "Order 1", "120.00"),
        ("tr_2", "Order 2", "60.00"),
        ("re_2", "Sorry", "-60.00"),
        ("", "Withheld fees", "-0.70"),
    ]
    bank = f"id,date,amount,currency,name,text\nL1,{NOW:%F},119.30,GBP,Stichting Mollie Payments,7654321.2701.01\n"
    if is_bank_first:
        assert import_file(story, tmp_path, bank)["held"] == 1
        story.wait_for_question("no settlement file of mollie has it yet")
    # The first export is cut short.
    for text in (write_mollie(*rows[:2]), write_mollie(*rows), bank):
        assert import_file(story, tmp_path, text)["refused"] == 0
    story.wait_for_books(bank="119.30", fees="0.70", sales=-100, tax=-20)
    assert import_file(story, tmp_path, write_mollie(*rows))["known"] == 5
    assert story.list_exceptions() == []
    assert story.list_findings() == []


def test_paypals_fees_are_booked_once_and_its_file_shows_what_was_really_paid(story, tmp_path):
    story.shop.place(1, 100)["transaction_id"] = "5KJ01"
    story.shop.place(2, 50)["transaction_id"] = "5KJ02"
    story.poll("woocommerce")
    story.wait_for_books(clearing=180, sales=-150, tax=-30)
    rows = [
        "Date,Type,Status,Currency,Gross,Fee,Net,Transaction ID",
        f"{NOW:%F},Express Checkout Payment,Completed,GBP,120.00,-3.00,117.00,5KJ01",
        f"{NOW:%F},Express Checkout Payment,Completed,GBP,24.00,-1.00,23.00,5KJ02",
        f"{NOW:%F},General Withdrawal,Completed,GBP,-100.00,0.00,-100.00,5KJ03",
        f"{NOW:%F},Account Charge,Completed,GBP,-5.00,0.00,-5.00,5KJ04",
    ]
    import_file(story, tmp_path, "\n".join(rows[:2]))
    report = import_file(story, tmp_path, "\n".join(rows))
    assert (report["known"], report["held"]) == (1, 1)
    import_file(story, tmp_path, f"id,date,amount,currency,name,text\nL1,{NOW:%F},100.00,GBP,PayPal Europe,\n")
    story.run_program("exceptions", "decide", story.wait_for_question("Account Charge")["id"], "It is a fee")
    story.wait_for_books(bank=100, clearing=71, fees=9, sales=-150, tax=-30)
    [(standing, summary)] = story.list_findings()
    assert standing == "open" and "has 24.00 GBP, but Xero has 60.00 GBP" in summary


def test_a_return_finds_its_receipt_under_another_layout(story, tmp_path):
    import_file(story, tmp_path, f"id,date,amount,currency,name,text\nL1,{NOW:%F},100.00,GBP,Acme Ltd,INV2\n")
    import_file(story, tmp_path, f"Day,Sum,Partner,Memo\n{NOW:%F},-100.00,Acme Ltd,Unpaid INV2\n")
    story.wait_for_question("went back to Acme Ltd, as it seems of payment L1")
