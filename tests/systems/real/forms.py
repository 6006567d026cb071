"""The forms that an order takes, and a plan of orders that has them all."""

import random
from dataclasses import dataclass, field
from itertools import cycle
from typing import Any

from .vendure_catalog import CARD, CURRENCIES, RETAIL, TRADE, TRANSFER, VARIANTS

KNOWN_BUYER = {"firstName": "Karla", "lastName": "Known", "emailAddress": "karla.known@example.com", "registered": False}
NAMES = ["Müller", "O'Brien", "Nguyễn", "Smith & Sons", "Øster", 'van "Dijk"', "100% Rossi"]


@dataclass(frozen=True)
class Form:
    """What happens to an order. `ships` is 1 for at once, 2 for when the ERP has the order, and 0 for never."""

    name: str
    method: str
    ships: int
    # An order with one tax rate, because nothing says how a bare amount of credit is split over several.
    one_rate: bool = False
    has: tuple[str, ...] = ()
    coupons: tuple[str, ...] = ()


FORMS = [
    Form("paid", CARD, 1, has=("Mug", "Book", "Course"), coupons=("LINES20", "ORDER10")),
    Form("line refunded", CARD, 1, has=("Shirt", "Book", "Tea"), coupons=("LINES20", "MINUS3")),
    Form("amount refunded", CARD, 2, one_rate=True, has=("Mug", "Mug, special offer", "Lamp")),
    Form("surcharge", CARD, 2, has=("Shirt",)),
    Form("first of two", TRANSFER, 1),
    Form("second of two", TRANSFER, 2, coupons=("FREESHIP",)),
    Form("cancelled", CARD, 0, coupons=("ORDER10",)),
    Form("returned", CARD, 1, has=("Lamp", "Tea")),
    Form("cancelled unseen", CARD, 0, has=("Mug", "Book", "Tea"), coupons=("LINES20", "ORDER10")),
    Form("paid in parts", TRANSFER, 1, coupons=("MINUS3",)),
    Form("no reference", TRANSFER, 2),
    Form("cancelled unpaid", TRANSFER, 0),
    Form("returned unpaid", TRANSFER, 1, has=("Book",)),
    Form("credit note", TRANSFER, 1, one_rate=True, has=("Lamp",)),
    Form("clerk pays", TRANSFER, 1),
    Form("clerk credits", TRANSFER, 1),
    Form("clerk cancels", TRANSFER, 2),
]


@dataclass
class Order:
    form: Form
    buyer: dict[str, Any]
    channel: str
    currency: str
    items: list[tuple[str, int]]
    coupons: list[str]
    shipping: str
    # It is placed on the last day of the month before, and all else happens to it today.
    is_early: bool = False
    # The shop's record from when it was placed.
    placed: dict[str, Any] = field(default_factory=dict)


def plan_orders(count: int, chance: random.Random, forms: list[Form] = FORMS) -> list[Order]:
    regulars = [make_buyer(f"regular{n}", chance, registered=True) for n in range(1 + count // 40)]
    markets = [(channel, currency) for channel in (RETAIL, TRADE) for currency in CURRENCIES]
    orders: list[Order] = []
    for n, form in zip(range(count), cycle(forms)):
        channel, currency = markets[n % len(markets)]
        buyer = chance.choice(regulars) if n % 3 == 0 else make_buyer(f"guest{n}", chance)
        if form.name == "amount refunded":
            buyer = KNOWN_BUYER
        elif form.name == "first of two":
            buyer = make_buyer(f"new{n}", chance)
        elif form.name == "second of two":
            buyer, currency = orders[-1].buyer, orders[-1].currency
        offered = [name for name, variant in VARIANTS.items() if variant.tax_rate == 19 or not form.one_rate]
        names = dict.fromkeys([*form.has, *chance.sample(offered, chance.randint(1, 2))])
        coupons = list(form.coupons) or chance.choice([[], [], ["LINES20"], ["ORDER10"]])
        # An order discount is split anew when a surcharge is added, and could outweigh it.
        coupons = [] if form.name == "surcharge" else coupons
        shipping = "Pickup" if n % 7 == 3 else "Parcel"
        orders.append(Order(form, buyer, channel, currency, [(name, chance.randint(1, 7)) for name in names], coupons, shipping))
    return orders


def make_buyer(mailbox: str, chance: random.Random, registered: bool = False) -> dict[str, Any]:
    name = {"firstName": mailbox.capitalize(), "lastName": chance.choice(NAMES)}
    return {**name, "emailAddress": f"{mailbox}@example.com", "registered": registered}
