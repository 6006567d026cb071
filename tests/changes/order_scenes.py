"""Orders and payments of the shipped shops, CRMs and providers, booked in the simulated ERP; and bookings in the shipped ERPs."""

import itertools
import re
from collections import Counter
from datetime import timedelta
from unittest import mock

import fake_avalara
import fake_billing
import fake_stripe
import test_hubspot
import test_salesforce
import test_shopify
import test_woocommerce
from erps import ERPS, HOME, Simulated, forward
from kit import Integration, to_json
from order_sources import NOW, START, to_text
from shop import TODAY, Changes, build_buyer, build_order
from trials import Scene, flatten

from tests.kit.node import find_port
from tests.systems.company import overlay
from tests.systems.real import vendure
from tests.systems.real.packages_stage import place_order

# A member counts as always there after 200 records.
LEARNT, PLAYED = range(1001, 1211), range(2001, 2007)
ROLES = dict.fromkeys(("payments", "tax", "warehouse", "support", "mail"), "none")


class Orders(Scene):
    """The facts of a trial are the values in the calls that write to the ERP.

    The ERP cannot go back, so a call that an earlier trial has made gets the answer of that time.
    """

    source: str
    env, roles, uses = {}, {}, ("order-to-cash",)

    def start_systems(self):
        """Returns the handler of each system's requests."""
        raise NotImplementedError

    def place(self, numbers):
        """Lets the system have these orders, and no others."""
        raise NotImplementedError

    def open(self):
        handlers = self.start_systems()
        urls = {name: self.serve(self.wrap(handle) if name == self.package else handle) for name, handle in handlers.items()}
        self.erp = self.enter_context(Simulated(self.folder))
        self.answers, self.counts, self.erp.server.handle = {}, Counter(), self.replay
        template = Integration(self.folder / "sandbox", "", template="sandbox").folder
        (self.folder / "integration/packages").mkdir(parents=True)
        (template / "packages/accounts").rename(self.folder / "integration/packages/accounts")
        company = {"currency": "EUR", "tie_out": {"at": "never"}}
        company["roles"] = ROLES | {"receivables": "accounts", "sales_orders": "accounts"} | self.roles
        company |= {"systems": dict.fromkeys([*urls, "accounts"], {}), "uses": dict.fromkeys(self.uses, {})}
        integration = self.write_integration(company, urls, self.erp.env | self.env)
        overlay(integration.folder, "connectors", "accounts", limits={"rate": "10000/s"})
        self.poll_rarely(integration, self.source, "erp")
        return integration

    def replay(self, request):
        call = (request.path, request.body)
        self.counts[call] += 1
        if (call, self.counts[call]) not in self.answers:
            self.answers[call, self.counts[call]] = self.erp.serve(request)
        return self.answers[call, self.counts[call]]

    def send(self, numbers):
        self.place(numbers)
        self.node.run_program("source", "rewind", self.source, "--cursor", to_json({"since": to_text(START)}))

    def learn(self):
        """A member that an answer has only once needs ten answers."""
        for first in range(0, len(LEARNT), 20):
            self.send(LEARNT[first : first + 20])
            self.wait_for_rest()

    def reset(self):
        self.counts.clear()
        self.erp.server.requests.clear()

    def play(self):
        self.send(PLAYED)

    def list_written(self):
        def list_facts(request):
            return [(request.path.split("/")[-1], request.json.get("reference"), *leaf) for leaf in flatten(request.json)]

        # A call may be repeated under its reference.
        return {fact for request in list(self.erp.server.requests) if self.erp.is_write(request) for fact in list_facts(request)}


class Shopify(Orders):
    source = "shopify_poll"

    def start_systems(self):
        test_shopify.load_schema()
        self.shop = test_shopify.Shopify()
        return {"shopify": self.shop.handle}

    def place(self, numbers):
        self.shop.orders = list(map(self.build_order, numbers))

    def build_order(self, number):
        bag, connection, transaction = test_shopify.bag, test_shopify.connection, test_shopify.transaction
        shipment = {"status": "SUCCESS", "createdAt": to_text(NOW)}
        shipment["fulfillmentLineItems"] = connection([{"quantity": 2, "lineItem": test_shopify.line()}])
        shipping = {"id": "S1", "title": "Standard", "originalPriceSet": bag("5.0"), "discountAllocations": []}
        shipping["taxLines"] = [{"rate": 0.19, "priceSet": bag("0.95")}]
        more = {"email": f"anna{number}@example.com", "displayFulfillmentStatus": "FULFILLED", "fulfillments": [shipment]}
        more |= {"customer": {"legacyResourceId": str(number), "firstName": "Anna", "lastName": f"Berger {number}"}}
        more |= {"shippingLines": connection([shipping]), "transactions": [transaction("243.95")], "totalTaxSet": bag("38.95")}
        more |= dict.fromkeys(("totalPriceSet", "currentTotalPriceSet"), bag("243.95"))
        more["refunds"] = [test_shopify.refund(1, transaction("119.0", kind="REFUND"))] * (number % 3 == 0)
        return test_shopify.order(number, 2, **more)


class ShopifyWebhooks(Shopify):
    def send(self, numbers):
        with mock.patch.object(test_shopify, "to_json", lambda body: to_json(self.alter(body))):
            for number in numbers:
                customer = {"id": number, "first_name": "Anna", "last_name": f"Berger {number}"}
                more = {"email": f"anna{number}@example.com", "customer": customer, "fulfillment_status": "fulfilled"}
                test_shopify.send_webhook(self.node, number, [], payment_gateway_names=["shopify_payments"], **more)


class WooCommerce(Orders):
    source = "woocommerce"

    def start_systems(self):
        test_woocommerce.load_types()
        self.shop = test_woocommerce.WooCommerce()
        return {"woocommerce": self.shop.handle}

    def place(self, numbers):
        done = dict.fromkeys(("date_completed", "date_completed_gmt"), test_woocommerce.PLACED) | {"status": "completed"}
        done |= {"fee_lines": [], "total": "124.950000"}
        orders = [test_woocommerce.order(number, customer_id=number, transaction_id=f"T-{number}", **done) for number in numbers]
        for order in orders:
            order["billing"] |= {"email": f"anna{order['id']}@example.com", "last_name": f"Berger {order['id']}"}
            order["date_modified_gmt"] = to_text(NOW - timedelta(seconds=3000 - order["id"]), "")
        self.shop.orders = orders


class Deals(Orders):
    """The orders of a CRM, whose tax comes from Avalara."""

    env, roles = fake_avalara.ENV, {"tax": "avalara"}

    def open(self):
        self.avalara = fake_avalara.Avalara()
        integration = super().open()
        fake_avalara.fill_table(integration)
        return integration

    def reset(self):
        super().reset()
        self.avalara.documents.clear()


class HubSpot(Deals):
    source = "hubspot"

    def start_systems(self):
        self.crm = test_hubspot.HubSpot()
        return {"hubspot": self.crm.handle, "avalara": self.avalara.handle}

    def place(self, numbers):
        self.crm.records["deals"] = {}
        for number in numbers:
            self.crm.add_deal(number, "open", "won")
            company = {"name": f"ACME {number}", "address": "Kai 1", "city": "Hamburg", "zip": "20457", "country": "Germany"}
            self.crm.records["companies"][str(number)] = company
            self.crm.records["contacts"][str(number)] = {"email": f"ap@acme{number}.example"}
            self.crm.links[str(number)] |= dict.fromkeys(("companies", "contacts"), [str(number)])


class Salesforce(Deals):
    source = "salesforce"

    def start_systems(self):
        test_salesforce.load_types()
        self.crm = test_salesforce.Salesforce()
        return {"salesforce": self.crm.handle, "avalara": self.avalara.handle}

    def place(self, numbers):
        def build(number):
            account = {"Name": f"ACME {number}", "BillingStreet": "Kai 1", "BillingCity": "Hamburg", "BillingCountry": "Germany"}
            account["BillingPostalCode"] = "20457"
            buyer = {"Account": account, "OpportunityContactRoles": [{"Contact": {"Email": f"ap@acme{number}.example"}}]}
            return test_salesforce.opportunity(number, "Open", test_salesforce.WON_STAGE, AccountId=f"001{number:015}", **buyer)

        self.crm.opportunities = list(map(build, numbers))


class Stripe(Orders):
    """Webhooks of charges for the invoices of a shop."""

    source, env = "stripe", fake_stripe.ENV

    def start_systems(self):
        return {"stripe": fake_stripe.Stripe().handle}

    def learn(self):
        for number in (*LEARNT[:6], *PLAYED):
            order = build_order(self.erp, build_buyer(self.erp, number), number)
            self.node.send(
                f"order/shop-{number}", "order.reported", {"order": order, "changed_at": to_text(NOW), "shipped": True}
            )
        self.wait_for_rest()
        self.invoices = [one.number for one in self.erp.read_documents().values() if one.kind == "invoice"]
        self.send(LEARNT)

    def send(self, numbers):
        """The first 210 charges pay six invoices in parts, and each of the others pays one."""
        for at, number in enumerate(numbers):
            invoice, cents = (self.invoices[at % 6], 340) if number in LEARNT else (self.invoices[6 + at], 11900)
            charge = {"object": "charge", "id": f"ch_{number}", "payment_intent": f"pi_{number}", "status": "succeeded"}
            charge |= {"captured": True, "amount_captured": cents, "currency": "eur", "description": f"Order {number}"}
            charge |= {"billing_details": {"name": f"Buyer {number}"}, "metadata": {"invoice": invoice}}
            with mock.patch.object(fake_stripe, "json", mock.Mock(dumps=lambda event: to_json(self.alter(event)))):
                fake_stripe.notify(self.node, "charge.succeeded", charge, f"evt_{number}")


class KeptOrders(Orders):
    """The system keeps all its orders, and the node learns from `count`."""

    count = len(LEARNT)

    def learn(self):
        self.place(LEARNT[: self.count])
        self.play()

    def prepare(self):
        self.place(PLAYED)

    def play(self):
        self.poll(self.source)


class StripeBilling(KeptOrders):
    """Paid invoices, of which every third has a credit note."""

    source, env, roles, uses = "billing_changes", fake_stripe.ENV, {"billing": "stripe"}, ("order-to-cash", "subscription")

    def start_systems(self):
        self.billing = fake_billing.Billing()
        return {"stripe": self.billing.handle}

    def place(self, numbers):
        for number in numbers:
            invoice = self.billing.issue(self.billing.add_customer(f"Acme{number}"), TODAY, (10000, TODAY, "2999-01-01"))
            self.billing.collect(invoice, TODAY)
            if number % 3 == 0:
                self.billing.credit(invoice, TODAY, 2000, "refund")


class Vendure(KeptOrders):
    """Paid and shipped orders of the real shop."""

    source, count = "vendure", 24

    def start_systems(self):
        self.shop, port = vendure.Shop(HOME / "vendure", self.folder, 1001), find_port()
        self.callback(self.shop.stop)
        self.shop.install(port)
        self.shop.start(port)
        self.env = {"VENDURE_API_KEY": self.shop.environment()["VENDURE_API_KEY"]}
        return {"vendure": lambda request: forward(request, port)}

    def place(self, numbers):
        for number in numbers:
            self.shop.ship(place_order(self.shop, f"Anna{number} Berger", ("Lamp", 1)))


class Bookings(Scene):
    """Paid orders in an ERP, whose books go on from trial to trial. The facts are its postings, invoices and customers."""

    def open(self):
        self.erp = self.enter_context(ERPS[self.package](self.folder))
        self.package, self.trials = self.erp.package, itertools.count(1)
        self.erp.server.handle = self.wrap(self.erp.serve)
        return self.erp.write_integration()

    def sign_in(self):
        self.erp.sign_in(self.node)

    def sell(self, number, buyer, price):
        order = build_order(self.erp, build_buyer(self.erp, buyer), number, price=price)
        data = {"order": order, "changed_at": f"{TODAY}T00:00:01Z", "shipped": True}
        self.erp.deliver(
            self.node, str(number), data | {"payments": [{"id": f"card-{number}", "date": TODAY, "amount": order["total"]}]}
        )

    def learn(self):
        for number in range(24):
            self.sell(100 + number, 100 + number % 20, "100.00")

    def reset(self):
        self.changes, self.customers, self.first = Changes(self.erp), self.erp.list_customers(), 1000 * next(self.trials)

    def play(self):
        """Two buyers are known, and two are new."""
        for number in range(4):
            self.sell(self.first + number, (100 if number < 2 else self.first) + number, f"{200 + 10 * number}.00")

    def list_written(self):
        documents = [one for key, one in self.erp.read_documents().items() if key not in self.changes.before and one.postings]
        with self.erp.server.lock:
            names = {key: re.sub(r"\d+00(\d)", r"new \1", name) for key, name in self.erp.list_customers().items()}
        facts = [("customer", name) for key, name in names.items() if key not in self.customers]
        facts += [(one.kind, to_json(one.postings), names.get(one.customer)) for one in documents]
        return facts + [("settled", to_json(one.postings)) for one in documents if one.kind == "invoice" and not one.open]
