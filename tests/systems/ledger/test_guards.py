"""The node's own guards hold for the bookkeeper's steps: watch mode, and the word about a restore."""

import copy
import shutil

from shop import Site, build_buyer, build_order, make_reference

from tests.systems.company import overlay


def list_findings(site):
    return [site.read_entity(one["id"])["fields"] for one in site.list_all("entities/watch_finding")]


def test_watch_mode_writes_nothing_and_finds_what_another_has_booked(erp, tmp_path):
    booked, lost = (build_order(erp, build_buyer(erp)) for _ in range(2))
    with Site(erp, erp.integration) as site:
        site.report_paid(booked)
        site.wait_for_rest([booked])
    watching, before = copy.copy(erp.integration), erp.read_documents()
    watching.folder = shutil.copytree(erp.integration.folder, tmp_path / "integration")
    overlay(watching.folder, "connectors", erp.system, mode="watch", watch={"within": "1s"})
    customers = erp.list_customers()
    with Site(erp, watching) as site:
        for order in (booked, lost):
            site.report_paid(order)
        site.wait_until(
            lambda: site.read_order(booked).get("status") == "paid",
            "the booked order to be found",
        )
        site.wait_until(
            lambda: "is not done" in str(list_findings(site)),
            "the missing customer to be noted",
        )
        assert site.read_order(lost)["status"] != "paid"
    assert (erp.read_documents(), erp.list_customers()) == (before, customers)


def test_a_refusal_after_a_restore_names_the_restore(erp):
    order = build_order(erp, build_buyer(erp))
    with Site(erp, erp.integration) as site:
        site.back_up()
        site.report(order, shipped=True)
        site.wait_for_rest([order])
        site.restore()
        before = erp.read_documents()
        # The same order with other amounts meets the invoice that the restore has made Syncline forget.
        site.report(
            build_order(erp, order["customer"], order["number"], quantity=2),
            shipped=True,
        )
        site.wait_for_rest([order])
        assert any("restored from a backup" in one["summary"] for one in site.list_questions())
    assert erp.read_documents() == before


def test_a_transfer_that_fits_no_invoice_after_a_restore_names_the_restore(erp):
    with Site(erp, erp.integration) as site:

        def ask_about_transfer():
            line = make_reference()
            site.import_transfer(line, "77.13", "A stranger", "Thank you")
            site.wait_for_rest([])
            [question] = (one["summary"] for one in site.list_questions() if one["entity"] == f"payment/{line}")
            return question

        site.back_up()
        assert "restore" not in ask_about_transfer()
        site.restore()
        assert "restored from a backup" in ask_about_transfer()
        site.run_program("store", "confirm-restore", "--reason", "The bank has sent all again")
        assert "restore" not in ask_about_transfer()
