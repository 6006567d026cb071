"""Plays the days on the stage, checks the books, and measures."""

import json
import random
import time
from collections import Counter
from collections.abc import Callable, Iterable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from datetime import date, timedelta
from typing import Any

from tests.kit.node import Failure, wait_until

from .stage import SCRAPE_SECONDS, Stage
from .story import QUIET_DAYS, Day, Order

SENDERS = 6
BACKUP_EVERY_DAYS = 91
PAGES = 100
# The keys of records that must all have left Redis at the end. An invoice stays on the day before a reminder.
MUST_REST = {"e:order", "e:payment", "e:debtor", "e:blob"}


@dataclass
class Results:
    """The measurements of a play. Times are in seconds, and sizes in bytes."""

    orders: int
    days: int
    refunds: int
    reminders: int
    # The real time of the start, and of the end of each day.
    day_ends: list[float] = field(default_factory=list)
    closes: list[float] = field(default_factory=list)
    backups: list[float] = field(default_factory=list)
    # The times until orders were booked, one after the other.
    orders_in_backup: list[float] = field(default_factory=list)
    orders_alone: list[float] = field(default_factory=list)
    pages: list[float] = field(default_factory=list)
    # Their growth since the start.
    memory: int = 0
    keys: Counter[str] = field(default_factory=Counter)
    backup: int = 0
    archive: int | None = None


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Failure(f"{what}: expected {wanted}, but found {str(found)[:3000]}")


class Play:
    """One run of a story."""

    def __init__(self, stage: Stage, story: list[Day], say: Callable[[str], None]) -> None:
        self.stage, self.story, self.say = stage, story, say
        self.orders = [order for day in story for order in day.placed]
        refunds, reminders = sum(len(day.refunded) for day in story), sum(len(day.reminded) for day in story)
        self.results = Results(len(self.orders), len(story) - QUIET_DAYS, refunds, reminders)
        self.threads = stage.enter_context(ThreadPoolExecutor(SENDERS))
        self.reminders: Counter[tuple[date, str]] = Counter()

    def run(self) -> Results:
        stage, results = self.stage, self.results
        memory, keys, empty_backup = self.read_memory(), stage.measure_keys(), self.back_up()
        results.day_ends.append(time.time())
        for number, day in enumerate(self.story, 1):
            stage.clock.move_to(day.date)
            self.play_day(day, has_backup=number % BACKUP_EVERY_DAYS == 0 and number < results.days or number == results.days)
            # The last close has the last orders, and its own files still have time to leave Redis.
            if number == results.days or (day.date.day == 1 and 1 < number < results.days):
                self.close(day.date if number == results.days else day.date - timedelta(days=1))
            if number == len(self.story):
                self.wait_for_rest()
            results.day_ends.append(time.time())
        results.memory, results.keys = self.read_memory() - memory, stage.measure_keys() - keys
        results.backup = self.back_up() - empty_backup
        if not stage.bucket:
            results.archive = sum(file.stat().st_size for file in (stage.folder / "archive").rglob("*") if file.is_file())
        self.open_pages()
        self.check_books()
        self.check_archive()
        return results

    def play_day(self, day: Day, has_backup: bool) -> None:
        self.reminders.update((day.date, order.email) for order in day.reminded)
        placed = self.place_during_backup(day.placed) if has_backup else day.placed
        self.do_each(self.report, placed)
        self.do_each(lambda order: self.report(order, day.date), day.refunded)
        self.do_each(lambda order: self.pay(order, day.date), day.paid)
        mails = self.stage.mailbox.mails
        wait_until(
            lambda: len(mails) >= self.reminders.total(),
            lambda: f"the reminders {self.reminders - Counter(mails)}; {self.list_problems()}",
            pause_max=0.02,
        )
        self.wait_until_idle()

    def do_each(self, action: Callable[[Order], None], orders: Iterable[Order]) -> None:
        list(self.threads.map(action, orders))

    def report(self, order: Order, refunded_on: date | None = None) -> None:
        """Enters an order or its refund in the shop, and sends the webhook."""
        stage, report = self.stage, order.build_report(refunded_on)
        headers = {"authorization": "Bearer sandbox-secret"}
        stage.request(stage.sandbox, "PUT", f"/webshop/screen/orders/{order.number}", json.dumps(report), headers)
        name = f"{'refund' if refunded_on else 'order'}-{order.number}"
        stage.send_webhook("webshop", name, {"type": "order.changed", "data": report}, order.number)

    def pay(self, order: Order, day: date) -> None:
        invoice, name = self.stage.ask(f"entities/{order.record}")["fields"]["invoice"], f"transfer-{order.number}"
        message = {"type": "transfer.received", "id": name, "data": order.build_transfer(invoice, day)}
        self.stage.send_webhook("transfers", name, message, order.number)

    def wait_until_idle(self) -> None:
        looks = []

        def is_idle() -> bool:
            looks.append(sum(one["waiting"] for one in self.stage.ask("connectors")["items"]))
            if looks[-2:] != [0, 0]:
                return False
            return not any(one.get("intake", {}).get("requests") for one in self.stage.ask("sources")["items"])

        wait_until(is_idle, lambda: f"the calls to end; {self.list_problems()}", timeout=600, pause_max=0.1)

    def wait_for_rest(self) -> None:
        def list_staying() -> set[str]:
            return MUST_REST & self.stage.measure_keys().keys()

        wait_until(lambda: not list_staying(), lambda: f"{list_staying()} to leave Redis; {self.list_problems()}", pause_max=2)
        # Search terms and files leave too. The pauses also let Prometheus see the end.
        sizes = [self.stage.measure_keys().total()]
        while len(sizes) < 3 or sizes[-1] < sizes[-3]:
            time.sleep(2 * SCRAPE_SECONDS)
            sizes.append(self.stage.measure_keys().total())

    def list_problems(self) -> list[str]:
        """Returns the open exceptions, except that about the moved date."""
        exceptions = self.stage.ask("exceptions?limit=20")["items"]
        return [f"{one['id']}: {one['summary']}" for one in exceptions if not one["id"].startswith("upkeep/clock:")]

    def read_memory(self) -> int:
        """Returns the bytes that all primaries use, without the buffers of their connections and files."""
        total = 0
        for answer in self.stage.ask_redis("INFO", "memory"):
            info = dict(line.split(":", 1) for line in answer.splitlines() if ":" in line)
            total += int(info["used_memory"]) - int(info["mem_clients_normal"]) - int(info["mem_aof_buffer"])
        return total

    def back_up(self) -> int:
        """Takes a backup, which verifies itself, and returns its size."""
        file, began = self.stage.folder / "backup.redb", time.monotonic()
        file.unlink(missing_ok=True)
        self.stage.run(f"store backup {file.name}")
        self.results.backups.append(time.monotonic() - began)
        return file.stat().st_size

    def place_during_backup(self, orders: list[Order]) -> list[Order]:
        """Times one order after the other, first alone and then while a backup runs. Returns the orders that are left."""
        left = list(orders)
        self.wait_until_idle()
        self.results.orders_alone += [self.time_order(left.pop()) for _ in range(min(10, len(left) // 10 + 1, len(left)))]
        backup = self.threads.submit(self.back_up)
        while left and not backup.done():
            self.results.orders_in_backup.append(self.time_order(left.pop()))
        backup.result()
        return left

    def time_order(self, order: Order) -> float:
        """Returns the time from the webhook until the order is booked."""

        def is_booked() -> bool:
            answer = self.stage.nodes[0].fetch("GET", f"/v1/entities/{order.record}")
            return answer.status == 200 and answer.json["status"] in ("paid", "awaiting_payment")

        began = time.monotonic()
        self.report(order)
        wait_until(is_booked, f"{order.record} to be booked", timeout=600, pause_max=0.02)
        return time.monotonic() - began

    def close(self, day: date) -> None:
        """Runs the tie-out of the day's month, and signs the month off. It must have no difference and no open item."""
        month, began = f"{day:%Y-%m}", time.monotonic()
        close = json.loads(self.stage.run(f"close --month {month} --run --json"))
        report = close["tie_outs"][0]["report"]
        expect(f"the differences of {month}", [one["summary"] for one in report["findings"] if one["standing"] == "open"], [])
        expect(f"the open items of {month}", close["items"], [])
        counted = sum(one["records"] for one in close["totals"] if one["process"] == "order")
        expect(f"the orders of {month}", counted, sum(f"{order.day:%Y-%m}" == month for order in self.orders))
        self.stage.run(f"close --month {month} --sign {close['digest']} --note checked --json")
        expect(f"whether {month} is signed off", bool(self.stage.ask(f"close?month={month}")["sign_off"]), True)
        self.results.closes.append(time.monotonic() - began)
        elapsed = time.time() - self.results.day_ends[0]
        self.say(f"{elapsed:5.0f} s  closed {month} in {self.results.closes[-1]:.0f} s; Redis has {self.read_memory() >> 20} MiB")

    def open_pages(self) -> None:
        """Opens the console's page of resting orders, each for the first time."""
        node, form = self.stage.nodes[0], {"content-type": "application/x-www-form-urlencoded"}
        signed_in = node.fetch("POST", "/login", f"token={self.stage.token}&to=/".encode(), form, follows_redirects=False)
        cookie = {"cookie": signed_in.headers["set-cookie"].split(";")[0]}
        for order in random.Random(1).sample(self.orders, min(PAGES, len(self.orders))):
            began = time.monotonic()
            page = self.stage.request(node, "GET", f"/entities/{order.record}", None, cookie).decode()
            self.results.pages.append(time.monotonic() - began)
            expect(
                f"whether the page of {order.record} names its buyer and invoice", order.buyer in page and "INV-" in page, True
            )
        expect("the records that their pages have brought back", MUST_REST & self.stage.measure_keys().keys(), set())

    def check_books(self) -> None:
        """Compares the ERP's counts and the mails with the story."""
        summary: Any = self.stage.sandbox.fetch("GET", "/ledger/summary").json
        expect("the calls that broke a rule of the ERP", summary["violations"], 0)
        payments = sum(not order.is_on_account for order in self.orders) + sum(len(day.paid) for day in self.story)
        wanted = dict.fromkeys(("book_order", "issue_invoice"), len(self.orders)) | {"book_payment": payments}
        wanted |= dict.fromkeys(("credit_invoice", "book_refund", "return_goods"), self.results.refunds)
        applied = {name: summary["operations"].get(f"accounts.{name}", {}).get("applied", 0) for name in wanted}
        expect("the bookings in the ERP", applied, wanted)
        mails = Counter(self.stage.mailbox.mails)
        expect("the reminders that were not due on their day", mails - self.reminders, Counter())
        expect("the open exceptions", self.list_problems(), [])
        for node in self.stage.nodes:
            if "panicked" in node.read_log():
                node.fail("has panicked")

    def check_archive(self) -> None:
        report = json.loads(self.stage.run("store verify-archive --store backup.redb --config a.toml --json"))
        expect("the problems of the archive", report["problems"], [])
