"""A firm with its own files (`config/`): a CRM and an ERP in a sync, a shop that sends webhooks, and a market that is polled."""

import itertools
import json
import shutil
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path

from alterations import keep
from kit import Server, to_json
from mocks import Table

from tests.kit.node import PROGRAM, find_port, wait_until
from tests.systems.real.cluster import Cluster
from tests.systems.real.node import Node

CONFIG = Path(__file__).with_name("config")
SECRET = "a secret of the shop, for tests"


def build_customer(number):
    return {"name": f"Firm {number}", "email": f"ap@firm{number}.example", "phone": f"+49 40 7{number:05}"}


def build_order(number, **more):
    lines = [{"sku": f"SKU-{number}", "discount": "1.00"}]
    return {"total": f"{number}.50", "status": "paid", "note": f"Gate {number}", "lines": lines} | more


def to_sale(order):
    """Returns what the ERP must get for an order."""
    lines = [{"sku": line["sku"], "discount": line.get("discount") or "0"} for line in order["lines"]]
    sale = {"total": Decimal(order["total"]), "is_paid": order["status"] == "paid", "note": order.get("note"), "lines": lines}
    return sale | {"coupon": (order.get("coupon") or {}).get("code")}


class Firm(ExitStack):
    def __init__(self, folder, is_cluster=False):
        super().__init__()
        self.crm, self.erp, self.market = Table(), Table(), Table()
        self.alter_webhook, self.sales, self.numbers = keep, {}, itertools.count(1)
        env = {
            f"{name.upper()}_URL": self.enter_context(Server(getattr(self, name).handle)).url for name in ("crm", "erp", "market")
        }
        arguments = (str(PROGRAM), folder, find_port(), env | {"SHOP_SECRET": SECRET})
        self.node = Cluster(*arguments, self) if is_cluster else Node(*arguments)
        self.nodes = [self.node, *getattr(self.node, "others", [])]
        self.turns = itertools.cycle(self.nodes)
        self.callback(self.node.kill)
        shutil.copytree(CONFIG, self.node.integration)

    def start(self, customers=0):
        """Starts the nodes, and links so many customers that both systems have."""
        for number, system in itertools.product(range(1, customers + 1), (self.crm, self.erp)):
            system.rows.setdefault(str(number), {"id": str(number), "version": "0"} | build_customer(number))
        self.node.start()
        self.node.tell("sync", "plan", "customer")
        self.node.tell("sync", "start", "customer")
        self.wait_for_rest()
        assert self.erp.writes == self.crm.writes == []

    def restart(self):
        """Stops all nodes in order, and starts them again."""
        for node in reversed(self.nodes):
            assert node.stop() == 0
        self.node.start()

    def wait_for(self, condition, what, **options):
        return wait_until(
            condition, lambda: f"{what}; exceptions: {self.list_summaries()}; drift: {self.list_drift()}", **options
        )

    def wait_for_rest(self):
        def is_at_rest():
            before = self.node.list_latest()
            return (
                not any(self.node.read(f"entities/{one}")["pending"] for one, _ in before) and before == self.node.list_latest()
            )

        self.wait_for(is_at_rest, "all calls to end")

    def list_summaries(self):
        return [one["summary"] for one in self.node.list_exceptions()]

    def list_drift(self):
        return self.node.read("drift")["items"]

    def count_held(self):
        return sum(row["held"] for node in self.nodes for row in json.loads(node.fetch("GET", "/v1/drift").body)["items"])

    def wait_for_change(self, *texts):
        """Returns the only exception, which must have these texts."""
        self.wait_for(self.list_summaries, "an exception")
        (exception,) = self.node.list_exceptions()
        assert [text for text in texts if text not in exception["summary"]] == [], exception["summary"]
        return exception

    def wait_for_calm(self):
        self.wait_for(lambda: not self.list_summaries() and not self.list_drift(), "the change to be over")

    def assert_no_exception_ever(self):
        assert self.list_summaries() == []
        assert self.node.read("entities/syncline_change")["items"] == []

    def locate(self, file, text):
        """Returns the place of a text, as an exception names it."""
        lines = (self.node.integration / file).read_text().splitlines()
        return f"{file}:{next(number for number, line in enumerate(lines, 1) if text in line)})"

    def deploy(self, file, pattern, replacement):
        self.node.edit(file, pattern, replacement)
        self.node.tell("config", "apply", self.node.integration, "--yes", "--reason", "the vendor has changed")

    def accept(self, exception):
        self.node.tell("exceptions", "decide", exception["id"], "Accept the change", "--reason", "it is meant")

    def send(self, kind, *bodies):
        """Sends one webhook of the shop, to each node in turn."""
        events = [{"event": f"event-{next(self.numbers)}", "type": kind} | self.alter_webhook(body) for body in bodies]
        body, headers, node = to_json({"events": events}).encode(), {"authorization": f"Bearer {SECRET}"}, next(self.turns)
        # A sender repeats what is refused, for example while a node takes up a deployment.
        wait_until(lambda: node.fetch("POST", "/hooks/shop", body, headers).raise_for_status(), "the webhook to be taken")

    def place(self, source, count=1, **more):
        """Places orders in the `shop` or the `market`."""
        for number in itertools.islice(self.numbers, count):
            order = build_order(number, **more)
            self.sales[f"{source}-{number}"] = to_sale(order)
            if source == "shop":
                self.send("order", order | {"id": f"shop-{number}"})
            else:
                self.market.save(f"market-{number}", **order)

    def alter_orders(self, source, alteration):
        if source == "shop":
            self.alter_webhook = alteration
        else:
            self.market.alter = alteration

    def list_booked(self):
        return {one["id"]: dict.fromkeys(("note", "coupon")) | one["sale"] for one in list(self.erp.bookings)}

    def wait_for_bookings(self, **options):
        """Waits until all orders are booked, and checks each."""
        self.wait_for(lambda: len({one["id"] for one in list(self.erp.bookings)}) >= len(self.sales), "all bookings", **options)
        assert self.list_booked() == self.sales
