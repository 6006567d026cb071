"""Books orders of a real Vendure in a real ERP, changes the books by hand, and checks that the tie-out finds just that.

  1. The undisturbed orders have no finding, and tests/systems/real/books.py agrees.
  2. Seven differences are planted. The close names each with its document and amount, and cannot be signed without a note.
  3. A saboteur makes random changes, among them pairs that cancel out. `syncline tie-out` finds each, and nothing else.
     So does the node, which reads only the entries that have changed.

It needs what scripts/real order needs, and reads the same variables.
"""

import argparse
import os
import shutil
import signal
import sys
import tempfile
import time
from contextlib import ExitStack
from decimal import Decimal
from itertools import cycle, islice
from pathlib import Path

from tests.kit.node import Failure

from .common import from_cents, say
from .forms import FORMS, Form, Order, plan_orders
from .play import BY_PEOPLE
from .run import ERPS, ROOT, Run, make_folder
from .tie_out import Json, ask_close, describe, list_numbers, run_alone
from .vendure_catalog import CARD, TRANSFER

PLAIN, UNPAID = Form("plain", CARD, 1, has=("Lamp",)), Form("unpaid", TRANSFER, 1)
UNDISTURBED = [form for form in FORMS if form.name not in BY_PEOPLE]
# Each is made together with its opposite, in the same currency.
PAIRS = {"raise_amount": "lower_amount", "revenue_entry": "revenue_entry", "clearing_entry": "clearing_entry"}
SINGLES = [
    "cancel_invoice",
    "credit_invoice",
    "loose_credit_note",
    "unapply_payment",
    "write_off",
    "move_month",
    "double_invoice",
]
SINGLES += ["other_tax", "other_customer", "delete_payment", "double_payment", "bank_entry", "extra_delivery"]
SINGLES += ["shop_refund", "shop_cancellation"]
# These move an amount between two accounts of one kind. Only Odoo's saboteur makes them.
MOVES = ["other_journal", "between_clearing", "other_revenue", "between_revenue"]
# These only add a document of their own, so they leave their order as it is.
LOOSE = ("loose_credit_note", "revenue_entry", "clearing_entry", "bank_entry", "between_clearing", "between_revenue")
# The causes under which a change must be found.
CAUSES = {
    "cancel_invoice": {"cancelled"},
    "unapply_payment": {"unapplied"},
    "write_off": {"written_off"},
    "move_month": {"other_month"},
    "double_invoice": {"twice"},
    "double_payment": {"twice"},
    "other_tax": {"other_tax"},
    "other_customer": {"other_customer"},
    "extra_delivery": {"other_amount", "no_source"},
    **{kind: {"other_amount"} for kind in ("raise_amount", "lower_amount")},
    **{kind: {"missing"} for kind in ("delete_payment", "shop_refund", "shop_cancellation", "unread_order")},
    **{kind: {"no_source"} for kind in ("credit_invoice", *LOOSE)},
    **{kind: {"other_account"} for kind in MOVES},
}


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/real tie-out", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--erp", choices=ERPS, default="tryton", help="tryton by default")
    parser.add_argument("--orders", type=int, default=200, metavar="N", help="200 by default; more if the changes need them")
    parser.add_argument("--changes", type=int, default=100, metavar="N", help="100 by default; 25 have every kind")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="decides baskets and changes")
    parser.add_argument("--keep", action="store_true", help="keep shop, ERP and node running until Ctrl-C, also after a failure")
    return parser.parse_args()


def require(is_true: object, complaint: str, findings: list[Json] | None = None) -> None:
    if not is_true:
        raise Failure("\n  ".join([complaint, *map(describe, (findings or [])[:20])]))


class TieOutRun(Run):
    is_restored = False

    def verify_connector(self) -> None:
        """Leaves the trial out, whose documents would be findings."""

    def plan_kinds(self) -> list[str]:
        """Returns the saboteur's kinds, each about equally often, with each pair side by side."""
        units = [[kind] for kind in SINGLES] + [list(pair) for pair in PAIRS.items()]
        self.chance.shuffle(units)
        units[:0] = [[kind] for kind in MOVES if self.connector == "odoo"]
        kinds: list[str] = []
        for unit in cycle(units):
            if len(kinds) >= self.arguments.changes:
                break
            kinds += unit
        return kinds

    def plan(self) -> list[Order]:
        self.kinds = self.plan_kinds()
        unpaid = 1 + self.kinds.count("write_off")
        plain = 6 + sum(kind not in (*LOOSE, "write_off") for kind in self.kinds)
        mixed = max(len(UNDISTURBED), self.arguments.orders - plain - unpaid)
        # Whole rounds of the forms, since one transfer pays two of their orders.
        forms = list(islice(cycle(UNDISTURBED), mixed - mixed % len(UNDISTURBED)))
        forms += [UNPAID] * unpaid + [PLAIN] * (plain + mixed % len(UNDISTURBED))
        self.arguments.orders = len(forms)
        return plan_orders(len(forms), self.chance, forms)

    def carry_out(self) -> bool:
        self.write_integration()
        try:
            require(self.play(), "the orders were not booked right, or the tie-out has a finding in them")
            self.free = self.game.select("plain", "unpaid")
            self.chance.shuffle(self.free)
            self.check()
        except (Failure, RuntimeError) as failure:
            if self.arguments.keep:
                say(f"FAILED: {failure}")
                self.keep_running()
            raise
        if self.arguments.keep:
            self.keep_running()
        return True

    def check(self) -> None:
        self.check_undisturbed()
        self.check_seven()
        self.check_saboteur()

    def check_undisturbed(self) -> None:
        code, close = ask_close(self.node)
        require((code, close["tie_outs"][0]["report"]) == (1, None), "a month that was never read counts as good")
        _, close = ask_close(self.node, "--run")
        report = close["tie_outs"][0]["report"]
        require(not report["findings"], "the node finds something in the undisturbed orders", report["findings"])
        require(report["rows"] == run_alone(self.node)[1]["rows"], "the node and the command have different figures")
        say(f"undisturbed: {len(report['rows'])} figures are equal, in the node and without it")

    def plan_change(self, kind: str, amount: str = "", currency: str = "") -> Json:
        form = "unpaid" if kind == "write_off" else "plain"
        fitting = [order for order in self.free if order.form.name == form]
        order = next((order for order in fitting if order.currency == currency), None) or (fitting or self.game.select(form))[0]
        if kind not in LOOSE:
            self.free.remove(order)
        code = order.placed["code"]
        return {
            "kind": kind,
            "order": code,
            "invoice": self.game.find_invoice(order),
            "amount": amount or "0",
            "placed": order.placed,
        }

    def make_changes(self, changes: list[Json]) -> None:
        """Makes the changes, and gives each the `numbers` by which its findings are known."""
        in_erp = [change for change in changes if not change["kind"].startswith("shop_")]
        for start in range(0, len(in_erp), 10):
            some = in_erp[start : start + 10]
            for change, done in zip(some, self.erp.sabotage(some), strict=True):
                change["numbers"] = set(done["documents"])
        for change in changes:
            placed = change["placed"]
            if change["kind"] == "shop_refund":
                self.shop.refund(placed, int(Decimal(change["amount"]) * 100))
            elif change["kind"] == "shop_cancellation":
                self.shop.cancel(placed)
            change["numbers"] = change.get("numbers", set()) | (set() if change["kind"] in LOOSE else {change["order"]})

    def check_findings(self, changes: list[Json], findings: list[Json]) -> None:
        """Each change must have a finding of its cause, with its amount if it names one, and each finding must have a change."""
        for change in changes:
            own = [
                one for one in findings if list_numbers(one) & change["numbers"] and one["standing"] in ("open", "not_checked")
            ]
            named = [
                one
                for one in own
                if one["cause"] in CAUSES[change["kind"]] and change.get("worth", one["amount"]) == one["amount"]
            ]
            require(named, f"{change['kind']} of {change.get('worth', '')} in {sorted(change['numbers'])} is not found", own)
        touched = set().union(*(change["numbers"] for change in changes))
        strays = [one for one in findings if one["documents"] and not list_numbers(one) & touched]
        require(not strays, "these findings belong to no change", strays)

    def check_seven(self) -> None:
        say("seven differences are planted")
        kinds = ["cancel_invoice", "credit_invoice", "unapply_payment", "write_off", "move_month"]
        self.changes = [self.plan_change(kind) for kind in kinds]
        for change in self.changes:
            change["worth"] = str(from_cents(change["placed"]["totalWithTax"]))
        self.changes.append(self.plan_change("loose_credit_note", "500.00", "EUR") | {"worth": "595.00"})
        self.node.tell("source", "pause", "vendure")
        self.make_changes(self.changes)
        (order,) = plan_orders(1, self.chance, [PLAIN])
        self.game.place(order)
        worth = str(from_cents(order.placed["totalWithTax"]))
        self.changes.append({"kind": "unread_order", "numbers": {order.placed["code"]}, "worth": worth})

        self.node.fetch("POST", "/v1/close/tie-out", {"month": "now"}).raise_for_status()
        while not (run := ask_close(self.node)[1]["tie_outs"][0]["run"]) or not run["pages"]:
            require(run, "the run ended before the node could be killed")
        self.node.kill_and_restart()
        while ask_close(self.node)[1]["tie_outs"][0]["run"]:
            time.sleep(1)
        code, close = ask_close(self.node)
        findings = close["tie_outs"][0]["report"]["findings"]
        self.check_findings(self.changes, findings)
        require(code == 1 and any("paused" in one["summary"] for one in findings), "the paused source is not named", findings)
        causes = {one["cause"] for one in findings if one["standing"] == "open"}
        held = {
            one["entity"].split("/")[1].split(":")[0]
            for one in self.node.list_exceptions()
            if one["entity"].startswith("tie_out_cause/")
        }
        require(held == causes, f"the exceptions are for {sorted(held)}, not for {sorted(causes)}")
        refusal = self.node.fetch("POST", "/v1/close/sign", {"month": "now", "digest": close["digest"]})
        require(b"write a note on the open differences" in refusal.body, f"signing without a note gives {refusal.body!r}")
        say(f"all seven are named, in {len(findings)} findings and {len(held)} exceptions, though the node was killed in the run")

    def sabotage(self) -> list[Json]:
        say(f"a saboteur makes {len(self.kinds)} changes of {len(set(self.kinds))} kinds")
        changes: list[Json] = []
        for kind in self.kinds:
            last = changes[-1] if changes else {}
            if PAIRS.get(last.get("kind", "")) == kind and not last.get("is_second"):
                amount = last["amount"] if kind != last["kind"] else f"-{last['amount']}"
                changes.append(self.plan_change(kind, amount, last["placed"]["currencyCode"]) | {"is_second": True})
            else:
                changes.append(self.plan_change(kind, str(from_cents(self.chance.randint(1, 900)))))
        self.make_changes(changes)
        return changes

    def check_saboteur(self) -> None:
        changes = self.sabotage()
        code, report = run_alone(self.node)
        self.check_findings(self.changes + changes, report["findings"])
        require(code == 1, "the command exits with 0")
        own = ask_close(self.node, "--run")[1]["tie_outs"][0]["report"]
        require(any("last read whole" in limit for limit in own["limits"]), "the node has read the whole ledger again")
        whole, in_parts = ({one["id"] for one in each["findings"] if one["documents"]} for each in (report, own))
        differing = [one for one in report["findings"] + own["findings"] if one["id"] in whole ^ in_parts]
        require(not differing, "the node and the command differ in these findings", differing)
        say(f"all {len(changes)} are found, in {len(report['findings'])} findings; seed {self.arguments.seed}")


def main() -> int:
    return carry_out(TieOutRun, parse_arguments())


def carry_out(kind: type[TieOutRun], arguments: argparse.Namespace) -> int:
    """Returns the run's exit code."""
    for stop in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(stop, signal.default_int_handler)
    home = make_folder(Path(os.environ.get("SYSTEMS_DIR") or ROOT / "target/systems").resolve())
    work = Path(tempfile.mkdtemp(prefix="run-", dir=home))
    # A database server that runs as another user must reach its folder.
    work.chmod(0o711)
    try:
        with ExitStack() as stack:
            kind(arguments, home, work, stack).carry_out()
    except (Failure, RuntimeError, KeyboardInterrupt) as failure:
        say(f"FAILED: {failure}")
        print(f"Logs and data: {work}", file=sys.stderr)
        return 1
    shutil.rmtree(work)
    return 0
