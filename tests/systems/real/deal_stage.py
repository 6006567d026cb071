"""Real programs for deals: Odoo's CRM, Tryton's books, Roundup as the desk, and perhaps a second Odoo as the warehouse.

With REDIS=1, the node's store is Redis.
"""

import datetime
import itertools
import re
import socketserver
import threading
from contextlib import ExitStack, contextmanager
from decimal import Decimal

from tests.systems.company import overlay

from . import odoo, tryton
from .common import find_ports
from .odoo_server import Apps
from .office import Desk, open_store
from .proxy import Proxy
from .scenario import HOME, Scenario

from test_smtp import Session  # isort: skip

NUMBERS = itertools.count(1)
TODAY = datetime.date.today()
SETTINGS = {"check_credit": True, "send_status_to": ["odoo_crm"]}
LIMITS, RETRY = {"concurrency": 1, "rate": "1000/s"}, {"base": "500ms", "cap": "1s", "within": "24h"}
STOCK = {"PUMP": 1000, "VALVE": 3, "SETUP": None}
LIMIT = "order.customer.name.startsWith('Limited') ? money(10000, 'EUR') : null"


class Crm(odoo.Erp):
    system = "odoo_crm"
    apps = Apps("sale_crm,l10n_de,rpc", "sales_team.group_sale_salesman_all_leads base.group_partner_manager", "-crm")

    def _set_up_company(self):
        [self.tax] = self.call("account.tax", "search", [["type_tax_use", "=", "sale"], ["name", "=", "19%"]])
        [self.country] = self.call("res.country", "search", [["code", "=", "DE"]])
        self.products = {}
        for sku in STOCK:
            self.add_product(sku)

    def add_product(self, sku):
        """A line whose quantity is changed gets the list price."""
        self.products[sku] = self.call("product.product", "create", {"name": sku, "default_code": sku, "list_price": 100})

    def add_company(self, name, city="Kiel", **values):
        address = {"street": "Weg 1", "zip": "24103", "city": city, "country_id": self.country}
        return self.call("res.partner", "create", {"name": f"{name} {next(NUMBERS)}", "is_company": True} | address | values)

    def win(self, company, quantity, sku="PUMP", is_taxed=True, **values):
        lead = self.call("crm.lead", "create", {"name": "Pumps", "type": "opportunity", "partner_id": company})
        line = {"product_id": self.products[sku], "product_uom_qty": quantity, "price_unit": 100}
        line["tax_ids"] = [[6, 0, [self.tax] if is_taxed else []]]
        values = {"partner_id": company, "opportunity_id": lead, "order_line": [[0, 0, line]]} | values
        deal = self.call("sale.order", "create", values)
        self.call("sale.order", "action_confirm", [deal])
        return deal

    def add_line(self, deal, sku, quantity=1):
        line = {"product_id": self.products[sku], "product_uom_qty": quantity, "price_unit": 100, "tax_ids": [[6, 0, [self.tax]]]}
        self.call("sale.order.line", "create", line | {"order_id": deal})

    def change(self, deal, quantity):
        lines = self.call("sale.order.line", "search", [["order_id", "=", deal]])
        self.call("sale.order.line", "write", lines, {"product_uom_qty": quantity})

    def read_notes(self, deal):
        domain = [["model", "=", "sale.order"], ["res_id", "=", deal], ["subject", "like", "ERP: "]]
        return [
            re.sub("<.*?>", "", row["body"])
            for row in sorted(self.search("mail.message", domain, "body"), key=lambda row: row["id"])
        ]


class Site(Scenario):
    warehouse = None

    def poll(self, *sources):
        for source in sources:
            self.node.run_program("source", "poll", source)
            self.wait_until_idle()

    def read(self, deal):
        return self.node.read_entity(f"order/odoo_crm-{deal}")

    def search(self, model, domain, *fields):
        return self.erp.call(model, "search_read", domain, 0, None, [["id", "ASC"]], list(fields))

    def list_invoices(self, deal):
        domain = ["OR", ["reference", "=", f"odoo_crm-{deal}"], ["reference", "like", f"odoo_crm-{deal}/%"]]
        return self.search("account.invoice", domain, "number", "untaxed_amount", "tax_amount", "party.name", "payment_term.name")

    def list_nets(self, deal):
        return [Decimal(row["untaxed_amount"]) for row in self.list_invoices(deal)]

    def ship(self, deal, quantity, **options):
        """Ships pumps, and lets the node read that. In a warehouse, returns the id of the delivery."""
        if self.warehouse:
            delivery = self.warehouse.ship(f"odoo_crm-{deal}", {"PUMP": quantity}, **options)
            self.poll("odoo_warehouse")
            return delivery
        self.erp.ship(f"odoo_crm-{deal}", "P-1", {"PUMP": quantity})
        return self.poll("deliveries")


@contextmanager
def open_mailbox():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Session) as mailbox:
        mailbox.mails, mailbox.recipients, mailbox.daemon_threads = [], [], True
        threading.Thread(target=mailbox.serve_forever, daemon=True).start()
        try:
            yield mailbox
        finally:
            mailbox.shutdown()


@contextmanager
def open_site(work, warehouse_class=None, has_mail=False, **settings):
    """Installs and starts the programs, and a node between them. Sources are polled only on request."""
    crm, erp = Crm(HOME / "odoo", work), tryton.Erp(HOME / "tryton", work)
    (work / "warehouse").mkdir()
    warehouse = warehouse_class and warehouse_class(HOME / "odoo", work / "warehouse")
    systems, env = [system for system in (crm, erp, warehouse) if system], {}
    with ExitStack() as stack:
        for system in systems:
            stack.callback(system.stop)
            system.install()
            system.start(port := find_ports(2))
            system.proxy = Proxy(port + 1, port, 0)
            variables = system.environment(system.proxy.url)
            env |= {name.replace("ODOO", system.system.upper()): value for name, value in variables.items()}
        products = [{"sku": sku, "name": sku, "stock": count} for sku, count in STOCK.items()]
        erp.add_products([product | {"tax_rate": 19} for product in products])
        if warehouse:
            warehouse.add_products(products)
        desk = stack.enter_context(Desk(HOME, work))
        names = [system.system for system in systems] + ["roundup"]
        if has_mail:
            mailbox = stack.enter_context(open_mailbox())
            env["SMTP_URL"] = f"smtp://127.0.0.1:{mailbox.server_address[1]}"
        use = ",".join(names + ["smtp"] * has_mail)
        site = Site(work, "order-to-cash", use, env | desk.environment(), [one.proxy for one in (*systems, desk)])
        if has_mail:
            site.mailbox = mailbox
            site.integration.edit("tables/smtp.csv", "billing@example.com", "billing@acme.example")
        site.crm, site.erp, site.desk, site.warehouse = crm, erp, desk, warehouse
        erp.configure(site.integration.folder)
        site.set_key("since", str(TODAY - datetime.timedelta(days=1)))
        site.set_key("tie_out", {"at": "never"})
        settings = SETTINGS | {"erp_ships": not warehouse} | settings
        site.set_key("uses", {"order-to-cash": {"settings": settings, "hooks": {"credit_limit": LIMIT}}})
        for name in names:
            overlay(site.integration.folder, "connectors", name, limits=LIMITS, retry=RETRY)
        sources = ["odoo_crm", "odoo_warehouse" if warehouse else "deliveries", "erp"]
        for source in sources + ["cases"] * ("send_escalations_to" in settings):
            overlay(site.integration.folder, "sources", source, poll={"every": "24h"})
        site.integration.lint()
        for name in names:
            if name != erp.system:
                site.integration.check(name)
        with open_store(site.node, work), site.node:
            site.wait_until_idle()
            yield site
