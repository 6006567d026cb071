"""Customers and items between a real Odoo and a real Tryton, which are both full on the first day.

scripts/systems tests/systems/real/master_data_test.py
"""

import json
from decimal import Decimal

import pytest

from tests.systems.company import overlay

from . import odoo, tryton
from .browser import run_step
from .common import find_ports
from .proxy import Proxy
from .scenario import HOME, Scenario
from .staff import OdooStaff, TrytonStaff


class Site(Scenario):
    def sync(self, command, kind, *options):
        return json.loads(self.node.run_program("sync", command, kind, *options, "-o", "json"))

    def poll(self, kind="customers"):
        """Polls twice, because a new record waits for a later poll of the other system."""
        for _ in range(2):
            for system in ("odoo", "tryton"):
                self.node.run_program("source", "poll", f"{system}_{kind}")
            self.wait_until_idle()
        self.node.wait_for(self.is_matched, "new records to be matched")
        self.wait_until_idle()

    def is_matched(self):
        """A new record first waits for its match. The node looks idle then: it makes no call, and lists no such record."""
        links = self.node.request("GET", "/v1/entities/xref?limit=500").body["items"]
        return all(one["status"] != "matching" for one in links)

    def add_partner(self, name, street=False, postal_code=False, city=False, **values):
        place = {"street": street, "zip": postal_code, "city": city, "country_id": self.odoo_country if city else False}
        return self.odoo.call("res.partner", "create", {"name": name} | place | values)

    def add_party(self, name, email, *addresses, mechanisms=()):
        own = [{"type": "email", "value": email}] if email else []
        places = [
            dict(zip(("street", "postal_code", "city", "invoice"), one, strict=False), country=self.country) for one in addresses
        ]
        values = {"name": name, "addresses": [["create", places]], "contact_mechanisms": [["create", [*own, *mechanisms]]]}
        return self.tryton.call("party.party.create", [values])[0]

    def search(self, model, domain, *fields):
        return self.tryton.call(f"{model}.search_read", domain, 0, None, [["id", "ASC"]], list(fields))

    def list_in_tryton(self, name):
        rows = self.search("party.address", [["party.name", "=", name]], "street", "postal_code", "city")
        return [(row["street"] or "", row["postal_code"] or "", row["city"] or "") for row in rows]

    def list_in_odoo(self, name):
        domain = ["|", ["name", "=", name], "&", ["parent_id.name", "=", name], ["type", "!=", "contact"]]
        rows = sorted(self.odoo.search("res.partner", domain, "street", "street2", "zip", "city"), key=lambda row: row["id"])
        return [("\n".join(filter(None, (row["street"], row["street2"]))), row["zip"] or "", row["city"] or "") for row in rows]

    def edit_party(self, name, place=0, **values):
        self.tryton.call(
            "party.address.write", [self.search("party.address", [["party.name", "=", name]], "id")[place]["id"]], values
        )

    def browse(self, step, **given):
        given |= {"home": self.node.url, "token": self.node.token_file.read_text()}
        run_step("customers.mjs", step, given)


WORKS, OFFICE = ("Werkstr. 1", "70173", "Stuttgart"), ("Mainkai 2", "60311", "Frankfurt")
HUB, OLD = ("c/o Hub 4\nTorstrasse 9", "10119", "Berlin"), ("Altweg 1", "01067", "Dresden")


def fill(site):
    site.works = site.add_partner("Nordwerk GmbH", *WORKS, email="info@nordwerk.example", is_company=True)
    site.office = site.add_partner(False, *OFFICE, parent_id=site.works, type="invoice")
    site.add_partner("Dr. Anna Berg", parent_id=site.works, email="anna@nordwerk.example", phone="+49 711 123456")
    site.add_party("Nordwerk GmbH", "info@nordwerk.example", WORKS, (*OFFICE, True))
    site.add_party("Dr. Anna Berg", "anna@nordwerk.example", OLD)
    site.add_partner("Hub AG", "c/o Hub 4", "10119", "Berlin", street2="Torstrasse 9", email="hub@example.test")
    site.add_party("Hub AG", "hub@example.test", HUB)
    site.add_party("Only Tryton KG", None, (*HUB, True), WORKS, mechanisms=[{"type": "email", "value": "only@example.test"}])
    site.add_partner("Moved GmbH", city="Rostock", email="moved@example.test")
    site.add_party("Moved GmbH", "moved@example.test", OLD)
    site.add_partner("Peter Schmidt", "Ring 1", "04109", "Leipzig", phone="+49 341 111111")
    site.add_party("Peter Schmidt", None, ("Markt 7", "04109", "Leipzig"))
    taxes = {row["name"]: row["id"] for row in site.odoo.search("account.tax", [["type_tax_use", "=", "sale"]], "name")}
    values = {"name": "19% included", "amount": 19, "type_tax_use": "sale", "price_include_override": "tax_included"}
    gross = site.odoo.call("account.tax", "create", values)
    [hours] = site.odoo.call("uom.uom", "search", [["name", "=", "Hours"]])
    for sku, values in {
        "NOVEL": {"taxes_id": [[6, 0, [taxes["7%"]]]]},
        "ADVICE": {"type": "service", "uom_id": hours},
        "mug": {"name": "Mug"},
        "PART": {"sale_ok": False},
        "GROSS": {"taxes_id": [[6, 0, [gross]]]},
    }.items():
        site.odoo.call("product.product", "create", {"name": sku, "default_code": sku, "list_price": 11.0} | values)
    site.erp.add_products(
        [{"sku": sku, "name": sku.title(), "stock": 0, "tax_rate": rate} for sku, rate in (("ATLAS", 7), ("MUG", 19))]
    )


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    work = tmp_path_factory.mktemp("master")
    systems = odoo.Erp(HOME / "odoo", work), tryton.Erp(HOME / "tryton", work)
    try:
        env = {}
        for system in systems:
            system.install()
            system.start(port := find_ports(2))
            system.proxy = Proxy(port + 1, port, 0)
            env |= system.environment(system.proxy.url)
        site = Site(work, "customer-sync", "odoo,tryton", env, [system.proxy for system in systems])
        site.odoo, site.erp, site.tryton = OdooStaff(systems[0]).erp, systems[1], TrytonStaff(systems[1])
        [site.odoo_country], [site.country] = (
            site.odoo.call("res.country", "search", [["code", "=", "DE"]]),
            site.tryton.find("country.country", code="DE"),
        )
        fill(site)
        site.integration.run_program("add", "item-sync", "--config-dir", site.integration.folder)
        for system in ("odoo", "tryton"):
            overlay(site.integration.folder, "connectors", system, limits={"concurrency": 1, "rate": "1000/s"})
            for kind in ("customers", "items"):
                overlay(site.integration.folder, "sources", f"{system}_{kind}", poll={"every": "20m"})
        site.integration.check("tryton")
        with site.node:
            site.plan = site.sync("plan", "customer")["plan"]
            site.browse("plan")
            with site.trouble():
                site.sync("start", "customer", "--keep", "odoo", "--no-wait")
            site.sync("start", "customer")
            site.item_plan = site.sync("plan", "item")["plan"]
            site.sync("start", "item", "--keep", "odoo")
            site.poll()
            site.poll("items")
            yield site
    finally:
        for system in systems:
            system.stop()


def test_the_first_sync_leaves_right_addresses_alone_and_mixes_none(site):
    assert site.list_in_tryton("Nordwerk GmbH") == site.list_in_odoo("Nordwerk GmbH") == [WORKS, OFFICE]
    assert site.list_in_tryton("Hub AG") == site.list_in_odoo("Hub AG") == site.list_in_odoo("Only Tryton KG") == [HUB]
    assert site.list_in_tryton("Moved GmbH") == site.list_in_odoo("Moved GmbH") == [("", "", "Rostock")]
    assert site.list_in_odoo("Dr. Anna Berg") == [WORKS], "she is not created again, and her address is not the firm's"
    assert (site.plan["review"], len(site.list_in_odoo("Peter Schmidt")), len(site.list_in_tryton("Peter Schmidt"))) == (1, 1, 1)
    assert site.list_questions() == {}


def test_addresses_and_contacts_travel_both_ways(site):
    def list_people(name):
        rows = site.search("party.contact_mechanism", [["party.name", "=", name], ["name", "!=", None]], "name", "value")
        return sorted((row["name"], row["value"]) for row in rows)

    assert list_people("Nordwerk GmbH") == [("Dr. Anna Berg", "+49 711 123456"), ("Dr. Anna Berg", "anna@nordwerk.example")]
    site.odoo.call("res.partner", "write", [site.office], {"street": "Mainkai 3"})
    site.edit_party("Nordwerk GmbH", street="Werkstr. 2")
    [hub] = site.tryton.find("party.party", name="Hub AG")
    site.tryton.call(
        "party.address.create", [{"party": hub, "street": OLD[0], "postal_code": OLD[1], "city": OLD[2], "delivery": True}]
    )
    site.tryton.call(
        "party.contact_mechanism.create", [{"party": hub, "type": "email", "name": "Eva Roth", "value": "eva@example.test"}]
    )
    new = site.add_partner("Neu GmbH", *OFFICE, is_company=True)
    site.add_partner(False, *WORKS, parent_id=new, type="delivery")
    otto = site.add_partner("Otto", parent_id=new, email="otto@example.test")
    with site.trouble():
        site.node.run_program("source", "poll", "tryton_customers")
    site.poll()
    wanted = [("Werkstr. 2", *WORKS[1:]), ("Mainkai 3", *OFFICE[1:])]
    assert site.list_in_tryton("Nordwerk GmbH") == site.list_in_odoo("Nordwerk GmbH") == wanted
    assert site.list_in_odoo("Hub AG") == [HUB, OLD]
    assert [row["email"] for row in site.odoo.search("res.partner", [["name", "=", "Eva Roth"]], "email")] == ["eva@example.test"]
    assert (site.list_in_tryton("Neu GmbH"), list_people("Neu GmbH")) == ([OFFICE, WORKS], [("Otto", "otto@example.test")])
    site.odoo.call("res.partner", "action_archive", [otto])
    site.sync("compare", "customer")
    site.poll()
    assert (list_people("Neu GmbH"), site.list_questions()) == ([], {})


def test_no_site_overwrites_another_and_namesakes_stay_two_people(site):
    north, south = ("Nordweg 1", "20095", "Hamburg"), ("Südweg 2", "80331", "München")
    firm = site.add_partner("Filialen AG", *OFFICE, is_company=True)
    for email in ("one@example.test", "two@example.test"):
        site.add_partner("Tom Müller", parent_id=firm, email=email)
    for place in (north, south):
        site.add_partner(False, *place, parent_id=firm, type="delivery")
    site.poll()
    [party] = site.tryton.find("party.party", name="Filialen AG")
    place = dict(zip(("street", "postal_code", "city"), south, strict=True), party=party, delivery=True)
    site.tryton.call("party.address.create", [place])
    [second] = site.tryton.find("party.contact_mechanism", name="Tom Müller (2)")
    site.tryton.call("party.contact_mechanism.write", [second], {"value": "new@example.test"})
    site.poll()
    people = sorted(site.odoo.search("res.partner", [["name", "=", "Tom Müller"]], "email"), key=lambda row: row["id"])
    assert [row["email"] for row in people] == ["one@example.test", "new@example.test"]
    assert (site.list_in_odoo("Filialen AG"), site.list_in_tryton("Filialen AG")) == ([OFFICE, north, south], [OFFICE, south])
    assert site.list_questions() == {}


def test_a_new_street_here_and_a_new_town_there_are_one_conflict(site):
    [moved] = site.odoo.call("res.partner", "search", [["name", "=", "Moved GmbH"]])
    site.odoo.call("res.partner", "write", [moved], {"street": "Hafen 5"})
    site.edit_party("Moved GmbH", city="Wismar")
    site.poll()
    assert (site.list_in_odoo("Moved GmbH"), site.list_in_tryton("Moved GmbH")) == (
        [("Hafen 5", "", "Rostock")],
        [("", "", "Wismar")],
    )
    [question] = site.node.list_exceptions()
    site.browse("conflict", record=question["entity"])
    site.node.run_program("exceptions", "retry", question["id"], "--reason", "Asked")
    site.poll()
    assert (
        site.list_in_odoo("Moved GmbH")
        == site.list_in_tryton("Moved GmbH")
        in ([("Hafen 5", "", "Rostock")], [("", "", "Wismar")])
    )


def test_a_change_is_undone_on_the_customers_page(site):
    [hub] = site.odoo.call("res.partner", "search", [["name", "=", "Hub AG"]])
    site.odoo.call("res.partner", "write", [hub], {"email": "typo@example.test"})
    site.poll()
    site.browse("undo", record=f"customer/odoo-{hub}")
    site.poll()
    assert site.odoo.search("res.partner", [["id", "=", hub]], "email")[0]["email"] == "hub@example.test"
    assert site.search("party.party", [["name", "=", "Hub AG"]], "email")[0]["email"] == "hub@example.test"


def test_an_item_arrives_with_its_price_tax_type_and_unit(site):
    assert site.item_plan["left_out"]["odoo: products that cannot be sold"] >= 1
    assert site.item_plan["left_out"]["odoo: products whose price includes tax"] == 1
    fields = "code", "type", "list_price_used", "default_uom.symbol", "account_category.name"
    rows = site.search("product.product", [["code", "in", ["NOVEL", "ADVICE", "mug", "MUG", "GROSS"]]], *fields)
    assert {
        row["code"]: (
            row["type"],
            Decimal(row["list_price_used"]["decimal"]),
            row["default_uom."]["symbol"],
            row["account_category."]["name"],
        )
        for row in rows
    } == {
        "NOVEL": ("goods", 11, "u", "USt 7 %"),
        "ADVICE": ("service", 11, "h", "USt 19 %"),
        "mug": ("goods", 11, "u", "USt 19 %"),
    }
    [atlas] = site.odoo.search("product.product", [["default_code", "=", "ATLAS"]], "taxes_id")
    assert [row["name"] for row in site.odoo.search("account.tax", [["id", "in", atlas["taxes_id"]]], "name")] == ["7%"]
    [novel] = site.tryton.find("product.template", name="NOVEL")
    site.tryton.call(
        "product.template.write", [novel], {"account_category": site.tryton.find("product.category", name="USt 19 %")[0]}
    )
    site.poll("items")
    [novel] = site.odoo.search("product.product", [["default_code", "=", "NOVEL"]], "taxes_id")
    assert [row["name"] for row in site.odoo.search("account.tax", [["id", "in", novel["taxes_id"]]], "name")] == ["19%"]
