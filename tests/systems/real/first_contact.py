"""`connectors check` with a real ERP: it plans the orders of a fake WooCommerce, and compares with the ERP's own description."""

import json
import sys
from pathlib import Path
from typing import Any

from tests.systems.company import set_key

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
from go_live import NEW, Shop, build_order  # noqa: E402
from kit import Integration, Server  # noqa: E402


def connect(known: Integration, folder: Path, use: str, urls: dict[str, str]) -> Integration:
    """Returns a new integration for the ERP that `known` talks to."""
    env = {name: value for name, value in known.env.items() if name.startswith(("TRYTON_", "ODOO_"))}
    return Integration(folder, use, urls, env)


def plan_orders(erp: Any, connector: str, known: Integration, folder: Path) -> None:
    """New customers order before the go-live. One wants a product that the ERP lacks, one is held, and a hook names no field."""
    shop, before = Shop(), erp.read_books()
    shop.orders = [build_order(number, NEW, NEW) for number in range(701, 706)]
    for order in shop.orders:
        order["line_items"][0]["sku"] = "GONE" if order["id"] == 702 else "MUG"
    with Server(shop.handle) as server:
        integration = connect(known, folder, f"woocommerce,{erp.system}", {"woocommerce": server.url})
        erp.configure(integration.folder)
        set_key(folder, "uses", {"order-to-cash": {"hooks": {"hold_order": "order.number == '703' ? 'Large order' : null"}}})
        hooks = {"sales_order_values": {"x_centre": "order.number"}}
        set_key(folder, "systems", {"woocommerce": None, connector: {"is": erp.system, "hooks": hooks}})
        report = json.loads(integration.check("woocommerce", "--save", "--json"))
    found, mismatches = report["sources"][0], report["descriptions"][0]["mismatches"]
    assert [(one["field"], one["operations"]) for one in mismatches] == [("x_centre", ["book_order"])], mismatches
    stops = {one["name"]: one["reason"] for group in found["stops"] for one in group["documents"]}
    assert list(stops) == ["woocommerce-702", "woocommerce-703"], found
    assert "GONE" in stops["woocommerce-702"] and "Large order" in stops["woocommerce-703"], stops
    assert found["writes"] == {f"{connector}.ensure_customer": 3, f"{connector}.book_order": 3}, found
    assert erp.read_books() == before
    buyers = [["name", "like", "%Berger 70%"]]
    assert not (erp.call("party.party", "search", buyers) if connector == "tryton" else erp.search("res.partner", buyers, "id"))
    sample = Path(found["sample"]["file"]).read_text()
    assert not [word for word in ("Berger", "anna7", "Hafenstr") if word in sample], sample
    assert "5 cases passed" in integration.test("--filter", "document ")


def compare_description(erp: Any, connector: str, known: Integration, folder: Path) -> None:
    """The shipped requests fit, and a field that a user's own operation misspells does not."""
    integration = connect(known, folder, f"woocommerce,{erp.system}", {})
    erp.configure(folder)
    shipped = json.loads(integration.check(connector, "--json"))["descriptions"][0]
    assert shipped["fields"] > 200 and not shipped["mismatches"], shipped
    model, lines, line = {
        "tryton": ("sale.sale", "lines", "['create', [{'quantitty': 1}]]"),
        "odoo": ("sale.order", "order_line", "[0, 0, {'quantitty': 1}]"),
    }[connector]
    step = {
        "call": "create",
        "unless": "size(steps.found.rows) > 0",
        "with": {"model": f"'{model}'", "values": {lines: f"[{line}]"}},
    }
    call, fields = ("find", "'id'") if connector == "tryton" else ("search", "['id']")
    search = {"call": call, "with": {"model": f"'{model}'", "domain": "[]", "fields": fields}}
    own = {"extends": connector, "operations": {"add_own_order": {"steps": {"found": search, "created": step}}}}
    (folder / "connectors").mkdir(exist_ok=True)
    (folder / "connectors/own.yaml").write_text(json.dumps(own))
    found = json.loads(integration.check(connector, "--json"))["descriptions"][0]["mismatches"]
    assert [(one["field"], one["operations"]) for one in found] == [("quantitty", ["add_own_order"])], found
