"""Systems that have not changed raise no alarm, although their records have optional and rare members."""

import os
import random

import pytest
from alterations import leave_out_empty
from firm import build_customer, build_order, to_sale

SEED = os.environ.get("CHANGE_SEED", "1")
RECORDS = int(os.environ.get("RECORDS", 10_000))


def draw_order(draw, number):
    """The note is nearly always there, and a discount in half of the lines. Coupons are rare, and come in campaigns."""
    is_campaign = number // 100 % 12 == 5
    lines = [{"sku": f"SKU-{at}", "discount": draw.choice(["1.00", None])} for at in range(draw.randrange(4))]
    return build_order(
        number,
        status=draw.choices(["paid", "open", "refunded", "disputed"], [900, 90, 9, 1])[0],
        note=draw.choices([f"Gate {number}", str(number), "", None], [975, 10, 10, 5])[0],
        coupon={"code": f"C-{number}"} if draw.random() < (0.9 if is_campaign else 0.002) else None,
        lines=lines,
        **{f"custom_{draw.randrange(500)}": "unread"} if draw.random() < 0.05 else {},
    )


@pytest.mark.long
@pytest.mark.parametrize("source", ["shop", "market"])
def test_ten_thousand_orders_are_all_booked_without_an_exception(firm, source):
    draw = random.Random(f"{SEED} {source}")
    orders = {f"{source}-{number}": draw_order(draw, number) for number in range(RECORDS)}
    firm.sales = {key: to_sale(order) for key, order in orders.items()}
    firm.alter_orders(source, leave_out_empty)
    firm.start()
    rows = [order | {"id": key} for key, order in orders.items()]
    for first in range(0, RECORDS, 20):
        if source == "shop":
            firm.send("order", *rows[first : first + 20])
        else:
            for row in rows[first : first + 20]:
                firm.market.save(row["id"], **row)
    firm.wait_for_bookings(timeout=900, pause_max=2)
    firm.assert_no_exception_ever()
    assert [row["said"] for row in firm.list_drift() if row["waiting"]] == []


@pytest.mark.long
def test_a_sync_in_which_phones_come_and_go_ends_equal_without_an_exception(firm):
    draw, count = random.Random(SEED), RECORDS // 20
    for number in range(1, count + 1):
        # The older customers seldom have a phone number.
        empty = {"phone": None} if draw.random() < (0.9 if number < count // 3 else 0.2) else {}
        firm.crm.rows[str(number)] = {"id": str(number), "version": "0"} | build_customer(number) | empty
        firm.erp.rows[str(number)] = dict(firm.crm.rows[str(number)])
    firm.crm.alter = leave_out_empty
    firm.start(count)
    for turn in range(5):
        for number in draw.sample(sorted(firm.crm.rows), count // 10):
            firm.crm.save(number, name=f"Firm {number}.{turn}", phone=draw.choice([None, f"+49 40 {turn}{number}"]))
        for field in ("name", "phone"):
            firm.wait_for(lambda field=field: firm.erp.list_values(field) == firm.crm.list_values(field), f"each {field}")
    assert firm.crm.writes == []
    firm.assert_no_exception_ever()
