"""Order to cash, customer sync and item sync in one node. Polls run only on request, so that their order is fixed."""

from tests.systems.company import overlay, set_key

from .common import say
from .packages_stage import Stage, place_order, to_buyer
from .staff import TrytonStaff, VendureStaff
from .sync_scenes import expect
from .vendure_catalog import TRADE

CUSTOMERS, ITEMS = ("vendure_customers", "tryton_customers"), ("vendure_items", "tryton_items")


def play(stage: Stage) -> None:
    (shop,), node = stage.shops, stage.node
    seller, clerk = VendureStaff(shop, "ReadOrder", "ReadPaymentMethod"), TrytonStaff(stage.erp)
    seller.make_skus_unique()
    write_integration(stage)
    for kind in ("customer", "item"):
        node.tell("sync", "plan", kind)
        node.tell("sync", "start", kind, "--keep", "vendure")

    say("a new account and a guest order at once, one of them a new item")
    shop.sign_in(to_buyer("Ada Adler"), TRADE)
    add_item(stage, "Vase")
    orders = [place_order(shop, "Ada Adler", ("Vase", 1)), place_order(shop, "Boris Birke", ("Lamp", 2))]
    stage.wait_for({"order/vendure-1001": "waiting", "order/vendure-1002": "waiting"}, "vendure")
    # No rule could now tell that the order's customer and the synced one are the same.
    (guest,) = (number for number, row in seller.read_customers().items() if row["name"] == "Boris Birke")
    seller.edit_customer(guest, "email", "birke@example.test")
    stage.wait_for({"order/vendure-1001": "waiting", "order/vendure-1002": "awaiting_shipment"}, *CUSTOMERS)
    stage.wait_until("the new item", lambda: bool(clerk.find("product.product", code="VASE")), *ITEMS)

    say("a synced customer orders again, and all is shipped")
    orders.append(place_order(shop, "Ada Adler", ("Lamp", 1)))
    for order in orders:
        shop.ship(order)
    stage.wait_for({f"order/vendure-{order['code']}": "paid" for order in orders}, "vendure", *CUSTOMERS, *ITEMS)

    books, emails = stage.erp.read_company(1), ["ada@example.test", "birke@example.test", "ada@example.test"]
    expect("the parties", sorted(stage.erp.read_books()["customers"]), emails[:2])
    expect("the shop's customers", len(seller.read_customers()), 2)
    expect(
        "the invoices",
        sorted((one["order"], one["email"], one["total"], one["state"]) for one in books["documents"]),
        [(order["code"], email, order["totalWithTax"], "paid") for order, email in zip(orders, emails, strict=True)],
    )
    expect("the products VASE", len(stage.erp.call("product.product", "search", [["code", "=", "VASE"]], 0, None, None)), 1)
    expect("the lines with it", len(stage.erp.call("sale.line", "search", [["product.code", "=", "VASE"]], 0, None, None)), 1)
    expect("the exceptions", stage.list_troubles(), [])
    say("each customer and item is there once, and all invoices are paid")


def write_integration(stage: Stage) -> None:
    node, folder = stage.node, stage.node.integration
    say("syncline init --template order-to-cash --use vendure,tryton; add customer-sync; add item-sync")
    node.run("init", "--template", "order-to-cash", "--use", "vendure,tryton", folder)
    for package in ("customer-sync", "item-sync"):
        node.run("add", package, "--config-dir", folder)
    set_key(folder, "systems", {"vendure": {}, "tryton": {"settings": {"item_category": "USt 19 %"}}})
    stage.erp.configure(folder)
    for source in ("vendure", *CUSTOMERS, *ITEMS):
        overlay(folder, "sources", source, poll={"every": "20m"})
    stage.check_and_start("vendure", "tryton")


def add_item(stage: Stage, name: str) -> None:
    (shop,), texts = stage.shops, {"languageCode": "en", "name": name}
    page = {"translations": [texts | {"slug": name.lower(), "description": ""}]}
    product = shop.admin.change("createProduct", "CreateProductInput", page)["id"]
    variant = {"productId": product, "sku": name.upper(), "price": 3000, "trackInventory": "FALSE", "translations": [texts]}
    shop.facts["variants"][name] = shop.admin.change("createProductVariants", "[CreateProductVariantInput!]", [variant])[0]["id"]
