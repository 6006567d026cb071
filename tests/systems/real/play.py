"""Plays the orders: what customers, the shop's staff, the bank, a clerk in the ERP and a person at Syncline's inbox do."""

import random
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Any

from tests.kit.node import Failure

from .books import Outside, compute_held, compute_net
from .common import from_cents, say, write_csv
from .forms import Order
from .node import Node
from .proxy import Proxy
from .vendure import Shop
from .vendure_catalog import CURRENCIES, WALLET
from .vendure_staff import PlacedOrder
from .waiting import Waiter

# Amounts in cents whose tax of 19 % needs no rounding.
REFUND, CREDIT = 238, 595
SHORTFALL, PAYOUT_FEES = 4, 180
NOW = datetime.now(UTC)
LAST_DAY = NOW.replace(day=1, hour=12, minute=0) - timedelta(days=1)
# The company's day is that of UTC, which the ERP's server has. But at MIDNIGHT, only one of the two is in the month before.
IS_EAST = NOW.hour < 12
ZONE, MIDNIGHT = ("Europe/Berlin" if IS_EAST else "Atlantic/Cape_Verde"), LAST_DAY + timedelta(hours=11.5 if IS_EAST else 12.5)
# The random moments of a backup and its restore are each within about half of a run's writes.
WRITES_PER_ORDER = 6
# A surcharge is a change to a placed order, for which a person is asked if the order is booked already.
BEFORE_THE_NODE = ("surcharge", "cancelled unseen")
# These are not placed on the last day of the month before. A clerk's correction in Odoo would change that month.
TODAY_ONLY = ("first of two", "clerk cancels", "payment fails", "at midnight", "before the go-live")
# What people do in the ERP or the console, and the shop and the bank do not know.
BY_PEOPLE = ("credit note", "clerk pays", "clerk credits", "clerk cancels", "written off")
# The status of an invoice of which nothing is open, unless that is `paid`.
STATUS = dict.fromkeys(("cancelled", "returned", "cancelled unseen", "returned unpaid", "clerk credits"), "credited")
STATUS |= {"clerk cancels": "cancelled", "written off": "written off"}


class Play:
    def __init__(self, shop: Shop, erp: Any, node: Node, proxy: Proxy, orders: list[Order], chance: random.Random) -> None:
        self.shop, self.erp, self.node, self.orders, self.chance = shop, erp, node, orders, chance
        self.waiter = Waiter(node, proxy, self.decide)
        self.outside = Outside()
        self.invoices: dict[str, str] = {}  # numbers, by the order's code
        self.statement: list[dict[str, str]] = []
        self.decisions: dict[tuple[str, str], list[str]] = {}  # by record and state
        self.decided: dict[tuple[str, str], list[str]] = {}
        self.to_repeat: dict[tuple[str, str], list[str]] = {}  # those that a restore may have lost
        self.commands: list[dict[str, Any]] = []
        self.is_restored = False
        # The day of the bank's next lines, if it is not today.
        self.day: date | None = None

    def plan_restore(self) -> None:
        """Backs the store up at a random moment, and restores it at a later one, at the latest when all is booked."""
        first, second = (self.chance.randint(1, WRITES_PER_ORDER * len(self.orders)) for _ in range(2))
        self.waiter.events = [(first, self.back_up), (first + second, self.restore)]

    def back_up(self) -> None:
        say("the store is backed up")
        self.node.tell("store", "backup", self.node.work / "backup")

    def restore(self) -> None:
        """People then send again what they have sent, as the manual asks."""
        say("the store is lost, and the backup is restored")
        self.node.restore(self.node.work / "backup")
        self.is_restored, self.to_repeat = True, dict(self.decided)
        # Nobody can be asked about a payment that the shop no longer has, and the backup does not have yet.
        for key in [
            (f"order/vendure-{order.placed['code']}", "asking") for order in self.select("payment fails") if order.placed
        ]:
            self.to_repeat |= {key: self.decisions.pop(key)} if key in self.decisions else {}
        self.waiter.wait_until_done()
        for command in self.commands:
            self.send_command(command)
        if (statement := self.node.work / "statement.csv").exists():
            self.node.tell("batch", statement, "--source", "bank")

    def send_command(self, command: dict[str, Any]) -> None:
        self.node.fetch("POST", "/v1/commands", command, {"idempotency-key": command["entity"]}).raise_for_status()

    def run(self) -> None:
        say(f"customers place {len(self.orders)} orders")
        self.place_orders()
        self.wait_with_kills(2 * len(self.orders))
        say("the shop edits, ships, refunds and cancels")
        for order in self.orders:
            self.follow_up(order)
            self.waiter.look()
        self.take_turn(0)
        self.wait_with_kills(len(self.orders) // 2)
        if self.take_turn(1):
            self.wait_with_kills(len(self.orders) // 2)
        say("transfers arrive, and a clerk pays, credits and cancels in the ERP")
        self.invoices = {invoice["order"]: invoice["number"] for invoice in self.erp.read_books()["invoices"]}
        self.pay_and_credit()
        self.wait_with_kills(len(self.orders) // 4)
        say("a second bank statement repeats the first and adds to it")
        self.take_turn(2)
        self.pay_more()
        self.waiter.wait_until_done()
        while self.waiter.events:
            self.waiter.events.pop(0)[1]()
            self.waiter.wait_until_done()
        if self.is_restored:
            self.node.tell("store", "confirm-restore", "--reason", "All is sent again")
        if self.decisions:
            raise Failure(f"nobody was asked to decide {', '.join(record for record, _ in self.decisions)}")

    def wait_with_kills(self, writes: int) -> None:
        """Waits for the node, and kills it within that many writes to the ERP."""
        self.waiter.plan_kills([self.chance.randint(1, max(1, writes)) for _ in range(1 + len(self.orders) // 100)])
        self.waiter.wait_until_done()

    def select(self, *names: str) -> list[Order]:
        return [order for order in self.orders if order.form.name in names]

    def place_orders(self) -> None:
        for order in self.select(*BEFORE_THE_NODE):
            self.place(order)
            if order.form.name == "surcharge":
                order.placed = self.shop.add_surcharge(order.placed, order.channel, 250)
            else:
                self.cancel(order)
                order.placed["is_split_lost"] = True
        times = {"at midnight": MIDNIGHT, "before the go-live": LAST_DAY - timedelta(days=40)}
        for order in (order for order in self.orders if order.is_early or order.form.name in times):
            self.place(order)
            order.placed = self.shop.read_order(order.placed["id"])
            self.shop.date_back(order.placed, times.get(order.form.name, LAST_DAY))
            order.is_early |= order.form.name == "at midnight" and not IS_EAST
        # A cart is no order.
        self.shop.open_cart({"registered": False}, self.orders[0].channel, "EUR", [("Lamp", 1)])
        self.node.start()
        for order in self.orders:
            if not order.placed:
                self.place(order)
            if order.form.name != "first of two":
                self.waiter.look()

    def place(self, order: Order) -> None:
        where = (order.buyer, order.channel, order.currency)
        cart = self.shop.open_cart(*where, order.items)
        order.placed = self.shop.check_out(cart, *where, order.coupons, order.shipping, order.form.method)
        if order.form.ships == 1:
            self.shop.ship(order.placed)

    def cancel(self, order: Order) -> None:
        self.shop.cancel(order.placed)
        if order.placed["payments"][0]["state"] == "Settled":
            self.shop.refund(order.placed, order.placed["totalWithTax"])

    def follow_up(self, order: Order) -> None:
        if order.form.ships == 2:
            self.shop.ship(order.placed)
        match order.form.name:
            case "line refunded":
                line = next(line for line in order.placed["lines"] if line["taxRate"] == 7)
                self.shop.refund(order.placed, line["proratedLinePriceWithTax"], line)
            case "amount refunded":
                self.shop.refund(order.placed, REFUND)
            case "cancelled" | "cancelled unpaid":
                self.cancel(order)
            case "returned" | "returned unpaid":
                self.decisions[f"order/vendure-{order.placed['code']}", "asking"] = ["The goods are back"]
                self.cancel(order)

    def take_turn(self, turn: int) -> bool:
        """Takes that step of each order. Returns true if there was one."""
        steps = [(order, order.form.steps[turn]) for order in self.orders if any(order.form.steps[turn : turn + 1])]
        for order, (action, *arguments) in steps:
            if action == "cancel_payment":
                self.decisions[f"order/vendure-{order.placed['code']}", "asking"] = ["It is booked by hand"]
            getattr(PlacedOrder(self.shop, order.placed["id"], order.channel), action)(*arguments)
            self.waiter.look()
        return bool(steps)

    def find_invoice(self, order: Order) -> str:
        if order.placed["code"] not in self.invoices:
            raise Failure(f"the ERP has no invoice for order {order.placed['code']} ({order.form.name})")
        return self.invoices[order.placed["code"]]

    def pay_and_credit(self) -> None:
        for first, second in zip(self.select("first of two"), self.select("second of two"), strict=False):
            text = f"Invoices {self.find_invoice(first)}, {self.find_invoice(second)}"
            self.transfer(text, *((order, order.placed["totalWithTax"]) for order in (first, second)))
        for order in self.select("paid in parts"):
            self.transfer(f"{self.find_invoice(order)} first part", (order, order.placed["totalWithTax"] // 3))
        for order in self.select("no reference"):
            line = self.transfer("Thank you", (order, order.placed["totalWithTax"]))
            self.decisions[f"payment/{line}", "unapplied"] = ["Apply it", "--set", f"named={self.find_invoice(order)}"]
        for order in self.select("credit note"):
            data = {"amount": str(from_cents(CREDIT)), "reason": "A scratch"}
            self.command_invoice(order, "invoice.credit", data)
            self.note_credit(order, CREDIT)
        for order in self.select("written off"):
            self.command_invoice(order, "invoice.write_off", {"reason": "Insolvent"})
            self.outside.credited[order.placed["code"]] = (
                order.placed["total"],
                order.placed["totalWithTax"] - order.placed["total"],
            )
        for order in self.select("prepaid", "billed in parts", "cash on delivery"):
            self.transfer(f"Bestellung {order.placed['code']}", (order, order.placed["totalWithTax"]))
            if order.form.name == "cash on delivery":
                self.statement[-1]["name"] = "Parcel service"
        for order in self.select("cash discount", "cents short"):
            total = order.placed["totalWithTax"]
            kept = total * 2 // 100 if order.form.name == "cash discount" else SHORTFALL
            self.transfer(self.find_invoice(order), (order, total - kept))
            self.note_credit(order, kept)
        for order in self.select("clerk pays", "clerk credits", "clerk cancels", "payment fails"):
            self.act_as_clerk(order)
            self.waiter.look()
        self.import_statement()

    def command_invoice(self, order: Order, command: str, data: dict[str, str]) -> None:
        self.commands.append({"entity": to_record(self.find_invoice(order)), "command": command, "data": data})
        self.send_command(self.commands[-1])

    def note_credit(self, order: Order, gross: int) -> None:
        self.outside.credited[order.placed["code"]] = (compute_net(gross, 19), gross - compute_net(gross, 19))

    def act_as_clerk(self, order: Order) -> None:
        code, net, total = (order.placed[name] for name in ("code", "total", "totalWithTax"))
        if order.form.name == "payment fails":
            self.erp.sabotage([{"kind": "delete_payment", "invoice": self.find_invoice(order), "order": code, "amount": "0"}])
            return
        if order.form.name == "clerk pays":
            self.erp.pay(self.find_invoice(order), str(from_cents(total)))
            self.outside.paid[code] += total
            self.outside.bank[order.currency] += total
            return
        if order.form.name == "clerk credits":
            self.erp.credit(self.find_invoice(order))
        else:
            self.erp.cancel(self.find_invoice(order))
            self.outside.voided.add(code)
        self.outside.credited[code] = (net, total - net)

    def pay_more(self) -> None:
        """Leaves a part of some invoices open, in both currencies."""
        for n, order in enumerate(self.select("paid in parts")):
            rest = order.placed["totalWithTax"] - self.outside.paid[order.placed["code"]]
            self.transfer(f"Rechnung {self.find_invoice(order).lower()}", (order, rest if n % 3 == 2 else rest // 2))
        for order in self.select("credit note"):
            self.transfer(f"{self.find_invoice(order)} less credit note", (order, order.placed["totalWithTax"] - CREDIT))
        # Settling a transfer in the shop must not book it again.
        for order in self.select("no reference"):
            self.shop.settle(order.placed)
        self.pay_out()
        self.import_statement()

    def pay_out(self) -> None:
        """Has the wallet pay out all that it holds, which leaves its clearing account at zero."""
        orders = self.shop.list_orders()
        for currency in CURRENCIES:
            if held := sum(compute_held(order, WALLET) for order in orders if order["currencyCode"] == currency):
                self.outside.paid_out["wallet", currency], self.outside.fees[currency] = held, PAYOUT_FEES
                line = self.add_line(held - PAYOUT_FEES, currency, "Wallet Ltd", "Withdrawal")
                fees = f"fees={from_cents(PAYOUT_FEES)}"
                self.decisions[f"payment/{line}", "unapplied"] = [
                    "It is a payout",
                    "--data",
                    fees,
                    "--data",
                    f"provider={WALLET}",
                ]

    def transfer(self, text: str, *shares: tuple[Order, int]) -> str:
        payer = shares[0][0]
        for order, share in shares:
            self.outside.paid[order.placed["code"]] += share
        return self.add_line(sum(share for _, share in shares), payer.currency, payer.buyer["lastName"], text)

    def add_line(self, cents: int, currency: str, name: str, text: str) -> str:
        """Adds a line to the bank statement, and returns its id."""
        self.outside.bank[currency] += cents
        line = {"id": f"B{len(self.statement) + 1:05}", "date": str(self.day or datetime.now(UTC).date())}
        line |= {"amount": str(from_cents(cents)), "currency": currency, "name": name, "text": text}
        self.statement.append(line)
        return line["id"]

    def import_statement(self) -> None:
        if self.statement:
            self.node.tell("batch", write_csv(self.node.work / "statement.csv", self.statement), "--source", "bank")

    def decide(self, exception: dict[str, Any]) -> bool:
        """Takes the planned decision, once. Returns false if there is none."""
        key = (exception["entity"], exception.get("state", ""))
        # These say what the restore has lost.
        if self.is_restored and ("confirm-restore" in exception["summary"] or exception["entity"].startswith("balance/")):
            return True
        planned = self.decisions if key in self.decisions else self.to_repeat
        if key not in planned:
            return False
        try:
            self.node.tell("exceptions", "decide", exception["id"], *planned[key], "--reason", "Checked")
            self.decided[key] = planned.pop(key)
        except Failure:
            # News of the order reopens its exception under another id, which the next look finds.
            if any(one["id"] == exception["id"] for one in self.node.list_exceptions()):
                raise
        return True

    def compare_records(self, books: dict[str, Any]) -> list[str]:
        """Returns a sentence for each invoice whose record in Syncline has not followed the ERP."""
        forms = {order.placed["code"]: order.form.name for order in self.orders}
        problems = []
        for invoice in (invoice for invoice in books["invoices"] if invoice["order"] in forms):
            fields = self.node.read(f"entities/{to_record(invoice['number'])}")["fields"]
            left = Decimal(invoice["open"])
            status = "open" if left else STATUS.get(forms[invoice["order"]], "paid")
            if (Decimal(fields["open"]["amount"]), fields["status"]) != (left, status):
                ours = f"{fields['status']} with {fields['open']['amount']} open"
                problems.append(f"Syncline has invoice {invoice['number']} as {ours}, not {status} with {left}")
        return problems


def to_record(number: str) -> str:
    return f"invoice/{number.replace('/', '-')}"
