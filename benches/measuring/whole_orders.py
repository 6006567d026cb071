"""Workloads of the demo's integration, with its connectors' rates lifted: whole orders and payments.

A record's backlog is measured on benches/changes. Each run starts new servers. The simulated systems run in a process of their
own, which is not measured.
"""

import base64
import hmac
import http.client
import json
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from datetime import UTC, datetime, timedelta
from functools import partial
from importlib import import_module
from pathlib import Path
from typing import Any, TypedDict

from . import restate_peer

harness: Any = import_module("benches.measuring.harness")  # It has no types.

CHANGES_CONFIG: Path = harness.ROOT / "benches/changes"
SECRETS = {f"SYNCLINE_{source}_SECRET": harness.SECRET for source in ("WEBSHOP", "OFFICE")}
SENDERS = 16
# A run fails if the simulated systems get no call for this long.
PATIENCE_SECONDS = 180

# The path, id and body of a webhook.
Webhook = tuple[str, str, dict[str, Any]]


class Costs(TypedDict):
    """The result of a run. CPU and bytes are for each of `count` orders, payments or changes; `calls` are by operation."""

    count: int
    cpu_ms: float
    written_bytes: float
    rss_bytes: int
    seconds: float
    calls: dict[str, int]


def send_in_order(port: int, webhooks: Iterable[Webhook], token: str = "") -> None:
    """Sends the webhooks one after the other, and repeats one that is refused for now."""
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:

        def is_accepted(path: str, name: str, body: str) -> bool:
            now = str(int(time.time()))
            signature = base64.b64encode(hmac.digest(harness.KEY, f"{name}.{now}.{body}".encode(), "sha256")).decode()
            headers = {"webhook-id": name, "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
            if token:
                headers = {"authorization": f"Bearer {token}", "content-type": "application/cloudevents+json"}
            connection.request("POST", path, body, {"content-type": "application/json"} | headers)
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status in (429, 503):
                time.sleep(min(1, float(answer.getheader("retry-after", "1"))))  # Refusals count as the server's work.
            elif answer.status not in (200, 202):
                raise harness.Failure(f"{name} is answered with {answer.status}: {text}")
            return answer.status < 300

        for path, name, message in webhooks:
            harness.wait_until(partial(is_accepted, path, name, json.dumps(message)), f"{name} is accepted", PATIENCE_SECONDS)


def send_concurrently(port: int, webhooks: list[Webhook], token: str = "") -> None:
    with ThreadPoolExecutor(SENDERS) as senders:
        list(senders.map(lambda first: send_in_order(port, webhooks[first::SENDERS], token), range(SENDERS)))


def build_order(number: int, customer: int, path: str = "/hooks/webshop", pieces: int = 2, is_paid: bool = True) -> Webhook:
    """Returns the shop's report of a shipped order, at 119.00 a piece."""
    now = datetime.now(UTC)
    day, tax, total = f"{now:%F}", f"{19 * pieces}.00 EUR", f"{119 * pieces}.00 EUR"
    line = {"sku": "LAMP", "description": "Desk lamp", "quantity": pieces, "unit_price": "100.00 EUR", "tax_rate": 19}
    address = {"street": "Hafenstr. 7", "city": "Hamburg", "postal_code": "20457", "country": "DE"}
    buyer = {"name": f"Buyer {customer}", "email": f"buyer{customer}@example.test", "address": address}
    order = {"number": str(number), "date": day, "customer": buyer, "tax": tax, "total": total}
    report = {
        "order": order | {"lines": [line | {"net": f"{100 * pieces}.00 EUR", "tax": tax}]},
        "changed_at": f"{now:%FT%TZ}",
        "shipped": True,
        "payments": [{"id": f"card-{number}", "date": day, "amount": total}] if is_paid else [],
    }
    return path, f"order-{number}", {"type": "order.changed", "timestamp": report["changed_at"], "data": report}


def build_payment(number: int, invoice: str) -> Webhook:
    data = {"channel": "transfer", "payer": "Buyer 0", "text": invoice, "date": f"{datetime.now(UTC):%F}", "invoices": [invoice]}
    event = {"specversion": "1.0", "id": f"PAY-{number}", "source": "bank", "type": "payment.received"}
    return "/v1/events", f"PAY-{number}", event | {"subject": f"payment/PAY-{number}", "data": data | {"amount": "119.00 EUR"}}


def build_change(number: int) -> Webhook:
    at = f"{datetime(2026, 1, 1) + timedelta(seconds=number):%FT%TZ}"
    data = {"id": "C-0", "name": f"Company {number}"}
    return "/hooks/webshop", f"CHANGE-{number}", {"type": "customer.changed", "timestamp": at, "data": data}


def write_demo(program: Path, folder: Path) -> Path:
    """Writes the program's own demo. Its ERP is not polled, so that every run makes the same calls."""
    subprocess.run([program, "init", "--template", "sandbox", folder], check=True, stdout=subprocess.DEVNULL)
    company = folder / "company.yaml"
    # The invoice that a thousand payments pay must not be held as a large order.
    company.write_text(company.read_text().replace("> 10000 ", "> 1000000000 ") + "sources: {erp: {poll: {every: 1d}}}\n")
    return folder


class Run:
    """The simulated systems, and the servers that are measured against them."""

    def __init__(self, place: Any, simulator: Path, *options: str) -> None:
        self.place, self.webhook_port, port = place, harness.find_port(), harness.find_port()
        command = [simulator, "sandbox", "--listen", f"127.0.0.1:{port}", "--target", f"http://127.0.0.1:{self.webhook_port}"]
        self.sandbox = harness.Server(place, port, [*command, *options], SECRETS).wait_until_ready()
        self.node: Any = None
        self.servers: list[Any] = []

    def start_node(self, program: Path, config: Path | None = None, **options: Any) -> None:
        """Starts it on a copy of `config`, or else on the demo's integration."""
        folder, is_demo = self.place.folder / "config", config is None
        config = shutil.copytree(config, folder) if config else write_demo(program, folder)
        for file in [*config.glob("connectors/*.yaml"), *(config.glob("packages/*/connectors/*.yaml") if is_demo else [])]:
            text = re.sub(r"rate: \d+/s, burst: \d+", "rate: 10000/s, burst: 1000", file.read_text())
            address = r'^base_url: .*"http://127.0.0.1:7272(/\w+)".*'
            text, count = re.subn(address, rf"base_url: {self.sandbox.build_url()}\1", text, flags=re.M)
            if count != 1:
                raise harness.Failure(f"{file.name} does not call the simulated systems")
            file.write_text(text)
        self.node = harness.Node(self.place, program, config=config, variables=SECRETS, port=self.webhook_port, **options)
        self.servers = [self.node.wait_until_ready()]

    def read_summary(self) -> Any:
        return json.loads(self.sandbox.ask("/ledger/summary"))

    def read_entity(self, name: str) -> Any:
        return json.loads(self.node.ask(f"/v1/entities/{name}"))

    def switch_connector(self, name: str, action: str) -> None:
        self.node.fetch("POST", f"/v1/connectors/{name}/{action}", {"reason": "benchmark"}).raise_for_status()

    def read_counters(self) -> tuple[float, float, float]:
        """Returns the servers' CPU seconds and bytes written so far, and the time."""
        written = sum(one.read_number("io", "write_bytes") for one in self.servers)
        return sum(one.read_cpu() for one in self.servers), written, time.monotonic()

    def wait_for(self, operation: str, count: int) -> tuple[float, float, float]:
        """Waits until the simulated systems have applied `operation` so often, and calls have ceased. Returns the counters then.

        Asks the node only at the end, because its answers count as its work.
        """
        requests, called_at = 0, time.monotonic()
        while time.monotonic() < called_at + PATIENCE_SECONDS:
            time.sleep(max(0.2, requests / 100_000))  # A summary reads the whole ledger.
            summary = self.read_summary()
            applied = summary["operations"].get(operation, {}).get("applied", 0)
            for server in self.servers:
                server.check_running()
            if summary["total"]["requests"] > requests:
                requests, called_at = summary["total"]["requests"], time.monotonic()
            elif applied >= count:
                counters = self.read_counters()
                if not self.node or self.node.read_metric("syncline_queue_depth") == 0:
                    return counters
                time.sleep(1)
        if self.node:
            self.node.check_applied()
        log = self.servers[0].log.read_text(errors="replace")[-4000:]
        raise harness.Failure(f"the run is stuck after {applied} of {count} calls of {operation}; the end of the log:\n{log}")

    def measure(self, count: int, send: Callable[[], None], last_operation: str, applied: int) -> Costs:
        """Returns the costs from the start of `send` until `last_operation` has been applied so often."""
        before = self.read_counters()
        send()
        after = self.wait_for(last_operation, applied)
        cpu, written, seconds = (last - first for last, first in zip(after, before, strict=True))
        rss, summary = sum(one.read_memory("VmHWM") for one in self.servers), self.read_summary()
        if self.node:
            self.node.check_applied()
        if summary["violations"]:
            raise harness.Failure(f"{summary['violations']} calls broke a rule of the simulated systems")
        calls = {name: one["requests"] for name, one in summary["operations"].items() if not name.endswith(".token")}
        return Costs(
            count=count, cpu_ms=cpu * 1000 / count, written_bytes=written / count, rss_bytes=rss, seconds=seconds, calls=calls
        )

    def measure_orders(self, orders: list[Webhook]) -> Costs:
        count = len(orders)
        costs = self.measure(count, lambda: send_concurrently(self.servers[0].port, orders), "accounts.deliver_order", count)
        if (invoices := self.read_summary()["operations"]["accounts.issue_invoice"]["applied"]) != count:
            raise harness.Failure(f"the ERP has {invoices} invoices for {count} orders")
        # No order has these calls of its own: a node polls once as it starts, and keeps the list of taxes for minutes.
        shared = ("accounts.list_changed_invoices", "office.list_", "accounts.list_taxes")
        costs["calls"] = {name: count for name, count in costs["calls"].items() if not name.startswith(shared)}
        return costs


def measure_orders(program: Path, orders: int, customers: int, simulator: Path | None = None) -> Costs:
    """Measures paid and shipped orders, from the shop's webhook until they are invoiced, paid and delivered in the ERP."""
    with harness.Place() as place:
        run = Run(place, simulator or program)
        run.start_node(program)
        return run.measure_orders([build_order(number, number % customers) for number in range(orders)])


def measure_restate(simulator: Path, orders: int, customers: int) -> Costs:
    """Measures the same on Restate: its server and the service together."""
    with harness.Place() as place:
        run = Run(place, simulator)
        run.servers = restate_peer.start_for_orders(place, run.sandbox.build_url())
        return run.measure_orders([build_order(n, n % customers, f"/Order/webshop-{n}/run/send") for n in range(orders)])


def measure_payments(program: Path, payments: int, batch: int = 50) -> Costs:
    """Measures bank transfers that together pay one invoice.

    Each batch is booked before the next is sent, so that runs differ in the size of the invoice and not in that of the burst.
    """
    with harness.Place() as place:
        run = Run(place, program)
        run.start_node(program)
        run.measure_orders([build_order(0, 0, pieces=payments, is_paid=False)])
        invoice = run.read_entity("order/webshop-0")["fields"]["invoice"]
        webhooks = [build_payment(number, invoice) for number in range(payments)]

        def is_booked(count: int) -> bool:
            time.sleep(0.25)  # Reading the invoice counts as the node's work.
            booked = run.read_summary()["operations"].get("accounts.book_payment", {}).get("applied", 0)
            return booked >= count and not run.read_entity(f"invoice/{invoice}")["pending"]

        def send() -> None:
            for first in range(0, payments, batch):
                harness.wait_until(partial(is_booked, first), f"{first} payments are booked")
                send_concurrently(run.node.port, webhooks[first : first + batch], (run.node.data / "token").read_text().strip())

        costs = run.measure(payments, send, "accounts.book_payment", payments)
        if unpaid := float(run.read_entity(f"invoice/{invoice}")["fields"]["open"]["amount"]):
            raise harness.Failure(f"{unpaid} of the invoice is still open")
        return costs


def measure_changes(program: Path, changes: int) -> Costs:
    """Measures changes of one customer while the ERP's connector is paused, and the catching up after it is resumed."""
    with harness.Place() as place:
        run = Run(place, program)
        run.start_node(program, CHANGES_CONFIG)
        send_in_order(run.node.port, [build_change(0)])
        run.wait_for("accounts.save_customer", 1)
        run.switch_connector("accounts", "pause")

        def send() -> None:
            send_in_order(run.node.port, map(build_change, range(1, changes + 1)))
            run.switch_connector("accounts", "resume")

        costs = run.measure(changes, send, "accounts.save_customer", 2)
        customer = run.read_entity("customer/C-0")
        if (customer["status"], customer["fields"]["name"]) != ("ready", f"Company {changes}"):
            raise harness.Failure(f"the customer's last change is not in sync: {customer}")
        return costs


def check_same_calls(one: Costs, other: Costs) -> None:
    """Fails unless both runs called each operation equally often."""
    counts = {name: (one["calls"].get(name, 0), other["calls"].get(name, 0)) for name in one["calls"] | other["calls"]}
    if different := {name: pair for name, pair in counts.items() if pair[0] != pair[1]}:
        raise harness.Failure(f"the two runs made different calls: {different}")


def format_costs(costs: Costs) -> list[str]:
    """Returns the cells for CPU, bytes written and peak memory."""
    return [f"{costs['cpu_ms']:.2f} ms", f"{costs['written_bytes'] / 1000:,.0f} KB", f"{costs['rss_bytes'] / 2**20:,.0f} MiB"]
