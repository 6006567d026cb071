"""Readiness, status and metrics while a part of a Redis Cluster, or all of it, is away, and after a single node has stalled."""

import base64
import os
import re
import signal
import subprocess
import tempfile
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.kit.node import PROGRAM, Node, Server, find_port, wait_until

FILES = {
    "processes/note.yaml": """
process: note
version: 1
owner: {team: sales, escalate: "#sales"}
initial: open
messages: {note.written: {is: event, starts: true}}
effects: {}
states:
  open: {waits_for: [note.written], on: {note.written: {}}, after: {30d: {to: old}}}
  old: {end: completed}
""",
    "sources/shop.yaml": """
source: shop
owner: {team: sales, escalate: "#sales"}
verify: {scheme: bearer}
secrets: [{id: current, ref: "env:SHOP_SECRET"}]
retry_span: 1d
retention: 7d
identify: {id: "json:/id", type: "json:/type"}
ack: {status: 200}
messages:
  written:
    send:
      - {event: note.written, to: {process: note, key: body.key}, map: {}}
""",
}
SLOTS = [(0, 5460), (5461, 10922), (10923, 16383)]
KEYS = [f"N{number}" for number in range(18)]
# The number of webhooks that go to quarantine.
UNREADABLE = 12
# Each fault lasts longer than a lease.
LEASE, FAULT = 5, 6


def ask(server, *command):
    words = ["redis-cli", "-h", "127.0.0.1", "-p", server.port, *command]
    return subprocess.run(list(map(str, words)), capture_output=True, text=True, check=True, timeout=30).stdout.strip()


def write_files(folder):
    for name, text in FILES.items():
        (folder / "config" / name).parent.mkdir(parents=True)
        (folder / "config" / name).write_text(text)


class EmbeddedStore(unittest.TestCase):
    def test_a_stall_that_outlasts_the_default_lease_refuses_nothing(self):
        folder, secret = Path(self.enterContext(tempfile.TemporaryDirectory())), os.urandom(32).hex()
        write_files(folder)
        node = self.enterContext(Node(folder, {"node.config_dir": folder / "config"}, env={"SHOP_SECRET": secret}))
        paths = [path for key in KEYS for path in ("/readyz", f"/v1/entities/note/{key}")]
        senders = self.enterContext(ThreadPoolExecutor(len(paths) + len(KEYS)))

        def send(key, number):
            body = {"id": f"{key}-{number}", "type": "written", "key": key}
            return node.fetch("POST", "/hooks/shop", body, {"authorization": f"Bearer {secret}"})

        self.assertEqual({send(key, "first").status for key in KEYS}, {200})
        for number in range(3):
            node.process.send_signal(signal.SIGSTOP)
            answers = [senders.submit(node.fetch, "GET", path) for path in paths]
            answers += [senders.submit(send, key, number) for key in KEYS]
            time.sleep(3)
            node.process.send_signal(signal.SIGCONT)
            self.assertEqual([one.result().text for one in answers if one.result().status != 200], [])
        gauges = node.scrape()
        patience = gauges["syncline_lease_age_seconds"] + gauges["syncline_lease_margin_seconds"]
        self.assertAlmostEqual(patience, 60, delta=10)


class RedisCluster(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {name: base64.b64encode(os.urandom(32)).decode() for name in ("GOSSIP", "SHOP_SECRET")}
        self.primaries = [self.start_primary(*slots) for slots in SLOTS]
        for other in self.primaries[1:]:
            ask(self.primaries[0], "CLUSTER", "MEET", "127.0.0.1", other.port, other.port + 1)
        for primary in self.primaries:
            wait_until(lambda primary=primary: "cluster_slots_ok:16384" in ask(primary, "CLUSTER", "INFO"), "the slots")
        write_files(self.folder)
        peers = {name: f"127.0.0.1:{find_port()}" for name in "abc"}
        settings = {
            "node.config_dir": self.folder / "config",
            "journal.store": "redis",
            "journal.redis.urls": [f"redis://127.0.0.1:{primary.port}" for primary in self.primaries],
            "journal.redis.cluster_mode": True,
            "journal.lease.ttl": f"{LEASE}s",
            "journal.lease.give_up": f"{LEASE - 1}s",
            "cluster.keys": "env:GOSSIP",
            "cluster.seeds": list(peers.values()),
            "cluster.linger": "100ms",
            "cluster.placement.settle": "300ms",
            "cluster.placement.warm_up_step": "200ms",
        }
        self.nodes, self.sent = [], 0
        for name, address in peers.items():
            own = settings | {"node.name": name, "cluster.listen": address}
            self.nodes.append(self.enterContext(Node(self.folder, own, name=name, env=self.env)))
        self.assert_recovery()

    def start_primary(self, first, last):
        port = find_port(2)
        folder = self.folder / f"redis-{port}"
        folder.mkdir()
        command = f"""redis-server --bind 127.0.0.1 --port {port} --appendonly yes --appendfsync always --cluster-enabled yes
            --cluster-port {port + 1} --cluster-announce-ip 127.0.0.1 --cluster-require-full-coverage no""".split()
        primary = self.enterContext(Server(command, folder / "redis.log", port, cwd=folder))
        wait_until(lambda: ask(primary, "CLUSTER", "ADDSLOTSRANGE", first, last) == "OK", "Redis")
        return primary

    def send(self, node, key):
        self.sent += 1
        body = {"id": f"m{self.sent}", "type": "written"} | ({"key": key} if key else {})
        return node.fetch("POST", "/hooks/shop", body, {"authorization": f"Bearer {self.env['SHOP_SECRET']}"}).status

    def read_status(self):
        return self.nodes[0].fetch("GET", "/v1/cluster").raise_for_status().json

    def run_status(self):
        env = {"SYNCLINE_NODE": self.nodes[0].url, "SYNCLINE_TOKEN": (self.nodes[0].data / "token").read_text().strip()}
        return subprocess.run([PROGRAM, "cluster", "status"], check=False, env=env, capture_output=True, text=True, timeout=60)

    def assert_recovery(self):
        def is_even():
            shares = [holder["shards"] for holder in self.read_status()["holders"]]
            return len(shares) == len(self.nodes) and sum(shares) == 256 and max(shares) - min(shares) <= 1

        wait_until(is_even, "even shares")
        for key in KEYS:
            wait_until(lambda key=key: self.send(self.nodes[0], key) == 200, f"a webhook for {key}")
        self.assertEqual(self.read_status()["suspect"], [])

    def list_keys(self, primaries, but=None):
        names = [name for primary in primaries for name in ask(primary, "KEYS", "*:e:note/*").split()]
        return [name.rsplit("/", 1)[1] for name in names if not (but and name.startswith(but))]

    def assert_others_work(self, unknown, keys):
        """Checks that all nodes stay ready and take webhooks for `keys`, while `unknown` shards cannot be read."""
        self.assertGreater(len(keys), 3)
        until = time.monotonic() + FAULT
        while time.monotonic() < until:
            self.assertEqual([node.fetch("GET", "/readyz").text for node in self.nodes], ["ready"] * len(self.nodes))
            time.sleep(0.1)
        self.assertEqual({self.send(node, key) for node in self.nodes for key in keys}, {200})
        status = self.read_status()
        held = sum(holder["shards"] for holder in status["holders"])
        self.assertEqual((status["unknown"], status["free"], held), (unknown, 0, 256 - unknown))
        shown = self.run_status()
        self.assertEqual(shown.returncode, 1, shown.stderr)
        self.assertIn(f"does not answer for {unknown} of the shards", shown.stdout)

    def move_a_slot(self):
        source, target = self.primaries[:2]
        tag = ask(source, "KEYS", "*:e:note/*").split(":")[0]
        slot, keys = ask(source, "CLUSTER", "KEYSLOT", tag), self.list_keys(self.primaries, but=tag)
        ask(target, "CLUSTER", "SETSLOT", slot, "IMPORTING", ask(source, "CLUSTER", "MYID"))
        ask(source, "CLUSTER", "SETSLOT", slot, "MIGRATING", ask(target, "CLUSTER", "MYID"))
        migrate = ["MIGRATE", "127.0.0.1", target.port, "", 0, 5000, "KEYS"]
        self.assertEqual(ask(source, *migrate, f"{tag}:l"), "OK")
        self.assert_others_work(1, keys)
        # A node that starts meanwhile cannot read all shards. It waits, and leaves its share to the others.
        late = self.nodes.pop()
        late.kill()
        earlier = len(late.read_log())
        late.spawn().wait_for(lambda: late.read_log()[earlier:].count("retrying") > 2, "three tries to start")
        self.assertNotIn("took shards", late.read_log()[earlier:])
        wait_until(lambda: sum(node.metric("syncline_shards_owned") for node in self.nodes) >= 255, "the takeover")
        self.assert_others_work(1, keys)
        self.assertEqual(ask(source, *migrate, *ask(source, "CLUSTER", "GETKEYSINSLOT", slot, 1000).split()), "OK")
        for primary in (target, source, self.primaries[2]):
            ask(primary, "CLUSTER", "SETSLOT", slot, "NODE", ask(target, "CLUSTER", "MYID"))
        self.nodes.append(late.wait_until_ready())

    def lose_a_primary(self, lost, begin, end):
        unknown = len(ask(lost, "KEYS", "{syncline.s*}:l").split())
        keys = self.list_keys([primary for primary in self.primaries if primary is not lost])
        begin()
        self.assert_others_work(unknown, keys)
        end()

    def signal(self, primaries, number):
        for primary in primaries:
            primary.process.send_signal(number)

    def lose_all(self, begin, end):
        """Checks that no node is ready, and that the metrics keep their last values and show their age."""
        age, exceptions = (
            'syncline_gauges_age_seconds{kind="store"}',
            'syncline_exceptions_open{process="quarantine",class="quarantine"}',
        )
        node = self.nodes[0]
        before = wait_until(lambda: (found := node.scrape())[age] < 1 and found, "fresh gauges")
        self.assertEqual(before[exceptions], UNREADABLE)
        begin()
        wait_until(lambda: not any(node.is_ready() for node in self.nodes), "all nodes to be unready")
        during = wait_until(lambda: (found := node.scrape())[age] > FAULT and found, "old gauges")
        kept = [
            name for name in before if name.startswith(("syncline_process_instances{", "syncline_balance_messages", exceptions))
        ]
        self.assertGreater(len(kept), 3)
        self.assertEqual([during[name] for name in kept], [before[name] for name in kept])
        self.assertEqual(during["syncline_lease_margin_seconds"], 0)
        self.assertGreater(during['syncline_gauges_age_seconds{kind="reports"}'], FAULT)
        self.assertGreater(during["process_cpu_seconds_total"], before["process_cpu_seconds_total"])
        resident = int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{node.process.pid}/status").read_text())[1]) * 1024
        self.assertAlmostEqual(during["process_resident_memory_bytes"] / resident, 1, delta=0.2)
        self.assertNotEqual(self.run_status().returncode, 0)
        end()

    def test_nodes_are_ready_while_any_primary_answers_and_their_metrics_outlast_all(self):
        for count in range(1, UNREADABLE + 1):
            self.send(self.nodes[0], None)
            gauges = self.nodes[count % 3].scrape()
            totals = [value for name, value in gauges.items() if name.startswith("syncline_exceptions_open")]
            self.assertEqual(totals, [count], "each node counts the exceptions of all, at once")
        first, second, _ = everything = self.primaries
        faults = {
            "a slot is half moved": self.move_a_slot,
            "a primary is killed": lambda: self.lose_a_primary(second, second.kill, second.start),
            "a primary hangs": lambda: self.lose_a_primary(
                first, lambda: self.signal([first], signal.SIGSTOP), lambda: self.signal([first], signal.SIGCONT)
            ),
            "all hang": lambda: self.lose_all(
                lambda: self.signal(everything, signal.SIGSTOP), lambda: self.signal(everything, signal.SIGCONT)
            ),
            "all are killed": lambda: self.lose_all(
                lambda: [one.kill() for one in everything], lambda: [one.start() for one in everything]
            ),
        }
        for name, fault in faults.items():
            try:
                fault()
                self.assert_recovery()
            except AssertionError as failure:
                raise AssertionError(f"{name}: {failure}") from failure
        self.assertEqual(self.nodes.pop().stop(), 0)
        self.assertNotIn("c", [holder["node"] for holder in self.read_status()["holders"]])
        self.assert_recovery()
