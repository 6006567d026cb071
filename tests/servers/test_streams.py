"""The journal as a stream. Events are received over HTTP, and read by the official SDK of CloudEvents."""

import contextlib
import http.server
import json
import shutil
import threading
from decimal import Decimal

import pytest

from kit import OWNER, ROOT, SYNCLINE, Cluster, Node, free_port, require_module, run, write_files
from kit.tally import ENV, make_message, write_tally
from kit.webhooks import send_webhook

EXAMPLE = ROOT / "config/examples/stream"
ORDER = {"customer": "Anna DE89370400440532013000", "email": "anna@example.com", "iban": "DE89370400440532013000", "total": 49.90}


class Collector(http.server.ThreadingHTTPServer):
    """Answers each event with `judge(event)`, and keeps those that it accepts."""

    request_queue_size = 128

    def __init__(self):
        self.binding = require_module("cloudevents.core.bindings.http")
        self.events, self.bodies, self.refusals, self.judge = [], [], 0, lambda _event: 204
        super().__init__(("127.0.0.1", free_port()), CollectorHandler)
        self.url = f"http://127.0.0.1:{self.server_port}"

    def handle_error(self, *_):
        """A node that is killed cuts its requests off."""

    def list_events(self, subject):
        return [event for event in self.events if event.get_subject() == subject]


class CollectorHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        collector, body = self.server, self.rfile.read(int(self.headers["content-length"]))
        assert self.headers["content-type"] == "application/cloudevents+json"
        event = collector.binding.from_http_event(collector.binding.HTTPMessage(dict(self.headers), body))
        status = collector.judge(event)
        if status < 300:
            collector.bodies.append(body)
            collector.events.append(event)
        else:
            collector.refusals += 1
        self.send_response(status)
        self.end_headers()

    def log_message(self, *_):
        pass


@pytest.fixture
def collector():
    with Collector() as server:
        threading.Thread(target=server.serve_forever, args=[0.05], daemon=True).start()
        yield server
        server.shutdown()


def copy_example(folder):
    return shutil.copytree(EXAMPLE, folder / "config")


def send_command(node, key, name, data):
    node.cli("entity", "send", f"order/{key}", name, "--data", json.dumps(data))


def wait_until_published(node):
    node.wait_for(lambda: node.metric("syncline_queue_depth", connector="events") == 0, "the queue")


def test_the_example_passes_its_tests():
    assert "1 case passed, 0 failed" in run(SYNCLINE, "test", EXAMPLE).stdout


def test_each_step_is_a_cloud_event_and_adds_no_record(folder, collector):
    node = Node(folder, EXAMPLE, {"EVENTS_URL": collector.url}).start()
    send_command(node, "WEB-1", "order.place", ORDER)
    send_command(node, "WEB-1", "order.change", {"total": 12345678901234.56})
    send_command(node, "WEB-1", "order.ship", {"tracking": "1Z999"})
    node.wait_for(lambda: len(collector.events) == 4, "the events")
    events = collector.events
    assert [event.get_type() for event in events] == ["order.entered.new", "order.entered.accepted", "order.updated", "order.entered.shipped"]
    assert {(event.get_source(), event.get_extension("partitionkey")) for event in events} == {("https://acme.example/syncline/order", "order/WEB-1")}
    sequence = [event.get_extension("sequence") for event in events]
    assert sequence == sorted(set(sequence)) and len({event.get_id() for event in events}) == 4
    assert all(event.get_time().tzinfo for event in events)
    assert json.loads(collector.bodies[-1], parse_float=Decimal)["data"] == {
        "process": "order", "version": 1, "key": "WEB-1", "state": "shipped", "previous": "accepted", "ended": "completed",
        "cause": "order.ship", "changed": ["tracking"],
        "fields": {"customer": "Anna •••• 3000", "iban": "•••• 3000", "total": Decimal("12345678901234.56"), "tracking": "1Z999"},
    }  # fmt: skip
    wait_until_published(node)
    assert len(node.timeline("order/WEB-1")) == 3


def test_a_running_instance_of_a_deleted_version_is_published(folder, collector):
    config = copy_example(folder)
    shutil.move(config / "streams", folder)
    node = Node(folder, config, {"EVENTS_URL": collector.url}).start()
    send_command(node, "WEB-1", "order.place", ORDER)
    node.stop()
    shutil.move(folder / "streams", config)
    process = config / "processes/order.yaml"
    process.write_text(process.read_text().replace("version: 1", "version: 2"))
    send_command(node.start(), "WEB-1", "order.ship", {"tracking": "1Z999"})
    node.wait_for(lambda: collector.events, "the event")
    assert [(event.get_type(), event.get_data()["version"]) for event in collector.events] == [("order.entered.shipped", 1)]


def test_a_refused_event_waits_past_all_limits_and_holds_up_nobody_else(folder, collector):
    config = copy_example(folder)
    connector = config / "connectors/events.yaml"
    connector.write_text(connector.read_text().replace("{cap: 2s}", "{base: 10ms, cap: 100ms, within: 100ms, attempts_max: 2}"))
    collector.judge = lambda event: [503, 400][collector.refusals % 2] if event.get_subject() == "WEB-1" else 204
    node = Node(folder, config, {"EVENTS_URL": collector.url}).start()
    for key in ("WEB-1", "WEB-2"):
        send_command(node, key, "order.place", ORDER)
        send_command(node, key, "order.ship", {"tracking": "1Z999"})
    node.wait_for(lambda: len(collector.list_events("WEB-2")) == 3 and collector.refusals > 10, "the other order")
    assert (node.entity("order/WEB-1")["status"], node.exceptions()) == ("shipped", [])
    node.stop()
    # Events that wait are no damage, and survive a salvage.
    node.cli("store", "verify", node.data)
    [store] = node.data.glob("*.redb")
    node.cli("store", "salvage", node.data, "--to", folder / "salvaged.redb", "--reason", "a test")
    for file in node.data.glob(f"{store.stem}*"):
        file.unlink()
    shutil.move(folder / "salvaged.redb", store)
    collector.judge = lambda _event: 204
    node.start().wait_for(lambda: len(collector.events) == 6, "the events that waited")
    assert [event.get_data()["state"] for event in collector.list_events("WEB-1")] == ["new", "accepted", "shipped"]


@pytest.mark.parametrize("store", ["embedded", "redis"])
def test_kills_and_outages_keep_every_event_in_order(folder, collector, chance, is_full, store):
    operations = {"post": {"method": "POST", "path": "/events"}}
    connector = {"connector": "events", "owner": OWNER, "base_url": collector.url, "auth": {"scheme": "none"}, "retry": {"cap": "200ms"}}
    stream = {"stream": "all", "call": "events.post", "processes": {"tally": {"states": ["counting"]}}}
    config = write_files(write_tally(folder), {"connectors/events.yaml": connector | {"operations": operations}, "streams/all.yaml": stream})
    keys, count = [f"key-{number}" for number in range(5)], 0
    collector.judge = lambda _event: chance.choice([204, 204, 204, 500])
    with Cluster(folder, config, ENV) if store == "redis" else contextlib.nullcontext() as cluster:
        node = (cluster.a if cluster else Node(folder, config, ENV)).start()
        for _ in range(20 if is_full else 2):
            for count in range(count + 1, count + 9):
                for key in keys:
                    node.wait_for(lambda: send_webhook(node, make_message(key, count)) is None, "the webhook")
            node.restart()
        node.wait_for(lambda: len({event.get_id() for event in collector.events}) >= count * len(keys), "all events")
        wait_until_published(node)
    for key in keys:
        arrived = [(event.get_data()["fields"]["count"], event.get_id()) for event in collector.list_events(key)]
        assert arrived == sorted(arrived), "only the last event may be repeated"
        assert [number for number, _ in sorted(set(arrived))] == list(range(1, count + 1))


@pytest.mark.parametrize(
    "old, new, told",
    [
        ("events.post", "events.pots", "did you mean `post`?"),
        ("  order:", "  ordre:", "did you mean `order`?"),
        ("[customer,", "[custome,", "did you mean `customer`?"),
        ("    fields:", "    states: [shiped]\n    fields:", "did you mean `shipped`?"),
        ("    fields:", "    states: []\n    fields:", "no event is chosen"),
        ("acme.example/", "acme example/", "the source is not a URI"),
        ("path: /events", "path: /events/{input.order}", "reads `input.order`, which an event does not have"),
    ],
)
def test_lint_names_each_mistake(folder, old, new, told):
    config = copy_example(folder)
    for file in (config / "streams/analytics.yaml", config / "connectors/events.yaml"):
        file.write_text(file.read_text().replace(old, new))
    done = run(SYNCLINE, "lint", config, check=False)
    assert done.returncode != 0 and told in done.stdout + done.stderr
