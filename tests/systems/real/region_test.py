"""Two nodes on Redis, in the regions `eu` and `us`, and a real Tryton. Everything that reaches the node in `us` is recorded.

scripts/systems tests/systems/real/region_test.py
"""

import base64
import json
import os
from contextlib import ExitStack
from decimal import Decimal

import pytest

from tests.kit.node import Server, find_port
from tests.systems.company import overlay, set_key

from . import tryton
from .plan_test import HOME, TODAY, Integration, Node, Refused, Sale, Site
from .scenario import to_json
from .tap import Tap

NAME = "Zebedäus Quirlbach"
SOURCE = """
source: shop
owner: {team: sales, escalate: "#sales"}
class: {latency: minutes, failure_tolerance: 1h}
batch: {id: "body.order.number + body.changed_at", message: order}
messages:
  order:
    send: [{event: order.reported, to: {process: order, key: "'shop-' + body.order.number"}, map: body}]
"""


@pytest.fixture(params=[False, True], ids=["regional", "central"])
def site(request, tmp_path):
    erp, ports = tryton.Erp(HOME / "tryton", tmp_path), [find_port() for _ in range(9)]
    erp.install()
    with ExitStack() as stack:
        stack.callback(erp.stop)
        erp.start(ports[0])
        erp.add_products([{"sku": "LAMP", "name": "Lamp", "stock": 100, "tax_rate": 19}])
        options = f"--bind 127.0.0.1 --port {ports[1]} --appendonly yes --appendfsync always".split()
        stack.enter_context(Server(["redis-server", *options], tmp_path / "redis.log", ports[1], cwd=tmp_path))
        pairs = {"tryton": (3, 0), "tryton from us": (4, 0), "redis to us": (5, 1), "eu to us": (6, 2), "us to eu": (8, 7)}
        taps = {name: stack.enter_context(Tap(ports[near], ports[far])) for name, (near, far) in pairs.items()}
        integration = Integration(tmp_path / "integration", "tryton", env=erp.environment(f"http://127.0.0.1:{ports[3]}"))
        erp.configure(integration.folder)
        set_key(integration.folder, "region", "eu")
        set_key(integration.folder, "systems", {"tryton": {"central": request.param}})
        set_key(integration.folder, "uses", {"order-to-cash": {"settings": {"own_shops": ["shop"]}}})
        overlay(integration.folder, "sources", "erp", poll={"every": "2s"})
        (integration.folder / "sources").mkdir()
        (integration.folder / "sources/shop.yaml").write_text(SOURCE)
        (key := tmp_path / "gossip.key").touch(0o600)
        key.write_bytes(base64.b64encode(os.urandom(32)))
        seeds = json.dumps([f"127.0.0.1:{ports[n]}" for n in (6, 8)])
        shared = ["journal.store=redis", f"cluster.keys=file:{key}", f"cluster.seeds={seeds}", 'cluster.regions=["eu", "us"]']

        def start(region, redis, listen, advertise, **env):
            own = [f"node.name={region}", f"cluster.region={region}", f'journal.redis.urls=["redis://127.0.0.1:{redis}"]']
            own += [f"cluster.listen=127.0.0.1:{listen}", f"cluster.advertise=127.0.0.1:{advertise}"]
            node = Node(integration, *shared, *own, "cluster.placement.warm_up_step=200ms", name=region)
            node.env = node.env | env
            stack.callback(node.kill)
            return node.spawn()

        site = Site(erp, integration)
        site.node = start("eu", ports[1], ports[7], ports[8])
        site.other = start("us", ports[5], ports[2], ports[6], **erp.environment(f"http://127.0.0.1:{ports[4]}"))
        site.taps, site.is_central, site.folder = taps, request.param, tmp_path
        for node in (site.node, site.other):
            node.wait_until_ready()
        yield site


def load(site, node, source, name, text):
    (site.folder / name).write_text(text)
    node.run_program("batch", site.folder / name, "--source", source)
    site.wait_until_idle()


def test_each_order_has_one_invoice_and_its_buyer_stays_in_the_region(site):
    sales = [Sale(site, LAMP=2).ship() for _ in range(6)] + [Sale(site, MUG=1).ship()]
    for sale in sales:
        sale.customer["name"] = f"{NAME} {sale.number}"
    reports = [{"order": sale.order, "changed_at": "1"} | sale.facts for sale in sales]
    load(site, site.node, "shop", "orders.jsonl", "".join(to_json(one) + "\n" for one in reports))
    site.node.restart()
    numbers = [
        site.node.wait_for_state(f"order/@eu:shop-{sale.number}", "awaiting_payment")["fields"]["invoice"] for sale in sales[:6]
    ]
    rows = [f"T{n},{TODAY},119.00,EUR,,Invoice {number}\n" for n, number in enumerate(numbers[:3])]
    load(site, site.other, "bank", "statement.csv", "id,date,amount,currency,name,text\n" + "".join(rows))
    for sale in sales[:3]:
        site.node.wait_for_state(f"order/@eu:shop-{sale.number}", "paid")
    books = site.erp.read_books()
    assert (len(books["invoices"]), Decimal(books["receivables"]["EUR"])) == (6, 357)
    invoices = [one["id"] for one in site.node.request("GET", "/v1/entities/invoice").body["items"]]
    assert sorted(invoices) == sorted(f"invoice/@eu:{number}" for number in numbers)
    [question] = site.list_questions()
    assert "MUG" in question
    with pytest.raises(Refused, match=f"is kept in region `eu`: write order/@eu:shop-{sales[0].number}"):
        site.node.run_program("entity", "send", sales[0].entity, "order.recheck")

    word = NAME.split()[1]
    assert site.taps["redis to us"].has("syncline") and site.taps["eu to us"].streams
    assert site.taps["tryton from us"].streams == []
    assert [name for name, tap in site.taps.items() if tap.has(word)] == ([] if site.is_central else ["tryton"])
    assert word not in site.other.log.read_text()
    names = [row["name"] for row in site.search("party.party", [], "name")]
    assert sum(name.startswith("withheld " if site.is_central else NAME) for name in names) == len(sales)

    # Somebody who asks the other node gets the name, and the recording shows that.
    site.other.read_entity(f"order/@eu:shop-{sales[0].number}")
    assert site.taps["us to eu"].has(word)
