"""An order's addresses reach its invoice and its delivery, in every ERP that has sales orders."""

import pytest
from erps import NetSuite, Odoo, Tryton
from shop import TODAY, Changes, Site, build_buyer, build_order

pytestmark = pytest.mark.parametrize("kind", ["netsuite", "tryton", "odoo19", "odoo16"], indirect=True)


def read_odoo(erp, reference):
    def read_streets(model, domain):
        contacts = [row["partner_id"][0] for row in erp.program.search(model, domain, "partner_id")]
        return {row["street"] for row in erp.program.search("res.partner", [["id", "in", contacts]], "street")}

    [sale] = erp.program.search("sale.order", [["origin", "=", reference]], "id")
    return {
        "invoice": read_streets("account.move", [["invoice_origin", "=", reference]]),
        "delivery": read_streets("stock.picking", [["sale_id", "=", sale["id"]]]),
        "customer": read_streets("sale.order", [["id", "=", sale["id"]]]),
    }


def read_tryton(erp, reference):
    members = ("invoices.invoice_address.street", "shipments.delivery_address.street", "party.addresses.street")
    [sale] = (row for row in erp.search("sale.sale", "reference", *members) if row["reference"] == reference)
    return {
        "invoice": {one["invoice_address."]["street"] for one in sale["invoices."]},
        "delivery": {one["delivery_address."]["street"] for one in sale["shipments."]},
        "customer": {sale["party."]["addresses."][0]["street"]},
    }


def read_netsuite(erp, reference):
    """NetSuite gives an invoice and a fulfilment the addresses of their sales order, so the fake keeps only those."""
    [sale] = (one for one in erp.fake.list("salesOrder") if f"-{reference}-" in one["externalId"])
    [own] = erp.fake.records[sale["entity"]["id"]]["addressBook"]["items"]
    addresses = {"invoice": sale["billingAddress"], "delivery": sale["shippingAddress"], "customer": own["addressBookAddress"]}
    return {name: {address["addr1"]} for name, address in addresses.items()}


READERS = {Odoo: read_odoo, Tryton: read_tryton, NetSuite: read_netsuite}


def read_streets(erp, order):
    """Returns the streets of an order's invoices, of its deliveries and of its customer."""
    [read] = (read for kind, read in READERS.items() if isinstance(erp, kind))
    return read(erp, f"{erp.shop}-{order['number']}")


def build_addressed_order(erp, buyer, street):
    address = buyer["address"] | {"street": street}
    return build_order(erp, buyer | {"address": address}) | {"ship_to": address}


def test_a_customer_who_has_moved_gets_the_next_order_at_the_new_address(erp):
    buyer, changes = build_buyer(erp), Changes(erp)
    with Site(erp, erp.integration) as site:
        orders = [build_addressed_order(erp, buyer, street) for street in ("1 Old Road", "2 New Road")]
        for order in orders:
            site.report_paid(order)
            site.wait_for_rest([order])
        assert (site.list_questions(), site.read_order(orders[1])["status"]) == ([], "paid")
    assert [read_streets(erp, order) for order in orders] == [
        {"invoice": {street}, "delivery": {street}, "customer": {"1 Old Road"}} for street in ("1 Old Road", "2 New Road")
    ]
    first, second = changes.list_new("invoice")
    assert (second.customer, second.open, erp.list_customers()[first.customer]) == (first.customer, 0, buyer["name"])


def test_a_corrected_address_reaches_the_delivery_of_a_paid_order(erp):
    order = build_addressed_order(erp, build_buyer(erp), "1 Wrong Road")
    corrected = order | {"ship_to": order["ship_to"] | {"street": "2 Right Road"}}
    payments = [{"id": f"card-{order['number']}", "date": TODAY, "amount": order["total"]}]
    with Site(erp, erp.integration) as site:
        site.report(order, payments=payments)
        site.wait_for_rest([order])
        changes = Changes(erp)
        erp.loses_answer = lambda write: write % 2 == 0
        site.report(corrected, 2, payments=payments)
        site.wait_for_rest([order])
        erp.loses_answer = None
        assert read_streets(erp, order)["delivery"] == {"2 Right Road"}
        site.report(corrected, 3, payments=payments, shipped=True)
        site.wait_for_rest([order])
        assert (site.list_questions(), site.read_order(order)["status"]) == ([], "paid")
    assert read_streets(erp, order) == {"invoice": {"1 Wrong Road"}, "delivery": {"2 Right Road"}, "customer": {"1 Wrong Road"}}
    assert (changes.list_new("invoice"), changes.list_new("credit_note")) == ([], [])
