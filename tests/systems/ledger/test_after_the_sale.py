"""Money that moves after the sale gives the same books in every ERP."""

import pytest
from kit import money
from shop import NUMBERS, TODAY, Changes, Site, build_buyer, build_order

pytestmark = pytest.mark.quick


def sell(erp, site, is_paid):
    """Returns a shipped order of 100.00 before tax, its total, and the id of its invoice's record."""
    order = build_order(erp, build_buyer(erp))
    site.report_paid(order) if is_paid else site.report(order, shipped=True)
    site.wait_for_rest([order])
    number = site.read_order(order)["fields"]["invoice"]
    return order, order["total"]["amount"], f"invoice/{number.replace('/', '-')}"


def command(site, entity, name, data):
    site.run_program("entity", "send", entity, name, "--data", data)
    site.wait_for_rest([])


def test_the_money_of_a_chargeback_is_on_its_own_account_until_it_is_decided(erp):
    if "book_adjustment" not in erp.optional:
        return
    with Site(erp, erp.integration) as site:
        (won, total, _), (lost, *_) = sell(erp, site, True), sell(erp, site, True)
        changes = Changes(erp)

        def dispute(order, status):
            data = {"id": f"dp_{order['number']}", "amount": order["total"], "status": status, "reason": "fraud"}
            site.send(f"payment/card-{order['number']}", "payment.disputed", data)
            site.wait_for_rest([])

        dispute(won, "open")
        dispute(lost, "open")
        assert changes.read_balances() == {"clearing": -2 * total, "disputes": 2 * total}
        dispute(won, "won")
        dispute(lost, "lost")
        assert changes.read_balances() == {"clearing": -total, "disputes": total}
        paid = {"id": f"card-{lost['number']}", "date": TODAY, "amount": lost["total"]}
        site.report(lost, 2, shipped=True, payments=[paid], refunds=[paid | {"id": f"back-{lost['number']}"}])
        site.wait_for_rest([])
        assert changes.read_balances() == {"clearing": -total, "sales": 100, "tax": total - 100}
        assert site.list_questions() == []


def test_a_payment_after_a_write_off_takes_it_back_or_reaches_a_person(erp):
    changes = Changes(erp)
    with Site(erp, erp.integration) as site:
        order, total, invoice = sell(erp, site, False)
        command(site, invoice, "invoice.write_off", '{"reason": "Insolvent"}')
        assert changes.read_balances() == {}
        number = site.read_entity(invoice)["fields"]["number"]
        site.import_transfer(f"L{next(NUMBERS)}", total, order["customer"]["name"], f"Invoice {number}")
        site.wait_for_rest([])
        questions = [question["summary"] for question in site.list_questions()]
        if "debit_invoice" not in erp.optional:
            assert len(questions) == 1 and "is written off" in questions[0]
            return
        assert (questions, site.read_order(order)["status"]) == ([], "paid")
    assert changes.read_balances() == {"bank": total, "sales": -100, "tax": 100 - total}
    assert [one.open for one in changes.list_new("invoice")] == [0, 0]


def test_a_debit_settles_the_refund_that_was_asked_for(erp):
    changes = Changes(erp)
    with Site(erp, erp.integration) as site:
        order, total, invoice = sell(erp, site, False)
        payer, number = order["customer"]["name"], site.read_entity(invoice)["fields"]["number"]
        site.import_transfer(f"L{next(NUMBERS)}", total, payer, number)
        site.wait_for_rest([])
        refund = {"id": f"back-{order['number']}", "date": TODAY, "amount": money(total, erp.currency), "by_bank": True}
        site.report(order, 2, shipped=True, refunds=[refund])
        site.wait_for_rest([])
        [question] = site.list_questions()
        assert "must be paid back" in question["summary"]
        site.import_transfer(f"L{next(NUMBERS)}", -total, payer, "Your money back")
        site.wait_for_rest([])
        assert site.list_questions() == []
    assert changes.read_balances() == {}


def test_the_fees_of_a_settlement_file_without_payouts_are_one_entry(erp):
    if "book_adjustment" not in erp.optional:
        return
    changes = Changes(erp)
    with Site(erp, erp.integration) as site:
        record = f"provider_fees/card{next(NUMBERS)}"
        for fee in (3, 4):
            site.send(record, "fees.charged", {"provider": "card", "date": TODAY, "amount": money(fee, erp.currency)})
        site.wait_for_state(record, "collecting")
        site.wait_until(lambda: changes.read_balances() == {"clearing": -7, "fees": 7}, "the fees")
        assert site.list_questions() == []
