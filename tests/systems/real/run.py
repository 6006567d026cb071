"""Plays orders from a real Vendure shop into a real ERP, and compares the ERP's books with the shop and the bank statement.

A third of the orders is from the last day of the month before. The node is killed, answers of the ERP are cut off, and the
store is restored from a backup of a random moment. Exits with 0 only if all is equal to the cent, by account, tax code and month.

Needs Python 3.11 with venv, and Node.js 26 with npm. Everything listens on loopback only.
  SYNCLINE        the program; by default target/debug/syncline, which is built if it is missing
  SYSTEMS_DIR     where the shop and the ERP are installed; by default target/systems
  SYSTEMS_PORTS   the ports that may be used, as first-last
"""

import argparse
import importlib
import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import textwrap
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from decimal import Decimal
from pathlib import Path
from typing import Any

from tests.kit.node import Failure
from tests.systems.company import add_rows, overlay, set_key

from . import books, tie_out
from .cluster import Cluster
from .common import find_ports, from_cents, say
from .forms import FORMS, FURTHER_FORMS, KNOWN_BUYER, Order, plan_orders
from .node import Node
from .play import BEFORE_THE_NODE, BY_PEOPLE, LAST_DAY, TODAY_ONLY, ZONE, Play
from .proxy import Proxy
from .vendure import Shop
from .vendure_catalog import VARIANTS, WALLET

ROOT = Path(__file__).resolve().parents[3]
ERPS = {"tryton": ("tryton", "Erp"), "odoo": ("odoo", "Erp"), "odoo16": ("odoo", "Erp16")}
# The share of answers to writes that are cut off, besides the first of each kind.
CUT_SHARE = 0.04
LAST_MONTH = f"{LAST_DAY:%Y-%m}"


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/real order", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--erp", choices=ERPS, default="tryton", help="tryton by default")
    parser.add_argument("--orders", type=int, metavar="N", help=f"200 by default; {len(FORMS + FURTHER_FORMS)} cover every form")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="decides baskets, kills, cuts and the restore")
    parser.add_argument("--cluster", action="store_true", help="run three nodes, which needs redis-server")
    extra = parser.add_mutually_exclusive_group()
    extra.add_argument("--plant-fault", action="store_true", help="map no shipping, so that the run must fail")
    extra.add_argument("--short", action="store_true", help="each common form once, then one order with that fault")
    extra.add_argument("--serve", action="store_true", help="only start shop and ERP, with two orders, for a node of yours")
    extra.add_argument("--install-only", action="store_true", help="only install shop and ERP, which needs no program")
    parser.add_argument("--keep", action="store_true", help="keep shop, ERP and node running until Ctrl-C")
    arguments = parser.parse_args()
    if arguments.short and arguments.keep:
        parser.error(f"--short ends with the fault in place; keep the systems with --orders {len(FORMS)} --keep")
    if arguments.orders is None:
        arguments.orders = len(FORMS) if arguments.short else 200
    if arguments.orders < 1:
        parser.error("--orders must be at least 1")
    return arguments


def find_program() -> str:
    if named := os.environ.get("SYNCLINE"):
        if not (found := shutil.which(named)):
            raise Failure(f"SYNCLINE is {named}, which is no program")
        return os.path.abspath(found)
    program = ROOT / "target/debug/syncline"
    if not program.exists():
        say("building the program")
        if not shutil.which("cargo") or subprocess.run(["cargo", "build", "--locked", "--bin", "syncline"], cwd=ROOT).returncode:
            raise Failure("the program could not be built with cargo; set SYNCLINE to an installed one")
    return str(program)


def make_folder(path: Path) -> Path:
    path.mkdir(parents=True, exist_ok=True)
    return path


def create_systems(erp: str, home: Path, work: Path) -> tuple[Shop, Any]:
    """Returns the shop and the ERP, neither installed nor started."""
    module, kind = ERPS[erp]
    create_erp = getattr(importlib.import_module(f"{__package__}.{module}"), kind)
    shop = Shop(make_folder(home / "vendure"), make_folder(work / "vendure"))
    return shop, create_erp(make_folder(home / module), make_folder(work / module))


def install_systems(shop: Shop, erp: Any) -> None:
    say(f"installing Vendure and {erp.system}")
    shop.install(find_ports(1))
    erp.install()
    say("both are installed")


class Run:
    is_restored = True
    play_class = Play

    def __init__(self, arguments: argparse.Namespace, home: Path, work: Path, stack: ExitStack) -> None:
        """Starts the systems, which `stack` stops."""
        self.arguments, self.chance = arguments, random.Random(arguments.seed)
        program, port = find_program(), find_ports(10)
        self.connector = ERPS[arguments.erp][0]
        self.shop, self.erp = create_systems(arguments.erp, home, work)
        self.erp_url = f"http://127.0.0.1:{port + 5}"
        stack.callback(self.shop.stop)
        stack.callback(self.erp.stop)
        say(f"starting Vendure and {arguments.erp}; the first run installs them, in some minutes")
        with ThreadPoolExecutor() as pool:
            for started in [pool.submit(self.start_shop, port + 1), pool.submit(self.start_erp, port + 5)]:
                started.result()
        self.fill_erp()
        self.proxy = Proxy(port + 2, port + 5, arguments.seed)
        stack.callback(self.proxy.stop)
        node = (program, work, port, self.shop.environment() | self.erp.environment(self.proxy.url))
        self.node = Cluster(*node, stack) if getattr(arguments, "cluster", False) else Node(*node)
        stack.callback(self.node.kill)

    def carry_out(self) -> bool:
        """Does what the arguments ask for. Returns true if all went well."""
        if self.arguments.serve:
            self.serve()
            return True
        self.write_integration()
        if self.arguments.plant_fault:
            self.plant_fault()
        passed = self.play() and (not self.arguments.short or self.is_fault_noticed())
        if self.arguments.keep:
            self.keep_running()
        return passed

    def start_shop(self, port: int) -> None:
        self.shop.install(port)
        self.shop.start(port)

    def start_erp(self, port: int) -> None:
        self.erp.install()
        self.erp.start(port)

    def fill_erp(self) -> None:
        stock = self.shop.read_stock()
        products = {variant.sku: variant.tax_rate for variant in VARIANTS.values()}
        self.erp.add_products(
            [{"sku": sku, "name": sku.title(), "stock": stock.get(sku), "tax_rate": rate} for sku, rate in products.items()]
        )
        self.erp.add_customer("Known, Karla", KNOWN_BUYER["emailAddress"])

    def write_integration(self) -> None:
        node, folder, system = self.node, self.node.integration, self.erp.system
        say(f"syncline init --template order-to-cash --use vendure,{system}; lint; test")
        node.run("init", "--template", "order-to-cash", "--use", f"vendure,{system}", folder)
        node.run("lint", folder)
        node.run("test", folder)
        self.erp.configure(folder)
        self.taxes = self.erp.add_markets(folder)
        add_rows(folder, "vendure_payment_methods", [(WALLET, "shop", "")])
        settings = {"cash_discount": 2, "cash_discount_within": "35d", "tolerance": ["0.05 EUR", "0.05 USD"]}
        set_key(folder, "uses", {"order-to-cash": {"settings": settings}})
        shop = {"settings": {"order_fields": ["vatId"]}, "hooks": {"vat_number": "default(raw.customFields.vatId, null)"}}
        set_key(folder, "systems", {"vendure": shop, system: None})
        set_key(folder, "zone", ZONE)
        node.edit("tables/vendure.csv", r"^time_zone,\w+", f"time_zone,{ZONE}")
        tie_out.write_rules(folder, discounts_up_to=2)
        # After a kill, a write that was under way is repeated only when its timeout has passed.
        overlay(folder, "connectors", self.connector, timeout="20s")
        for source in ("vendure", "erp"):
            overlay(folder, "sources", source, poll={"every": "30s"})
        # With a long overlap, every order would be read again, and a poll that is blind to refunds would pass.
        node.edit("tables/vendure.csv", r"^overlap,\w+", "overlap,3s")
        say("syncline connectors check; connectors verify")
        for connector in ("vendure", self.connector):
            node.run("connectors", "check", connector, "--config-dir", folder)
        self.verify_connector()

    def verify_connector(self) -> None:
        self.node.run("connectors", "verify", self.connector, "--yes", "--set", "sku=MUG", "--config-dir", self.node.integration)

    def plant_fault(self) -> None:
        say("planting a fault: the source maps no shipping")
        self.node.run("eject", "vendure", "--config-dir", self.node.integration)
        self.node.edit("packages/vendure/with/order-to-cash/functions/vendure.yaml", r' \+ vendure_shipping\(order\)(?=")', "")

    def plan(self) -> list[Order]:
        orders = plan_orders(self.arguments.orders, self.chance, FORMS + FURTHER_FORMS)
        for order in self.chance.sample(orders, len(orders) // 2):
            order.is_early = order.form.name not in (*BEFORE_THE_NODE, *TODAY_ONLY)
        set_key(self.node.integration, "since", f"{LAST_MONTH}-01")
        return orders

    def play(self) -> bool:
        """Returns true if all is equal."""
        self.before = self.erp.read_books()
        self.proxy.share = CUT_SHARE
        self.game = self.play_class(self.shop, self.erp, self.node, self.proxy, self.plan(), self.chance)
        problems = []
        if self.is_restored:
            self.game.plan_restore()
        try:
            self.game.run()
        except Failure as failure:
            problems += str(failure).splitlines()
            self.node.kill()  # The books must not change while they are read.
        self.proxy.share = 0
        say("reading the books")
        rows, invoices, after = self.compare()
        problems += invoices
        problems += [] if problems else self.game.compare_records(after) + self.check_tie_out()
        print(f"\n{books.render(rows, self.erp.system)}\n")
        for problem in problems[:12]:
            print(textwrap.fill(problem, 80, subsequent_indent="  "))
        if len(problems) > 12:
            print(f"and {len(problems) - 12} more")
        passed = not problems and all(row.expected == row.booked for row in rows)
        faults = f"{self.node.kills} kills, {len(self.proxy.cuts)} of {self.proxy.writes} answers cut"
        faults += ", a restore" if self.game.is_restored else ""
        say(f"{'all is equal' if passed else 'FAILED'}: {self.arguments.orders} orders, {faults}, seed {self.arguments.seed}")
        return passed

    def compare(self) -> tuple[list[books.Row], list[str], dict[str, Any]]:
        """Returns the rows of the table, what is wrong with single invoices, and the ERP's books."""
        orders, outside, after = self.shop.list_orders(), self.game.outside, self.erp.read_books()
        postings = after["postings"] + [one | {"amount": -Decimal(one["amount"])} for one in self.before["postings"]]
        rows = books.compare_accounts(orders, outside, postings, self.taxes) + books.compare_stock(self.shop.read_stock(), after)
        rows += self.compare_last_month(postings)
        plans = {order.placed["code"]: order for order in self.game.orders if order.placed}
        rows += books.compare_documents(orders, plans, outside, self.before, after)
        return rows, books.compare_invoices(orders, plans, outside, after), after

    def compare_last_month(self, postings: list[books.Json]) -> list[books.Row]:
        """The month before has its orders as they were placed, and nothing that has happened to them later."""
        early = [order.placed for order in self.game.orders if order.is_early]
        return books.compare_accounts(early, books.Outside(), postings, self.taxes, LAST_MONTH)

    def check_tie_out(self) -> list[str]:
        """Returns a sentence for each fault of the tie-out, which must find just what people have done."""
        findings = tie_out.run_alone(self.node)[1]["findings"]
        if any(order.is_early for order in self.game.orders):
            findings += tie_out.run_alone(self.node, "--month", LAST_MONTH)[1]["findings"]
        changed = {order.placed["code"] for order in self.game.select(*BY_PEOPLE)}
        found = set().union(*map(tie_out.list_numbers, findings))
        # The wallet has no connector, so its payouts cannot be checked.
        excused = ("other_business", "not_checked") if self.game.outside.paid_out else ("other_business",)
        strays = [one for one in findings if not tie_out.list_numbers(one) & changed and one["standing"] not in excused]
        problems = [f"the tie-out finds what nobody has done: {tie_out.describe(one)}" for one in strays]
        return problems + [f"the tie-out misses what was done to order {code}" for code in changed - found]

    def is_fault_noticed(self) -> bool:
        """Plays one more order with the planted fault. Returns true if the node holds it and the comparison fails."""
        self.node.kill()
        self.plant_fault()
        (order,) = plan_orders(1, self.chance)
        self.game.orders.append(order)
        self.game.place(order)
        self.node.start()
        held = self.game.waiter.wait_for_exception(f"order/vendure-{order.placed['code']}")
        differing = [row.name for row in self.compare()[0] if row.expected != row.booked]
        noticed = held.get("state") == "asking" and f"revenue {order.currency}" in differing
        print(textwrap.fill(held["summary"], 80, initial_indent="  ", subsequent_indent="  "))
        say(f"the fault is noticed: {len(differing)} figures differ" if noticed else "FAILED: the fault is not noticed")
        return noticed

    def serve(self) -> None:
        """Places an order that is paid in the shop and one that waits for a transfer, and leaves them to the user's node."""
        orders = [order for order in plan_orders(len(FORMS), self.chance) if order.form.name in ("paid", "first of two")]
        game = Play(self.shop, self.erp, self.node, self.proxy, orders, self.chance)
        for order in orders:
            game.place(order)
            total = f"{from_cents(order.placed['totalWithTax'])} {order.currency}"
            say(f"order {order.placed['code']} is shipped: {total}, {order.form.method}")
        self.wait_for_user({})

    def keep_running(self) -> None:
        if not self.node.process:
            self.node.start()
        print(f"\nnode          {self.node.url}  (`syncline sign-in` prints a link)")
        print(f"integration   {self.node.integration}", end="")
        self.wait_for_user({"SYNCLINE_NODE": self.node.url, "SYNCLINE_TOKEN": self.node.token_file.read_text().strip()})

    def wait_for_user(self, variables: dict[str, str]) -> None:
        variables = self.shop.environment() | self.erp.environment(self.erp_url) | variables
        print(f"\nshop          {self.shop.url}/admin-api, /shop-api  (admin, {self.shop.facts['password']})")
        print(f"{self.erp.system:<14}{self.erp_url}\n\nFor another terminal:")
        print("".join(f"export {name}={shlex.quote(value)}\n" for name, value in variables.items()))
        print("Ctrl-C stops them.", flush=True)
        try:
            signal.pause()
        except KeyboardInterrupt:
            print()


def main() -> int:
    arguments = parse_arguments()
    for stop in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, signal.default_int_handler)
    home = make_folder(Path(os.environ.get("SYSTEMS_DIR") or ROOT / "target/systems").resolve())
    work = Path(tempfile.mkdtemp(prefix="run-", dir=home))
    # A database server that runs as another user must reach its folder.
    work.chmod(0o711)
    passed = False
    try:
        if arguments.install_only:
            install_systems(*create_systems(arguments.erp, home, work))
            passed = True
        else:
            with ExitStack() as stack:
                passed = Run(arguments, home, work, stack).carry_out()
    except (Failure, RuntimeError) as failure:
        say(f"FAILED: {failure}")
    except KeyboardInterrupt:
        say("interrupted")
    if passed and not arguments.keep:
        shutil.rmtree(work)
    else:
        print(f"Logs and data: {work}", file=sys.stderr)
    return 0 if passed else 1
