"""Compares the ERP's books with what follows from the shop's API, the bank statement and the clerk's notes."""

from collections import Counter, defaultdict
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, NamedTuple

from .common import from_cents
from .vendure_catalog import CARD, CURRENCIES

ACCOUNTS = ("revenue", "tax", "receivables", "bank", "clearing")
RATES = (19, 7)
Json = dict[str, Any]


@dataclass
class Outside:
    """What happened outside the shop, in cents. The keys are the codes of orders."""

    bank: Counter[str] = field(default_factory=Counter)  # by currency
    paid: Counter[str] = field(default_factory=Counter)
    credited: dict[str, tuple[int, int]] = field(default_factory=dict)  # net and tax
    voided: set[str] = field(default_factory=set)  # cancelled in the ERP, which may take a credit note or not


class Row(NamedTuple):
    name: str
    expected: Decimal | int
    booked: Decimal | int


def is_invoiced(order: Json) -> bool:
    return bool(order["fulfillments"] or list_card_payments(order))


def list_card_payments(order: Json) -> list[Json]:
    return [payment for payment in order["payments"] if payment["method"] == CARD and payment["state"] == "Settled"]


def list_refunds(order: Json) -> list[Json]:
    return [refund for payment in list_card_payments(order) for refund in payment["refunds"] if refund["state"] == "Settled"]


def compute_net(gross: int, rate: int) -> int:
    return (200 * gross + 100 + rate) // (200 + 2 * rate)


def compute_sale(order: Json, outside: Outside) -> tuple[int, int]:
    """Returns the revenue and the tax that remain of an order."""
    if not is_invoiced(order):
        return 0, 0
    net, gross = order["total"], order["totalWithTax"]
    # The shop has taken a cancellation off the totals, but no other refund.
    for refund in list_refunds(order) if order["state"] != "Cancelled" else []:
        named = [line for line in order["lines"] if {"orderLineId": line["id"]} in refund["lines"]]
        (rate,) = {line["taxRate"] for line in named or order["lines"]}
        net -= sum(line["proratedLinePrice"] for line in named) or compute_net(refund["total"], rate)
        gross -= refund["total"]
    credited_net, credited_tax = outside.credited.get(order["code"], (0, 0))
    return net - credited_net, gross - net - credited_tax


def compute_held(order: Json) -> int:
    """Returns what the payment provider holds for an order."""
    return int(sum(one["amount"] for one in list_card_payments(order)) - sum(one["total"] for one in list_refunds(order)))


def compute_open(order: Json, outside: Outside) -> int:
    return sum(compute_sale(order, outside)) - compute_held(order) - outside.paid[order["code"]]


def compare_accounts(orders: list[Json], outside: Outside, before: Json, after: Json) -> list[Row]:
    rows = []
    for currency in CURRENCIES:
        own = [order for order in orders if order["currencyCode"] == currency]
        sales = [compute_sale(order, outside) for order in own]
        cents = {"revenue": sum(net for net, _ in sales), "tax": sum(tax for _, tax in sales), "bank": outside.bank[currency]}
        cents["clearing"] = sum(map(compute_held, own))
        cents["receivables"] = cents["revenue"] + cents["tax"] - cents["bank"] - cents["clearing"]
        for account in ACCOUNTS:
            booked = Decimal(after[account].get(currency, 0)) - Decimal(before[account].get(currency, 0))
            rows.append(Row(f"{account} {currency}", from_cents(cents[account]), booked))
    return rows


def sum_taxes(order: Json) -> Counter[int]:
    taxes: Counter[int] = Counter()
    for one in order["taxSummary"]:
        taxes[one["taxRate"]] += one["taxTotal"]
    return taxes


def compute_taxes(order: Json, outside: Outside) -> Counter[int]:
    """Returns the tax that remains of an order, by rate. A credit of less than all of it has one rate."""
    taxes, left = sum_taxes(order), compute_sale(order, outside)
    if left == (0, 0):
        return Counter()
    named = {part["orderLineId"] for refund in list_refunds(order) for part in refund["lines"]}
    rate = next((line["taxRate"] for line in order["lines"] if line["id"] in named), order["lines"][0]["taxRate"])
    taxes[rate] -= order["totalWithTax"] - order["total"] - left[1]
    return taxes


def compare_rates(orders: list[Json], outside: Outside, before: Json, after: Json) -> list[Row]:
    return [
        Row(
            f"tax {currency} {rate} %",
            from_cents(sum(compute_taxes(order, outside)[rate] for order in orders if order["currencyCode"] == currency)),
            sum_postings(after, account="tax", rate=rate, currency=currency)
            - sum_postings(before, account="tax", rate=rate, currency=currency),
        )
        for currency in CURRENCIES
        for rate in RATES
    ]


def compare_month(early: list[Json], month: str, after: Json) -> list[Row]:
    """Compares a month with its orders as they were placed. What has happened to them later must not be in it."""
    rows = []
    for currency in CURRENCIES:
        own = [order for order in early if order["currencyCode"] == currency and is_invoiced(order)]
        gross, held = sum(order["totalWithTax"] for order in own), sum(map(compute_held, own))
        cents = {"revenue": sum(order["total"] for order in own), "receivables": gross - held, "clearing": held, "bank": 0}
        for account, amount in cents.items():
            booked = sum_postings(after, month, account=account, currency=currency)
            rows.append(Row(f"{month} {account} {currency}", from_cents(amount), booked))
        for rate in RATES:
            booked = sum_postings(after, month, account="tax", rate=rate, currency=currency)
            rows.append(Row(f"{month} tax {currency} {rate} %", from_cents(sum(sum_taxes(one)[rate] for one in own)), booked))
    return rows


def sum_postings(books: Json, month: str = "", **values: object) -> Decimal:
    fitting = (one for one in books["postings"] if one["date"].startswith(month) and values.items() <= one.items())
    return sum((Decimal(one["amount"]) for one in fitting), Decimal("0.00"))


def compare_stock(stock: dict[str, int], after: Json) -> list[Row]:
    return [Row(f"stock {sku}", count, int_if_whole(Decimal(str(after["stock"].get(sku, 0))))) for sku, count in stock.items()]


def int_if_whole(number: Decimal) -> Decimal | int:
    return int(number) if number == int(number) else number


def compare_documents(orders: list[Json], outside: Outside, before: Json, after: Json) -> list[Row]:
    invoiced = [order for order in orders if is_invoiced(order)]
    notes = len(outside.credited) - len(outside.voided)
    notes += sum(len(list_refunds(order)) or order["state"] == "Cancelled" for order in invoiced)
    booked_notes = after["credit_notes"] - before["credit_notes"]
    known = {email.lower() for email in before["customers"] if email}
    emails = {order["customer"]["emailAddress"] for order in orders} - known
    return [
        Row("new customers", len(emails), len(after["customers"]) - len(before["customers"])),
        Row("sales orders", len(orders), after["sales_orders"] - before["sales_orders"]),
        Row("invoices", len(invoiced), len(after["invoices"]) - len(before["invoices"])),
        Row("credit notes", notes + len(outside.voided) * (booked_notes == notes + len(outside.voided)), booked_notes),
        Row("drafts", 0, after["drafts"] - before["drafts"]),
    ]


def compare_invoices(orders: list[Json], placed: dict[str, Json], outside: Outside, after: Json) -> list[str]:
    """Returns a sentence for each order whose invoice is missing, doubled or wrong."""
    invoices = defaultdict(list)
    for invoice in after["invoices"]:
        invoices[invoice["order"]].append(invoice)
    problems = []
    for order in orders:
        code = order["code"]
        if len(invoices[code]) != is_invoiced(order):
            problems.append(f"order {code} has {len(invoices[code])} invoices, not {int(is_invoiced(order))}")
            continue
        total = placed[code]["totalWithTax"]
        cents = {"total": total, "tax": total - placed[code]["total"], "open": compute_open(order, outside)}
        if placed[code].get("is_split_lost"):
            del cents["tax"]
        for invoice in invoices[code]:
            if invoice["currency"] != order["currencyCode"]:
                problems.append(f"invoice {invoice['number']} of {code} is in {invoice['currency']}")
            problems += [
                f"invoice {invoice['number']} of {code}: {name} is {invoice[name]}, not {from_cents(amount)}"
                for name, amount in cents.items()
                if Decimal(invoice[name]) != from_cents(amount)
            ]
    return problems


def render(rows: list[Row], system: str) -> str:
    lines = [f"{'':<26}{'shop and bank':>16}{system:>16}{'difference':>16}"]
    for name, expected, booked in rows:
        lines.append(f"{name:<26}{expected:>16,}{booked:>16,}{'equal' if expected == booked else f'{booked - expected:+,}':>16}")
    return "\n".join(lines)
