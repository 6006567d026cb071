"""Draws operations in any order, on the shipped packages, and checks what must hold after all of them.

python3 -m tests.operations.test_operations    a few fixed seeds, and one fixed story of resting records
SEEDS=1-50 python3 -m tests.operations.test_operations Operations
"""

import json
import random
import re
import signal
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime

from benches.year.story import build_refund
from tests.kit.node import wait_until
from tests.runner.seeds import list_seeds

from .site import Site, make_key

OPERATIONS = ["kill", "pause", "switch_over", "spike", "deploy", "update"]
OPERATIONS += ["back_up", "restore", "archive", "erase", "change_key", "move"]
OPERATIONS += ["rest", "refund", "pay", "hide_archive", "fill_redis"]
STEPS = 8
# Records rest after a second, unless they have a timer within 16 rounds. The first `end_after` brings them back to end.
RESTING = {"archive.rest": "1s", "archive.every": "1s"}
END_AFTER = ("25s", "400d")
ARCHIVED_ORDERS = re.compile(r'^syncline_archive_entities_total\{(?=.*process="order")(?=.*outcome="archived").* (\S+)$', re.M)
CONNECTORS = ["accounts", "office", "webshop", "chat"]


class Story:
    """Every operation follows a new order, which is still under way then."""

    def __init__(self, site, seed, end_after):
        self.site, self.random, self.orders_end = site, random.Random(seed), end_after == END_AFTER[0]
        self.erased, self.withdrawn, self.backups, self.forks = {}, [], [], ""
        # All webhooks, the last one of each order, and the numbers of those that are unpaid, refunded, or chosen for erasure.
        self.webhooks, self.orders, self.unpaid, self.refunded, self.forgotten = [], [], set(), set(), set()

    def pick_node(self):
        return self.random.choice(sorted(self.site.nodes))

    def place_order(self, is_paid=True):
        number = len(self.orders)
        self.unpaid |= set() if is_paid else {number}
        self.orders.append(self.site.place_order(number, f"Quokka Number{number}x", is_paid))
        self.webhooks.append(self.orders[-1])
        return self.orders[-1]

    def change_order(self, number, why, **facts):
        self.orders[number] = self.site.change_order(self.orders[number], why, **facts)
        self.webhooks.append(self.orders[number])
        return self.orders[number]

    def refund_order(self):
        """Refunds a lamp of one of the oldest orders, which are the likeliest to have left the store. Returns the webhook."""
        if not (numbers := sorted(set(range(len(self.orders))) - self.unpaid - self.refunded - self.forgotten)):
            return self.place_order()
        number = self.random.choice(numbers[:3])
        self.refunded.add(number)
        return self.change_order(number, "refund", **build_refund(str(number), datetime.now(UTC).date()))

    def play(self, operations):
        self.site.send(self.place_order(is_paid=False))  # Its invoice stays open through all that follows.
        self.site.send(self.place_order(is_paid=False))  # This one is paid by `pay`.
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
        """Takes the backup at a random moment, while one order returns and others are booked or leave."""
        self.backups.append(f"backup-{len(self.backups)}.redb")
        with ThreadPoolExecutor(1) as background:
            backup = background.submit(self.site.run, "store backup", self.backups[-1])
            for make_webhook in (self.refund_order, self.place_order, self.place_order):
                time.sleep(self.random.random())
                self.site.send(make_webhook(), self.pick_node())
            backup.result()

    def restore(self):
        """Follows docs/operating/store.md."""
        site = self.site
        if not self.backups:
            self.back_up()
            self.rest()  # The archive now has copies that are newer than the backup.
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
        if self.orders_end:
            newest = f"entities/order/webshop-{len(self.orders) - 1}"
            wait_until(lambda: self.site.ask(newest)["status"] == "completed", pause_max=1)
        self.rest()

    def rest(self):
        """Waits until a new order has left the store, as all idle records before it have."""

        def count_archived():
            texts = [node.fetch("GET", "/metrics").raise_for_status().text for node in self.site.nodes.values()]
            return [sum(map(float, ARCHIVED_ORDERS.findall("\n".join(texts))))]

        before = wait_until(count_archived)
        self.site.send(self.place_order())
        self.site.wait_until_idle()
        wait_until(lambda: count_archived() > before, "an order to leave the store", pause_max=1)
        time.sleep(3)  # A round of each node.

    def refund(self):
        self.rest()
        self.site.send(self.refund_order(), self.pick_node())

    def pay(self):
        """Pays an order that rests with its open invoice."""
        number = max(self.unpaid - self.forgotten, default=0)
        self.site.send(self.place_order(is_paid=False))
        self.rest()
        if number:
            self.unpaid.remove(number)
            payment = {"id": f"card-{number}", "date": f"{datetime.now(UTC):%F}", "amount": "238.00 EUR"}
            self.site.send(self.change_order(number, "payment", payments=[payment]), self.pick_node())

    def hide_archive(self):
        """While the archive is away, a refund waits for it, and a new order is booked."""
        site = self.site
        self.rest()
        archive, away = site.folder / "archive", site.folder / "away"
        with ThreadPoolExecutor(1) as background:
            archive.rename(away)
            try:
                refund = background.submit(site.send, self.refund_order(), self.pick_node())
                time.sleep(1)
                site.send(self.place_order(), self.pick_node())
                newest = f"entities/order/webshop-{len(self.orders) - 1}"
                wait_until(lambda: site.ask(newest)["status"] in ("paid", "completed"), lambda: site.ask(newest))
            finally:
                away.rename(archive)
            refund.result()

    def fill_redis(self):
        """Leaves Redis little memory or none for a while, in which an order must return and others arrive."""
        site = self.site
        if site.store != "redis":
            return
        self.rest()
        self.spike()
        primary = site.redis[0]
        used = int(re.search(r"used_memory:(\d+)", site.tell_redis(primary, "INFO", "memory"))[1])
        site.tell_redis(primary, "CONFIG", "SET", "maxmemory", str(int(used * self.random.choice([0.9, 1, 1.05, 1.2]))))
        with ThreadPoolExecutor(2) as background:
            sent = [background.submit(site.send, one, self.pick_node()) for one in (self.refund_order(), self.place_order())]
            time.sleep(8)
            site.tell_redis(primary, "CONFIG", "SET", "maxmemory", "0")
            for one in sent:
                one.result()

    def erase(self):
        self.site.wait_until_idle()
        number = self.random.randrange(len(self.orders))
        self.forgotten.add(number)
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


class StoryTest(unittest.TestCase):
    def check(self, story):
        site = story.site
        site.wait_until_idle()
        for name in story.withdrawn:
            site.run(f"connectors pause {name} --reason test", who="otto", codes=(3,))
        for record, number in story.erased.items():
            # A message that is repeated after a restore is erased within a minute.
            wait_until(lambda record=record, number=number: f"Number{number}x" not in site.read_record(record), record)
            if record.startswith("order/") and story.orders_end:
                wait_until(lambda record=record: not site.is_running(record), lambda record=record: site.read_record(record))
        summary, asked = site.sandbox.fetch("GET", "/ledger/summary").json, json.dumps(site.list_exceptions())
        wanted = {"issue_invoice": len(story.orders), "book_payment": len(story.orders) - len(story.unpaid)}
        wanted |= dict.fromkeys(("credit_invoice", "book_refund", "return_goods"), len(story.refunded))
        booked = {name: summary["operations"].get(f"accounts.{name}", {}).get("applied", 0) for name in wanted}
        self.assertEqual((summary["violations"], booked), (0, wanted), asked)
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

    def play(self, seed, operations):
        store, end_after = ("embedded", "redis")[seed % 2], END_AFTER[seed // 2 % 2]
        with self.subTest(seed=seed, operations=operations, end_after=end_after), Site(store) as site:
            site.more_settings = RESTING
            site.open(end_after)
            story = Story(site, seed, end_after)
            story.play(operations)
            self.check(story)


class Operations(StoryTest):
    def test_any_order_of_operations_keeps_books_erasures_rights_and_evidence(self):
        for seed in list_seeds():
            self.play(seed, random.Random(seed).choices(OPERATIONS, k=STEPS))


class Resting(StoryTest):
    def test_resting_records_survive_a_restore_an_erasure_a_missing_archive_and_a_full_redis(self):
        operations = ["rest", "back_up", "pay", "refund", "erase", "restore", "hide_archive", "fill_redis"]
        self.play(3, operations)


if __name__ == "__main__":
    unittest.main()
