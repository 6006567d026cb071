"""A backup of a cluster is of one moment, and orders go on while it is taken."""

import base64
import os
import signal
import unittest

from tests.kit.node import PROGRAM, Node, Server, wait_until

from .site import Site

RUNNERS = 8
RUNNER = """
process: runner
version: 1
owner: {team: tests, escalate: "#tests"}
initial: running
fields: {pad: text, sent: number, delivered: number, received: number}
messages:
  runner.enter: {is: command, starts: true}
  runner.begin: {is: command}
  runner.reached: {is: event}
effects:
  hand_over:
    send: {to: {process: runner, key: "string((int(entity.key) + 1) %% %d)"}, event: runner.reached}
    failure: exception
states:
  running:
    waits_for: [runner.reached]
    on:
      runner.enter: {set: {pad: data.pad, sent: "0", delivered: "0", received: "0"}}
      runner.begin: {set: {sent: runner.sent + 1}, call: [hand_over]}
      runner.reached: {set: {sent: runner.sent + 1, received: runner.received + 1}, call: [hand_over]}
      hand_over.ok: {set: {delivered: runner.delivered + 1}}
    after: {30d: {to: retired}}
  retired: {end: completed}
"""


class Relay(Site):
    """The packages, and a ring of records that pass a letter on without end."""

    def begin(self):
        self.start_sandbox()
        self.run("init --template sandbox config")
        (self.folder / "config/processes").mkdir(exist_ok=True)
        (self.folder / "config/processes/runner.yaml").write_text(RUNNER % RUNNERS)
        self.start()
        for key in range(RUNNERS):
            self.tell(key, "enter")
        self.tell(0, "begin")

    def tell(self, key, command, pad=""):
        body = {"entity": f"runner/{key}", "command": f"runner.{command}", "data": {"pad": pad}}
        headers = {"idempotency-key": f"{key}-{command}"}
        wait_until(lambda: self.nodes["a"].fetch("POST", "/v1/commands", body, headers).raise_for_status())

    def wait_for_lap(self):
        def count():
            return int(self.ask("entities/runner/0")["fields"]["received"])

        before = count()
        wait_until(lambda: count() > before, "the letter to go round")

    def wait_for_invoices(self, count):
        def read():
            return self.sandbox.fetch("GET", "/ledger/summary").json["operations"].get("accounts.issue_invoice", {})

        wait_until(lambda: read().get("applied") == count, f"invoice {count}")

    def begin_backup(self, file):
        """Starts the command, and suspends it at its first bytes."""
        env = {"SYNCLINE_NODE": self.nodes["a"].url, "SYNCLINE_TOKEN": self.env["ada"]}
        command = Server([PROGRAM, "store", "backup", file], self.folder / f"taking-{file}.log", env=env, cwd=self.folder)
        self.enter_context(command).wait_for((self.folder / f"{file}.part").exists, pause_max=0.01)
        command.process.send_signal(signal.SIGSTOP)
        return command

    def open_backup(self, file):
        node = Node(self.folder, name="reader", env=self.env, settings_file="a.toml", token=self.env["ada"])
        node.command += ["--read-only", file]
        return node


class Backups(unittest.TestCase):
    def check_letters(self, node):
        ring = [node.fetch("GET", f"/v1/entities/runner/{key}").raise_for_status().json["fields"] for key in range(RUNNERS)]
        for sender, receiver in zip(ring, ring[1:] + ring[:1], strict=True):
            self.assertTrue(int(sender["delivered"]) <= int(receiver["received"]) <= int(sender["sent"]), ring)

    def test_an_order_is_invoiced_during_a_slow_backup_that_is_of_one_moment(self):
        with Relay("redis") as site:
            site.begin()
            # More than the connection holds, so that the backup waits for its command.
            for key in range(100, 130):
                site.tell(key, "enter", base64.b64encode(os.urandom(150_000)).decode())
            webhooks = [site.place_order(number, f"Buyer {number}") for number in range(2)]
            site.send(webhooks[0])
            site.wait_for_invoices(1)

            backup = site.begin_backup("slow.redb")
            site.send(webhooks[1], "b")
            site.wait_for_invoices(2)
            site.wait_for_lap()
            self.assertIn("being taken already", site.run("store backup second.redb", codes=(1, 2, 3)).stderr)
            backup.process.send_signal(signal.SIGCONT)
            self.assertEqual(backup.process.wait(), 0, backup.read_log())
            with site.open_backup("slow.redb") as node:
                self.check_letters(node)
                orders = [one["id"] for one in node.fetch("GET", "/v1/entities/order").json["items"]]
                self.assertEqual(orders, ["order/webshop-0"])

            backup = site.begin_backup("cut.redb")
            wait_until(lambda: "state=online" in site.tell_redis(site.redis[0], "INFO", "replication"))
            site.tell_redis(site.redis[0], "FAILOVER")
            wait_until(lambda: site.tell_redis(site.redis[1], "ROLE").startswith("master"))
            backup.process.send_signal(signal.SIGCONT)
            self.assertNotEqual(backup.process.wait(), 0)
            self.assertIn("a Redis server was replaced", " ".join(backup.read_log().split()))
            site.run("store backup next.redb")

            site.stop()
            site.transfer("store restore --replace slow.redb")
            site.start()
            site.wait_for_lap()
            site.wait_for_lap()


if __name__ == "__main__":
    unittest.main()
