"""Buyers and orders in an ERP's own country and currency, and a node that books them."""

import itertools
import secrets
from datetime import UTC, datetime
from decimal import Decimal
from urllib.parse import quote

from erps import SKU, add_up
from kit import Node, money

TODAY = datetime.now(UTC).date().isoformat()
NUMBERS = itertools.count(1001)
KINDS = ("order", "debtor", "invoice", "payment")


def make_reference():
    return f"T-{next(NUMBERS)}"


def make_debtor_key():
    """Returns a reference of the form by which a connector knows the customers that it has created."""
    return secrets.token_hex(8)


def build_buyer(erp, number=None, postal_code="20457", **more):
    number = number or next(NUMBERS)
    address = {"street": "1 Quay", "city": "Town", "postal_code": postal_code, "country": erp.country}
    return {"name": f"Buyer {number}", "email": f"buyer{number}@example.test", "address": address, **more}


def build_order(erp, buyer, number=None, quantity=1, price="100.00", tax=None, currency=None):
    currency = currency or erp.currency
    net = Decimal(price) * quantity
    tax = Decimal(tax or round(net * erp.rate / 100, 2))
    amounts = {name: money(amount, currency) for name, amount in {"unit_price": price, "net": net, "tax": tax}.items()}
    line = {"sku": SKU, "description": "Widget", "quantity": quantity, "tax_rate": erp.rate, **amounts}
    head = {"number": str(number or next(NUMBERS)), "date": TODAY, "customer": buyer}
    return head | {"lines": [line], "tax": amounts["tax"], "total": money(net + tax, currency)}


class Changes:
    """The changes of an ERP's books since this was made."""

    def __init__(self, erp):
        self.erp, self.before = erp, erp.read_documents()

    def list_new(self, kind):
        return [one for key, one in self.erp.read_documents().items() if key not in self.before and one.kind == kind]

    def read_balances(self):
        earlier = [(account, -amount) for one in self.before.values() for account, amount in one.postings.items()]
        return add_up([*earlier, *self.erp.read_balances().items()])


class Site(Node):
    """A node that books a shop's orders in an ERP during a `with`."""

    kinds = KINDS

    def __init__(self, erp, integration, *settings):
        super().__init__(integration, *settings)
        self.erp = erp

    def __enter__(self):
        super().__enter__()
        try:
            self.erp.sign_in(self)
            self.wait_for_poll()
        except BaseException:
            self.kill()
            raise
        return self

    def wait_for_poll(self):
        def has_polled():
            [poll] = (one["poll"] for one in self.request("GET", "/v1/sources").body["items"] if one["name"] == "erp")
            return poll and poll["status"] == "idle" and "run" in poll["fields"]

        self.wait_until(has_polled, "the poll of the ERP")

    def poll(self):
        self.wait_for_poll()
        self.run_program("source", "poll", "erp")
        self.wait_for_poll()
        self.wait_for_rest([])

    def report(self, order, revision=1, **facts):
        """Sends all that the shop knows of an order. The same revision is the same message."""
        data = {"order": order, "changed_at": f"{TODAY}T00:00:{revision:02}Z", "shipped": False} | facts
        self.erp.deliver(self, f"{order['number']}-{revision}", data)

    def report_paid(self, order):
        self.report(order, shipped=True, payments=[{"id": f"card-{order['number']}", "date": TODAY, "amount": order["total"]}])

    def read_order(self, order):
        return self.read_entity(f"order/{self.erp.shop}-{order['number']}")

    def import_transfer(self, line, amount, payer, text):
        """Imports a bank statement of one line."""
        file = self.integration.folder.parent / "statement.csv"
        file.write_text(f"id,date,amount,currency,name,text\n{line},{TODAY},{amount},{self.erp.currency},{payer},{text}\n")
        self.run_program("batch", file, "--source", "bank")

    def list_all(self, path):
        items, page = [], {"next": ""}
        while page.get("next") is not None:
            page = self.request("GET", f"/v1/{path}?limit=200" + (f"&after={quote(page['next'])}" if page["next"] else "")).body
            items += page["items"]
        return items

    def list_questions(self):
        """Returns the open exceptions, without those that report a restore and the messages that it has lost."""
        return [one for one in self.list_all("exceptions") if one["entity"].split("/")[0] in (*KINDS, "poll")]

    def wait_for_rest(self, orders):
        """Waits until the node knows these orders, and nothing is pending."""

        def read_all():
            return {one["id"]: one["seq"] for kind in self.kinds for one in self.list_all(f"entities/{kind}")}

        def is_at_rest():
            if any(one.get("intake") and one["intake"]["requests"] for one in self.request("GET", "/v1/sources").body["items"]):
                return False
            if any(one["waiting"] or one["in_flight"] for one in self.request("GET", "/v1/connectors").body["items"]):
                return False
            before = read_all()
            if not {f"order/{self.erp.shop}-{order['number']}" for order in orders} <= before.keys():
                return False
            # Work can move to an entity that was just read, so nothing may have changed meanwhile.
            return not any(self.read_entity(entity)["pending"] for entity in before) and read_all() == before

        self.wait_until(is_at_rest, "the node to be at rest", 900)

    def back_up(self):
        self.run_program("store", "backup", self.data.with_suffix(".backup"))

    def restore(self):
        """Goes back to the backup. The ERP has forgotten its idempotency keys by then."""
        self.stop()
        self.erp.forget_keys()
        self.integration.run_program("store", "restore", self.data.with_suffix(".backup"), "--set", f"node.data_dir={self.data}")
        self.start()
        self.erp.sign_in(self)
