"""What the staff of a Vendure shop does with a placed order: edits, partial shipments, returns. Amounts are in cents."""

from collections.abc import Sequence

from .vendure import ERROR, Json, Shop
from .vendure_catalog import CARD

FIELDS = """id code state total totalWithTax shippingWithTax lines { id quantity proratedLinePriceWithTax productVariant { id } }
    payments { id method amount refunds { id state total } }"""


class PlacedOrder:
    def __init__(self, shop: Shop, order_id: str, channel: str) -> None:
        self.shop, self.admin, self.id, self.channel = shop, shop.admin, order_id, channel

    def read(self) -> Json:
        order: Json = self.admin.ask(f"query($id: ID!) {{ order(id: $id) {{ {FIELDS} }} }}", {"id": self.id})
        return order

    def find_line(self, name: str) -> Json:
        return next(line for line in self.read()["lines"] if line["productVariant"]["id"] == self.shop.facts["variants"][name])

    def move(self, state: str) -> None:
        query = f"mutation($id: ID!, $state: String!) {{ transitionOrderToState(id: $id, state: $state) {{ {ERROR} }} }}"
        self.admin.ask(query, {"id": self.id, "state": state}, self.channel)

    def modify(self, add: Sequence[str] = (), keep: Sequence[tuple[str, int]] = (), fee: int = 0, method: str = CARD) -> None:
        """Adds one of each of `add`, lowers the quantities of `keep`, and settles the difference."""
        before = self.read()
        change: Json = {
            "orderId": self.id,
            "addItems": [{"productVariantId": self.shop.facts["variants"][name], "quantity": 1} for name in add],
            "adjustOrderLines": [{"orderLineId": self.find_line(name)["id"], "quantity": left} for name, left in keep],
            "surcharges": [{"description": "Fee", "price": fee, "priceIncludesTax": True, "taxRate": 19}] if fee else [],
            "refunds": [{"paymentId": before["payments"][0]["id"], "amount": 0}],
        }
        self.move("Modifying")
        fields = f"... on Order {{ totalWithTax }} {ERROR}"
        tried = self.admin.change("modifyOrder", "ModifyOrderInput", change | {"dryRun": True}, fields, self.channel)
        difference = tried["totalWithTax"] - before["totalWithTax"]
        change["refunds"][0]["amount"] = max(0, -difference)
        self.admin.change("modifyOrder", "ModifyOrderInput", change | {"dryRun": False}, fields, self.channel)
        if difference > 0:
            self.move("ArrangingAdditionalPayment")
            number = f"more-{self.id}-{len(before['payments'])}"
            payment = {"orderId": self.id, "method": method, "transactionId": number, "metadata": {}}
            self.admin.change("addManualPaymentToOrder", "ManualPaymentInput", payment, ERROR, self.channel)
        self.settle_refunds()
        self.move(before["state"])

    def settle_refunds(self) -> None:
        for refund in (one for payment in self.read()["payments"] for one in payment["refunds"] if one["state"] == "Pending"):
            self.admin.change("settleRefund", "SettleRefundInput", {"id": refund["id"], "transactionId": refund["id"]}, ERROR)

    def refund(self, payment: Json, amount: int, lines: Sequence[Json] = (), shipping: int = 0) -> None:
        refund = {"paymentId": payment["id"], "amount": amount, "lines": list(lines), "shipping": shipping, "adjustment": 0}
        self.admin.change("refundOrder", "RefundOrderInput", refund, ERROR)
        self.settle_refunds()

    def refund_shipping(self) -> None:
        order = self.read()
        self.refund(order["payments"][0], order["shippingWithTax"], shipping=order["shippingWithTax"])

    def take_back(self, name: str, quantity: int) -> None:
        line = self.find_line(name)
        lines = [{"orderLineId": line["id"], "quantity": quantity}]
        self.refund(self.read()["payments"][0], round(line["proratedLinePriceWithTax"] * quantity / line["quantity"]), lines)
        self.admin.change("cancelOrder", "CancelOrderInput", {"orderId": self.id, "lines": lines}, ERROR)

    def take_back_less(self, name: str, fee: int) -> None:
        """Cancels a line, and refunds a bare amount that is less than its price."""
        line = self.find_line(name)
        self.cancel_rest(name, line["quantity"])
        self.refund(self.read()["payments"][0], line["proratedLinePriceWithTax"] - fee)

    def ship(self) -> None:
        order = self.read()
        self.shop.ship(order | {"lines": [line for line in order["lines"] if line["quantity"]]})

    def ship_part(self, name: str, quantity: int) -> None:
        self.shop.ship(self.read() | {"lines": [self.find_line(name) | {"quantity": quantity}]})

    def cancel_rest(self, name: str, quantity: int) -> None:
        lines = [{"orderLineId": self.find_line(name)["id"], "quantity": quantity}]
        self.admin.change("cancelOrder", "CancelOrderInput", {"orderId": self.id, "lines": lines}, ERROR)

    def cancel(self) -> None:
        self.shop.cancel({"id": self.id})
        for payment in self.read()["payments"]:
            self.refund(payment, payment["amount"])

    def cancel_payment(self) -> None:
        """Takes a settled payment back, as after a failed debit."""
        self.admin.ask(f"mutation($id: ID!) {{ cancelPayment(id: $id) {{ {ERROR} }} }}", {"id": self.read()["payments"][0]["id"]})
