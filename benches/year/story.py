"""Draws the year of a shop: its orders, refunds and transfers, and the reminders that must follow. No I/O."""

import random
from dataclasses import dataclass, field
from datetime import date, timedelta
from typing import Any

FIRST_DAY = date(2027, 1, 1)
# Days without orders at the end, in which the last ones come to rest.
QUIET_DAYS = 3
# The shares of orders that come from regular buyers, that are paid by transfer, and that are partly refunded.
REGULAR, ON_ACCOUNT, REFUNDED = 0.2, 0.05, 0.03
ORDERS_PER_REGULAR = 100
# Days after an order: of its reminders by the package's default, of its transfer, and of its refund.
REMINDED_AFTER = (7, 14, 21)
PAID_AFTER = (4, 10, 17, 24)
REFUNDED_AFTER = (3, 180)

LINE = {"sku": "LAMP", "description": "Desk lamp", "unit_price": "100.00 EUR", "tax_rate": 19}
ADDRESS = {"street": "Hafenstr. 7", "city": "Hamburg", "postal_code": "20457", "country": "DE"}


@dataclass(frozen=True)
class Order:
    """Two lamps for 238.00 EUR, shipped at once. A refund takes one back."""

    number: int
    day: date
    buyer: str
    is_on_account: bool

    @property
    def record(self) -> str:
        return f"order/webshop-{self.number}"

    @property
    def email(self) -> str:
        return f"{self.buyer.lower().replace(' ', '.')}@example.test"

    def build_report(self, refunded_on: date | None = None) -> dict[str, Any]:
        """Returns all that the shop knows of it."""
        day, number = {"date": str(self.day)}, str(self.number)
        report = {
            "order": day
            | {
                "number": number,
                "customer": {"name": self.buyer, "email": self.email, "address": ADDRESS},
                "lines": [LINE | {"quantity": 2, "net": "200.00 EUR", "tax": "38.00 EUR"}],
                "tax": "38.00 EUR",
                "total": "238.00 EUR",
            },
            "changed_at": f"{refunded_on or self.day}T06:00:00Z",
            "shipped": True,
            "shipped_on": day,
            "shipments": [day | {"goods": [{"sku": "LAMP", "quantity": 2}]}],
            "payments": [] if self.is_on_account else [day | {"id": f"card-{number}", "amount": "238.00 EUR"}],
        }
        return report | build_refund(number, refunded_on) if refunded_on else report

    def build_transfer(self, invoice: str, day: date) -> dict[str, Any]:
        payer = {"channel": "transfer", "payer": self.buyer}
        return payer | {"text": invoice, "invoices": [invoice], "date": str(day), "amount": "238.00 EUR"}


def build_refund(number: str, day: date) -> dict[str, Any]:
    """Returns the members of a report by which one lamp has come back, and was refunded."""
    lamp, net = {"sku": "LAMP", "quantity": 1}, {"net": "100.00 EUR"}
    refund = {"id": f"refund-{number}", "date": str(day), "amount": "119.00 EUR"}
    return {
        "refunds": [refund | {"goods": [lamp | net], "parts": [net | {"tax_rate": 19, "tax": "19.00 EUR"}]}],
        "withdrawn": [lamp | {"fate": "returned", "date": str(day)}],
    }


@dataclass
class Day:
    """The orders that something happens to on one day."""

    date: date
    placed: list[Order] = field(default_factory=list)
    refunded: list[Order] = field(default_factory=list)
    paid: list[Order] = field(default_factory=list)
    reminded: list[Order] = field(default_factory=list)


def draw_days(orders: int, days: int, seed: int = 1) -> list[Day]:
    """Spreads the orders evenly over the days, and adds the quiet ones. Refunds and transfers after the last day are left out."""
    chance = random.Random(seed)
    story = [Day(FIRST_DAY + timedelta(days=n)) for n in range(days + QUIET_DAYS)]
    for n in range(orders):
        day = n * days // orders
        # The square makes a few regular buyers much busier than the others.
        regular = int(chance.random() ** 2 * orders / ORDERS_PER_REGULAR)
        buyer = f"Regular {regular}" if chance.random() < REGULAR else f"Buyer {n}"
        fate = chance.random()
        order = Order(1_000_000 + n, story[day].date, buyer, is_on_account=fate < ON_ACCOUNT)
        story[day].placed.append(order)
        if order.is_on_account:
            paid = day + chance.choice(PAID_AFTER)
            if paid < days:
                story[paid].paid.append(order)
            for wait in REMINDED_AFTER:
                if day + wait < (paid if paid < days else len(story)):
                    story[day + wait].reminded.append(order)
        elif fate < ON_ACCOUNT + REFUNDED:
            first, last = REFUNDED_AFTER
            refunded = day + first + int(chance.random() ** 3 * (min(last, days) - first))
            if day < refunded < days:
                story[refunded].refunded.append(order)
    return story
