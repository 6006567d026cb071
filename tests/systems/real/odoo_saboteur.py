"""Changes Odoo's books behind Syncline's back, through the API as a clerk would, for the tie-out to find."""

import datetime
from collections.abc import Iterator
from contextlib import contextmanager
from decimal import ROUND_HALF_UP, Decimal
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .odoo import Erp

Row = dict[str, Any]

# Accounts of the chart SKR03.
REVENUE, BAD_DEBTS, EXPENSES = "8200", "2400", "4900"
CENT = Decimal("0.01")
INBOUND = ["payment_type", "=", "inbound"]


class Saboteur:
    """Makes one change. Each public method is a kind of change, and returns the numbers of the documents that it made or changed.

    A change of an invoice or its payment is in the invoice's currency. The loose credit note and the manual entries are in euros.
    """

    def __init__(self, erp: "Erp", change: Row) -> None:
        self.erp, self.call, self.change = erp, erp.call, change

    def cancel_invoice(self) -> list[str]:
        self.erp.cancel(self.change["invoice"])
        return [self.change["invoice"]]

    def credit_invoice(self) -> list[str]:
        self.erp.credit(self.change["invoice"])
        return [self.erp.search("account.move", [["reversed_entry_id", "=", self._read_invoice()["id"]]], "name")[-1]["name"]]

    def loose_credit_note(self) -> list[str]:
        line = {"name": "Goodwill", "price_unit": float(self.change["amount"]), "tax_ids": [self._find_tax(19)]}
        values = {"move_type": "out_refund", "partner_id": self._read_invoice()["partner_id"][0]}
        return [self._post(self.call("account.move", "create", values | {"invoice_line_ids": [[0, 0, line]]}))]

    def unapply_payment(self) -> list[str]:
        payment = self._find_payment()
        self.call("account.move.line", "remove_move_reconcile", self._list_receivables(payment["move_id"][0]))
        return [self.change["invoice"], payment["name"]]

    def write_off(self) -> list[str]:
        invoice = self._read_invoice()
        debts = self._list_receivables(invoice["id"])
        [debt] = self.erp.search("account.move.line", [["id", "=", debts[0]]], "account_id", "partner_id")
        shared = {"currency_id": invoice["currency_id"][0], "partner_id": debt["partner_id"][0]}
        amounts = {"amount_currency": invoice["amount_residual"], "balance": invoice["amount_residual_signed"]}
        entry = self._create_entry("Bad debt", self._find_account(BAD_DEBTS), debt["account_id"][0], amounts, shared)
        number = self._post(entry)
        self.call("account.move.line", "reconcile", debts + self._list_receivables(entry))
        return [number]

    def move_month(self) -> list[str]:
        with self._reopen() as invoice:
            day = datetime.date.fromisoformat(invoice["date"]).replace(day=1) - datetime.timedelta(days=1)
            # Odoo refuses a number that names another year.
            number = {} if str(day.year) == invoice["date"][:4] else {"name": False}
            self.call("account.move", "write", [invoice["id"]], {"invoice_date": str(day), "date": str(day)} | number)
        return list(dict.fromkeys([self._read_number(invoice["id"]), invoice["name"]]))

    def double_invoice(self) -> list[str]:
        invoice = self._read_invoice()
        kept = {name: invoice[name] for name in ("ref", "invoice_origin", "invoice_date", "date")}
        [twin] = self.call("account.move", "copy", [invoice["id"]], default=kept)
        self._set_total(twin, invoice["amount_total"])
        return [self._post(twin)]

    def raise_amount(self) -> list[str]:
        return self._add_line(float(self.change["amount"]))

    def lower_amount(self) -> list[str]:
        return self._add_line(-float(self.change["amount"]))

    def other_tax(self) -> list[str]:
        """Replaces the lines with one at 7 %, or at 19 % if the largest had 7 %."""
        with self._reopen() as invoice:
            lines = self._list_lines(invoice["id"])
            rate = 19 if lines[0]["tax_ids"] == [self._find_tax(7)] else 7
            net = (Decimal(str(invoice["amount_total"])) * 100 / (100 + rate)).quantize(CENT, ROUND_HALF_UP)
            line = {"name": "Goods", "price_unit": float(net), "tax_ids": [self._find_tax(rate)]}
            commands = [*([2, one["id"]] for one in lines), [0, 0, line | {"account_id": lines[0]["account_id"][0]}]]
            self.call("account.move", "write", [invoice["id"]], {"invoice_line_ids": commands})
            self._set_total(invoice["id"], invoice["amount_total"])
        return [invoice["name"]]

    def other_customer(self) -> list[str]:
        with self._reopen() as invoice:
            party = {"name": f"Stranger {invoice['id']}", "email": f"stranger{invoice['id']}@example.org", "customer_rank": 1}
            values = {"partner_id": self.call("res.partner", "create", party), "currency_id": invoice["currency_id"][0]}
            self.call("account.move", "write", [invoice["id"]], values)
            self._set_total(invoice["id"], invoice["amount_total"])
        return [invoice["name"]]

    def delete_payment(self) -> list[str]:
        """Cancels it, because the audit trail of a German company forbids deleting what was posted."""
        payment = self._find_payment()
        self.call("account.payment", "action_cancel", [payment["id"]])
        return [self.change["invoice"], payment["name"]]

    def double_payment(self) -> list[str]:
        payment = self._find_payment()
        kept = {name: payment[name] for name in ("date", "memo", "payment_reference")}
        [twin] = self.call("account.payment", "copy", [payment["id"]], default=kept)
        self.call("account.payment", "action_post", [twin])
        return [self.erp.search("account.payment", [["id", "=", twin]], "name")[0]["name"]]

    def revenue_entry(self) -> list[str]:
        return self._credit_account(self._find_account(REVENUE))

    def clearing_entry(self) -> list[str]:
        return self._credit_account(self.erp.find_journal("CLR")["default_account_id"][0], sign=-1)

    def bank_entry(self) -> list[str]:
        return self._credit_account(self.erp.find_journal("BNK1")["default_account_id"][0], sign=-1)

    def other_journal(self) -> list[str]:
        """Replaces a card payment with one in the wallet's journal, because a posted entry keeps its journal."""
        payment = self._find_payment()
        kept = {name: payment[name] for name in ("date", "memo", "payment_reference")}
        wallet = self.erp.find_journal("WAL")["id"]
        [method] = self.call("account.payment.method.line", "search", [["journal_id", "=", wallet], INBOUND], limit=1)
        place = {"journal_id": wallet, "payment_method_line_id": method}
        [twin] = self.call("account.payment", "copy", [payment["id"]], default=kept | place)
        self.call("account.payment", "action_cancel", [payment["id"]])
        self.call("account.payment", "action_post", [twin])
        [moved] = self.erp.search("account.payment", [["id", "=", twin]], "name", "move_id")
        lines = self._list_receivables(self._read_invoice()["id"]) + self._list_receivables(moved["move_id"][0])
        self.call("account.move.line", "reconcile", lines)
        return [moved["name"]]

    def between_clearing(self) -> list[str]:
        return self._move_amount(*(self.erp.find_journal(code)["default_account_id"][0] for code in ("CLR", "WAL")))

    def other_revenue(self) -> list[str]:
        """Moves a line to another revenue account, with the tax that it has."""
        with self._reopen() as invoice:
            largest = self._find_movable_line(invoice["id"])
            values = {"account_id": self._find_account(REVENUE), "tax_ids": [[6, 0, largest["tax_ids"]]]}
            self.call("account.move", "write", [invoice["id"]], {"invoice_line_ids": [[1, largest["id"], values]]})
            self._set_total(invoice["id"], invoice["amount_total"])
        return [invoice["name"]]

    def between_revenue(self) -> list[str]:
        return self._move_amount(
            self._find_movable_line(self._read_invoice()["id"])["account_id"][0], self._find_account(REVENUE)
        )

    def extra_delivery(self) -> list[str]:
        """Sends the invoice's customer one unit of the first stocked product, without a sales order."""
        product = self.erp.search("product.product", [["is_storable", "=", True]], "id")[0]
        [warehouse] = self.erp.search("stock.warehouse", [], "out_type_id")
        move = {"product_id": product["id"], "product_uom_qty": 1}
        values = {"picking_type_id": warehouse["out_type_id"][0], "partner_id": self._read_invoice()["partner_id"][0]}
        transfer = self.call("stock.picking", "create", values | {"move_ids": [[0, 0, move]]})
        self.call("stock.picking", "action_confirm", [transfer])
        moves = self.call("stock.move", "search", [["picking_id", "=", transfer]])
        self.call("stock.move", "write", moves, {"quantity": 1, "picked": True})
        self.call("stock.picking", "button_validate", [transfer], context={"skip_sms": True})
        [done] = self.erp.search("stock.picking", [["id", "=", transfer], ["state", "=", "done"]], "name")
        return [done["name"]]

    @contextmanager
    def _reopen(self) -> Iterator[Row]:
        """Resets the invoice to draft for a block. Then posts it, and reconciles it with its payment again."""
        invoice, paid = self._read_invoice(), self._list_receivables(self._find_payment()["move_id"][0])
        self.call("account.move.line", "remove_move_reconcile", paid)
        self.call("account.move", "button_draft", [invoice["id"]])
        yield invoice
        self._post(invoice["id"])
        self.call("account.move.line", "reconcile", self._list_receivables(invoice["id"]) + paid)

    def _add_line(self, net: float) -> list[str]:
        """Adds a line with the account and tax of the largest."""
        with self._reopen() as invoice:
            largest = self._list_lines(invoice["id"])[0]
            line = {
                "name": "Correction",
                "price_unit": net,
                "account_id": largest["account_id"][0],
                "tax_ids": largest["tax_ids"],
            }
            self.call("account.move", "write", [invoice["id"]], {"invoice_line_ids": [[0, 0, line]]})
        return [invoice["name"]]

    def _set_total(self, draft: int, total: float) -> None:
        """Corrects the cents by which Odoo rounds a draft's tax otherwise."""
        [found] = self.erp.search("account.move", [["id", "=", draft]], "amount_total")
        if excess := round(found["amount_total"] - total, 2):
            tax = self.erp.search(
                "account.move.line", [["move_id", "=", draft], ["display_type", "=", "tax"]], "amount_currency"
            )[0]
            values = {"amount_currency": round(tax["amount_currency"] + excess, 2)}
            self.call("account.move", "write", [draft], {"line_ids": [[1, tax["id"], values]]})

    def _credit_account(self, account: int, sign: int = 1) -> list[str]:
        return self._move_amount(self._find_account(EXPENSES), account, sign)

    def _move_amount(self, debit: int, credit: int, sign: int = 1) -> list[str]:
        amounts = {"balance": sign * float(self.change["amount"])}
        return [self._post(self._create_entry("Correction", debit, credit, amounts, {}))]

    def _create_entry(self, label: str, debit: int, credit: int, amounts: dict[str, float], shared: Row) -> int:
        lines = [
            shared | {"name": label, "account_id": account, "tax_ids": []} | {key: sign * one for key, one in amounts.items()}
            for account, sign in ((debit, 1), (credit, -1))
        ]
        values = {"journal_id": self.erp.find_journal("MISC")["id"], "ref": label, "line_ids": [[0, 0, line] for line in lines]}
        return int(self.call("account.move", "create", values))

    def _post(self, move: int) -> str:
        self.call("account.move", "action_post", [move])
        return self._read_number(move)

    def _read_number(self, move: int) -> str:
        [posted] = self.erp.search("account.move", [["id", "=", move], ["state", "=", "posted"]], "name")
        return str(posted["name"])

    def _read_invoice(self) -> Row:
        fields = ["name", "ref", "invoice_origin", "date", "invoice_date", "partner_id", "currency_id"]
        amounts = ["amount_total", "amount_residual", "amount_residual_signed"]
        [invoice] = self.erp.search("account.move", [["name", "=", self.change["invoice"]]], *fields, *amounts)
        return invoice

    def _list_lines(self, invoice: int) -> list[Row]:
        """Returns an invoice's lines, the largest first."""
        domain = [["move_id", "=", invoice], ["display_type", "=", "product"]]
        return sorted(
            self.erp.search("account.move.line", domain, "account_id", "tax_ids", "balance"), key=lambda one: one["balance"]
        )

    def _find_movable_line(self, invoice: int) -> Row:
        """Returns the largest line that is not on `REVENUE`, where lines without tax already are."""
        return next(line for line in self._list_lines(invoice) if line["account_id"][0] != self._find_account(REVENUE))

    def _list_receivables(self, move: int) -> list[int]:
        return list(self.call("account.move.line", "search", [["move_id", "=", move], ["account_type", "=", "asset_receivable"]]))

    def _find_payment(self) -> Row:
        domain = [["move_id.line_ids.matched_debit_ids.debit_move_id.move_id.name", "=", self.change["invoice"]]]
        [payment] = self.erp.search("account.payment", domain, "name", "move_id", "date", "memo", "payment_reference")
        return payment

    def _find_account(self, code: str) -> int:
        [account] = self.call("account.account", "search", [["code", "=", code]])
        return int(account)

    def _find_tax(self, rate: int) -> int:
        [tax] = self.call("account.tax", "search", [["type_tax_use", "=", "sale"], ["name", "=", f"{rate}%"]])
        return int(tax)
