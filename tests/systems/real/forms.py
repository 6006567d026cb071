"""The forms that an order takes, and a plan of orders that has them all."""

import random
from dataclasses import dataclass, field
from itertools import cycle
from typing import Any

from .vendure_catalog import CARD, CARRIER, CURRENCIES, RETAIL, TRADE, TRANSFER, VARIANTS, WALLET

# A second payment method of the cards' provider, which a run must add to the shop.
IDEAL = "mollie-ideal"
KNOWN_BUYER = {"firstName": "Karla", "lastName": "Known", "emailAddress": "karla.known@example.com", "registered": False}
# Buyers with one VAT number are one customer.
DUTCH_FIRM = {"firstName": "Daan", "lastName": "de Vries", "emailAddress": "daan@example.com", "vat_id": "NL123456782B01"}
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
    country: str = "DE"
    # The whole order, without coupons, if the steps name its lines.
    basket: tuple[tuple[str, int], ...] = ()
    # Calls of `PlacedOrder`, one in each of three turns. The bank's first statement comes before the last.
    steps: tuple[tuple[Any, ...], ...] = ()
    # The sales orders, invoices and credit notes that the steps lead to.
    documents: tuple[int, int, int] | None = None


FORMS = [
    Form("paid", CARD, 1, has=("Mug", "Book", "Course"), coupons=("LINES20", "ORDER10")),
    Form("line refunded", CARD, 1, has=("Shirt", "Book", "Tea"), coupons=("LINES20", "MINUS3")),
    Form("amount refunded", CARD, 2, one_rate=True, has=("Mug", "Mug, special offer", "Lamp")),
    Form("surcharge", CARD, 2, has=("Shirt",), documents=(1, 2, 0)),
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
SHIP, REST = ("ship",), ()
# In cents; its tax of 7 % needs no rounding.
RETURN_FEE = 214
MUGS_AND_TEA, SHIRT_AND_MUG = (("Mug", 3), ("Tea", 3)), (("Shirt", 1), ("Mug", 2))
# What else a month brings.
FURTHER_FORMS = [
    Form("goods added", CARD, 0, basket=SHIRT_AND_MUG, steps=(("modify", ["Book"], [], 0, WALLET), SHIP), documents=(2, 2, 0)),
    Form(
        "exchanged for less",
        CARD,
        0,
        basket=SHIRT_AND_MUG,
        steps=(("modify", ["Tea"], [("Shirt", 0)]), SHIP),
        documents=(2, 2, 1),
    ),
    Form(
        "exchanged for more",
        CARD,
        0,
        basket=SHIRT_AND_MUG,
        steps=(("modify", ["Lamp"], [("Shirt", 0)]), SHIP),
        documents=(2, 2, 0),
    ),
    Form(
        "edited unpaid",
        TRANSFER,
        0,
        basket=MUGS_AND_TEA,
        steps=(("modify", ["Mug, special offer"], [("Mug", 2)], 300), SHIP),
        documents=(2, 1, 0),
    ),
    Form("sent in parts", WALLET, 0, basket=(("Mug", 3),), steps=(("ship_part", "Mug", 2), ("ship_part", "Mug", 1))),
    Form(
        "billed in parts",
        TRANSFER,
        0,
        basket=MUGS_AND_TEA,
        steps=(("ship_part", "Tea", 3), ("ship_part", "Mug", 3)),
        documents=(3, 2, 0),
    ),
    Form(
        "rest cancelled",
        TRANSFER,
        0,
        basket=MUGS_AND_TEA,
        steps=(("ship_part", "Mug", 3), ("cancel_rest", "Tea", 3)),
        documents=(3, 1, 0),
    ),
    Form("goods come back", WALLET, 1, basket=(("Lamp", 1), ("Book", 2)), steps=(("take_back", "Book", 2),)),
    Form("shipping refunded", CARD, 1, basket=(("Tea", 2), ("Book", 1)), steps=(("refund_shipping",),)),
    Form(
        "consumer abroad",
        CARD,
        1,
        country="CY",
        basket=(("Mug", 2), ("Book", 1), ("Tea", 4)),
        steps=(REST, ("take_back", "Book", 1)),
    ),
    Form("export", WALLET, 1, country="CH", has=("Lamp", "Book")),
    Form("reverse charge", TRANSFER, 1, country="NL"),
    Form("refund less a fee", CARD, 1, basket=(("Lamp", 1), ("Book", 1)), steps=(("take_back_less", "Book", RETURN_FEE),)),
    Form("payment fails", CARD, 1, steps=(("cancel_payment",),)),
    Form("prepaid", TRANSFER, 0, steps=(REST, REST, SHIP)),
    Form("cash on delivery", CARRIER, 1),
    Form("cash discount", TRANSFER, 1, one_rate=True, has=("Lamp",)),
    Form("cents short", TRANSFER, 2, one_rate=True),
    Form("written off", TRANSFER, 1),
    Form("at midnight", CARD, 1),
    Form("before the go-live", TRANSFER, 2),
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
    # It is placed in the month before, and all else happens to it today.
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
        if form.country != "DE":
            buyer = make_buyer(f"abroad{n}", chance) | {"country": form.country}
            buyer |= DUTCH_FIRM if form.country == "NL" else {}
        elif form.name == "edited unpaid":  # Only at these prices is its exchange even.
            channel, currency = RETAIL, "EUR"
        elif form.name == "amount refunded":
            buyer = KNOWN_BUYER
        elif form.name == "first of two":
            buyer = make_buyer(f"new{n}", chance)
        elif form.name == "second of two":
            buyer, currency = orders[-1].buyer, orders[-1].currency
        offered = [name for name, variant in VARIANTS.items() if variant.tax_rate == 19 or not form.one_rate]
        names = dict.fromkeys([*form.has, *chance.sample(offered, chance.randint(1, 2))])
        coupons = list(form.coupons) or chance.choice([[], [], ["LINES20"], ["ORDER10"]])
        # An order discount is split anew when a surcharge is added, and could outweigh it.
        coupons = [] if form.name == "surcharge" or form.basket else coupons
        shipping = "Export" if form.country in ("CH", "NL") else "Pickup" if n % 7 == 3 and not form.basket else "Parcel"
        items = list(form.basket) or [(name, chance.randint(1, 7)) for name in names]
        orders.append(Order(form, buyer, channel, currency, items, coupons, shipping))
    return orders


def make_buyer(mailbox: str, chance: random.Random, registered: bool = False) -> dict[str, Any]:
    name = {"firstName": mailbox.capitalize(), "lastName": chance.choice(NAMES)}
    return {**name, "emailAddress": f"{mailbox}@example.com", "registered": registered}
