"""Three nodes accept webhooks while their Redis is killed or stopped. OUTAGE is the length of an outage in seconds."""

import base64
import itertools
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.kit.node import PROGRAM, Node, Server, find_port, wait_until

OUTAGE = float(os.environ.get("OUTAGE", "12"))
# The time after which a bill is late, and some more for its timer.
DEADLINE = 10 + 4
NAME = "Qwxzjkvb"


class Outage(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.env = {name: base64.b64encode(os.urandom(32)).decode() for name in ("KEY", "GOSSIP", "SHOP_SECRET")}
        port, peers = find_port(), {name: f"127.0.0.1:{find_port()}" for name in "abc"}
        command = f"redis-server --bind 127.0.0.1 --port {port} --appendonly yes --appendfsync always".split()
        self.redis = self.enterContext(Server(command, self.folder / "redis.log", port, cwd=self.folder))
        settings = {
            "node.config_dir": Path(__file__).resolve().parent / "config",
            "journal.store": "redis",
            "journal.redis.urls": [f"redis://127.0.0.1:{port}"],
            "journal.lease.ttl": "8s",
            "journal.lease.give_up": "6s",
            "privacy.key": "env:KEY",
            "privacy.keys_dir": self.folder / "keys",
            "cluster.keys": "env:GOSSIP",
            "cluster.seeds": list(peers.values()),
            "cluster.placement.moves_max": 128,
            "cluster.placement.settle": "300ms",
            "cluster.placement.warm_up_step": "200ms",
        }
        self.nodes, self.acknowledged, self.waits = {}, {}, []
        for name, address in peers.items():
            own = settings | {"node.name": name, "cluster.listen": address}
            self.nodes[name] = self.enterContext(Node(self.folder, own, name=name, env=self.env))
        self.wait_until_served(3)

    def ask(self, path):
        return self.nodes["a"].fetch("GET", f"/v1/{path}").raise_for_status().json

    def cli(self, words):
        env = {"SYNCLINE_NODE": self.nodes["a"].url, "SYNCLINE_TOKEN": (self.nodes["a"].data / "token").read_text().strip()}
        done = subprocess.run([PROGRAM, *words.split()], env=env, cwd=self.folder, capture_output=True, text=True, timeout=90)
        return done.stdout + done.stderr

    def wait_until_served(self, count):
        def is_served():
            view = self.ask("cluster")
            return (view["free"], view["moving"], len(view["holders"])) == (0, 0, count)

        wait_until(is_served, "all shards to have a node")

    def send(self, node, kind, key, number=0):
        body = {"id": f"{kind}-{key}-{number}", "type": kind, "key": key, "number": number, "name": NAME}
        began = time.monotonic()
        answer = self.nodes[node].fetch("POST", "/hooks/shop", body, {"authorization": f"Bearer {self.env['SHOP_SECRET']}"})
        self.waits.append(time.monotonic() - began)
        self.assertIn(answer.status, (200, 202), answer.text)
        return answer.status

    def begin_sending(self, node):
        """Counts at two tallies of the node, one webhook after the other. Returns the function that ends it."""
        done, pool = threading.Event(), self.enterContext(ThreadPoolExecutor(2))
        self.addCleanup(done.set)

        def count(key):
            numbers = self.acknowledged.setdefault(key, [])
            for number in itertools.takewhile(lambda _: not done.wait(0.2), itertools.count(len(numbers))):
                self.send(node, "counted", key, number)
                numbers.append(number)

        senders = [pool.submit(count, f"{node}{place}") for place in (1, 2)]
        return lambda: [done.set(), *(sender.result() for sender in senders)]

    def keep_away(self):
        until = time.monotonic() + OUTAGE
        while time.monotonic() < until:
            self.assertEqual([node.is_ready() for node in self.nodes.values()], [True] * 3)
            time.sleep(0.5)
        for name in self.nodes:
            self.assertGreater(self.read_gauge(name, "requests"), 0)
            self.assertGreater(self.read_gauge(name, "oldest_seconds"), OUTAGE / 2)
        self.assertEqual(self.count_served(), 0, "the alert SynclineShardsUnserved must page")

    def count_served(self):
        return sum(node.scrape()["syncline_shards_owned"] for node in self.nodes.values())

    def read_gauge(self, node, name):
        return self.nodes[node].scrape()[f'syncline_spool_{name}{{source="shop"}}']

    def list_files(self, node):
        return sorted(self.nodes[node].data.glob("spool/*/*"))

    def list_exceptions(self):
        return self.ask("exceptions")["items"]

    def wait_for_exception(self):
        [exception] = wait_until(self.list_exceptions, "an exception")
        self.assertIn("Node `c` went down with acknowledged webhooks", exception["summary"])
        return exception

    def check_tallies(self):
        def read():
            return {key: self.ask(f"entities/tally/{key}")["fields"]["numbers"] for key in self.acknowledged}

        wait_until(lambda: all(read()[key][-1] == sent[-1] for key, sent in self.acknowledged.items()), "the last webhooks")
        self.assertEqual(read(), self.acknowledged)
        print(f"{sum(map(len, self.acknowledged.values()))} webhooks; the slowest answer took {max(self.waits):.1f} s")

    def test_redis_is_killed_and_a_node_dies_with_its_spool(self):
        ends = {name: self.begin_sending(name) for name in self.nodes}
        for bill in ("paid", "unpaid"):
            self.send("a", "issued", bill)
        wait_until(lambda: self.ask("entities/bill/paid") and self.ask("entities/bill/unpaid"))
        issued_at = time.monotonic()
        self.redis.kill()
        self.assertEqual(self.send("c", "paid", "paid"), 202)
        self.keep_away()
        ends.pop("c")()
        self.nodes["c"].kill()
        files = self.list_files("c")
        self.assertEqual([file for file in files if NAME.encode() in file.read_bytes()], [])
        files[-1].with_name("999999999999-1-1.part").write_bytes(files[-1].read_bytes()[:20])
        self.redis.start()
        self.wait_for_exception()
        self.wait_until_served(2)
        wait_until(lambda: self.read_gauge("a", "requests") + self.read_gauge("b", "requests") == 0, "the other spools")
        time.sleep(max(3, issued_at + DEADLINE - time.monotonic()))
        self.assertEqual([self.ask(f"entities/bill/{key}")["status"] for key in ("paid", "unpaid")], ["open", "open"])
        self.assertRegex(self.cli("cluster status"), r"c +its node went down +\d+")
        self.assertIn("spool/c", self.cli("erase tally/a1"))

        self.nodes["c"].start()
        ends["c"] = self.begin_sending("c")
        wait_until(lambda: self.ask("entities/bill/unpaid")["status"] == "late", "the timers")
        self.assertEqual(self.ask("entities/bill/paid")["status"], "paid")
        wait_until(lambda: not self.list_exceptions(), "the exception to close")
        for end in ends.values():
            end()
        self.check_tallies()
        wait_until(lambda: not any(map(self.list_files, self.nodes)), "the spools to be deleted")
        wait_until(lambda: "spool" not in self.cli("erase tally/a1") + self.cli("cluster status"), "erasures to go on")

    def test_redis_is_stopped_and_later_a_disk_is_lost(self):
        ends = [self.begin_sending(name) for name in self.nodes]
        wait_until(lambda: len(self.acknowledged) == 6 and all(self.acknowledged.values()))
        self.redis.process.send_signal(signal.SIGSTOP)
        self.keep_away()
        self.redis.process.send_signal(signal.SIGCONT)
        wait_until(lambda: not any(self.read_gauge(name, "requests") for name in self.nodes), "the replay")
        for end in ends:
            end()
        self.check_tallies()
        self.assertEqual(self.list_exceptions(), [])

        self.send("a", "issued", "lost")
        wait_until(lambda: self.ask("entities/bill/lost"))
        issued_at = time.monotonic()
        self.redis.kill()
        self.assertEqual(self.send("c", "paid", "lost"), 202)
        wait_until(lambda: re.search(r"c +waiting +1 ", self.cli("cluster status")), "gossip")
        self.nodes["c"].kill()
        shutil.rmtree(self.nodes["c"].data / "spool")
        self.redis.start()
        self.nodes["c"].start()
        exception = self.wait_for_exception()
        time.sleep(max(3, issued_at + DEADLINE - time.monotonic()))
        self.assertEqual((len(self.list_exceptions()), self.ask("entities/bill/lost")["status"]), (1, "open"))
        said = self.cli(f"exceptions retry {exception['id']} --reason lost")
        wait_until(lambda: not self.list_exceptions(), said)
        wait_until(lambda: self.ask("entities/bill/lost")["status"] == "late", "the timer")

    def test_nodes_without_their_key_folder_are_not_ready_until_it_is_back(self):
        keys, away, node = self.folder / "keys", self.folder / "away", self.nodes["a"]
        keys.rename(away)
        wait_until(lambda: not any(one.is_ready() for one in self.nodes.values()), "the nodes to be unready")
        self.assertIn("privacy.keys_dir", node.fetch("GET", "/readyz").text)
        self.assertEqual(self.count_served(), 0)
        body = {"id": "early", "type": "issued", "key": "early", "number": 0, "name": NAME}
        answer = node.fetch("POST", "/hooks/shop", body, {"authorization": f"Bearer {self.env['SHOP_SECRET']}"})
        self.assertEqual((answer.status, keys.exists()), (503, False))

        away.rename(keys)
        wait_until(lambda: all(one.is_ready() for one in self.nodes.values()), "the nodes to be ready")
        self.send("a", "issued", "later")
        wait_until(lambda: self.ask("entities/bill/later"))
        wait_until(lambda: self.count_served() == 256, "all shards to be served")
