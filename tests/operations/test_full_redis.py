"""Redis reaches its limit: begun work finishes, queued work waits, and the cluster recovers by itself."""

import base64
import hmac
import itertools
import json
import re
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from benches.measuring.whole_orders import build_order
from tests.kit.node import PROGRAM, wait_until

from .site import Site

# The memory beyond that of the idle cluster. It holds about 130 finished orders, and 600 that have just begun.
ROOM = 4 << 20
SENDERS = 12
MEMORY = "syncline_store_memory_bytes"
NOTE = """
process: note
version: 1
owner: {team: tests, escalate: "#tests"}
initial: open
fields: {}
messages:
  note.write: {is: command, starts: true}
  note.drop: {is: command}
effects: {}
states:
  open: {waits_for: [note.drop], on: {note.write: {}, note.drop: {to: dropping}}}
  dropping: {after: {1s: {to: dropped}}}
  dropped: {end: completed}
"""
NOTE_MESSAGE = """
  note.written:
    send: [{command: note.write, to: {process: note, key: body.data.key}, map: {}}]
"""


class SmallSite(Site):
    """The packages, and a process whose timers wait for the shop's intake."""

    def begin(self, intake, **settings):
        self.more_settings = settings
        self.start_sandbox()
        self.run("init --template sandbox config")
        source = self.folder / "config/packages/webshop/sources/webshop.yaml"
        source.write_text(source.read_text().replace("intake: 256 MiB", f"intake: {intake}") + NOTE_MESSAGE)
        self.write("processes/note.yaml", NOTE)
        self.start()

    def write(self, name, text):
        (file := self.folder / "config" / name).parent.mkdir(exist_ok=True)
        file.write_text(text)

    def read_memory(self):
        return int(re.search(r"used_memory:(\d+)", self.tell_redis(self.redis[0], "INFO", "memory"))[1])

    def limit_memory(self, limit):
        self.tell_redis(self.redis[0], "CONFIG", "SET", "maxmemory", str(limit))
        for node in self.nodes.values():
            node.wait_for(lambda node=node: node.metric(MEMORY, kind="limit") == limit // 100 * 90)

    def limit_to_committed(self, percent):
        """Sets the limit of which that share is committed. Buffers alone move the share of so small a Redis by two points."""
        gauges = self.nodes["a"].scrape()
        used, promised = (int(gauges[f'{MEMORY}{{kind="{kind}"}}']) for kind in ("used", "promised"))
        self.limit_memory((used + promised) * 100 // percent)
        time.sleep(1)  # The intake asks for the room four times a second.

    def offer_order(self, number, **facts):
        """Sends an order's report once, and returns the answer."""
        _, event, message = build_order(number, number, **facts)
        event, body, now = f"{event}-{len(facts)}", json.dumps(message), str(int(time.time()))
        key = base64.b64decode(self.env["SYNCLINE_WEBSHOP_SECRET"].removeprefix("whsec_"))
        signature = base64.b64encode(hmac.digest(key, f"{event}.{now}.{body}".encode(), "sha256")).decode()
        headers = {"webhook-id": event, "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
        return self.nodes["abc"[number % 3]].fetch("POST", "/hooks/webshop", body.encode(), headers)

    def offer_orders(self, numbers):
        """Sends orders in a burst until each sender finds Redis full. Returns the numbers of those that were accepted."""

        def send(_):
            accepted = []
            for number in numbers:
                while (answer := self.offer_order(number)).status >= 300:
                    if "new messages are refused" in answer.text:
                        return accepted
                    time.sleep(0.1)
                accepted.append(number)
            return accepted

        with ThreadPoolExecutor(SENDERS) as senders:
            return list(itertools.chain(*senders.map(send, range(SENDERS))))

    def tell_note(self, key, command):
        body = {"entity": f"note/{key}", "command": f"note.{command}"}
        return self.nodes["a"].fetch("POST", "/v1/commands", body, {"idempotency-key": f"{key}-{command}"})

    def count_applied(self, operation):
        operations = self.sandbox.fetch("GET", "/ledger/summary").json["operations"]
        return operations.get(f"accounts.{operation}", {}).get("applied", 0)

    def count_queued(self):
        return sum((one.get("intake") or {}).get("requests", 0) for one in self.ask("sources")["items"])

    def list_alarms(self):
        return [one["summary"] for one in self.list_exceptions()]


class FullRedis(unittest.TestCase):
    def setUp(self):
        self.site = self.enterContext(SmallSite("redis"))

    def check_each_order_is_booked_once(self, count):
        site = self.site
        wait_until(
            lambda: site.count_applied("deliver_order") >= count,
            lambda: f"{site.count_applied('issue_invoice')} of {count} orders are invoiced",
            timeout=240,
        )
        site.wait_until_idle()
        self.assertEqual([site.count_applied(one) for one in ("issue_invoice", "book_payment")], [count, count])
        self.assertEqual(site.sandbox.fetch("GET", "/ledger/summary").json["violations"], 0)
        self.assertNotIn("errorstat_OOM", site.tell_redis(site.redis[0], "INFO", "errorstats"))
        wait_until(lambda: not site.list_alarms(), site.list_alarms)

    def test_every_accepted_order_is_invoiced_and_a_migration_waits(self):
        site = self.site
        site.begin("off")
        site.tell_note("A", "write").raise_for_status()
        site.stop()
        site.write("processes/note.v2.yaml", NOTE.replace("version: 1", "version: 2"))
        site.write("migrations/note.1-2.yaml", "{process: note, from: 1, to: 2, same: [open, dropping]}")
        site.start()
        site.run("connector pause accounts --reason test")
        site.limit_memory(site.read_memory() + ROOM)

        accepted = site.offer_orders(itertools.count())
        self.assertGreater(len(accepted), 20)
        self.assertIn("set `archive.rest`, or raise `maxmemory`", wait_until(site.list_alarms)[0])

        words = f"migrate note.1-2 --apply --reason test --node {site.nodes['a'].url} --token env:ada".split()
        streams = {"stdout": subprocess.DEVNULL, "stderr": subprocess.PIPE, "text": True}
        migration = self.enterContext(subprocess.Popen([PROGRAM, *words], cwd=site.folder, env=site.env, **streams))
        self.addCleanup(migration.kill)
        self.assertIn("The migration waits at note/A", migration.stderr.readline())

        site.run("connector resume accounts --reason test")
        self.check_each_order_is_booked_once(len(accepted))
        self.assertEqual((migration.wait(60), site.ask("entities/note/A")["version"]), (0, 2))
        site.offer_order(10_000).raise_for_status()

    def test_a_backlog_that_is_larger_than_redis_drains_while_orders_leave_for_the_archive(self):
        site, count = self.site, 200
        site.begin("16 MiB", **{"archive.rest": "1d"})
        site.offer_order(0, is_paid=False).raise_for_status()
        site.tell_note("A", "write").raise_for_status()
        wait_until(lambda: site.count_applied("deliver_order") == 1)
        site.run("connector pause accounts --reason test")
        site.limit_memory(site.read_memory() + ROOM)

        self.assertEqual(len(site.offer_orders(iter(range(1, 100)))), 99)
        wait_until(site.list_alarms)
        site.limit_to_committed(89)
        self.assertEqual(len(site.offer_orders(iter(range(100, count)))), count - 100)

        # The payment of an open order must not overtake the backlog, so it needs room in the intake too.
        site.limit_to_committed(97)
        self.assertEqual(site.offer_order(0).status, 429)
        site.limit_to_committed(89)

        # The order gets it from behind the backlog, and the backlog holds no timer of another record.
        self.assertEqual(site.offer_order(0).status, 202)
        wait_until(lambda: site.ask("entities/order/webshop-0")["status"] != "awaiting_payment", "the payment")
        wait_until(lambda: site.tell_note("A", "drop").raise_for_status(), "the command")
        wait_until(lambda: site.ask("entities/note/A")["status"] == "dropped", "the timer")
        self.assertGreater(site.count_queued(), 0)

        site.run("connector resume accounts --reason test")
        self.check_each_order_is_booked_once(count)
        site.tell_note("B", "write").raise_for_status()
