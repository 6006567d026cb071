"""Plays the last calendar month of an ordinary shop week by week, with the files of its two providers and its bank."""

from datetime import date, datetime, timedelta
from functools import cached_property
from typing import Any

from tests.kit.node import Failure, wait_until

from .books import CLEARING, list_payments, list_refunds
from .common import say, write_csv
from .forms import Order
from .play import LAST_DAY, Play
from .providers import Mollie, Movement, PayPal

WEEKS = 4
UNKNOWN_FEE = 500


class Month(Play):
    @cached_property
    def providers(self) -> dict[str, Mollie | PayPal]:
        """The providers by their clearing accounts."""
        return {"clearing": Mollie(), "wallet": PayPal()}

    def run(self) -> None:
        # The bank's lines that may wait, because their settlement files have not come yet.
        self.early_payouts: list[str] = []
        self.node.start()
        self.waiter.wait_until_done()
        orders = self.orders
        try:
            for week in range(WEEKS):
                self.orders = orders[week::WEEKS]
                self.play_week(week, LAST_DAY.replace(day=1 + 7 * week))
        finally:
            self.orders = orders
        self.plant()
        wait_until(self.are_fees_booked, "PayPal's fees")
        if self.decisions:
            raise Failure(f"nobody was asked to decide {', '.join(record for record, _ in self.decisions)}")

    def play_week(self, week: int, start: datetime) -> None:
        say(f"week {week + 1}: customers place {len(self.orders)} orders")
        for n, order in enumerate(self.orders):
            with self.shop.pretend(start + timedelta(days=7 * n // len(self.orders))):
                self.place(order)
        self.waiter.plan_kills([self.chance.randint(1, 1 + 2 * len(self.orders))])
        self.waiter.wait_until_done()
        say("  the shop edits, ships, refunds and cancels")
        changed = [
            order.placed for order in self.orders if order.form.ships != 1 or order.form.steps or "refund" in order.form.name
        ]
        for turn in range(2):
            with self.shop.pretend(start + timedelta(days=6, hours=2 + turn), *changed):
                for order in self.orders if turn == 0 else []:
                    self.follow_up(order)
                self.take_turn(turn)
            self.waiter.wait_until_done()
        self.day = start.date() + timedelta(days=7)
        self.invoices = {invoice["order"]: invoice["number"] for invoice in reversed(self.erp.read_books()["invoices"])}
        for order in self.select("transfer", "reverse charge", "transfer returned"):
            self.pay(order, "Invoice")
        self.pay_and_credit()
        self.settle(week, self.day)

    def pay(self, order: Order, text: str, sign: int = 1) -> str:
        return self.transfer(f"{text} {self.find_invoice(order)}", (order, sign * order.placed["totalWithTax"]))

    def settle(self, week: int, day: date) -> None:
        """Imports the providers' files, in every other week only after the bank's statement with their payouts."""
        say(f"  the providers' files come {'after' if week % 2 else 'before'} the bank's")
        if week == 1:
            self.plant_unknown_line(day)
        orders, files, payouts = self.shop.list_orders(), [], []
        for account, provider in self.providers.items():
            rows, payout, text = provider.settle(list_movements(orders, account), day)
            files += [write_csv(self.node.work / f"settlement-{account}-{week + 1}.csv", rows)] if rows else []
            payouts += [f"payment/{self.add_line(payout, 'EUR', provider.name, text)}"] if payout else []
            self.outside.paid_out[account, "EUR"] = provider.paid_out + provider.fees
        self.outside.fees["EUR"] = sum(provider.fees for provider in self.providers.values())
        if week % 2:
            self.early_payouts = payouts
            self.import_statement()
            self.waiter.wait_until_done()
        for file in files:
            self.node.tell("statement", "import", file)
        self.early_payouts = []
        self.import_statement()
        self.waiter.wait_until_done()

    def import_statement(self) -> None:
        if self.statement:
            self.node.tell("statement", "import", write_csv(self.node.work / "statement.csv", self.statement))

    def plant_unknown_line(self, day: date) -> None:
        paypal = self.providers["wallet"]
        assert isinstance(paypal, PayPal)
        paypal.charge(day, "Account Charge", UNKNOWN_FEE)
        self.decisions["settlement_line", "unexplained"] = ["It is a fee"]

    def plant(self) -> None:
        """A transfer comes back on the month's last day, and is made again today. A debt is written off today, and then paid."""
        say("the bank returns a transfer, and an invoice is written off; then both are paid")
        (returned,), (recovered,) = self.select("transfer returned"), self.select("recovered")
        self.day = max(self.day or date.min, LAST_DAY.date())
        self.decisions[f"payment/{self.pay(returned, 'Unpaid', -1)}", "withdrawn"] = ["The bank has returned it"]
        self.import_statement()
        self.command_invoice(recovered, "invoice.write_off", {"reason": "Insolvent"})
        self.waiter.wait_until_done()
        self.day = None
        for order in (returned, recovered):
            self.pay(order, "At last, invoice")
        self.import_statement()
        self.waiter.wait_until_done()

    def are_fees_booked(self) -> bool:
        return all(one["status"] == "booked" for one in self.node.read("entities/provider_fees")["items"])

    def decide(self, exception: dict[str, Any]) -> bool:
        # The key of a file's line is a hash.
        if exception["entity"].startswith("settlement_line/") and "Account Charge" in exception["summary"]:
            exception = exception | {"entity": "settlement_line"}
        return exception["entity"] in self.early_payouts or super().decide(exception)


def list_movements(orders: list[dict[str, Any]], account: str) -> list[Movement]:
    """Returns the charges and refunds of the provider that has this clearing account."""
    return [
        Movement(f"{kind}{one['id']}", date.fromisoformat(one["updatedAt"][:10]), cents, order["code"], method)
        for order in orders
        for method in (method for method, own in CLEARING.items() if own == account)
        for kind, one, cents in [
            *(("C", one, one["amount"]) for one in list_payments(order, method)),
            *(("R", one, -one["total"]) for one in list_refunds(order, method)),
        ]
    ]
