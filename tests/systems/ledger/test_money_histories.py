"""Histories of the money after a sale leave the balances of an independent model, though answers are lost and the node is killed.

HISTORY_SEED=17 draws other histories, HISTORIES=50 sets their number, and HISTORY_STORE=redis needs redis-server.
"""

import csv
import os
import random
from collections import Counter
from contextlib import ExitStack
from decimal import Decimal
from itertools import product

from erps import add_up
from kit import money
from money_model import Model
from shop import KINDS, TODAY, Site, build_buyer, build_order

from tests.kit.node import Server
from tests.systems.real.common import find_ports

SEED = int(os.environ.get("HISTORY_SEED", 1))
# The methods of `History`, each in a later round than the one before it. The provider `card` reports its chargebacks as Stripe
# does, and Adyen only lists them in its settlement files.
PLOTS = [
    "pay_by_card open_chargeback win_chargeback",
    "pay_by_card open_chargeback lose_chargeback",
    "ship write_off recover",
    "ship transfer_part write_off recover_part recover",
    "ship write_off recover_part",
    "ship transfer refund_rest debit_refund",
    "ship transfer refund_part debit_refund",
    "ship transfer return_transfer transfer_again",
    "ship transfer_part return_transfer transfer_again",
    "pay_by_adyen refund_part",
    "pay_by_adyen list_chargeback list_reversal",
    "pay_by_adyen list_chargeback",
    "pay_by_adyen list_chargeback lose_listed_chargeback",
    "pay_weak_dollars",
    "pay_strong_dollars",
    "pay_by_gift_card",
    "pay_by_gift_card refund_part",
]
EVENTS = {"sale", "credit", "payment", "refund", "payout", "payout by file", "exchange loss", "exchange gain"}
EVENTS |= {"chargeback", "chargeback won", "chargeback lost", "chargeback in a file", "reversal in a file"}
EVENTS |= {"chargeback in a file lost"}
EVENTS |= {"write-off", "recovery", "recovery in part", "transfer", "refund by transfer", "return", "transfer after a return"}
EVENTS |= {"gift card spent", "gift card refunded"}
ROUNDS = 5
CHARGEBACK_FEE = Decimal("7.50")
ADYEN_COLUMNS = ["Creation Date", "Psp Reference", "Merchant Reference", "Type", "Gross Currency", "Gross Debit (GC)"]
ADYEN_COLUMNS += ["Gross Credit (GC)", "Net Currency", "Net Debit (NC)", "Net Credit (NC)", "Commission (NC)"]
ADYEN_COLUMNS += ["Merchant Account", "Batch Number"]


class Office(Site):
    """The node, the bank, the providers, and the person who answers questions."""

    kinds = (*KINDS, "payout", "payout_meeting", "settlement_line")

    def __init__(self, erp, integration, *settings):
        super().__init__(erp, integration, *settings)
        self.model, self.chance, self.statement = Model(erp.rate), random.Random(SEED), []
        # The causes of the questions that must be open, and the answers that are due, by cause.
        self.questions, self.answers = Counter(), []
        # The events that the ERP cannot express, or that would follow one of those.
        self.left_to_people = set()
        self.card, self.adyen = Provider(), Provider()
        # The record of each answered question, by the text that it was found by.
        self.asked = {}

    def can(self, operation):
        return operation in self.erp.optional

    def leave_to_person(self, cause, *events):
        self.questions[cause] += 1
        self.left_to_people |= set(events)

    def add_line(self, amount, name, text):
        self.statement.append([f"L{len(self.statement)}", TODAY, amount, self.erp.currency, name, text])

    def import_file(self, columns, rows):
        with (self.integration.folder.parent / "export.csv").open("w", newline="") as file:
            csv.writer(file).writerows([columns, *rows])
        self.run_program("statement", "import", file.name)

    def import_statement(self):
        if self.statement:
            self.import_file(["id", "date", "amount", "currency", "name", "text"], self.statement)

    def pay_out_cards(self):
        self.add_line(self.card.net, "Card Ltd", "Payout")
        self.answers.append(("Card Ltd", "It is a payout", f"fees={self.card.fees}", "provider=card"))
        if self.can("book_payout"):
            self.model.pay_out("payout", self.card.net, self.card.fees, "clearing")
        else:
            self.leave_to_person("Payout not booked", "payout")
        self.card = Provider()

    def pay_out_adyen(self, batch):
        """Imports its file, by chance only after the bank's statement."""
        adyen = self.adyen
        self.add_line(adyen.net, "Adyen N.V.", f"Batch {batch}")
        if self.chance.random() < 0.5:
            self.import_statement()
            self.wait_for_rest([])
        payout = [TODAY, "", "", "MerchantPayout", "", "", "", self.erp.currency, adyen.net, "", ""]
        self.import_file(ADYEN_COLUMNS, [[*row, "Shop", batch] for row in (*adyen.rows, payout)])
        for event, amount, number in adyen.chargebacks:
            if self.can("book_adjustment"):
                self.answers.append((number, "Book it as disputed"))
                self.model.dispute(event, amount, "adyen")
            else:
                self.leave_to_person("Chargeback in a settlement file", event)
        if self.can("book_payout"):
            self.model.pay_out("payout by file", adyen.net, adyen.fees, "adyen")
        else:
            self.leave_to_person("Payout not booked", "payout by file", "exchange loss", "exchange gain")
        if adyen.valued and self.can("book_payout"):
            self.answers.append(("has converted", "Book the difference", f"booked={adyen.valued}"))
            self.model.convert(adyen.valued, adyen.converted, "adyen")
        self.adyen = Provider()

    def answer(self, orders):
        """Gives each answer to the one question that has its text."""
        self.wait_for_rest(orders)
        for text, choice, *data in self.answers:
            questions = self.list_all("exceptions")
            fitting = [one for one in questions if text in one["summary"]]
            assert len(fitting) == 1, f"one question must have {text!r}: {[one['summary'] for one in questions]}"
            self.asked[text] = fitting[0]["entity"]
            self.run_program("exceptions", "decide", fitting[0]["id"], choice, *(f"--data={one}" for one in data))
        self.answers = []
        self.wait_for_rest([])

    def check(self):
        questions = self.list_all("exceptions")
        assert Counter(one["cause"] for one in questions) == +self.questions, [one["summary"] for one in questions]
        names = {} if "write_off_account" in self.erp.further_rows else {"bad_debts": "sales"}
        names |= {} if self.erp.further_rows else {"adyen": "clearing"}
        balances = self.erp.read_balances()
        assert balances == add_up((names.get(name, name), one) for name, one in self.model.balances.items())
        assert not self.can("book_payout") or not balances.keys() & {"clearing", "adyen"}, "a payout has left a rest"


class Provider:
    """What a provider has not paid out yet."""

    def __init__(self):
        self.net = self.fees = self.valued = self.converted = 0
        self.rows, self.chargebacks = [], []

    def move(self, amount, fee=0):
        self.net, self.fees = self.net + amount - fee, self.fees + fee


class History:
    """An order. Its amounts are whole `units`, whose tax needs no rounding."""

    def __init__(self, office, number, plot, net=None):
        self.office, self.model, self.chance, self.erp = office, office.model, office.chance, office.erp
        self.unit, self.number = 1 + Decimal(self.erp.rate) / 100, str(2001 + number)
        steps = plot.split()
        # A gain and a loss must not meet in one payout, where they would be one difference.
        days = [number % 2] if "dollars" in plot else sorted(self.chance.sample(range(ROUNDS), len(steps)))
        self.steps = dict(zip(days, steps, strict=True))
        self.net = net or (100 * self.chance.randint(4, 8) if "dollars" in plot else self.chance.randint(10, 300))
        self.order = build_order(self.erp, build_buyer(self.erp), self.number, price=self.net)
        self.total = self.unpaid = self.net * self.unit
        self.facts, self.revision = {"shipped": True, "payments": [], "refunds": []}, 0

    def play(self, round_number):
        if round_number in self.steps:
            getattr(self, self.steps[round_number])()

    def stop(self, cause, *events):
        """Ends the history at an event that the ERP cannot express."""
        self.office.leave_to_person(cause, *events)
        self.steps = {}

    def take_part(self, amount):
        return self.chance.randint(1, int(amount / self.unit) // 2) * self.unit

    def report(self, kind=None, amount=None, **more):
        if kind:
            fact = {"id": f"{kind}-{self.number}-{len(self.facts[kind])}", "date": TODAY}
            self.facts[kind].append(fact | {"amount": money(amount, self.order["total"]["currency"])} | more)
        self.revision += 1
        self.office.report(self.order, self.revision, **self.facts)

    @property
    def invoice(self):
        return self.office.read_order(self.order)["fields"]["invoice"]

    def add_line(self, amount):
        self.office.add_line(amount, self.order["customer"]["name"], f"Invoice {self.invoice}")

    def add_row(self, kind, amount, fee=0, dollars=None):
        """Adds a row to Adyen's next file, and returns its reference."""
        adyen, currency, reference = self.office.adyen, self.erp.currency, f"{kind[-4:].upper()}{self.number}X"
        gross, net = (["", one] if one > 0 else [-one, ""] for one in (dollars or amount, amount - fee))
        adyen.rows.append([TODAY, reference, self.number, kind, "USD" if dollars else currency, *gross, currency, *net, fee])
        adyen.move(amount, fee)
        return reference

    def draw_fee(self):
        return Decimal(self.chance.randint(20, 300)).scaleb(-2)

    def ship(self):
        self.account = "bank"
        self.model.sell(self.total)
        self.report()

    def pay(self, account, provider, amount=None):
        self.account = account
        self.model.sell(self.total)
        self.model.receive("payment", self.unpaid, account)
        self.report("payments", amount or self.unpaid, provider=provider)

    def pay_by_card(self):
        self.pay("clearing", "card")
        self.office.card.move(self.unpaid, self.draw_fee())

    def pay_by_adyen(self):
        self.pay("adyen", "adyen")
        self.add_row("Settled", self.total, self.draw_fee())

    def pay_weak_dollars(self, sign=1):
        """In an ERP with one currency, the order stands for one that the ERP has valued at its total."""
        if self.erp.dollar:
            self.order = build_order(
                self.erp, self.order["customer"], self.number, price=self.net * self.erp.dollar, currency="USD"
            )
        dollars, converted = self.order["total"]["amount"], self.total - sign * self.draw_fee()
        self.pay("adyen", "adyen", dollars)
        self.add_row("Settled", converted, self.draw_fee(), dollars)
        self.office.adyen.valued += self.total
        self.office.adyen.converted += converted

    def pay_strong_dollars(self):
        self.pay_weak_dollars(-1)

    def pay_by_gift_card(self):
        self.spent = self.take_part(self.total) + self.unit
        self.unpaid -= self.spent
        self.pay_by_card()
        self.report("payments", self.spent, gift_card=True)
        if "no_gift_cards" in self.erp.declares:
            return self.stop("Payment not booked", "gift card spent", "gift card refunded")
        self.account = "gift_cards"
        self.model.receive("gift card spent", self.spent, "gift_cards")

    def refund_part(self):
        self.refund(self.take_part(self.spent if self.account == "gift_cards" else self.total))

    def refund_rest(self):
        self.refund(self.total)

    def refund(self, amount):
        self.model.credit(amount)
        if self.account == "bank":
            self.owed = amount
            self.office.questions["Manual refund due"] += 1
            return self.report("refunds", amount, by_bank=True)
        self.model.receive("gift card refunded" if self.account == "gift_cards" else "refund", -amount, self.account)
        self.report("refunds", amount, payment=self.facts["payments"][-1]["id"])
        if self.account == "adyen":
            self.add_row("Refunded", -amount)

    def debit_refund(self):
        self.add_line(-self.owed)
        self.model.receive("refund by transfer", -self.owed, "bank")
        self.office.questions["Manual refund due"] -= 1

    def transfer(self, event="transfer", amount=None):
        self.sent = amount or self.unpaid
        self.unpaid -= self.sent
        self.add_line(self.sent)
        self.model.receive(event, self.sent, "bank")

    def transfer_part(self):
        self.transfer(amount=self.take_part(self.unpaid))

    def transfer_again(self):
        self.transfer("transfer after a return")

    def return_transfer(self):
        self.add_line(-self.sent)
        self.office.answers.append((f"went back to {self.order['customer']['name']}", "The bank has returned it"))
        if not self.office.can("book_return"):
            return self.stop("a payment must be reversed in the ERP", "return", "transfer after a return")
        self.unpaid += self.sent
        self.model.receive("return", -self.sent, "bank")

    def write_off(self):
        record = f"invoice/{self.invoice.replace('/', '-')}"
        self.office.run_program("entity", "send", record, "invoice.write_off", "--data", '{"reason": "Insolvent"}')
        self.model.write_off("write-off", self.unpaid)

    def recover(self, event="recovery", amount=None):
        if not self.office.can("debit_invoice"):
            self.add_line(amount or self.unpaid)
            return self.stop("Unapplied payment", event)
        self.model.write_off(event, -(amount or self.unpaid))
        self.transfer(amount=amount)

    def recover_part(self):
        self.recover("recovery in part", self.take_part(self.unpaid))

    def report_chargeback(self, status):
        data = {"id": f"dp_{self.number}", "amount": money(self.disputed, self.erp.currency), "status": status, "reason": "fraud"}
        self.office.send(f"payment/{self.facts['payments'][0]['id']}", "payment.disputed", data)
        self.office.questions["Chargeback"] += 1 if status == "open" else -1

    def open_chargeback(self):
        self.disputed = self.chance.choice([self.total, self.take_part(self.total)])
        self.report_chargeback("open")
        self.office.card.move(-self.disputed, CHARGEBACK_FEE)
        if not self.office.can("book_adjustment"):
            self.office.questions["Chargeback"] -= 1
            return self.stop("Chargeback", "chargeback", "chargeback won", "chargeback lost")
        self.model.dispute("chargeback", self.disputed, "clearing")

    def win_chargeback(self):
        self.report_chargeback("won")
        self.office.card.move(self.disputed)
        self.model.dispute("chargeback won", -self.disputed, "clearing")

    def lose_chargeback(self):
        """The shop's staff then marks the amount as refunded."""
        self.report_chargeback("lost")
        self.report("refunds", self.disputed, payment=self.facts["payments"][0]["id"])
        self.model.lose_dispute("chargeback lost", self.disputed)

    def list_chargeback(self):
        self.listed = self.add_row("Chargeback", -self.total, CHARGEBACK_FEE)
        self.office.adyen.chargebacks.append(("chargeback in a file", self.total, self.listed))

    def lose_listed_chargeback(self):
        """No file says so. A person notes it on the chargeback's line, and marks the amount as refunded in the shop."""
        if not self.office.can("book_adjustment"):
            return self.office.left_to_people.add("chargeback in a file lost")
        self.office.run_program(
            "entity", "send", self.office.asked[self.listed], "settlement.is_lost", "--data", f'{{"date": "{TODAY}"}}'
        )
        self.report("refunds", self.total, payment=self.facts["payments"][0]["id"])
        self.model.lose_dispute("chargeback in a file lost", self.total)

    def list_reversal(self):
        reference = self.add_row("ChargebackReversed", self.total)
        self.office.adyen.chargebacks.append(("reversal in a file", -self.total, reference))


def start_store(stack, folder):
    """Returns the node's settings for its store."""
    if os.environ.get("HISTORY_STORE") != "redis":
        return []
    port = find_ports(1)
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port, "--appendonly", "yes", "--appendfsync", "always"]
    stack.enter_context(Server(command, folder / "redis.log", port, cwd=folder))
    return ["journal.store=redis", f'journal.redis.urls=["redis://127.0.0.1:{port}"]']


def draw_histories(office):
    """Returns each plot once, and more by chance. In each round, a large order leaves each provider something to pay out."""
    plots = [plot for plot in PLOTS if "dollars" not in plot]
    plots = PLOTS + office.chance.choices(plots, k=max(0, int(os.environ.get("HISTORIES", 20)) - len(PLOTS)))
    histories = [History(office, number, plot) for number, plot in enumerate(plots)]
    for round_number, step in product(range(ROUNDS), ("pay_by_card", "pay_by_adyen")):
        histories.append(large := History(office, len(histories), step, 400 * len(plots) + len(histories)))
        large.steps = {round_number: step}
    return histories


def test_money_after_the_sale_leaves_the_balances_of_the_model(kind, tmp_path):
    with ExitStack() as stack:
        erp = stack.enter_context(kind(tmp_path))
        integration = erp.write_integration()
        erp.add_accounts(integration.folder)
        office = stack.enter_context(Office(erp, integration, *start_store(stack, tmp_path)))
        histories, killed_in = draw_histories(office), office.chance.randrange(1, ROUNDS)
        erp.loses_answer = lambda write: (write + SEED) % 9 == 0
        for round_number in range(ROUNDS):
            for history in histories:
                history.play(round_number)
            office.pay_out_cards()
            office.pay_out_adyen(round_number + 1)
            office.import_statement()
            if round_number == killed_in:
                office.restart()
            office.answer([history.order for history in histories if history.revision])
            office.check()
        assert erp.lost
        assert office.model.events.keys() | office.left_to_people == EVENTS
