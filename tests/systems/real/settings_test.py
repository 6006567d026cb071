"""The settings of order to cash that are off as shipped, on a real Tryton and a real Odoo.

scripts/systems tests/systems/real/settings_test.py
"""

from decimal import Decimal

import pytest

from tests.systems.company import set_key

from . import odoo
from .plan_test import LAST_MONTH, NUMBERS, TODAY, Refused, Sale, receive, restart, site  # noqa: F401

# ruff: noqa: F811


def use(site, hooks=None, **settings):
    choices = {"settings": settings | {"own_shops": ["shop"]}, "hooks": hooks or {}}
    set_key(site.integration.folder, "uses", {"order-to-cash": choices})
    restart(site)


def name_summary(day):
    return f"summary/{day}-shop-EUR"


def post(site, day, state="posted"):
    command = {"entity": name_summary(day), "command": "summary.post", "data": {}}
    assert site.node.request("POST", "/v1/commands", command, {"idempotency-key": str(next(NUMBERS))}).status < 300
    site.wait_until_idle()
    record = site.node.read_entity(name_summary(day))
    assert record["status"] == state, record["fields"].get("trouble")
    return record


def list_lines(site, number):
    """Returns the text and the net amount of each line of a document."""
    if site.is_odoo:
        domain = [["move_id.name", "=", number], ["display_type", "=", "product"]]
        return {
            row["name"]: Decimal(str(row["price_subtotal"]))
            for row in site.search("account.move.line", domain, "name", "price_subtotal")
        }
    rows = site.search("account.invoice.line", [["invoice.number", "=", number]], "description", "amount")
    return {row["description"]: Decimal(row["amount"]) for row in rows}


def test_a_day_is_one_invoice_by_country_and_rate_with_a_payment_for_each_tender(site):
    day = LAST_MONTH.replace(day=3)
    if not site.is_odoo:
        site.integration.edit("tables/tryton_taxes.csv", "DE,0,", "CH,0,export,USt 0 %\nDE,0,")
    sales = [Sale(site, day, MUG=2, BOOK=1), Sale(site, day, LAMP=1), Sale(site, day, "CH", rate=0, MUG=3)]
    use(site, daily_summary=True)
    with site.expect_changes(revenue=120, tax="14.70", clearing="134.70", invoices=1):
        before = site.proxy.requests
        for sale, provider in zip(sales, ["stripe", "stripe", "paypal"], strict=True):
            assert sale.pay(provider=provider).ship().report("paid")["fields"]["summaries"] == [f"{day}-shop-EUR"]
        assert site.proxy.requests == before
        [number] = post(site, day)["fields"]["documents"]
        assert site.proxy.requests - before < 50
    assert list_lines(site, number) == {"Sales, DE 19 %": 70, "Sales, DE 7 %": 20, "Sales, CH 0 %": 30}


def test_a_refund_goes_into_the_summary_of_its_own_day_and_a_late_order_into_a_further_one(site):
    day = LAST_MONTH.replace(day=4)
    use(site, daily_summary=True)
    with site.expect_changes(revenue=40, tax="7.60", clearing="47.60", invoices=2):
        sale = Sale(site, day, MUG=3).pay().ship()
        sale.report("paid")
        post(site, day)
        Sale(site, day, MUG=1).pay().ship().report("paid")
        post(site, day)
    with site.expect_changes(revenue=-10, tax="-1.90", clearing="-11.90"):
        sale.refund("MUG", 1, "kept").report("paid")
        post(site, TODAY)
    with site.expect_changes(revenue=40, tax="7.60", clearing="47.60", invoices=1):
        sale.refund("MUG", 1, "returned").report("paid")
        Sale(site, LAMP=1).pay().ship().report("paid")
        number = post(site, TODAY)["fields"]["documents"][-1]
    assert list_lines(site, number) == {"Sales, DE 19 %": 50, "Refunds of sales, DE 19 %": -10}


def test_a_business_and_an_unpaid_order_keep_their_own_invoices(site):
    use(site, daily_summary=True)
    with site.expect_changes(revenue=30, tax="5.70", clearing="11.90", receivables="23.80", MUG=-3, invoices=2):
        Sale(site, tax_id="DE136695976", MUG=1).pay().ship().report("paid")
        Sale(site, MUG=2).ship().report("awaiting_payment")


def test_after_a_restore_a_summary_is_not_posted_twice(site, tmp_path):
    day = LAST_MONTH.replace(day=5)
    sales = [Sale(site, day, MUG=count).pay().ship() for count in (1, 2)]
    use(site, daily_summary=True)
    with site.expect_changes(revenue=30, tax="5.70", clearing="35.70", invoices=1):
        site.node.run_program("store", "backup", tmp_path / "backup")
        for sale in sales:
            sale.report("paid")
        post(site, day)
        site.restore(tmp_path / "backup")
        sales[0].report("paid")
        post(site, day, "refused")
        sales[1].report("paid")
        post(site, day)
    site.node.run_program("store", "confirm-restore", "--reason", "The shop has reported all again")


def test_an_order_over_the_credit_limit_waits_until_the_customer_pays(site):
    first, second, third = Sale(site, LAMP=1).ship(), Sale(site, MUG=3), Sale(site, MUG=1)
    for sale in (second, third):
        sale.customer |= first.customer
    use(site, {"credit_limit": "money(100, 'EUR')"}, check_credit=True)
    number = first.report("awaiting_payment")["fields"]["invoice"]
    second.report("awaiting_shipment")
    third.report("held")
    assert "11.90 EUR do not fit the credit limit of 100.00 EUR, of which 95.20 EUR are used" in site.list_questions()[0]
    receive(site, first.customer["name"], "59.50", number)
    site.decide(third, "Check again")
    assert (site.node.read_entity(third.entity)["status"], site.list_questions()) == ("awaiting_shipment", [])


def ship_in_erp(site, sale, tracking, has_backorder=True, **quantities):
    """Ships goods of a sales order as a clerk would."""
    reference = f"shop-{sale.number}"
    if site.is_odoo:
        domain = [["sale_line_id.order_id.origin", "=", reference], ["state", "not in", ["done", "cancel"]]]
        moves = site.search("stock.move", domain, "product_id", "picking_id")
        for move in moves:
            quantity = quantities.get(move["product_id"][1].split()[-1], 0)
            site.erp.call("stock.move", "write", [move["id"]], {"quantity": quantity, "picked": quantity > 0})
        transfer = [moves[0]["picking_id"][0]]
        context = {"skip_backorder": True, "skip_sms": True, "picking_ids_not_to_backorder": [] if has_backorder else transfer}
        site.erp.call("stock.picking", "button_validate", transfer, context=context)
    else:
        site.erp.ship(reference, tracking, quantities)
        if not has_backorder:
            waiting = site.search(
                "stock.shipment.out", [["moves.sale.reference", "=", reference], ["state", "=", "waiting"]], "id"
            )
            site.erp.call("stock.shipment.out", "cancel", [one["id"] for one in waiting])
    site.node.run_program("source", "poll", "deliveries")


def test_the_erp_ships_and_the_order_follows_it(site):
    paid, unpaid = Sale(site, MUG=3, BOOK=1).pay().ship(), Sale(site, LAMP=1).ship()
    use(site, erp_ships=True)
    with site.expect_changes(revenue=50, tax="7.10", clearing="57.10", invoices=1):
        paid.report("awaiting_shipment")
        unpaid.report("awaiting_shipment")
    with site.expect_changes(revenue=50, tax="9.50", receivables="59.50", MUG=-3, BOOK=-1, LAMP=-1, invoices=1):
        ship_in_erp(site, paid, "P-1", MUG=2)
        ship_in_erp(site, unpaid, "P-2", LAMP=1)
        site.node.wait_for_state(unpaid.entity, "awaiting_payment")
        assert site.node.read_entity(paid.entity)["status"] == "awaiting_shipment"
        ship_in_erp(site, paid, "P-3", MUG=1, BOOK=1)
        site.node.wait_for_state(paid.entity, "paid")


def test_goods_that_a_clerk_gives_up_are_not_invoiced_and_the_shop_takes_them_off(site):
    paid, unpaid = Sale(site, MUG=3, BOOK=1).pay(), Sale(site, MUG=4, BOOK=1)
    use(site, erp_ships=True)
    with site.expect_changes(revenue=20, tax="3.80", clearing="11.90", receivables="11.90", MUG=-2, invoices=2):
        for sale in (paid, unpaid):
            sale.report("awaiting_shipment")
            ship_in_erp(site, sale, "P-1", has_backorder=False, MUG=1)
            site.node.wait_for_state(sale.entity, "asking")
        assert "lacks 1 × BOOK, 3 × MUG" in site.node.read_entity(unpaid.entity)["exceptions"][0]["summary"]
        paid.refund("MUG", 2, "unsent").refund("BOOK", 1, "unsent").report("paid")
        unpaid.edit(MUG=1).report("awaiting_payment")


def test_an_unpaid_order_that_is_cut_or_cancelled_after_a_part_has_left_ships_no_more(site):
    cut, cancelled = Sale(site, MUG=3), Sale(site, MUG=3)
    use(site, erp_ships=True)
    with site.expect_changes(revenue=10, tax="1.90", receivables="11.90", MUG=-1, invoices=2):
        for sale in (cut, cancelled):
            sale.report("awaiting_shipment")
            ship_in_erp(site, sale, "P-1", MUG=1)
            site.node.wait_until(
                lambda sale=sale: site.node.read_entity(sale.entity)["fields"]["report"]["shipments"], "its shipment"
            )
        cut.edit(MUG=1).report("awaiting_payment")
        cancelled.facts["cancelled"] = True
        cancelled.report("asking")
        site.decide(cancelled, "The goods are back")
    field, quantity = ("sale_line_id.order_id.origin", "product_uom_qty") if site.is_odoo else ("sale.reference", "quantity")
    for sale in (cut, cancelled):
        domain = [[field, "=", f"shop-{sale.number}"], ["state", "not in", ["done", "cancel", "cancelled"]], [quantity, ">", 0]]
        assert site.search("stock.move", domain, "id") == []


@pytest.mark.parametrize("site", [odoo], ids=["odoo"], indirect=True)
def test_a_person_is_asked_once_if_a_clerk_ships_too_many(site):
    sale = Sale(site, MUG=2).pay()
    use(site, erp_ships=True)
    sale.report("awaiting_shipment")
    ship_in_erp(site, sale, "P-1", MUG=3)
    site.node.wait_for_state(sale.entity, "asking")
    assert "has shipped 1 × MUG more than was ordered" in site.list_questions()[0]
    site.decide(sale, "It is booked by hand")
    sale.report("paid")


def test_lint_refuses_settings_that_do_not_combine(site):
    choices = {"settings": {"daily_summary": True, "erp_ships": True}}
    set_key(site.integration.folder, "uses", {"order-to-cash": choices})
    with pytest.raises(Refused, match="daily_summary moves no stock"):
        site.integration.run_program("lint", site.integration.folder)
