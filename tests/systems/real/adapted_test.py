"""The example of docs/guides/packages.md against a real Odoo, with an update while its orders run.

scripts/systems tests/systems/real/adapted_test.py
"""

import base64
import hmac
import json
import re
import shutil
import socketserver
import sys
import tarfile
import threading
from pathlib import Path

import pytest

from tests.kit.node import PROGRAM, ROOT, Failure, find_port
from tests.systems.company import overlay

from .node import Node
from .odoo import Erp
from .odoo_test import HOME

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
from test_smtp import Session  # noqa: E402

EXAMPLE = re.search(r"```yaml\n(.*?)```", (ROOT / "docs/guides/packages.md").read_text(), re.S)[1]


@pytest.fixture
def mailbox():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Session) as server:
        server.mails, server.recipients, server.daemon_threads = [], [], True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


@pytest.fixture
def erp(tmp_path):
    erp = Erp(HOME, tmp_path)
    erp.install()
    try:
        erp.start(find_port())
        erp.add_products([{"sku": "MUG", "name": "Mug", "stock": 100, "tax_rate": 19}])
        [model] = erp.search("ir.model", [["model", "=", "sale.order"]], "id")
        field = {"model_id": model["id"], "name": "x_cost_centre", "field_description": "Cost centre", "ttype": "char"}
        erp.call("ir.model.fields", "create", field)
        yield erp
    finally:
        erp.stop()


def unpack_release(work, folder):
    """Writes the folder that release 0.4 has written for these systems, with its pinned packages."""
    name = "order-to-cash+shopify+odoo+stripe"
    with tarfile.open(ROOT / "tests/releases/fd0b1c2e/init.tar.xz") as archive:
        archive.extractall(work, [one for one in archive if Path(one.name).parts[:1] == (name,)], filter="data")
    # Equal files of the archive are hard links, so the edit of a table would change its package too.
    shutil.copytree(work / name, folder)


def set_up(work, erp, mailbox):
    """Shopify only sends webhooks here, and Stripe is not called. The first reminder is due at once."""
    node = Node(str(PROGRAM), work, find_port(), {})
    unpack_release(work, node.integration)
    node.run("add", "smtp", "--config-dir", node.integration)
    node.edit("company.yaml", r"^systems:[\s\S]*", EXAMPLE.replace("[14d, 14d]", "[1s, 14d]"))
    node.edit("company.yaml", "payments: stripe", "payments: none")
    node.edit("tables/smtp.csv", "billing@example.com", "billing@acme.example")
    erp.configure(node.integration)
    for system in ("shopify", "odoo", "stripe", "smtp"):
        overlay(node.integration, "connectors", system, allow_private=True)
    variables = dict.fromkeys(re.findall(r"(?m)^(\w+)=", (node.integration / ".env.example").read_text()), "test")
    variables = {name: value for name, value in variables.items() if not name.startswith("SYNCLINE_")}
    variables |= dict.fromkeys(["SHOPIFY_URL", "STRIPE_URL"], f"http://127.0.0.1:{find_port()}") | erp.environment(erp.url)
    variables |= dict.fromkeys(["SHOPIFY_WEBHOOK_SECRET", "STRIPE_WEBHOOK_SECRET"], "whsec_" + "s" * 32)
    variables["SMTP_URL"] = f"smtp://127.0.0.1:{mailbox.server_address[1]}"
    (node.integration / ".env").write_text("".join(f"{name}={value}\n" for name, value in variables.items()))
    return node


def report(node, number, net, note, state, is_shipped=False):
    """Sends an order that is paid by transfer, and waits for its state."""
    tax = net * 19 // 100
    line = {
        "id": 1,
        "sku": "MUG",
        "title": "Mug",
        "quantity": 1,
        "price": str(net),
        "tax_lines": [{"rate": 0.19, "price": str(tax)}],
    }
    order = {"id": number, "name": f"#{number}", "note": note, "currency": "EUR", "line_items": [line], "shipping_lines": []}
    order |= {"taxes_included": False, "total_price": str(net + tax), "total_tax": str(tax)}
    order |= {"financial_status": "pending", "payment_gateway_names": ["bank deposit"]}
    order |= {"fulfillment_status": "fulfilled" if is_shipped else None}
    order["customer"] = {"id": 7, "email": "buyer@acme.example", "first_name": "Acme", "last_name": "Buyer"}
    body = json.dumps(order).encode()
    headers = {
        "x-shopify-topic": "orders/updated",
        "x-shopify-webhook-id": f"{number}-{state}",
        "x-shopify-shop-domain": "acme.myshopify.com",
        "x-shopify-hmac-sha256": base64.b64encode(hmac.digest(b"whsec_" + b"s" * 32, body, "sha256")).decode(),
    }
    node.fetch("POST", "/hooks/shopify", body, headers).raise_for_status()
    wait_for_state(node, number, state)


def wait_for_state(node, number, state):
    node.wait_for(lambda: node.read(f"entities/order/shopify-{number}")["status"] == state, f"order {number} in {state}")


def list_sales(erp):
    return [(one["amount_total"], one["x_cost_centre"]) for one in erp.search("sale.order", [], "amount_total", "x_cost_centre")]


def test_a_cost_centre_a_hold_and_a_german_reminder_survive_an_update(tmp_path, erp, mailbox):
    with set_up(tmp_path, erp, mailbox) as node:
        report(node, 1, 100, "4711", "awaiting_shipment")
        report(node, 2, 10_000, "0815", "held")
        assert list_sales(erp) == [(119, "4711")]
        company, version = (node.integration / "company.yaml").read_text(), node.read("entities/order/shopify-1")["version"]

        # Running orders move to the new version, and keep their hold.
        node.tell("update", "--yes", "--config-dir", node.integration)
        assert (node.integration / "company.yaml").read_text() == company
        assert node.read("entities/order/shopify-1")["version"] == version + 1
        [hold] = (one for one in node.list_exceptions() if one["entity"] == "order/shopify-2")
        assert "Large order" in hold["summary"]
        node.tell("exceptions", "decide", hold["id"], "Release it", "--reason", "The customer is known")
        wait_for_state(node, 2, "awaiting_shipment")
        report(node, 3, 20_000, "4711", "held")
        assert node.read("entities/order/shopify-3")["version"] == version + 1
        report(node, 4, 200, None, "awaiting_shipment")
        report(node, 1, 100, "4711", "awaiting_payment", is_shipped=True)
        assert list_sales(erp) == [(119, "4711"), (11_900, "0815"), (238, False)]

        [mail] = node.wait_for(lambda: mailbox.mails, "the reminder")
        [invoice] = erp.search("account.move", [["move_type", "=", "out_invoice"]], "name")
        assert mail["subject"] == f"Zahlungserinnerung zu Rechnung {invoice['name']}"
        assert mail.get_content().strip() == "Bitte überweisen Sie den offenen Betrag von 119.00 EUR."

        node.edit("company.yaml", "^  shopify:", "  shop:\n    is: shopify")
        node.edit("company.yaml", '"shopify"', '"shop"')
        node.run("add", "--config-dir", node.integration)
        with pytest.raises(Failure, match="takes the place of"):
            node.tell("config", "apply", node.integration, "--yes", "--reason", "A shorter name")
