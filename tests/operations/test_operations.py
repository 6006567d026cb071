"""Draws operations in any order, on the shipped packages, and checks what must hold after all of them.

python3 -m tests.operations.test_operations    a few fixed seeds
SEEDS=1-50 python3 -m tests.operations.test_operations
"""

import json
import random
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from tests.kit.node import wait_until
from tests.runner.seeds import list_seeds

from .site import Site, make_key

OPERATIONS = ["kill", "pause", "switch_over", "spike", "deploy", "update"]
OPERATIONS += ["back_up", "restore", "archive", "erase", "change_key", "move"]
STEPS = 8
CONNECTORS = ["accounts", "office", "webshop", "chat"]


class Story:
    """Every operation follows a new order, which is still under way then."""

    def __init__(self, site, seed):
        self.site, self.random = site, random.Random(seed)
        self.webhooks, self.erased, self.withdrawn, self.backups, self.forks = [], {}, [], [], ""

    def pick_node(self):
        return self.random.choice(sorted(self.site.nodes))

    def place_order(self, is_paid=True):
        self.webhooks.append(self.site.place_order(len(self.webhooks), f"Quokka Number{len(self.webhooks)}x", is_paid))
        return self.webhooks[-1]

    def play(self, operations):
        self.site.send(self.place_order(is_paid=False))  # Its invoice stays open through all that follows.
        for operation in operations:
            self.site.send(self.place_order(), self.pick_node())
            time.sleep(self.random.random() / 2)
            getattr(self, operation)()
            self.site.wait_until_served()

    def kill(self):
        self.site.nodes[self.pick_node()].restart()

    def pause(self):
        self.spike()  # Some write is then under way, and lands after its timeout.
        process = self.site.nodes[self.pick_node()].process
        process.send_signal(signal.SIGSTOP)
        time.sleep(self.random.choice([1, 10]))  # The second outlasts its leases.
        process.send_signal(signal.SIGCONT)

    def switch_over(self):
        site = self.site
        if site.store == "redis":
            primary, replica = site.redis
            wait_until(lambda: "state=online" in site.tell_redis(primary, "INFO", "replication"))
            site.tell_redis(primary, "FAILOVER")
            wait_until(lambda: site.tell_redis(replica, "ROLE").startswith("master"))
            site.redis.reverse()

    def spike(self):
        with ThreadPoolExecutor(8) as senders:
            list(senders.map(self.site.send, [self.place_order() for _ in range(8)], [self.pick_node() for _ in range(8)]))

    def apply(self):
        self.site.run("config apply config --yes --reason test")
        self.site.wait_until_served()

    def deploy(self):
        """Takes the right to pause one more connector from the operators."""
        self.withdrawn = CONNECTORS[: len(self.withdrawn) + 1]
        rule = {"name": "admins pause", "actions": ["pause"], "only": f"who.role == 'admin' || !(what in {self.withdrawn})"}
        (self.site.folder / "config/rights").mkdir(exist_ok=True)
        (self.site.folder / "config/rights/pauses.yaml").write_text(json.dumps({"rights": [rule]}))
        self.apply()

    def update(self):
        report = self.site.report("update --yes --reason test --node", self.site.nodes["a"].url, codes=(0,))
        assert report["deployed"], report
        invoice = wait_until(lambda: self.site.ask("entities/order/webshop-0")["fields"].get("invoice"))
        assert self.site.ask(f"entities/invoice/{invoice}")["version"] > 2, report

    def back_up(self):
        self.backups.append(f"backup-{len(self.backups)}.redb")
        self.site.run("store backup", self.backups[-1])

    def restore(self):
        """Follows docs/operating/store.md."""
        site = self.site
        if not self.backups:
            self.back_up()
            site.send(self.place_order())
        site.stop()
        site.transfer("store restore --replace", self.random.choice(self.backups))
        site.start()
        for webhook in self.webhooks:
            site.send(webhook)
        site.wait_until_idle()
        if any("Rights that were withdrawn" in one["summary"] for one in site.list_exceptions()):
            self.apply()
        self.forks += "".join(site.list_forks())
        site.run("store confirm-restore --anyway --reason test")

    def archive(self):
        newest = f"entities/order/webshop-{len(self.webhooks) - 1}"
        wait_until(lambda: self.site.ask(newest)["status"] == "completed", pause_max=1)
        time.sleep(7)  # A round of the archive.

    def erase(self):
        self.site.wait_until_idle()
        number = self.random.randrange(len(self.webhooks))
        report = self.site.report(f"erase order/webshop-{number} --apply --reason test")
        self.erased |= {one["record"]: number for one in report["items"] if one["fate"] in ("erased", "cleaned")}

    def change_key(self):
        """Follows docs/guides/privacy.md, one node at a time."""
        site, old, new = self.site, self.site.keys[0], f"KEY_{len(self.webhooks)}"
        site.env[new] = make_key()
        for site.keys in ([old, new], [new, old], [new]):
            for name in sorted(site.nodes):
                site.nodes[name].stop()
                site.spawn_node(name).wait_until_ready()

    def move(self):
        site, target = self.site, "embedded" if self.site.store == "redis" else "redis"
        site.stop()
        site.start_redis()
        site.transfer("store move --to", target)
        site.store = target
        site.start()


class Operations(unittest.TestCase):
    def check(self, story):
        site = story.site
        site.wait_until_idle()
        for name in story.withdrawn:
            site.run(f"connectors pause {name} --reason test", who="otto", codes=(3,))
        for record, number in story.erased.items():
            # A message that is repeated after a restore is erased within a minute.
            wait_until(lambda record=record, number=number: f"Number{number}x" not in site.read_record(record), record)
            if record.startswith("order/"):
                wait_until(lambda record=record: not site.is_running(record), lambda record=record: site.read_record(record))
        summary, asked = site.sandbox.fetch("GET", "/ledger/summary").json, json.dumps(site.list_exceptions())
        invoices = summary["operations"]["accounts.issue_invoice"]["applied"]
        self.assertEqual((summary["violations"], invoices), (0, len(story.webhooks)), asked)
        tie_out = site.report("close --run")["tie_outs"][0]["report"]
        self.assertTrue(tie_out["rows"], tie_out)
        # A restore can leave a question about a record, but no difference in the books.
        self.assertEqual([one["summary"] for one in tie_out["findings"] if one["standing"] == "open"], [], asked)
        # No statement says whether the open invoice was paid.
        others = {row["id"]: row["status"] for row in tie_out["rows"] if row["status"] not in ("equal", "explained")}
        self.assertEqual(others, {"receivables:EUR": "not_checked", "bank:EUR": "not_checked"})
        site.run("audit export --heads --to heads.zip")
        (site.folder / "public.pem").write_text(site.run("audit key").stdout)
        site.run("audit verify heads.zip --key public.pem")
        site.run("audit check heads.zip")
        wait_until(lambda: list(site.folder.glob("archive/heads/*")), "the first order to be archived")
        site.run("store backup last.redb")
        archive = site.report("store verify-archive --store last.redb", site.write_settings())
        self.assertEqual(archive["problems"], [])
        for fork in archive["restored"]:
            self.assertIn(f"{fork.split(' has forked')[0]} had ended", story.forks, fork)
        site.stop()

    def test_any_order_of_operations_keeps_books_erasures_rights_and_evidence(self):
        for seed in list_seeds():
            operations = random.Random(seed).choices(OPERATIONS, k=STEPS)
            with self.subTest(seed=seed, operations=operations), Site("redis" if seed % 2 else "embedded") as site:
                site.open()
                story = Story(site, seed)
                story.play(operations)
                self.check(story)


if __name__ == "__main__":
    unittest.main()
