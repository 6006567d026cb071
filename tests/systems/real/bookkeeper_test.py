"""A bookkeeper works through a month in Chromium, with a real Vendure and a real Tryton. Tryton's books are the judge.

scripts/systems tests/systems/real/bookkeeper_test.py
"""

import secrets
from decimal import Decimal

import pytest

from tests.systems.company import overlay, set_key

from . import tryton
from .browser import run_step
from .common import find_ports
from .edits_test import Order
from .plan_test import HOME, TODAY, Integration, Site
from .scenario import SharedNode
from .vendure import Shop
from .vendure_catalog import TRANSFER, VARIANTS

HEADER = "Kontoauszug Hausbank\n\nBuchungsdatum;Partner Name;Buchungsinfo Text;Betrag EUR;Zustand\n"


@pytest.fixture
def site(tmp_path):
    port = find_ports(2)
    (HOME / "vendure").mkdir(parents=True, exist_ok=True)
    shop, erp = Shop(HOME / "vendure", tmp_path), tryton.Erp(HOME / "tryton", tmp_path)
    shop.install(port)
    erp.install()
    try:
        shop.start(port)
        erp.start(port + 1)
        # Tryton knows the lamp under another code.
        rates = {"LIGHT-1" if one.sku == "LAMP" else one.sku: one.tax_rate for one in VARIANTS.values() if one.is_stocked}
        erp.add_products([{"sku": sku, "name": sku, "stock": 100, "tax_rate": rate} for sku, rate in rates.items()])
        variables = shop.environment() | erp.environment(f"http://127.0.0.1:{port + 1}")
        integration = Integration(tmp_path / "integration", "vendure,tryton", env=variables)
        erp.configure(integration.folder)
        taxes = integration.folder / "tables/tryton_taxes.csv"
        rows = taxes.read_text().splitlines(keepends=True)
        [reduced] = (row for row in rows if row.startswith("DE,7,"))
        taxes.write_text("".join(row for row in rows if row != reduced))
        overlay(integration.folder, "connectors", "tryton", limits={"rate": "1000/s", "concurrency": 1})
        overlay(integration.folder, "sources", "vendure", poll={"every": "24h"})
        set_key(integration.folder, "tie_out", {"at": "never", "booked_within": "0s"})
        site, tokens = Site(erp, integration), []
        for name, rights in (("admin", 'role = "admin"'), ("anna", 'role = "operator", groups = ["finance"]')):
            (tmp_path / name).write_text(secrets.token_hex(16))
            tokens.append(f'{{name = "{name}", {rights}, token = "file:{tmp_path / name}"}}')
        site.node = SharedNode(integration, f"auth.tokens=[{', '.join(tokens)}]")
        site.node.token_file, site.token = tmp_path / "admin", (tmp_path / "anna").read_text()
        site.shop, site.reduced_tax = shop, reduced.strip().split(",")[3]
        with site.node:
            site.wait_until_idle()
            site.node.run_program("source", "pause", "vendure")
            yield site
    finally:
        shop.stop()
        erp.stop()


def play(site, step, **given):
    given |= {"home": site.node.url, "token": site.token, "today": str(TODAY)}
    run_step("bookkeeper.mjs", step, given)
    site.wait_until_idle()


def answer(site, words, question, value):
    waiting = [one for one in site.node.list_exceptions() if words in one["summary"]]
    assert len(waiting) == 2, site.list_questions()
    play(site, "map", number=waiting[0]["entity"].removeprefix("order/vendure-"), question=question, answer=value)
    site.node.wait_until(lambda: not any(words in one for one in site.list_questions()), "both orders to go on")
    site.wait_until_idle()


def test_a_month_needs_no_terminal(site, tmp_path):
    carts = [{"Book": 4, "Mug": 1}, {"Tea": 2}, {"Lamp": 1}, {"Lamp": 2}]
    orders = [Order(site.shop, TRANSFER, **cart) for cart in carts]
    for order in orders:
        order.ship()
    codes = [order.read()["code"] for order in orders]
    play(site, "fetch", number=codes[0], orders=len(orders))
    answer(site, "has no row for 7 %", "Choose a tax for Germany, 7 %", site.reduced_tax)
    answer(site, "has no row for the SKU LAMP", "Choose a product for LAMP", "LIGHT-1")
    records = [site.node.read_entity(f"order/vendure-{code}")["fields"] for code in codes]
    assert (site.list_questions(), site.read_sums()["LIGHT-1"]) == ([], 97)

    # The edits outlast a deployment of files, and a restart.
    set_key(site.integration.folder, "uses", {"order-to-cash": {"settings": {"remind_after": ["9d"]}}})
    site.node.run_program("config", "apply", site.integration.folder, "--yes", "--reason", "Fewer reminders")
    site.node.restart()
    assert "sku LAMP has erp_sku LIGHT-1" in site.node.run_program("config", "edits")

    def write_row(record, text, payer=None, state="gebucht"):
        amount = str(record["total"]["amount"]).replace(".", ",")
        return f"{TODAY:%d.%m.%y};{payer or record['customer'].upper()};{text};{amount};{state}\n"

    counter = int(records[1]["invoice"].split("-")[-1])
    rows = [
        write_row(records[0], f"Rechnung {records[0]['invoice'].lower().replace('-', ' ')} vom {TODAY:%d.%m.%Y}"),
        write_row(records[1], f"Re-Nr. {counter}, vielen Dank für die Lieferung"),
        write_row(records[2], records[2]["invoice"], payer="Jemand Anders"),
        write_row(records[3], records[3]["invoice"], state="storniert"),
        f"{TODAY:%d.%m.%y};Vermieter;Miete;-800,00;gebucht\n",
    ]
    (file := tmp_path / "auszug.csv").write_text(HEADER + "".join(rows), encoding="cp1252")
    play(site, "upload", file=str(file), restart_ms=15_000)
    totals = [Decimal(record["total"]["amount"]) for record in records]
    before = site.read_sums()
    assert before["receivables"] == totals[2] + totals[3]

    play(site, "settle", paid=records[0]["invoice"], unpaid=records[3]["invoice"], open=str(totals[3]))
    after = site.read_sums()
    assert after["receivables"] == totals[2] - Decimal("17.99")
    assert before["tax"] - after["tax"] == Decimal("1.18") + Decimal(records[3]["sale"]["tax"]["amount"])
    play(site, "sign")
    assert "anna" in site.node.run_program("activity")

    invoice = site.node.read_entity(f"invoice/{records[0]['invoice']}")["fields"]
    links = [f"/dashboard/orders/{orders[0].read()['id']}", f"/model/sale.sale/{records[0]['sales_order_id']}"]
    play(site, "read", number=codes[0], links=[*links, f"/model/account.invoice/{invoice['id']}"])


def test_finance_keeps_the_tables_on_the_systems_pages(site):
    taxes = site.integration.folder / "tables/tryton_taxes.csv"
    taxes.write_text(taxes.read_text().replace("USt 19 %", "VAT 19%"))
    site.node.run_program("config", "apply", site.integration.folder, "--yes", "--reason", "As init writes it")

    def fetch(**cart):
        order = Order(site.shop, TRANSFER, **cart)
        order.ship()
        play(site, "order", number=order.read()["code"])
        return order.read()["code"]

    def wait_for_invoice(code):
        site.node.wait_until(
            lambda: site.node.read_entity(f"order/vendure-{code}")["status"] == "awaiting_payment", "its invoice"
        )

    def save(button, shows, **edit):
        restarts = site.node.read_log().count("integration applied")
        play(site, "edit", system="Tryton", save=button, shows=shows, **edit)
        site.node.wait_until(lambda: site.node.read_log().count("integration applied") > restarts, "the edit to hold")
        wait_for_invoice(fetch(Shirt=1))

    mugs = [fetch(Mug=1), fetch(Mug=2)]
    play(site, "find", number=mugs[0])
    save("Save and go on", ["2 orders go on, none stops"], press="Use it for Germany, 19 %")
    for code in mugs:
        wait_for_invoice(code)
    play(site, "check")

    lamp = fetch(Lamp=1, Mug=1)
    save("Save and go on", ["1 order goes on, none stops", "3 the same"], row="LAMP", value="LIGHT-1")
    wait_for_invoice(lamp)
    save("Save", ["5 the same"], row="Write-offs", value="4.1.2")
    save("Save", ["6 the same"], press="Undo Account for write-offs")

    # These are only tried. Booked orders are run as new ones, and a shop's table is tried on what the shop has.
    play(site, "edit", system="Tryton", press="Remove Germany, 19 %", shows=["7 would stop"])
    play(site, "edit", system="Vendure", row=TRANSFER, value="carrier", shows=["7 book differently"])
    assert (site.list_questions(), site.read_sums()["LIGHT-1"], len(site.search("sale.sale", [], "id"))) == ([], 99, 7)
