"""Installs and runs Vendure, and does there what customers and the shop's staff do. Amounts are in cents, as in its API."""

import hashlib
import json
import os
import secrets
import shutil
import sqlite3
import subprocess
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import closing, contextmanager
from datetime import UTC, datetime
from itertools import product
from pathlib import Path
from typing import Any

from tests.kit.node import OPENER, Failure, Server

from . import vendure_catalog

FILES = Path(__file__).with_name("vendure_shop")
ERROR = "... on ErrorResult { errorCode message }"
ORDER = """id code state currencyCode total totalWithTax taxSummary { taxRate taxBase taxTotal } customer { emailAddress }
    shippingAddress { countryCode } modifications { refund { id } }
    lines { id quantity taxRate proratedLinePrice proratedLinePriceWithTax } fulfillments { state }
    payments { id updatedAt method state amount refunds { id updatedAt state total shipping lines { orderLineId } } }"""
ADDRESS = {"streetLine1": "Königstraße 12", "city": "Hamburg", "postalCode": "22767"}

Json = dict[str, Any]


def hash_files(*paths: Path) -> str:
    return hashlib.sha256(b"".join(path.read_bytes() for path in paths)).hexdigest()[:16]


class Session:
    """A signed-in or anonymous user of the Admin API or the Shop API."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.token = ""

    def ask(self, query: str, variables: Json | None = None, channel: str = "", currency: str = "") -> Any:
        """Returns the last field of the answer. Any error, also a refused mutation, is a failure."""
        headers = {"content-type": "application/json"}
        if self.token:
            headers["authorization"] = f"Bearer {self.token}"
        if channel:
            headers["vendure-token"] = channel
        url = f"{self.url}?currencyCode={currency}" if currency else self.url
        request = urllib.request.Request(url, json.dumps({"query": query, "variables": variables}).encode(), headers)
        try:
            answer = OPENER.open(request, timeout=300)
        except urllib.error.HTTPError as error:
            answer = error
        with answer:
            self.token = answer.headers.get("vendure-auth-token") or self.token
            body = json.load(answer)
        fields = list((body.get("data") or {}).values())
        errors = body.get("errors") or [field for field in fields if isinstance(field, dict) and "errorCode" in field]
        if errors:
            raise Failure(f"Vendure refused `{' '.join(query.split())[:200]}`: {errors[0]}")
        return fields[-1]

    def change(self, mutation: str, input_type: str, value: Any, fields: str = "id", channel: str = "") -> Any:
        """Calls a mutation whose only argument is `input`."""
        selection = f"{{ {fields} }}" if fields else ""
        query = f"mutation($input: {input_type}!) {{ {mutation}(input: $input) {selection} }}"
        return self.ask(query, {"input": value}, channel)


class Shop:
    def __init__(self, home: Path, work: Path, first_number: int = 0) -> None:
        """Orders are counted from `first_number`; without one they get Vendure's random codes."""
        self.home, self.work, self.first_number = home, work, first_number
        version = hash_files(FILES / "package-lock.json", FILES / "server.js", Path(vendure_catalog.__file__))
        self.prepared = home / f"prepared-{version}"
        self.server: Server | None = None
        self.accounts: dict[str, Session] = {}

    def install(self, port: int) -> None:
        """Installs the packages and prepares a database with the catalog, unless that is done."""
        stamp = self.home / f"installed-{hash_files(FILES / 'package-lock.json')}"
        if not stamp.exists():
            self.install_packages()
            stamp.touch()
        shutil.copy(FILES / "server.js", self.home)
        if (self.prepared / "shop.json").exists():
            return
        shutil.rmtree(self.prepared, ignore_errors=True)
        self.prepared.mkdir(mode=0o700)
        password = secrets.token_hex(12)
        try:
            self.launch(port, self.prepared / "shop.sqlite", password, create=True)
            facts = vendure_catalog.create(self.admin)
        finally:
            self.stop()
        (self.prepared / "shop.json").write_text(json.dumps({**facts, "password": password}))

    def install_packages(self) -> None:
        if not shutil.which("npm"):
            raise Failure("Vendure needs Node.js 26 or later with npm")
        self.home.mkdir(parents=True, exist_ok=True)
        for name in ("package.json", "package-lock.json"):
            shutil.copy(FILES / name, self.home)
        done = subprocess.run(
            ["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=self.home, capture_output=True, text=True
        )
        if done.returncode:
            raise Failure(f"`npm ci` failed:\n{done.stderr[-3000:]}")

    def start(self, port: int) -> None:
        """Starts from a fresh copy of the prepared database."""
        self.facts = json.loads((self.prepared / "shop.json").read_text())
        shutil.copy(self.prepared / "shop.sqlite", self.work)
        self.launch(port, self.work / "shop.sqlite", self.facts["password"], create=False)

    def launch(self, port: int, database: Path, password: str, create: bool) -> None:
        self.url = f"http://127.0.0.1:{port}"
        env = {"SHOP_PORT": str(port), "SHOP_DATABASE": str(database), "SHOP_PASSWORD": password, "TZ": "UTC"}
        env |= {"SHOP_CREATE": str(create).lower(), "NODE_ENV": "production", "PATH": os.environ["PATH"]}
        env |= {"SHOP_FIRST_NUMBER": str(self.first_number)}
        self.server = Server(["node", "server.js"], self.work / "vendure.log", port, env, cwd=self.home, ready_path="/health")
        self.server.start(timeout=600)
        self.admin = Session(f"{self.url}/admin-api")
        self.admin.ask(f'mutation($it: String!) {{ login(username: "admin", password: $it) {{ {ERROR} }} }}', {"it": password})

    def stop(self) -> None:
        if self.server:
            self.server.kill()

    def environment(self) -> dict[str, str]:
        return {"VENDURE_URL": self.url, "VENDURE_API_KEY": self.facts["api_key"]}

    def open_cart(self, buyer: Json, channel: str, currency: str, items: list[tuple[str, int]]) -> Session:
        """Fills a cart, as a guest or, if the buyer is `registered`, after signing in."""
        session = self.sign_in(buyer, channel) if buyer["registered"] else Session(f"{self.url}/shop-api")
        inputs = [{"productVariantId": self.facts["variants"][name], "quantity": quantity} for name, quantity in items]
        query = "mutation($inputs: [AddItemInput!]!) { addItemsToOrder(inputs: $inputs) { errorResults { __typename } } }"
        if refused := session.ask(query, {"inputs": inputs}, channel, currency)["errorResults"]:
            raise Failure(f"Vendure refused {items}: {refused}")
        return session

    def sign_in(self, buyer: Json, channel: str) -> Session:
        email = buyer["emailAddress"]
        if email not in self.accounts:
            session = self.accounts[email] = Session(f"{self.url}/shop-api")
            account = {**to_customer(buyer), "password": secrets.token_hex(8)}
            session.change("registerCustomerAccount", "RegisterCustomerInput", account, ERROR, channel)
            query = f"mutation($name: String!, $word: String!) {{ login(username: $name, password: $word) {{ {ERROR} }} }}"
            session.ask(query, {"name": email, "word": account["password"]}, channel)
        return self.accounts[email]

    def check_out(
        self, cart: Session, buyer: Json, channel: str, currency: str, coupons: list[str], shipping: str, method: str
    ) -> Json:
        steps = [] if buyer["registered"] else ["setCustomerForOrder(input: $customer)"]
        if "vat_id" in buyer:
            steps += [f'setOrderCustomFields(input: {{customFields: {{vatId: "{buyer["vat_id"]}"}}}})']
        steps += ["setOrderShippingAddress(input: $address)"]
        steps += [f'setOrderShippingMethod(shippingMethodId: ["{self.facts["shipping"][shipping]}"])']
        steps += [f'applyCouponCode(couponCode: "{coupon}")' for coupon in coupons]
        steps += ['transitionOrderToState(state: "ArrangingPayment")']
        steps += [f'addPaymentToOrder(input: {{method: "{method}", metadata: {{}}}})']
        fields = " ".join(f"step{i}: {step} {{ ... on Order {{ id }} {ERROR} }}" for i, step in enumerate(steps))
        parameters = "$address: CreateAddressInput!" + ("" if buyer["registered"] else ", $customer: CreateCustomerInput!")
        address = {**ADDRESS, "countryCode": buyer.get("country", "DE"), "fullName": f"{buyer['firstName']} {buyer['lastName']}"}
        variables = {"address": address, "customer": to_customer(buyer)}
        return self.read_order(cart.ask(f"mutation({parameters}) {{ {fields} }}", variables, channel, currency)["id"])

    def read_order(self, order_id: str) -> Json:
        order: Json = self.admin.ask(f"query($id: ID!) {{ order(id: $id) {{ {ORDER} }} }}", {"id": order_id})
        return order

    def date_back(self, order: Json, to: datetime) -> None:
        """Moves all that has just happened to an order into the past. No call of the API sets these times."""
        seconds = int((datetime.now(UTC) - to).total_seconds())
        rows = {
            "order": "id = ?",
            "order_line": "orderId = ?",
            "payment": "orderId = ?",
            "fulfillment": "id IN (SELECT fulfillmentId FROM order_fulfillments_fulfillment WHERE orderId = ?)",
        }
        with closing(sqlite3.connect(self.work / "shop.sqlite", timeout=60)) as database, database:
            for table, condition in rows.items():
                for column in ["createdAt", "updatedAt", *(["orderPlacedAt"] if table == "order" else [])]:
                    earlier = f"strftime('%Y-%m-%d %H:%M:%f', {column}, '-{seconds} seconds')"
                    database.execute(f'UPDATE "{table}" SET {column} = {earlier} WHERE {condition}', [order["id"]])

    @contextmanager
    def pretend(self, time: datetime, *orders: Json) -> Iterator[None]:
        """Dates all that happens in a block back to `time`. A poll then finds these orders, and those placed in the block."""
        began = datetime.now(UTC)
        yield
        tables = ("order_line", "payment", "refund", "fulfillment", "order_modification", "history_entry")
        with closing(sqlite3.connect(self.work / "shop.sqlite", timeout=60)) as database, database:
            for table, column in [*product(tables, ("createdAt", "updatedAt")), ("order", "orderPlacedAt")]:
                earlier = f"strftime('%Y-%m-%d %H:%M:%f', {column}, '-{int((began - time).total_seconds())} seconds')"
                database.execute(f'UPDATE "{table}" SET {column} = {earlier} WHERE {column} >= ?', [f"{began:%F %T}"])
            touch = """UPDATE "order" SET updatedAt = strftime('%Y-%m-%d %H:%M:%f') WHERE id = ?"""
            database.executemany(touch, [[order["id"]] for order in orders])

    def add_surcharge(self, order: Json, channel: str, price: int) -> Json:
        """Adds a fee to a paid order and takes a second payment. Stock Vendure has no other line without a product."""
        move = f"mutation($id: ID!, $state: String!) {{ transitionOrderToState(id: $id, state: $state) {{ {ERROR} }} }}"
        fee = {"description": "Gift wrapping", "price": price, "priceIncludesTax": True, "taxRate": 19, "taxDescription": "VAT"}
        change = {"dryRun": False, "orderId": order["id"], "surcharges": [fee], "options": {"freezePromotions": True}}
        self.admin.ask(move, {"id": order["id"], "state": "Modifying"}, channel)
        self.admin.change("modifyOrder", "ModifyOrderInput", change, ERROR, channel)
        self.admin.ask(move, {"id": order["id"], "state": "ArrangingAdditionalPayment"}, channel)
        payment = {"orderId": order["id"], "method": vendure_catalog.CARD, "transactionId": f"fee-{order['id']}", "metadata": {}}
        self.admin.change("addManualPaymentToOrder", "ManualPaymentInput", payment, ERROR, channel)
        self.admin.ask(move, {"id": order["id"], "state": "PaymentSettled"}, channel)
        return self.read_order(order["id"])

    def ship(self, order: Json) -> None:
        lines = [{"orderLineId": line["id"], "quantity": line["quantity"]} for line in order["lines"]]
        handler = vendure_catalog.to_operation("manual-fulfillment", method="Parcel", trackingCode=order["code"])
        fields = f"... on Fulfillment {{ id }} {ERROR}"
        made = self.admin.change("addFulfillmentToOrder", "FulfillOrderInput", {"lines": lines, "handler": handler}, fields)
        self.admin.ask(f'mutation($id: ID!) {{ transitionFulfillmentToState(id: $id, state: "Shipped") {{ {ERROR} }} }}', made)

    def cancel(self, order: Json) -> None:
        self.admin.change("cancelOrder", "CancelOrderInput", {"orderId": order["id"], "cancelShipping": True}, ERROR)

    def refund(self, order: Json, amount: int, line: Json | None = None) -> None:
        lines = [{"orderLineId": line["id"], "quantity": line["quantity"]}] if line else []
        refund = {"paymentId": order["payments"][0]["id"], "amount": amount, "lines": lines, "shipping": 0, "adjustment": 0}
        fields = f"... on Refund {{ id }} {ERROR}"
        made = self.admin.change("refundOrder", "RefundOrderInput", {**refund, "reason": "The customer's wish"}, fields)
        self.admin.change("settleRefund", "SettleRefundInput", {**made, "transactionId": f"back-{made['id']}"}, ERROR)

    def settle(self, order: Json) -> None:
        """Marks a transfer as received, as the staff does when it is on the bank statement."""
        self.admin.ask(f"mutation($id: ID!) {{ settlePayment(id: $id) {{ {ERROR} }} }}", {"id": order["payments"][0]["id"]})

    def list_orders(self) -> list[Json]:
        """Returns all placed orders. Nothing may change meanwhile."""
        options = "{filter: {orderPlacedAt: {isNull: false}}, sort: {id: ASC}, take: 100, skip: $skip}"
        query = f"query($skip: Int) {{ orders(options: {options}) {{ items {{ {ORDER} }} }} }}"
        orders: list[Json] = []
        while page := self.admin.ask(query, {"skip": len(orders)})["items"]:
            orders += page
        return orders

    def read_stock(self) -> dict[str, int]:
        """Returns what is on hand of each SKU whose stock is tracked."""
        stock: dict[str, int] = {}
        for variant in self.admin.ask("{ productVariants { items { sku trackInventory stockLevels { stockOnHand } } } }")[
            "items"
        ]:
            if variant["trackInventory"] == "TRUE":
                stock[variant["sku"]] = stock.get(variant["sku"], 0) + sum(at["stockOnHand"] for at in variant["stockLevels"])
        return stock


def to_customer(buyer: Json) -> Json:
    return {name: buyer[name] for name in ("firstName", "lastName", "emailAddress")}
