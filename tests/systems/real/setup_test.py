"""From an empty folder to paid invoices in a real Vendure and a real Tryton, by clicks in Chromium. Tryton's books are the judge.

scripts/systems tests/systems/real/setup_test.py
"""

import contextlib
import os
import pty
import re
import subprocess
import threading
from decimal import Decimal

import pytest

from tests.kit.node import PROGRAM, Server, drop_api_ends

from . import tryton
from .browser import run_step
from .common import find_ports
from .edits_test import Order
from .plan_test import HOME
from .proxy import Proxy
from .vendure import Shop
from .vendure_catalog import VARIANTS


class CountingProxy(Proxy):
    def should_cut(self, write):
        self.requests += 1
        self.writes += write is not None
        return False


class TerminalNode(Server):
    """`syncline start` at a terminal, where it prints its link. Only its port is not the default."""

    def __init__(self, folder, log, port):
        command = [PROGRAM, "start", "--set", f"http.listen=127.0.0.1:{port}"]
        super().__init__(command, log, port, cwd=folder, ready_path="/readyz")
        log.touch()

    def spawn(self):
        ours, its = pty.openpty()
        self.process = subprocess.Popen(self.command, stdin=its, stdout=its, stderr=its, env=self.env, cwd=self.cwd)
        os.close(its)
        threading.Thread(target=self.copy_output, args=[ours], daemon=True).start()
        return self

    def copy_output(self, terminal):
        with contextlib.suppress(OSError), self.log.open("ab", buffering=0) as log, open(terminal, "rb", buffering=0) as output:
            while chunk := output.read(4096):
                log.write(chunk)

    def build_headers(self):
        token = self.cwd / "data/token"
        return {"authorization": f"Bearer {token.read_text().strip()}"} if token.exists() else {}

    def run(self, *arguments):
        done = subprocess.run([PROGRAM, *arguments], check=False, env=self.env, cwd=self.cwd, capture_output=True, text=True)
        assert done.returncode == 0, done.stdout + done.stderr
        return done.stdout


class Company:
    def __init__(self, work, shop, erp, proxy, node):
        self.work, self.shop, self.erp, self.proxy, self.node = (work, shop, erp, proxy, node)
        self.variables = shop.environment() | erp.environment(proxy.url)
        self.keys = [self.variables[name] for name in ("VENDURE_API_KEY", "TRYTON_KEY", "TRYTON_PASSWORD")]
        self.orders = []

    def play(self, step, **given):
        given |= {"home": self.node.url, "session": str(self.work / "session.json"), "keys": self.keys, **self.variables}
        run_step("setup.mjs", step, given)

    def place(self, **cart):
        self.orders.append(Order(self.shop, **cart).read())
        return self.orders[-1]["code"]

    def wait_until_paid(self):
        """Waits until Tryton has one paid invoice for each order, with the shop's total and tax, and nothing needs a person."""
        cents = [(one["totalWithTax"], one["totalWithTax"] - one["total"], 0) for one in self.orders]

        def is_booked():
            invoices = self.erp.read_books()["invoices"]
            return sorted(tuple(Decimal(one[key]) * 100 for key in ("total", "tax", "open")) for one in invoices) == sorted(cents)

        # The shop is read once a minute.
        self.node.wait_for(is_booked, "the paid invoices", timeout=300, pause_max=5)
        assert drop_api_ends(self.node.fetch("GET", "/v1/exceptions").json["items"]) == []

    def check_ordinary_order(self):
        self.place(Mug=2, Tea=1)
        self.wait_until_paid()


@pytest.fixture
def company(tmp_path):
    port = find_ports(4)
    (HOME / "vendure").mkdir(parents=True, exist_ok=True)
    (tmp_path / "empty").mkdir()
    shop, erp = Shop(HOME / "vendure", tmp_path), tryton.Erp(HOME / "tryton", tmp_path)
    shop.install(port)
    erp.install()
    with contextlib.ExitStack() as stack:
        for system, own in ((shop, port), (erp, port + 1)):
            stack.callback(system.stop)
            system.start(own)
        # Tryton knows the shirt under another code.
        rates = {"HEMD-1" if one.sku == "SHIRT" else one.sku: one.tax_rate for one in VARIANTS.values() if one.is_stocked}
        erp.add_products([{"sku": sku, "name": sku, "stock": 100, "tax_rate": rate} for sku, rate in rates.items()])
        proxy = CountingProxy(port + 2, port + 1, 0)
        stack.callback(proxy.stop)
        node = stack.enter_context(TerminalNode(tmp_path / "empty", tmp_path / "node.log", port + 3))
        yield Company(tmp_path, shop, erp, proxy, node)


def test_an_empty_folder_leads_to_paid_invoices_by_clicks_alone(company):
    node, proxy = company.node, company.proxy
    codes = [company.place(Book=2, Mug=1), company.place(Lamp=1)]
    link = node.wait_for(lambda: re.search(r"http://\S+/login\?code=\S+", node.read_log()), "the link")[0]

    # The packages say `VAT 19%`, and this Tryton says `USt 19 %`.
    company.play("prepare", link=link, orders=codes)
    assert proxy.requests > 0 and proxy.writes == 0
    assert node.fetch("GET", "/v1/sources").json["items"] == []

    company.play("goLive")
    company.wait_until_paid()
    assert proxy.writes > 0
    company.play("findOrder", order=codes[0])

    shirt = company.place(Shirt=1)
    node.wait_for(lambda: shirt in node.fetch("GET", "/v1/exceptions").text, "the order to wait", timeout=300)
    company.play("mapProduct", order=shirt, product="HEMD-1")
    company.check_ordinary_order()

    company.play("moveErp", address=company.erp.environment(f"http://127.0.0.1:{company.erp.port}")["TRYTON_URL"])
    requests = proxy.requests
    company.check_ordinary_order()
    assert proxy.requests == requests

    node.restart()
    company.check_ordinary_order()

    to_node = ["--node", node.url, "--token", "file:data/token"]
    node.run("config", "export", "exported", *to_node)
    node.run("lint", "--deny-warnings", "exported")
    assert "USt 19 %" in (node.cwd / "exported/tables/tryton_taxes.csv").read_text()
    activity = node.run("activity", "--json", *to_node)
    assert all(words in activity for words in ("Chose the systems", "Connection of Tryton", "Went live"))
    history = node.fetch("GET", "/v1/entities/deployment/connections/timeline").raise_for_status().body
    files = [file.read_bytes() for file in [node.log, *node.cwd.rglob("*")] if file.is_file()]
    assert not [key for key in company.keys for content in [*files, activity.encode(), history] if key.encode() in content]
