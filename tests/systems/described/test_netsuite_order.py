"""One order through a node, with fakes of NetSuite, Stripe and Avalara, which prove nothing about the vendors."""

import time
from datetime import UTC, datetime
from decimal import Decimal

import fake_avalara
import fake_netsuite
import fake_stripe
from kit import Integration, Node, Server, money


def cut_first_answer(handle, ending):
    """Returns a handler that carries out the first request whose path has this ending, and loses its answer."""
    paths = []

    def cutting(request):
        answer = handle(request)
        paths.append(request.path)
        return Server.CUT if request.path.endswith(ending) and paths.count(request.path) == 1 else answer

    return cutting


def check_close(node: Node, order: dict[str, object], today: str) -> None:
    """Ships a second order, which cannot be booked: it must be the only open item, with the amount that the inbox shows."""
    report = {
        "order": order | {"number": "1002", "total": money("799.00")},
        "shipped": True,
        "changed_at": f"{today}T00:00:00Z",
    }
    node.send("order/salesforce-1002", "order.reported", report)
    node.wait_for_state("order/salesforce-1002", "asking")
    node.wait_until(
        lambda: len(node.request("GET", "/v1/close").body["items"]) == 1,
        "the last answers",
    )
    close = node.request("GET", "/v1/close").body
    (item,), (exception,) = close["items"], node.list_exceptions()
    assert (item["heading"], item["amount"], exception["amount"]["value"]) == (
        "Unbilled shipments",
        "799.00",
        "799.00",
    )
    parts = {(total["process"], part["name"]): Decimal(part["amount"]) for total in close["totals"] for part in total["parts"]}
    assert (
        parts["order", "invoiced"],
        parts["order", "unbilled"],
        parts["payout", "booked"],
    ) == (952, 799, Decimal("818.47"))
    assert [total["difference"] for total in close["totals"]] == ["0"] * 4
    assert parts["invoice", "owed_to_customers"] == parts["invoice", "settled_in_the_ERP"] == 0


def test_a_discounted_order_is_taxed_paid_by_link_partly_refunded_and_paid_out(
    tmp_path,
):
    netsuite, stripe, avalara = (
        fake_netsuite.NetSuite(),
        fake_stripe.Stripe(),
        fake_avalara.Avalara(),
    )
    netsuite.own_rates = {"2": 50}  # would show if NetSuite's own tax were booked
    today = f"{datetime.now(UTC):%F}"
    line = {
        "sku": "WIDGET",
        "description": "Widget",
        "quantity": 10,
        "unit_price": money("80.00"),
        "discount": money("200.00"),
    }
    order = {
        "number": "1001",
        "date": today,
        "customer": {"id": "001A", "name": "ACME GmbH", "email": "anna@acme.example"},
        "ship_to": {
            "street": "Kai 1",
            "city": "Hamburg",
            "postal_code": "20457",
            "country": "DE",
        },
        "lines": [line | {"net": money("800.00")}],
        "total": money("800.00"),
    }
    # `verify` loses the answers of most writes, but it makes neither of these two.
    with (
        Server(cut_first_answer(netsuite.handle, "/journalEntry")) as erp,
        Server(stripe.handle) as provider,
        Server(cut_first_answer(avalara.handle, "/refund")) as engine,
    ):
        urls = {"netsuite": erp.url, "stripe": provider.url, "avalara": engine.url}
        env = fake_netsuite.ENV | fake_stripe.ENV | fake_avalara.ENV
        integration = Integration(tmp_path / "integration", "salesforce,netsuite,stripe,avalara", urls, env)
        fake_avalara.fill_table(integration)
        integration.lint()
        with Node(integration) as node:
            node.send(
                "order/salesforce-1001",
                "order.reported",
                {"order": order, "changed_at": f"{today}T00:00:00Z"},
            )
            node.wait_until(
                lambda: any("message" in one for one in netsuite.list("invoice")),
                "the link on the invoice",
            )
            (invoice,), (link,) = netsuite.list("invoice"), stripe.list("payment_link")
            assert (invoice["total"], invoice["taxTotal"], netsuite.stock["4"]) == (
                952,
                152,
                90,
            )
            assert invoice["message"] == f"Pay online: {link['url']}"

            charge = stripe.pay(link)
            assert charge["amount_captured"] == 95200
            fake_stripe.notify(node, "charge.succeeded", charge)
            node.wait_for_state("order/salesforce-1001", "paid")
            node.wait_for_state(f"invoice/{invoice['tranId']}", "settled")

            command = {
                "entity": f"invoice/{invoice['tranId']}",
                "command": "invoice.credit",
                "data": {"amount": 119},
            }
            answer = node.request("POST", "/v1/commands", command, {"idempotency-key": "credit-1"})
            assert answer.status < 300, answer.body
            node.wait_until(lambda: netsuite.list("customerRefund"), "the refund in NetSuite")
            (refund,) = stripe.list("refund")
            for kind in ("refund.created", "refund.updated"):
                fake_stripe.notify(node, kind, refund)
            payment = f"payment/{charge['payment_intent']}"
            node.wait_until(
                lambda: node.read_entity(payment)["fields"]["returns"],
                "Stripe's report of the refund",
            )
            node.wait_for_state(payment, "applied")

            paid = {
                "amount": 81847,
                "currency": "eur",
                "status": "paid",
                "arrival_date": int(time.time()),
            }
            payout = stripe.add(
                "payout",
                "po",
                automatic=True,
                reconciliation_status="completed",
                **paid,
            )
            for kind, amount, fee, source in [
                ("charge", 95200, 1453, charge),
                ("refund", -11900, 0, refund),
                ("payout", -81847, 0, payout),
            ]:
                stripe.add(
                    "balance_transaction",
                    "txn",
                    type=kind,
                    reporting_category=kind,
                    amount=amount,
                    fee=fee,
                    source=source["id"],
                )
            fake_stripe.notify(node, "payout.paid", payout)
            statement = tmp_path / "statement.csv"
            statement.write_text(f"id,date,amount,currency,name,text\nB1,{today},818.47,EUR,STRIPE PAYMENTS EUROPE,Payout\n")
            node.run_program("batch", statement, "--source", "bank")
            node.wait_for_state(f"payout/{payout['id']}", "matched")
            node.wait_until(
                lambda: [one["status"] for one in avalara.documents.values()] == ["Committed"] * 2,
                "both tax documents",
            )
            assert node.list_exceptions() == []
            check_close(node, order, today)

    kinds = "customer salesOrder itemFulfillment invoice customerPayment creditMemo customerRefund journalEntry subsidiary"
    assert sorted(record["type"] for record in netsuite.records.values()) == sorted(kinds.split())
    (invoice,), (received,), (memo,), (returned,), (entry,) = map(netsuite.list, kinds.split()[3:8])
    assert (
        invoice["amountRemaining"],
        memo["total"],
        memo["taxTotal"],
        memo["unapplied"],
    ) == (0, 119, 19, 0)
    assert [(one["amount"], one["payment_intent"]) for one in stripe.list("refund")] == [(11900, charge["payment_intent"])]
    assert [one["totalTax"] for one in avalara.documents.values()] == [152, -19]
    # The clearing account is empty again.
    assert received["account"] == returned["account"] == entry["line"]["items"][2]["account"] == {"id": "2"}
    assert received["payment"] - returned["total"] == entry["line"]["items"][2]["credit"] == Decimal("833.00")
