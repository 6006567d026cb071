"""Plays last month in a real Vendure and a real Odoo, with weekly settlement files of Mollie and PayPal and the bank's statement.

  1. Nobody is asked, except about a returned transfer and an unknown line in a file. One invoice is written off, and then paid.
  2. Odoo's books equal the shop's figures to the cent, and each clearing account has its provider's balance.
  3. The node closes the month and the present one without an open finding.
  4. A saboteur makes random changes, and moves amounts between accounts. The close finds each, and nothing else.

The node is killed each week, and answers of Odoo are cut off.
The run needs what scripts/real order needs, and reads the same variables.
"""

import argparse
from dataclasses import replace

from tests.systems.company import add_rows, overlay, set_key

from . import books
from .common import from_cents, say
from .forms import FORMS, FURTHER_FORMS, IDEAL, Form, Order, plan_orders
from .month import Month
from .play import NOW
from .run import LAST_MONTH
from .tie_out import Json, ask_close, describe, list_numbers
from .tie_out_run import LOOSE, PLAIN, UNPAID, TieOutRun, carry_out, require
from .vendure_catalog import CARD, RETAIL, TRANSFER, WALLET, named, to_operation

KNOWN = {form.name: form for form in FORMS + FURTHER_FORMS}
# Each form with its share of the orders, in percent.
MIX = [
    (KNOWN["paid"], 18),
    (Form("paid by iDEAL", IDEAL, 1), 22),
    (Form("shipped later", IDEAL, 2), 5),
    (Form("paid by PayPal", WALLET, 1), 27),
    (Form("transfer", TRANSFER, 1), 10),
    (KNOWN["cash discount"], 1),
    (KNOWN["reverse charge"], 1),
    (KNOWN["export"], 1),
    (KNOWN["consumer abroad"], 1),
    (replace(KNOWN["line refunded"], method=IDEAL), 2),
    (replace(KNOWN["amount refunded"], method=WALLET), 1),
    (KNOWN["cancelled"], 2),
    (KNOWN["goods come back"], 3),
    (KNOWN["goods added"], 2),
    (KNOWN["exchanged for less"], 1),
    (KNOWN["sent in parts"], 2),
    (UNPAID, 1),
]
PLANTED = [Form("transfer returned", TRANSFER, 1), Form("recovered", TRANSFER, 1, documents=(1, 2, 1))]
MONTHS = (LAST_MONTH, f"{NOW:%Y-%m}")


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/real month", description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("--orders", type=int, default=500, metavar="N", help="500 by default; more if the changes need them")
    parser.add_argument("--changes", type=int, default=50, metavar="N", help="50 by default; 25 have every kind")
    parser.add_argument("--seed", type=int, default=1, metavar="S", help="decides orders, kills, cuts and changes")
    parser.add_argument("--keep", action="store_true", help="keep shop, ERP and node running until Ctrl-C, also after a failure")
    parser.set_defaults(erp="odoo")
    return parser.parse_args()


class MonthRun(TieOutRun):
    play_class = Month
    game: Month

    def write_integration(self) -> None:
        """Gives Mollie two payment methods and PayPal one, and each provider a clearing journal."""
        super().write_integration()
        handler = to_operation("dummy-payment-handler", automaticSettle=True)
        method = {"code": IDEAL, "enabled": True, "handler": handler, **named("iDEAL")}
        self.shop.admin.change("createPaymentMethod", "CreatePaymentMethodInput", method, channel=RETAIL)
        folder = self.node.integration
        add_rows(folder, "vendure_payment_methods", [(IDEAL, "shop", "")])
        add_rows(folder, "providers", [(CARD, "mollie"), (WALLET, "paypal")])
        self.node.edit("tables/odoo.csv", f"_{CARD},", "_mollie,")
        self.node.edit("tables/odoo.csv", f"_{WALLET},", "_paypal,")
        (folder / "banks").mkdir(exist_ok=True)
        (folder / "banks/paypal.yaml").write_text("{settlement: paypal, like: paypal, dates: month first}\n")
        # No poll may read an order before it is dated back. How overdue an unpaid invoice is depends on the day of the run.
        overlay(folder, "sources", "vendure", poll={"every": "12h"})
        set_key(
            folder,
            "uses",
            {"order-to-cash": {"settings": {"cash_discount": 2, "cash_discount_within": "14d", "remind_after": []}}},
        )
        set_key(folder, "since", f"{LAST_MONTH}-01")

    def plan(self) -> list[Order]:
        self.kinds = self.plan_kinds()
        usual, shares = zip(*MIX, strict=True)
        forms = [*PLANTED, *usual, *(UNPAID if kind == "write_off" else PLAIN for kind in self.kinds if kind not in LOOSE)]
        forms += self.chance.choices(usual, shares, k=max(0, self.arguments.orders - len(forms)))
        self.chance.shuffle(forms)
        self.arguments.orders = len(forms)
        return [replace(order, currency="EUR") for order in plan_orders(len(forms), self.chance, forms)]

    def compare_last_month(self, postings: list[Json]) -> list[books.Row]:
        """At the month's end, each clearing account has what its provider holds."""
        return [
            books.Row(f"balance at {type(one).__name__}", from_cents(one.balance), books.sum_postings(postings, "", account=name))
            for name, one in self.game.providers.items()
        ]

    def close(self) -> list[Json]:
        """Has the node tie out both months, and returns their findings."""
        closes = [ask_close(self.node, "--month", month, "--run") for month in MONTHS]
        self.codes = [code for code, _ in closes]
        return [one for _, close in closes for one in close["tie_outs"][0]["report"]["findings"]]

    def check_tie_out(self) -> list[str]:
        """Only the write-off and cash discounts may differ from the shop, and the node must explain them by itself."""
        own, self.explained = {order.placed["code"] for order in self.game.select("recovered", "cash discount")}, self.close()
        false = [one for one in self.explained if one["standing"] != "accepted" or not list_numbers(one) & own]
        say(f"the close has {len(self.explained)} findings, {len(false)} of them false; decisions: {len(self.game.decided)}")
        problems = [f"the tie-out finds what nobody has done: {describe(one)}" for one in false]
        problems += [f"somebody is asked: {one['summary']}" for one in self.node.list_exceptions()]
        return problems + [f"the close of {month} exits with 1" for month, code in zip(MONTHS, self.codes, strict=True) if code]

    def check(self) -> None:
        self.changes = self.sabotage()
        self.check_close()

    def check_close(self) -> None:
        findings = [one for one in self.close() if one["id"] not in {known["id"] for known in self.explained}]
        self.check_findings(self.changes, findings)
        require(all(self.codes), "a month with changes counts as closed")
        say(f"all {len(self.changes)} are found, in {len(findings)} findings; seed {self.arguments.seed}")


def main() -> int:
    return carry_out(MonthRun, parse_arguments())
