"""Compares the preview of a go-live with what a node then does. The shop is a fake of WooCommerce, with any ERP."""

import json
from collections.abc import Callable
from datetime import UTC, datetime, timedelta
from typing import Any

from kit import Answer, Integration, Node, Request, money
from order_sources import to_text
from test_woocommerce import order as build_usual_order
from test_woocommerce import select_by_status

from tests.systems.company import set_key

NOW = datetime.now(UTC).replace(microsecond=0)
SINCE = (NOW - timedelta(days=2)).replace(hour=12, minute=0, second=0)
OLD, MORNING, AFTERNOON, NEW = (SINCE + timedelta(hours=hours) for hours in (-120, -4, 3, 24))
HOOKS = {"hold_order": "order.number == '13' ? 'Large order' : null", "skip_order": "order.number == '14' ? 'A trial' : null"}
# The orders that a clerk has invoiced.
BY_HAND = ("3", "8", "11")


def build_order(number: int, placed: datetime, paid: datetime | None, refunded: datetime | None = None, **more: Any) -> Any:
    times = {"date_created": placed, "date_paid": paid}
    texts = {name + end: time and to_text(time, "") for name, time in times.items() for end in ("", "_gmt")}
    order = build_usual_order(number, **texts, date_modified_gmt=to_text(refunded or paid or placed, ""))
    order["billing"] = order["billing"] | {"last_name": f"Berger {number}", "email": f"anna{number}@example.com"}
    order["line_items"][0]["sku"] = "WIDGET"
    order["tax_lines"][0] |= {"tax_total": "19.000000", "shipping_tax_total": "0.000000"}
    order |= {"total": "119.000000", "total_tax": "19.000000", "shipping_lines": [], "fee_lines": []}
    if not paid:
        order |= {"status": "on-hold", "payment_method": "bacs"}
    if refunded:
        refund = {"id": 100 + number, "parent_id": number, "amount": "11.900000", "reason": "", "meta_data": []}
        refund |= {name: [] for name in ("line_items", "fee_lines", "shipping_lines", "tax_lines")}
        order["refunds"] = [refund | dict.fromkeys(["date_created", "date_created_gmt"], to_text(refunded, ""))]
    return order | more


class Shop:
    def __init__(self) -> None:
        self.orders = [
            build_order(1, OLD, OLD),
            build_order(2, OLD, None),
            build_order(3, OLD, OLD),
            build_order(4, MORNING, MORNING),
            build_order(5, AFTERNOON, AFTERNOON),
            build_order(6, NEW, NEW),
            build_order(7, NEW, None),
            build_order(8, NEW, NEW),
            build_order(9, MORNING, AFTERNOON),
            build_order(10, OLD, OLD, refunded=NEW),
            build_order(11, OLD, OLD, refunded=NEW),
            build_order(12, NEW, NEW, refunded=NEW),
            build_order(13, NEW, NEW),
            build_order(14, NEW, NEW),
            build_order(15, NEW, None, status="cancelled"),
            build_order(16, OLD, None, status="cancelled"),
        ]

    def handle(self, request: Request) -> Any:
        assert request.method == "GET"
        refunds = [refund for order in self.orders for refund in order["refunds"]]
        if request.path.startswith("/settings/"):
            return {"value": "2"}
        if request.path == "/refunds":
            return refunds
        if request.path != "/orders":
            return [refund for refund in refunds if request.path == f"/orders/{refund['parent_id']}/refunds"]
        found = select_by_status(self.orders, request.query)
        found = [order for order in found if order["date_modified_gmt"] > request.query.get("modified_after", "")]
        found.sort(key=lambda order: order["id" if request.query["orderby"] == "id" else "date_modified_gmt"])
        return Answer(200, found, {"X-WP-Total": len(found), "X-WP-TotalPages": 1})


def invoice_by_hand(integration: Integration, erp: str, order: Any, reference: str | None = None) -> str:
    """Returns the number of a clerk's invoice, which has the order's number as its reference unless one is given."""
    billing, day = order["billing"], order["date_created"][:10]
    customer = {"name": f"Anna {billing['last_name']}", "email": billing["email"], "address": {"country": "DE"}}
    party = {"reference": f"clerk-{order['id']}", "customer": customer, "currency": "EUR"}
    line = {"sku": "WIDGET", "description": "Chair", "quantity": 1, "unit_price": money(100), "net": money(100)}
    reference = reference or order["number"]
    sale = {"number": reference, "date": day, "customer": customer, "tax": money(19), "total": money(119)}
    sale["lines"] = [line | {"tax": money(19), "tax_rate": 19}]
    invoice = {"reference": reference, "date": day, "order": sale}
    invoice["customer_id"] = integration.call(erp, "ensure_customer", party)["id"]
    return str(integration.call(erp, "issue_invoice", invoice)["number"])


def observe(node: Node, number: str, clerks: dict[str, str]) -> str | None:
    """Returns what a node has done with an order, in the words of the preview; None while it works on it."""
    order = node.read_entity(f"order/woocommerce-{number}")
    if not order or order["status"] in ("skipped", "withdrawn"):
        return "skip" if order and order["fields"]["plan"]["next"] != "leave_out" else "leave_out"
    if order["pending"] or order["status"] in ("posting", "waiting"):
        return None
    books = order["fields"]["books"]
    invoices = [posting["number"] for posting in books if posting["kind"] == "invoice"]
    if not books:
        return "ask" if order["exceptions"] else None
    return "take_over" if clerks.get(number) in invoices else "book_again" if number in clerks else "book"


def compare_with_a_node(integration: Integration, erp: str, shop: Shop, count_invoices: Callable[[], int]) -> dict[str, str]:
    """Returns the preview's action for each order that it lists, after a node has done just that."""
    set_key(integration.folder, "since", to_text(SINCE))
    set_key(integration.folder, "tie_out", {"at": "never"})
    set_key(integration.folder, "uses", {"order-to-cash": {"hooks": HOOKS}})
    clerks = {number: invoice_by_hand(integration, erp, shop.orders[int(number) - 1]) for number in BY_HAND}
    command = ("tie-out", "--go-live", "--config-dir", integration.folder)
    preview = {order["number"]: order for order in json.loads(integration.run_program(*command, "--json"))}
    assert preview["1"].keys() >= {"outlook", "system", "number", "placed", "total", "currency", "invoices"}
    assert [number for number, order in preview.items() if order["outlook"] == "uninvoiced"] == ["1", "4"]
    [by_hand] = (part for part in integration.run_program(*command).split("\n\n") if "by hand" in " ".join(part.split()))
    assert [line.split()[1] for line in by_hand.splitlines() if "WooCommerce" in line] == ["1", "4"]
    assert count_invoices() == len(clerks), "the preview has written to the ERP"

    with Node(integration) as node:
        node.wait_until(lambda: all(node.read_entity(f"order/woocommerce-{number}") for number in (9, 15)), "the poll")
        for number in (order["number"] for order in shop.orders):
            done = node.wait_until(lambda number=number: observe(node, number, clerks), f"order {number}", 240)
            assert done == preview[number]["action"] if number in preview else done in ("skip", "leave_out"), number
        # In a long run of tests, NOW lies behind the poll's cursor.
        now = datetime.now(UTC).replace(microsecond=0)
        shop.orders.append(build_order(17, now, now))
        node.run_program("source", "poll", "woocommerce")
        node.wait_until(lambda: (node.read_entity("order/woocommerce-17") or {}).get("fields", {}).get("invoice"), "an invoice")
    return {number: order["action"] for number, order in preview.items()}
