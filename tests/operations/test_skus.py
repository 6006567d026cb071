"""A row in tables/skus.csv renames one product, and leaves all others alone."""

import unittest

from tests.kit.node import wait_until
from tests.systems.company import add_rows

from .shop import Shop

ORDERS = {1: ("LAMP",), 2: ("MUG",), 3: ("LAMP", "BOOK")}


def map_skus(shop, rows):
    (shop.config / "tables/skus.csv").write_text("sku,erp_sku\n")
    add_rows(shop.config, "skus", rows.items())
    shop.apply()


class Skus(unittest.TestCase):
    def check_booked(self, shop, number, skus):
        order = shop.wait_for_order(number, "paid")
        booked = [call for call in shop.list_calls("issue_invoice") if call["order"]["number"] == str(number)]
        self.assertEqual([[line["sku"] for line in call["order"]["lines"]] for call in booked], [skus])
        page = shop.read_page(f"/entities/order/webshop-{number}")
        self.assertIn(f"booked a payment of {119 * len(skus)}.00 EUR for invoice {order['fields']['invoice']}.", page)

    def check_all_booked(self, shop):
        shop.report_order(4, ("BOOK", "MUG"))
        for number, skus in {1: ["LIGHT-1"], 2: ["MUG"], 3: ["LIGHT-1", "BOOK"], 4: ["BOOK", "MUG"]}.items():
            self.check_booked(shop, number, skus)
        self.assertEqual(shop.list_exceptions(), [])

    def test_orders_for_other_products_pass(self):
        with Shop() as shop:
            shop.begin()
            add_rows(shop.config, "skus", [("LAMP", "LIGHT-1")])
            self.assertIn("This change causes no writes by itself", shop.apply())
            for number, skus in ORDERS.items():
                shop.report_order(number, skus)
            self.check_all_booked(shop)

    def test_an_order_that_a_wrong_row_has_stopped_goes_on_when_it_is_migrated(self):
        with Shop("fd0b1c2e") as shop:
            shop.begin()
            map_skus(shop, {"buch-1": "BUCH"})
            shop.report_order(1, ("buch-1",))
            shop.wait_for_order(1, "refused")
            map_skus(shop, {"buch-1": "BOOK"})
            shop.update()
            self.check_booked(shop, 1, ["BOOK"])

    def test_a_corrected_row_applies_until_the_line_is_booked(self):
        skus = ("buch-1", "tasse-1", "MUG")
        shipments = [{"date": "2027-01-04", "goods": [{"sku": sku, "quantity": 1} for sku in skus]}]
        with Shop() as shop:
            shop.begin()
            map_skus(shop, {"buch-1": "BUCH", "tasse-1": "BUCH", "MUG": "BECHER"})
            shop.report_order(1, skus, shipments=shipments)
            shop.wait_for_order(1, "refused")
            map_skus(shop, {"buch-1": "BOOK", "tasse-1": "LIGHT-1"})
            shop.run(f"exceptions retry {shop.list_exceptions()[0]['id']} --reason test")
            self.check_booked(shop, 1, ["BOOK", "LIGHT-1", "MUG"])
            goods = shop.read_order(1)["fields"]["report"]["shipments"][0]["goods"]
            self.assertEqual([one["sku"] for one in goods], ["BOOK", "LIGHT-1", "MUG"])

            map_skus(shop, {"buch-1": "MUG", "MUG": "BOOK"})
            shop.report_order(1, skus, shipments=shipments)
            shop.report_order(2, ("buch-1", "MUG"))
            self.check_booked(shop, 2, ["MUG", "BOOK"])
            self.check_booked(shop, 1, ["BOOK", "LIGHT-1", "MUG"])
            self.assertEqual(shop.list_exceptions(), [])

    def test_the_shop_gets_stock_and_shipments_under_its_own_skus(self):
        with Shop() as shop:
            shop.begin()
            shop.stock += [{"sku": "BOOK", "available": 3}, {"sku": "OLD", "available": 1}, {"sku": "TEA", "available": 2}]
            shop.choose(erp_ships=True, send_shipments_to=["webshop"], send_stock_to=["webshop"])
            map_skus(shop, {"mug/red": "MUG", "mug/blue": "MUG", "OLD": "BOOK"})
            shop.report_order(1, ("mug/red", "mug/blue"), shipped=False)
            shop.wait_for_order(1, "awaiting_shipment")
            shop.ship(1, "A")
            shop.ship(1, "B")
            told = shop.list_calls("report_shipments")[-1]["shipments"]
            self.assertEqual([one["goods"] for one in told], [[{"sku": sku, "quantity": 1}] for sku in ("mug/red", "mug/blue")])
            wait_until(lambda: len(shop.list_keys("stock")) == len(shop.stock))
            shop.wait_until_idle()
            levels = [(call["sku"], call["available"]) for call in shop.list_calls("set_stock")]
            self.assertCountEqual(levels, [("mug/red", 7), ("mug/blue", 7), ("MUG", 7), ("OLD", 3), ("BOOK", 3), ("TEA", 2)])
            self.assertEqual(shop.list_exceptions(), [])

    def test_orders_that_the_row_has_stopped_go_on_after_the_update(self):
        with Shop("fd0b1c2e") as shop:
            shop.begin()
            shop.report_order(3, ORDERS[3])
            shop.wait_for_order(3, "refused")
            add_rows(shop.config, "skus", [("LAMP", "LIGHT-1")])
            shop.apply()
            for number in (1, 2):
                shop.report_order(number, ORDERS[number])
            shop.wait_for_order(1, "paid")
            self.assertIn("table `skus` has no row", str(shop.list_exceptions()))
            warnings = str(shop.report("lint config", codes=(0,)))
            self.assertIn("a lookup in tables/skus.csv is compared with null", warnings)
            self.assertIn("known fault with money. Version 3 fixes it: ", warnings)
            self.assertIn("One row in tables/skus.csv stopped", warnings)
            shop.update()
            self.check_all_booked(shop)
            self.assertNotIn("skus.csv", str(shop.report("lint config", codes=(0,))))
