"""A node is restored from a backup, and gets again what it had booked since."""

import contextlib
import os

import pytest
from kit import Refused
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


def issue_invoices(erp, site, count):
    """Returns a new buyer, the numbers of their unpaid invoices, and the total of each."""
    buyer = build_buyer(erp)
    orders = [build_order(erp, buyer) for _ in range(count)]
    for order in orders:
        site.report(order, shipped=True)
        site.wait_for_rest([order])
    return buyer, [site.read_order(order)["fields"]["invoice"] for order in orders], orders[0]["total"]["amount"]


def decide(site, choice, *options):
    [question] = site.list_questions()
    site.run_program("exceptions", "decide", question["id"], choice, "--reason", "Checked", *options)
    site.wait_for_rest([])


@pytest.mark.quick
@pytest.mark.parametrize("is_applied_first", [True, False])
def test_an_overpayment_that_is_decided_otherwise_after_a_restore_is_booked_once(erp, is_applied_first):
    with Site(erp, erp.integration) as site:
        buyer, (paid, other), total = issue_invoices(erp, site, 2)
        line, changes = make_reference(), Changes(erp)
        site.import_transfer(line, total + 50, buyer["name"], f"Invoice {paid}")
        site.wait_for_rest([])
        choices = [("Leave it on the customer's account",), ("Apply it", "--set", f"named={other}")]
        first, second = reversed(choices) if is_applied_first else choices
        site.back_up()
        decide(site, *first)
        booked = erp.read_documents()
        site.restore()
        [question] = site.list_questions()
        assert "restored from a backup" in question["summary"]
        # Xero's connector finds a payment only on an invoice that the payment knows of, so only the question warns there.
        if not (is_applied_first and erp.system == "xero"):
            # The command fails if the question is back before it ends.
            with contextlib.suppress(Refused):
                decide(site, *second)
            site.wait_for_rest([])
            [question] = site.list_questions()
            reference = f"{line}-{2 if is_applied_first else 'A0'}"
            assert f"50.00 {erp.currency} as {reference} from before the restore" in question["summary"]
        decide(site, *first)
        assert (site.list_questions(), site.read_entity(f"payment/{line}")["status"]) == ([], "applied")
    assert erp.read_documents() == booked
    assert changes.read_balances()["bank"] == total + 50


@pytest.mark.quick
def test_a_transfer_that_would_now_pay_another_of_its_invoices_is_taken_over(erp):
    with Site(erp, erp.integration) as site:
        buyer, (first, second), total = issue_invoices(erp, site, 2)
        line = make_reference()
        site.back_up()
        site.import_transfer(line, 50, buyer["name"], f"Invoice {second}")
        site.wait_for_rest([])
        booked = erp.read_documents()
        site.restore()
        # The other text stands in for an invoice that did not exist at first, or was paid then.
        site.import_transfer(line, 50, buyer["name"], f"Invoices {first} {second}")
        site.wait_for_rest([])
        assert (site.list_questions(), erp.read_documents()) == ([], booked)
        assert len(site.read_entity(f"payment/{line}")["fields"]["applied"]) == 1
        changes = Changes(erp)
        site.import_transfer(make_reference(), total, buyer["name"], f"Invoice {first}")
        site.wait_for_rest([])
        assert site.list_questions() == []
    assert changes.read_balances() == {"bank": total, "receivables": -total}
