"""A node is restored from a backup, and gets again what it had booked since."""

import os

import pytest
from shop import Changes, Site, build_buyer, build_order, make_reference


@pytest.mark.quick
def test_a_transfer_that_is_imported_again_is_taken_over(erp):
    buyer = build_buyer(erp)
    order, line = build_order(erp, buyer, quantity=10), make_reference()
    with Site(erp, erp.integration) as site:
        site.report(order, shipped=True)
        site.wait_for_rest([order])
        transfer = line, order["total"]["amount"], buyer["name"], f"Invoice {site.read_order(order)['fields']['invoice']}"
        changes = Changes(erp)
        site.back_up()
        site.import_transfer(*transfer)
        site.wait_for_rest([order])
        booked = erp.read_documents()
        assert changes.read_balances() == {"bank": order["total"]["amount"], "receivables": -order["total"]["amount"]}
        site.restore()
        # The poll tells the invoice that it is paid before the statement does.
        site.poll()
        site.import_transfer(*transfer)
        site.wait_for_rest([order])
        assert [question["summary"] for question in site.list_questions()] == []
        assert (site.read_entity(f"payment/{line}")["status"], site.read_order(order)["status"]) == ("applied", "paid")
    assert erp.read_documents() == booked


def test_paid_orders_with_a_restore_in_their_midst_are_booked_once_and_ask_nobody(erp):
    """ORDERS=600 sets their number."""
    count = int(os.environ.get("ORDERS", 6))
    buyers, changes = [build_buyer(erp) for _ in range(count // 2)], Changes(erp)
    orders = [build_order(erp, buyers[place % len(buyers)], quantity=2) for place in range(count)]
    customers, third = erp.list_customers(), count // 3
    with Site(erp, erp.integration) as site:
        # The backup has the first third at every stage, and the second third is lost altogether.
        for place, order in enumerate(orders[: 2 * third]):
            if place == third:
                site.back_up()
            site.report_paid(order)
        site.wait_for_rest(orders[: 2 * third])
        assert len(changes.list_new("invoice")) == 2 * third
        site.restore()
        for order in orders:
            site.report_paid(order)
        site.wait_for_rest(orders)
        assert [question["summary"] for question in site.list_questions()] == []
        assert [order["status"] for order in site.list_all("entities/order")] == ["paid"] * count
        site.run_program("store", "confirm-restore", "--reason", "The shop has sent all again")
    total, tax = (count * orders[0][name]["amount"] for name in ("total", "tax"))
    assert changes.read_balances() == {"clearing": total, "sales": tax - total, "tax": -tax}
    assert [invoice.open for invoice in changes.list_new("invoice")] == [0] * count
    assert len(erp.list_customers()) - len(customers) == len(buyers)
