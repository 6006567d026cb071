"""A shop changes its webhooks, and a market the orders that are polled."""

import pytest
from alterations import Alteration, keep, leave_out_empty
from firm import build_customer

RENAMED = Alteration("renamed", "note", "customer_note")
either = pytest.mark.parametrize("source", ["shop", "market"])
anywhere = pytest.mark.parametrize("firm", ["one_node", "three_nodes"], indirect=True)


def start_held(firm, source, alteration, *texts, count=8):
    """Books 24 orders for each node, and returns the exception for the changed orders after them."""
    firm.start()
    firm.place(source, 24 * len(firm.nodes))
    firm.wait_for_bookings()
    booked = firm.list_booked()
    firm.alter_orders(source, alteration)
    firm.place(source, count)
    exception = firm.wait_for_change(f"{source.title()} has changed", *texts)
    assert firm.list_booked() == booked
    return exception


def finish(firm, source):
    """Checks that what was held is booked once, and that the next orders follow."""
    firm.wait_for_bookings()
    firm.wait_for_calm()
    firm.place(source, 3)
    firm.wait_for_bookings()
    assert len(firm.erp.bookings) == len(firm.sales)
    assert firm.list_summaries() == []


@anywhere
@either
def test_orders_with_a_renamed_member_wait_for_the_fix_while_others_go_on(firm, source):
    file = f"sources/{source}.yaml"
    start_held(firm, source, RENAMED, "`note` is missing", "`customer_note`", firm.locate(file, "body.note"))
    assert [one["source"] for one in firm.list_drift()] == [source]
    firm.wait_for(lambda: firm.count_held() == 8, "the nodes to count the held orders")
    other, count = {"shop": "market", "market": "shop"}[source], len(firm.erp.bookings)
    firm.place(other, 2)
    firm.send("buyer", build_customer(1) | {"id": "1"})
    firm.wait_for(lambda: len(firm.erp.bookings) == count + 2 and firm.erp.rows, "other records")
    firm.wait_for_change()
    firm.deploy(file, r"body\.note", "body.customer_note")
    finish(firm, source)


@either
def test_an_amount_that_becomes_a_number_of_cents_is_not_booked_a_hundred_times_over(firm, source):
    file = f"sources/{source}.yaml"
    start_held(firm, source, Alteration("retyped", "total"), "`total` is a number now", firm.locate(file, "body.total"), count=1)
    firm.deploy(file, r"dec\(body.total\)", "dec(body.total) / 100")
    finish(firm, source)


def test_a_deployment_that_does_not_touch_a_retyped_member_releases_nothing(firm):
    start_held(firm, "shop", Alteration("retyped", "total"), "`total`")
    firm.deploy("sources/shop.yaml", "default\\(body.note, null\\)", "has(body.note) ? body.note : null")
    firm.place("shop")
    firm.wait_for(lambda: sum(one["held"] for one in firm.list_drift()) or len(firm.erp.bookings) > 24, "the next order")
    firm.wait_for_change("`total`")
    assert len(firm.erp.bookings) == 24


@pytest.mark.parametrize(
    ("alteration", "text", "old", "new"),
    [
        (Alteration("respelt", "status", old="paid"), "`PAID`", "body.status ==", "body.status.lower() =="),
        (Alteration("renamed", "discount", "discount_amount"), "`discount_amount`", "line.discount", "line.discount_amount"),
        (Alteration("renamed", "total", "total_amount"), "`total_amount`", "body.total", "body.total_amount"),
        (Alteration("nested", "note", "extras"), "`extras.note`", "body.note", "body.extras.note"),
        (Alteration("retyped", "note"), "`note` is a map now", "body.note", "body.note.content"),
    ],
    ids=lambda value: str(value) if isinstance(value, Alteration) else "",
)
def test_other_changes_of_a_webhook_have_one_exception_and_end_with_their_fix(firm, alteration, text, old, new):
    start_held(firm, "shop", alteration, text, firm.locate("sources/shop.yaml", old))
    firm.deploy("sources/shop.yaml", old, new)
    finish(firm, "shop")


def test_a_second_change_joins_the_exception_and_outlasts_the_fix_of_the_first(firm):
    start_held(firm, "shop", lambda order: RENAMED(Alteration("retyped", "total")(order)), "`note`", "`total`")
    firm.deploy("sources/shop.yaml", r"body\.note", "body.customer_note")
    firm.wait_for(lambda: ["`note`" in one for one in firm.list_summaries()] == [False], "word of the second change alone")
    assert len(firm.erp.bookings) == 24
    firm.deploy("sources/shop.yaml", r"dec\(body.total\)", "dec(body.total) / 100")
    finish(firm, "shop")


@anywhere
def test_accepted_orders_are_booked_as_the_mapping_reads_them(firm):
    exception = start_held(firm, "shop", RENAMED)
    booked = firm.list_booked()
    firm.accept(exception)
    firm.place("shop", 6)
    firm.sales = {key: booked.get(key, sale | {"note": None}) for key, sale in firm.sales.items()}
    firm.wait_for_bookings()
    firm.wait_for_calm()
    assert len(firm.node.read("entities/syncline_change")["items"]) == 1


@anywhere
def test_held_orders_outlast_a_restart_and_a_kill(firm):
    exception = start_held(firm, "shop", RENAMED)
    count = len(firm.erp.bookings)
    for interrupt in (firm.restart, firm.node.kill_and_restart):
        interrupt()
        firm.place("shop", 3)
        firm.wait_for(firm.list_drift, "the change to be listed")
        assert firm.wait_for_change("`customer_note`")["entity"] == exception["entity"]
    assert len(firm.erp.bookings) == count
    firm.deploy("sources/shop.yaml", r"body\.note", "body.customer_note")
    finish(firm, "shop")


def test_orders_in_the_old_form_go_on_while_a_vendor_sends_both(firm):
    start_held(firm, "shop", RENAMED)
    firm.alter_webhook = keep
    firm.place("shop", 3)
    firm.wait_for(lambda: len(firm.erp.bookings) >= 27, "the orders in the old form")
    firm.wait_for_change("`customer_note`")
    firm.deploy("sources/shop.yaml", r"default\(body.note, null\)", "default(body.customer_note, default(body.note, null))")
    finish(firm, "shop")


def test_a_source_can_free_a_member(firm):
    firm.node.edit("sources/shop.yaml", "^retention:", "may_change: [lines.*.discount]\nretention:")
    firm.start()
    firm.place("shop", 24)
    firm.place("shop", 8, lines=[{"sku": "A", "discount_amount": "1.00"}])
    firm.wait_for_bookings()
    firm.assert_no_exception_ever()


def send_buyers(firm, numbers, **more):
    for number in numbers:
        firm.send("buyer", build_customer(number) | {"id": str(number)} | more)


def start_with_buyers(firm):
    firm.start()
    send_buyers(firm, range(1, 21))
    firm.wait_for(lambda: len(firm.erp.rows) == len(firm.crm.rows) == 20, "the buyers")
    firm.wait_for_rest()


def count_phones(firm):
    return sum(map(bool, firm.erp.list_values("phone").values()))


@pytest.mark.parametrize("alteration", [Alteration("renamed", "phone", "telephone"), Alteration("dropped", "phone")], ids=str)
def test_a_member_that_vanishes_from_webhooks_erases_nothing(firm, alteration):
    start_with_buyers(firm)
    firm.alter_webhook = alteration
    send_buyers(firm, range(1, 9))
    firm.wait_for_change("Shop has changed", "`phone` is missing")
    assert count_phones(firm) == 20


def test_a_webhook_empties_a_phone_with_null_or_once_a_later_one_has_the_member(firm):
    start_with_buyers(firm)
    firm.alter_webhook = leave_out_empty
    send_buyers(firm, [1], phone=None)
    send_buyers(firm, [2], name="Firm 2 Ltd")
    firm.wait_for(lambda: count_phones(firm) == 19, "the absent phone")
    firm.alter_webhook = keep
    send_buyers(firm, [3], phone=None)
    firm.wait_for(lambda: count_phones(firm) == 18, "the phone that is null")
    firm.assert_no_exception_ever()


def test_a_held_webhook_does_not_undo_a_later_one_for_its_record(firm):
    start_with_buyers(firm)
    firm.alter_webhook = leave_out_empty
    send_buyers(firm, [1], phone=None)
    send_buyers(firm, [1], phone="+49 40 1")
    send_buyers(firm, [2], phone=None)
    send_buyers(firm, [3], name="Firm 3 Ltd")
    firm.wait_for(lambda: not firm.erp.rows["new-ap@firm2.example"]["phone"], "the held webhooks")
    firm.wait_for_rest()
    assert firm.erp.rows["new-ap@firm1.example"]["phone"] == "+49 40 1"
