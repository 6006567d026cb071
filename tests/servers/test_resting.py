"""Work that reads many records, while they rest in a bucket."""

import importlib
import json
from pathlib import Path
from typing import Any

# They have no type annotations.
kit: Any = importlib.import_module("kit")
buckets: Any = importlib.import_module("systems.buckets")

ORDER = """
process: order
version: 1
owner: {team: finance, escalate: "#finance"}
initial: new
fields: {total: money}
messages:
  order.placed: {is: event, starts: true}
  order.refunded: {is: event}
effects:
  refund: {call: erp.refund, with: {amount: order.total}, failure: exception}
states:
  new: {on: {order.placed: {set: {total: data.total}, to: paid}}}
  paid:
    on: {order.refunded: {call: [refund]}}
    after: {30d: {to: closed}}
  closed: {end: completed}
close:
  interface: "'erp'"
  currency: order.total.currency
  total: order.total
  parts: {paid: order.total}
"""
ERP = {
    "connector": "erp",
    "owner": kit.OWNER,
    "base_url": "http://127.0.0.1:9",
    "auth": {"scheme": "none"},
    "operations": {"refund": {"method": "POST", "path": "/refunds", "body": {"amount": "input.amount"}, "expect": []}},
}
ORDERS = 40


def test_a_close_a_deployment_and_a_migration_see_resting_records_or_fail(folder: Path) -> None:
    with buckets.Moto(kit.make_folder(folder / "s3")) as s3:
        archive = {"connector": "archive", "owner": kit.OWNER, "base_url": s3.address(s3.port), "auth": s3.auth}
        files = {
            "processes/order.v1.yaml": ORDER,
            "connectors/erp.yaml": ERP,
            "connectors/archive.yaml": archive,
        }
        settings = {"archive.connector": "archive", "archive.rest": "100ms", "archive.every": "200ms"}
        node = kit.Node(folder, kit.write_integration(folder, files), s3.env, settings).start()
        event = {"specversion": "1.0", "id": "1", "source": "shop", "type": "order.placed", "data": {"total": "2.50 EUR"}}
        events = [event | {"subject": f"order/{n}"} for n in range(ORDERS)]
        node.post("/v1/events", events, {"content-type": "application/cloudevents-batch+json"})
        node.wait_for(
            lambda: node.metric("syncline_archive_entities_total", outcome="archived", process="order") == ORDERS, "rest"
        )

        def check_deployment(erp: object, check: bool = True) -> Any:
            new = kit.write_integration(folder / "new", files | {"connectors/erp.yaml": erp} | upgrade)
            return node.cli("config", "apply", new, "--json", check=check)

        def count_stranded(erp: object) -> list[int]:
            effect = json.loads(check_deployment(erp).stdout)["review"]["findings"]["effects"][0]
            return [effect["running"], effect["stranded"], effect["replayed"]]

        # Only the resting orders still need the amount's old name.
        upgrade = {
            "processes/order.v1.yaml": ORDER.replace("version: 1", "version: 2").replace("{amount:", "{sum: order.total, amount:")
        }
        renamed = json.loads(json.dumps(ERP).replace("input.amount", "input.sum"))
        assert count_stranded(ERP | {"timeout": "9s"}) == [ORDERS, 0, ORDERS]
        assert count_stranded(renamed) == [ORDERS, ORDERS, ORDERS]
        assert node.get("/v1/close")["totals"][0]["total"] == "100.00"

        node.stop()
        plan = {"process": "order", "from": 1, "to": 2, "same": ["new", "paid"]}
        newer = {"processes/order.yaml": upgrade["processes/order.v1.yaml"], "migrations/order.1-2.yaml": plan}
        kit.write_integration(folder, newer)
        migrate = ("migrate", "order.1-2", "--config", node.config)
        report = json.loads(node.start().cli(*migrate, "--apply", "--reason", "test", "--json").stdout)
        assert report["moved"] == {"paid → paid": ORDERS}
        node.wait_for(
            lambda: node.metric("syncline_archive_entities_total", outcome="archived", process="order") == ORDERS, "rest"
        )

    files |= newer
    upgrade = {"processes/order.v3.yaml": newer["processes/order.yaml"].replace("version: 2", "version: 3")}
    node.restart()
    for failed in (node.cli("close", check=False), node.cli(*migrate, check=False), check_deployment(ERP, False)):
        assert failed.returncode and "the archive cannot be used" in failed.stderr, failed
