"""Compares the ERP's books with what follows from the shop's API, the bank statement and the clerk's notes."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from decimal import Decimal
from itertools import product
from typing import Any, NamedTuple

from .common import from_cents
from .forms import IDEAL, RETURN_FEE, Order
from .vendure_catalog import CARD, CURRENCIES, WALLET

ACCOUNTS = ("revenue", "tax", "receivables", "bank", "clearing", "wallet", "fees")
# The account of each payment method's provider.
CLEARING = {CARD: "clearing", IDEAL: "clearing", WALLET: "wallet"}
Json = dict[str, Any]
# Cents of `revenue` and `tax`, by that account and the tax's name, such as `DE 19 %`.
Sales = Counter[tuple[str, str]]


@dataclass
class Outside:
    """What happened outside the shop, in cents. The keys are the codes of orders."""

    bank: Counter[str] = field(default_factory=Counter)  # by currency, as is the next
    fees: Counter[str] = field(default_factory=Counter)
    paid_out: Counter[tuple[str, str]] = field(default_factory=Counter)  # with fees, by clearing account and currency
    paid: Counter[str] = field(default_factory=Counter)
    credited: dict[str, tuple[int, int]] = field(default_factory=dict)  # net and tax
    voided: set[str] = field(default_factory=set)  # cancelled in the ERP, which may take a credit note or not


class Row(NamedTuple):
    name: str
    expected: Decimal | int
    booked: Decimal | int


def is_invoiced(order: Json) -> bool:
    return bool(order["fulfillments"] or list_payments(order))


def list_payments(order: Json, *methods: str) -> list[Json]:
    """Returns the money that these providers, or all, have taken."""
    return [one for one in order["payments"] if one["method"] in (methods or CLEARING) and one["state"] == "Settled"]


def list_refunds(order: Json, *methods: str) -> list[Json]:
    return [refund for payment in list_payments(order, *methods) for refund in payment["refunds"] if refund["state"] == "Settled"]


def compute_net(gross: int, rate: int) -> int:
    return (200 * gross + 100 + rate) // (200 + 2 * rate)


def name_tax(order: Json, rate: int) -> str:
    return f"{order['shippingAddress']['countryCode']} {rate} %"


def to_sales(order: Json, rate: int, net: int, tax: int) -> Sales:
    return Counter({("revenue", name_tax(order, rate)): net, ("tax", name_tax(order, rate)): tax})


def read_sales(order: Json) -> Sales:
    """Returns the shop's own summary of an order."""
    sales: Sales = Counter()
    for one in order["taxSummary"]:
        sales.update(to_sales(order, one["taxRate"], one["taxBase"], one["taxTotal"]))
    return sales


def compute_sales(order: Json, outside: Outside) -> Sales:
    """Returns what remains of an order. A credit of less than all of it has one rate."""
    credited = outside.credited.get(order["code"], (0, 0))
    if not is_invoiced(order) or order["state"] == "Cancelled" or sum(credited) == order["totalWithTax"]:
        return Counter()
    sales = read_sales(order)
    sales.subtract(to_sales(order, order["lines"][0]["taxRate"], *credited))
    for refund in list_refunds(order):
        named = [line for line in order["lines"] if {"orderLineId": line["id"]} in refund["lines"]]
        # The shop has taken edits and cancelled lines off its totals, but no other refund.
        if {"refund": {"id": refund["id"]}} in order["modifications"] or any(line["quantity"] == 0 for line in named):
            continue
        if gone := [line for line in order["lines"] if line["quantity"] == 0]:  # It has kept a fee of their price.
            net = compute_net(RETURN_FEE, gone[0]["taxRate"])
            sales.update(to_sales(order, gone[0]["taxRate"], net, RETURN_FEE - net))
            continue
        (rate,) = {19} if refund["shipping"] else {line["taxRate"] for line in named or order["lines"]}
        net = sum(line["proratedLinePrice"] for line in named) or compute_net(refund["total"], rate)
        sales.subtract(to_sales(order, rate, net, refund["total"] - net))
    return sales


def compute_held(order: Json, *methods: str) -> int:
    """Returns what these providers, or all, hold for an order."""
    taken = sum(one["amount"] for one in list_payments(order, *methods))
    return int(taken - sum(one["total"] for one in list_refunds(order, *methods)))


def compute_open(order: Json, outside: Outside) -> int:
    return compute_sales(order, outside).total() - compute_held(order) - outside.paid[order["code"]]


def compute_accounts(orders: list[Json], outside: Outside, currency: str) -> Sales:
    """Returns the cents on each account, and for revenue and tax also by the tax's name."""
    cents: Sales = Counter({("bank", ""): outside.bank[currency], ("fees", ""): outside.fees[currency]})
    cents.subtract({(account, ""): outside.paid_out[account, currency] for account in CLEARING.values()})
    for order in (order for order in orders if order["currencyCode"] == currency):
        for (account, tax), amount in compute_sales(order, outside).items():
            cents.update({(account, ""): amount, (account, tax): amount})
        for method, account in CLEARING.items():
            cents[account, ""] += compute_held(order, method)
        cents["receivables", ""] += compute_open(order, outside)
    return cents


def compare_accounts(
    orders: list[Json], outside: Outside, postings: list[Json], taxes: dict[str, str], month: str = ""
) -> list[Row]:
    """Compares each account, and revenue and tax by tax code. `taxes` has the ERP's code for each name of a tax."""
    rows = []
    for currency in CURRENCIES:
        cents = compute_accounts(orders, outside, currency)
        for account, tax in [(account, "") for account in ACCOUNTS] + list(product(ACCOUNTS[:2], taxes)):
            booked = sum_postings(postings, month, account=account, currency=currency, **({"tax": taxes[tax]} if tax else {}))
            if booked or cents[account, tax] or not (tax or month):
                rows.append(Row(" ".join(filter(None, (month, account, currency, tax))), from_cents(cents[account, tax]), booked))
    return rows


def sum_postings(postings: list[Json], month: str, **values: object) -> Decimal:
    fitting = (one for one in postings if one["date"].startswith(month) and values.items() <= one.items())
    return sum((Decimal(one["amount"]) for one in fitting), Decimal("0.00"))


def compare_stock(stock: dict[str, int], after: Json) -> list[Row]:
    return [Row(f"stock {sku}", count, int_if_whole(Decimal(str(after["stock"].get(sku, 0))))) for sku, count in stock.items()]


def int_if_whole(number: Decimal) -> Decimal | int:
    return int(number) if number == int(number) else number


def count_documents(order: Json, plan: Order) -> tuple[int, int, int]:
    """Returns the sales orders, invoices and credit notes that follow from what happened in the shop."""
    notes = len(list_refunds(order)) or order["state"] == "Cancelled"
    return plan.form.documents or (1, is_invoiced(order), is_invoiced(order) * notes)


def compare_documents(orders: list[Json], plans: dict[str, Order], outside: Outside, before: Json, after: Json) -> list[Row]:
    sales_orders, invoices, notes = map(
        sum, zip(*(count_documents(order, plans[order["code"]]) for order in orders), strict=True)
    )
    notes += len(outside.credited) - len(outside.voided)
    booked_notes = after["credit_notes"] - before["credit_notes"]
    known = {email.lower() for email in before["customers"] if email}
    emails = {order["customer"]["emailAddress"] for order in orders} - known
    return [
        Row("new customers", len(emails), len(after["customers"]) - len(before["customers"])),
        Row("sales orders", sales_orders, after["sales_orders"] - before["sales_orders"]),
        Row("invoices", invoices, len(after["invoices"]) - len(before["invoices"])),
        Row("credit notes", notes + len(outside.voided) * (booked_notes == notes + len(outside.voided)), booked_notes),
        Row("drafts", 0, after["drafts"] - before["drafts"]),
    ]


def compare_invoices(orders: list[Json], plans: dict[str, Order], outside: Outside, after: Json) -> list[str]:
    """Returns a sentence for each order whose invoices are missing, doubled or wrong."""
    invoices = defaultdict(list)
    for invoice in after["invoices"]:
        invoices[invoice["order"]].append(invoice)
    problems = []
    for order in orders:
        plan, own = plans[order["code"]], invoices[order["code"]]
        name, count = f"order {order['code']} ({plan.form.name})", int(count_documents(order, plan)[1])
        if len(own) != count:
            problems.append(f"{name} has {len(own)} invoices, not {count}")
            continue
        total, cents = plan.placed["totalWithTax"], {"open": compute_open(order, outside)}
        # An order whose documents follow its steps is compared by its accounts.
        if own and not plan.form.documents:
            cents |= {"total": total} | ({} if plan.placed.get("is_split_lost") else {"tax": total - plan.placed["total"]})
        problems += [f"{name} has an invoice in {one['currency']}" for one in own if one["currency"] != order["currencyCode"]]
        for figure, amount in cents.items():
            if (booked := sum(Decimal(invoice[figure]) for invoice in own)) != from_cents(amount):
                problems.append(f"the invoices of {name}: {figure} is {booked}, not {from_cents(amount)}")
    return problems


def render(rows: list[Row], system: str) -> str:
    lines = [f"{'':<32}{'shop and bank':>16}{system:>16}{'difference':>16}"]
    for name, expected, booked in rows:
        lines.append(f"{name:<32}{expected:>16,}{booked:>16,}{'equal' if expected == booked else f'{booked - expected:+,}':>16}")
    return "\n".join(lines)
