"""A user of packages does what an exception or an error says, and the records then go on."""

import hashlib
import hmac
import re
import time
import uuid

import pytest
import yaml
from fake_netsuite import ENV, NetSuite
from go_live import NOW, SINCE, Shop, build_order
from kit import Integration, Node, Refused, Server, to_json
from order_sources import to_text

from tests.kit.node import Failure
from tests.systems.company import add_rows, overlay, set_key

# A file of a plain integration, or a private name of a package's function.
FOREIGN = re.compile(r"config/(sources|connectors|processes|functions)/|\w__\w+\(|default\(…")


@pytest.fixture
def shop(tmp_path):
    shop = Shop()
    shop.orders = [build_order(1, NOW, NOW)]
    with Server(shop.handle) as orders, Server(NetSuite().handle) as books:
        urls = {"woocommerce": orders.url, "netsuite": books.url}
        shop.integration = Integration(tmp_path / "integration", "woocommerce,netsuite,stripe", urls, ENV)
        set_key(shop.integration.folder, "since", to_text(SINCE))
        set_key(shop.integration.folder, "tie_out", {"at": "never"})
        shop.server = orders
        yield shop


def follow(integration, advice, value=None):
    """Writes the override that an advice quotes into company.yaml, with `value` where it leaves one open."""
    quoted = re.search(r"`((?:connectors|sources): \{.*?)` in company\.yaml", advice)
    assert quoted and not FOREIGN.search(advice), advice
    [(section, parts)] = yaml.safe_load(quoted[1].replace("…", str(value))).items()
    for name, keys in parts.items():
        overlay(integration.folder, section, name, **keys)


def wait_for_summary(node, kind):
    def find():
        return [one for one in node.list_exceptions() if one["entity"].startswith(kind)]

    [exception] = node.wait_until(find, f"an exception of {kind}")
    shown = [exception, node.read_entity(exception["entity"])["exceptions"], node.request("GET", "/v1/inbox").body]
    assert not re.search(r"config/sources/|\w__\w+\(", to_json(shown)), shown
    return exception["summary"]


def expect_invoice(shop, node, number):
    shop.orders.append(build_order(number, NOW, NOW))
    node.poll("woocommerce")
    node.wait_until(
        lambda: (node.read_entity(f"order/woocommerce-{number}") or {}).get("fields", {}).get("invoice"), "an invoice"
    )


def test_a_limit_of_a_connector_is_raised_in_company_yaml(shop):
    def handle(request):
        answer = shop.handle(request)
        return to_json(answer).encode() + b" " * 9_000_000 if request.path.startswith("/settings/") else answer

    shop.server.handle = handle
    overlay(shop.integration.folder, "connectors", "woocommerce", retry={"base": "200ms", "cap": "200ms", "within": "1s"})
    with pytest.raises(Refused, match=r"`connectors: \{woocommerce: \{response_max: …\}\}` in company.yaml"):
        shop.integration.call("woocommerce", "list_changed_orders", {"cursor": {"since": to_text(SINCE)}})
    with Node(shop.integration, name="node") as node:
        follow(shop.integration, wait_for_summary(node, "poll/woocommerce"), 10_000_000)
    with Node(shop.integration, name="node") as node:
        node.run_program("exceptions", "retry", "--class", "hold", "--reason", "raised")
        node.wait_until(lambda: node.read_entity("order/woocommerce-1"), "the order")
        expect_invoice(shop, node, 2)


def test_a_wrong_credential_is_named_by_its_variable(shop):
    before = dict(shop.integration.env)
    [key] = (name for name, value in ENV.items() if "PRIVATE KEY" in value)
    shop.integration.env[key] = "no key"
    with pytest.raises(Failure, match=f"connector netsuite: {key} "):
        Node(shop.integration).start()
    shop.integration.env = before
    with Node(shop.integration) as node:
        expect_invoice(shop, node, 2)


def test_an_unknown_type_is_ignored_beside_those_that_the_package_ignores(shop):
    def send(kind):
        body = to_json(
            {
                "id": f"evt_{uuid.uuid4().hex}",
                "type": f"{kind}.created",
                "created": int(time.time()),
                "data": {"object": {"object": kind}},
            }
        )
        signed = f"{int(time.time())}.{body}"
        signature = hmac.new(shop.integration.env["STRIPE_WEBHOOK_SECRET"].encode(), signed.encode(), hashlib.sha256).hexdigest()
        answer = node.request(
            "POST", "/hooks/stripe", body.encode(), {"stripe-signature": f"t={signed.split('.')[0]},v1={signature}"}
        )
        assert answer.status < 300, answer.body

    def list_quarantine():
        return [one for one in node.list_exceptions() if one["class"] == "quarantine"]

    with Node(shop.integration, name="node") as node:
        send("climate.order")
        follow(shop.integration, wait_for_summary(node, "quarantine/"))
        with pytest.raises(Refused, match="still not understood.*in company.yaml, and resolve this exception"):
            node.run_program("exceptions", "retry", "--class", "quarantine", "--reason", "too early")
    with Node(shop.integration, name="node") as node:
        node.run_program("exceptions", "resolve", list_quarantine()[0]["id"], "--reason", "ignored")
        send("climate.order")
        send("payment_intent")
        expect_invoice(shop, node, 2)
        assert list_quarantine() == []


def test_a_mapping_of_a_package_is_corrected_after_the_command_that_ejects_it(shop):
    shop.orders[0]["billing"] = None
    folder = shop.integration.folder
    with Node(shop.integration, name="node") as node:
        advice = wait_for_summary(node, "quarantine/")
    assert "source's mapping" not in advice and "`syncline update`" in advice, advice
    shop.integration.run_program(*re.search(r"`syncline (eject \w+)`", advice)[1].split(), "--config-dir", folder)
    with Node(shop.integration, name="node") as node:
        assert "edit your package in packages/woocommerce/" in wait_for_summary(node, "quarantine/")
    source = "packages/woocommerce/with/order-to-cash/sources/woocommerce.yaml"
    billing = "coalesce(body.order.billing, merge(body.order.shipping, {'email':''}))"
    shop.integration.edit(source, "_report(body.order,", f"_report(merge(body.order, {{'billing':{billing}}}),")
    with Node(shop.integration, name="node") as node:
        node.run_program("exceptions", "retry", "--class", "quarantine", "--reason", "corrected")
        node.wait_until(lambda: node.read_entity("order/woocommerce-1"), "the order")
        expect_invoice(shop, node, 2)


def test_a_hook_keeps_its_place_in_company_yaml(shop):
    folder = shop.integration.folder
    (folder / "tables/limits.csv").write_text("number,reason\n2,none\n")
    hook = "table('limits', order.number).reason == 'none' ? null : 'Large order'"
    set_key(folder, "uses", {"order-to-cash": {"hooks": {"hold_order": hook}}})
    with Node(shop.integration, name="node") as node:
        assert re.search(r"in hold_order\(\) at \S*company.yaml:\d+: table `limits`", advice := wait_for_summary(node, "order/"))
    assert "eject" not in advice
    add_rows(folder, "limits", [(1, "none")])
    with Node(shop.integration, name="node") as node:
        node.run_program("exceptions", "retry", "--class", "mapping", "--reason", "added")
        expect_invoice(shop, node, 2)
        assert node.read_entity("order/woocommerce-1")["exceptions"] == []
