"""Tests the places where two features meet: restore, erasure, archive and cluster. `SYNCLINE` names the program."""

import json
import os
import shutil
import sys
import time
import unittest
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from company import HERE
from customers import ERIKA, MAX, Customers

from tests.kit.node import Node, wait_until

NO_PAUSES = "rights:\n  - {name: only admins pause, actions: [pause], only: \"who.role == 'admin'\"}\n"
REPORT = {"events": [{"id": "report-1", "type": "customer", "key": "1", "rank": 1, **ERIKA}]}


def read_tree(folder):
    return {file: file.read_bytes() for file in folder.rglob("*") if file.is_file()}


class Together(Customers):
    def copy_config(self):
        self.settings["node.config_dir"] = str(config := shutil.copytree(HERE / "config", self.folder / "config"))
        return config

    def restore(self, backup):
        self.stop()
        self.cli(f"store restore {backup}", self.write_settings())
        self.start()

    def list_upkeep(self, words):
        return [one for one in self.list_exceptions("upkeep") if words in one["summary"]]

    def use_archive(self):
        (self.folder / "archive").mkdir()
        self.settings |= {"archive.folder": str(self.folder / "archive"), "archive.after": "1s", "archive.every": "1s"}

    def wait_until_archived(self):
        wait_until(lambda: b'{process="order",outcome="archived"} 1' in self.request("/metrics"))

    def start_cluster(self):
        self.start_redis()
        self.settings["journal.store"] = "redis"
        for name in "ab":
            self.start(name)
        wait_until(lambda: [one["shards"] > 100 for one in self.ask("cluster")["holders"]] == [True, True])


class Restore(Together):
    def test_a_right_that_comes_back_opens_an_exception(self):
        config = self.copy_config()
        self.start()
        (config / "people/people.yaml").write_text("people: {ada: [], ben: []}")
        self.cli("config apply config --yes --reason first")
        self.cli("store backup old.redb")
        self.assertIn("began a backup", self.cli("activity"))
        (config / "rights").mkdir()
        (config / "rights/pause.yaml").write_text(NO_PAUSES)
        self.cli("config apply config --yes --reason second")
        self.cli("connectors pause crm --reason test", who="otto", code=3)
        wait_until(lambda: self.cli("activity --json").count("instead of") >= 2)
        self.restore("old.redb")
        wait_until(lambda: self.list_upkeep("Rights that were withdrawn"))
        self.assertIn("taken back rules", self.cli("store confirm-restore --reason test", code=1))
        self.cli("config apply config --yes --reason again")
        wait_until(lambda: not self.list_upkeep("Rights that were withdrawn"))
        self.cli("connectors pause crm --reason test", who="otto", code=3)
        self.cli("store confirm-restore --reason test")

    def test_a_record_whose_end_is_in_the_archive_is_named_and_its_fork_is_found(self):
        self.use_archive()
        self.start()
        self.send("order", {"1": ERIKA})
        self.cli("store backup old.redb")
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        self.wait_until_archived()
        self.cli("audit export --heads --to heads.zip")
        self.restore("old.redb")
        self.assertRegex(" ".join(self.cli("audit check heads.zip", code=1).split()), "the store went back to .* order/1")
        self.assertIn("taken back rules or records", self.cli("store confirm-restore --reason test", code=1))
        wait_until(lambda: self.list_upkeep("order/1 had ended as `done`"))
        self.cli("store verify-archive --store old.redb", self.write_settings())
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        self.wait_until_archived()
        self.assertIn("order/1 has forked", self.cli("store verify-archive", self.write_settings(), code=1))
        self.cli("store backup open.redb")
        self.cli("store verify-archive --store open.redb", self.write_settings(), code=1)
        wait_until(lambda: not self.list_upkeep("order/1 had ended"))
        self.cli("store confirm-restore --reason test")
        self.cli("store backup confirmed.redb")
        self.assertIn("order/1 has forked", self.cli("store verify-archive --store confirmed.redb", self.write_settings()))

    def test_a_record_that_was_archived_after_the_backup_can_be_reopened(self):
        order = self.copy_config() / "processes/order.yaml"
        text = order.read_text().replace("{end: completed}", "{end: completed, reopen: {order.returned: back}}")
        text = text.replace("  order.ship: {is: command}", "  order.ship: {is: command}\n  order.returned: {is: event}")
        order.write_text(text + "  back: {waits_for: [order.returned], on: {order.returned: {to: done}}}\n")
        self.use_archive()
        self.start()
        self.cli("store backup old.redb")
        for _ in range(2):  # Each start has a higher epoch.
            self.stop()
            self.start()
        self.send("order", {"1": ERIKA})
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        self.wait_until_archived()
        self.restore("old.redb")
        event = {"specversion": "1.0", "id": "1", "source": "shop", "type": "order.returned", "subject": "order/1"}
        headers = {"authorization": f"Bearer {self.tokens['ada']}", "content-type": "application/cloudevents+json"}
        self.nodes["a"].fetch("POST", "/v1/events", event, headers).raise_for_status()
        self.cli("store backup new.redb")
        self.nodes.pop("a").kill()
        self.start()
        self.assertIn(b"order.returned", self.request("/v1/entities/order/1/timeline"))
        self.assertEqual(self.show("order/1")["status"], "done")

    def test_a_reference_is_the_same_for_a_repeat_and_new_for_another_message(self):
        order = self.copy_config() / "processes/order.yaml"
        text = order.read_text().replace("  total: number\n", "  total: number\n  count: number\n")
        counted = text.replace("order.ship: {to:", 'order.ship: {set: {count: "default(order.count, 0) + 1"}, to:')
        order.write_text(counted.replace("label: order.label,", "label: \"'R' + string(order.count)\","))
        self.assertIn("`book` (from `count`) at config/processes/order.yaml:", " ".join(self.cli("lint config").split()))
        order.write_text(text.replace("label: order.label,", "label: message.reference,"))
        self.assertNotIn("counter", self.cli("lint config"))
        self.start()
        self.send("order", {"1": ERIKA})
        self.cli("store backup old.redb")
        for count, key in enumerate(("first", "other", "first"), 1):
            headers = {"authorization": f"Bearer {self.tokens['ada']}", "idempotency-key": key}
            self.nodes["a"].fetch("POST", "/v1/commands", {"entity": "order/1", "command": "order.ship"}, headers)
            wait_until(lambda count=count: len(self.crm.booked) == count)
            self.restore("old.redb")
        first, other, again = (one["label"] for one in self.crm.booked)
        self.assertEqual((first == again, first == other, len(first)), (True, False, 12))

    def test_a_read_only_node_calls_and_writes_nothing(self):
        self.use_archive()
        self.start()
        self.send("order", {"1": ERIKA, "2": MAX})
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        self.wait_until_archived()
        self.cli("connectors pause crm --reason test --until 1s")
        self.ask("commands", {"entity": "order/2", "command": "order.ship"})
        self.cli("store backup calling.redb")
        self.cli("audit export --heads --to heads.zip")
        self.stop()
        self.crm.paths.clear()
        (self.folder / "tmp").mkdir()
        before = [read_tree(self.folder / name) for name in ("a", "archive", "keys")]
        env = self.env | {"TMPDIR": str(self.folder / "tmp"), "SHOP_SECRET": ""}
        node = Node(self.folder, name="a", env=env, port=self.ports["a"][0], data="a", settings_file="a.toml")
        node.command += ["--read-only", "calling.redb"]
        self.nodes["a"] = self.enterContext(node)
        self.assertEqual([self.show(f"order/{key}")["status"] for key in "12"], ["done", "booking"])
        self.assertIn("only shows a backup", self.cli("connectors resume crm --reason test", code=3))
        self.cli("erase customer/1 --apply --reason test", code=3)
        self.cli("audit export order/1 --to order.zip")
        self.assertIn("order/1, from a backup", self.cli("audit check order.zip"))
        time.sleep(3)  # The pause ends, and a poll and a round of the archive are due.
        self.stop()
        self.assertEqual((self.crm.paths, os.listdir(self.folder / "tmp")), ([], []))
        self.assertEqual([read_tree(self.folder / name) for name in ("a", "archive", "keys")], before)


class Arrivals(Together):
    def begin_erased(self):
        self.start()
        self.begin_business()
        self.request("/hooks/shop", REPORT)
        self.ship()
        self.wait_for_rest()
        self.erase()

    def test_a_duplicate_stays_one(self):
        self.begin_erased()
        self.request("/hooks/shop", REPORT)
        self.crm.changes += self.crm.records.values()
        polls = self.crm.paths.count("/changes")
        wait_until(lambda: self.crm.paths.count("/changes") > polls + 2)
        self.assertEqual(self.ask("exceptions")["items"], [])

    def test_what_arrives_is_erased_too(self):
        self.begin_erased()
        self.send("customer", {"1": ERIKA}, again="later")
        self.crm.changes.append(self.crm.records["crm-1"] | {"phone": "1"})
        wait_until(lambda: len(self.list_exceptions("customer")) == 2)
        wait_until(lambda: b"Erika" not in self.request("/v1/entities/xref/crm:customer:crm-1/timeline"))
        wait_until(lambda: b"Erika" not in self.request("/v1/entities/customer/1/timeline"))
        self.assertIn("after this record was erased", self.list_exceptions("customer")[0]["summary"])
        self.request("/hooks/shop", {"events": [REPORT["events"][0] | {"rank": 2}]})
        self.nodes.pop("a").kill()
        self.start()
        wait_until(lambda: "erased with it" in json.dumps(self.list_exceptions("quarantine")))
        wait_until(lambda: self.ask("privacy/erasures")["items"][0]["status"] == "done")
        self.cli("exceptions resolve --reason handled", self.list_exceptions("quarantine")[0]["id"])
        self.stop()
        self.assertEqual(self.search_files(), [])

    def test_a_repeat_does_not_bring_back_a_person_whom_the_restored_store_lacks(self):
        self.start()
        self.cli("store backup empty.redb")
        self.send("order", {"1": ERIKA})
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        wait_until(lambda: self.show("order/1")["status"] == "done")
        self.erase()
        self.restore("empty.redb")
        self.send("order", {"1": ERIKA})
        wait_until(lambda: "after this record was erased" in json.dumps(self.list_exceptions("order")))
        wait_until(lambda: b"Erika" not in self.request("/v1/entities/order/1/timeline"))
        self.stop()
        self.start()
        self.send("order", {"1": ERIKA}, again="later")
        self.assertEqual(len(self.list_exceptions("order")), 2)
        self.cli("store backup checked.redb")

    def test_an_export_has_a_retained_record_that_has_lost_its_link_in_a_restore(self):
        def issue(order):
            self.ask("commands", {"entity": "invoice/1", "command": "invoice.issue", "data": {"order": order, "name": "Erika Z"}})

        self.start()
        self.cli("store backup empty.redb")
        self.send("order", {"1": ERIKA})
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        wait_until(lambda: self.show("order/1")["status"] == "done")
        issue("order/1")
        self.assertEqual(self.erase()["status"], "retained")
        self.restore("empty.redb")
        issue(None)
        self.assertEqual([(one["record"], one["fate"]) for one in self.erase("")["items"]], [("invoice/1", "retained")])
        self.cli("person export customer/1 --to person.zip")
        with zipfile.ZipFile(self.folder / "person.zip") as exported:
            self.assertIn(b"Erika Z", exported.read("records.json"))

    def test_a_read_only_node_forgets_a_person_who_is_erased_meanwhile(self):
        self.start()
        self.begin_business()
        self.ship()
        self.wait_for_rest()
        self.cli("store backup before.redb")
        node = Node(self.folder, name="b", env=self.env, port=self.ports["b"][0], data="a", settings_file="a.toml")
        node.command += ["--read-only", "before.redb"]
        self.nodes["b"] = self.enterContext(node)
        self.assertIn("Erika", json.dumps(self.ask("entities/customer/1", node="b")))
        self.erase()
        wait_until(lambda: "Erika" not in json.dumps(self.ask("entities/customer/1", node="b")), timeout=30)

    def test_an_erased_record_that_waited_for_its_end_is_archived(self):
        order = self.copy_config() / "processes/order.yaml"
        text = order.read_text().replace("fields: [ship_to]}", "fields: [ship_to], erase_in: [paid]}")
        order.write_text(text.replace("book.ok: {to: done}", "book.ok: {to: paid}\n  paid: {after: {30d: {to: done}}}"))
        self.use_archive()
        self.start()
        self.send("order", {"1": ERIKA})
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        wait_until(lambda: self.show("order/1")["status"] == "paid")
        self.assertIn("such as a refund", self.erase("")["items"][0]["note"])
        self.erase()
        self.assertEqual(self.show("order/1")["status"], "done")
        self.wait_until_archived()
        self.assertNotIn(b"Lerchenstieg", self.request("/v1/entities/order/1/timeline"))
        self.cli("store verify-archive", self.write_settings())

    def test_a_restore_leaves_no_erased_record_running_and_no_erasure_without_its_exception(self):
        self.start()
        self.send("order", {"1": ERIKA, "2": MAX})
        self.cli("connectors pause crm --reason test")
        self.cli("store backup held.redb")
        self.ask("commands", {"entity": "order/1", "command": "order.ship"})
        self.assertEqual(self.erase(code=1)["status"], "waiting")
        self.cli("store backup calling.redb")
        self.cli("connectors resume crm --reason test")
        wait_until(lambda: self.show("order/1")["status"] == "done")
        self.erase()
        self.cli("erase customer/2 --apply --reason test", code=1)
        erased = self.show("order/1")["fields"]
        for backup in ("calling.redb", "held.redb"):
            self.restore(backup)
            wait_until(lambda: self.show("order/1")["status"] == "done")
            self.assertEqual([self.show("order/1")[name] for name in ("fields", "pending", "exceptions")], [erased, [], []])
            wait_until(lambda: self.list_upkeep("erasure of customer/2") and not self.list_upkeep("erasure of customer/1"))
            self.cli(f"store backup after-{backup}")
        self.assertEqual(len(self.crm.booked), 1)

    def test_a_search_outlasts_the_timeout_of_requests_and_a_damaged_index(self):
        self.start()
        self.send("order", {str(key): MAX | {"email": f"{key}@example.test"} for key in range(3, 600)} | {"1": ERIKA})
        self.stop()
        self.settings["http.request_timeout"] = "100ms"
        self.start()
        for _ in range(2):
            self.assertEqual([one["record"] for one in self.erase("")["items"]], ["order/1"])
            (self.folder / "a/mentions.index").write_bytes(b"damaged" * 999)
        self.assertGreaterEqual(self.ask("privacy/progress")["checked"], 598)

    def test_a_job_without_progress_opens_an_exception(self):
        self.start()
        (self.folder / "keys/007.keys").rename(self.folder / "007.keys")
        wait_until(lambda: self.list_upkeep("Erasing has made no progress"), timeout=400, pause_max=2)


class Cluster(Together):
    def test_every_node_sees_all_queues_and_the_node_that_is_down(self):
        self.start_cluster()
        self.assertIn("has another audit key", " ".join(self.cli("cluster status").split()))
        self.cli("connectors pause crm --reason test")
        wait_until(lambda: self.ask("connectors", node="b")["items"][0]["paused"])
        self.send("customer", {str(key): MAX | {"email": f"{key}@example.test"} for key in range(12)})
        # The poll waits too.
        wait_until(lambda: [self.ask("connectors", node=name)["items"][0]["waiting"] for name in "ab"] == [13, 13])
        self.nodes.pop("b").kill()
        wait_until(lambda: self.ask("cluster").get("down") == ["b"] and len(self.ask("cluster")["holders"]) == 1)
        self.assertRegex(self.cli("cluster status", code=1), "b +- +down")
        self.assertIn(b"syncline_cluster_nodes_down 1", self.request("/metrics"))
        self.cli("cluster forget b --reason gone")
        self.cli("cluster status")

    def test_a_node_with_a_copy_of_the_key_folder_is_refused(self):
        self.start_cluster()
        self.nodes.pop("b").stop()
        self.assertNotIn("down", self.ask("cluster"))
        self.settings["privacy.keys_dir"] = str(shutil.copytree(self.folder / "keys", self.folder / "copy"))
        self.assertIn("but a copy of it", " ".join(self.cli("run", self.write_settings("b"), code=2).split()))


if __name__ == "__main__":
    unittest.main()
