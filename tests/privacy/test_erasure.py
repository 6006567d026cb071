"""Erases people from real nodes. `SYNCLINE` names the program."""

import json
import shutil
import subprocess
import sys
import time
import unittest
import zipfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from company import HERE
from customers import ERIKA, MAX, TRACES, Customers
from forensics import Keys, read_all

from tests.kit.node import PROGRAM, wait_until


class Erasure(Customers):
    def test_intake(self) -> None:
        config = shutil.copytree(HERE / "config", self.folder / "config")
        shop = config / "sources/shop.yaml"
        with_intake = shop.read_text() + "intake: 1 MiB\n"
        shop.write_text(with_intake)
        keys = {name: self.settings.pop(name) for name in ("privacy.key", "privacy.keys_dir")}
        self.settings |= {"node.config_dir": str(config), "limits.in_flight_per_entity": 1}
        self.start()
        self.send("customer", {"1": ERIKA, "2": MAX})
        # The mailbox takes one of these at a time, so the request is still in the intake at the kill.
        events = [{"id": str(n), "type": "customer", "key": "1", **ERIKA, "unread": "QWXZJKVB"} for n in range(30)]
        self.request("/hooks/shop", {"events": [*events, {"id": "last", "type": "customer", "key": "3", **MAX}]})
        self.nodes.pop("a").kill()
        self.settings |= keys | {"limits.in_flight_per_entity": None}
        self.cli("store seal", self.write_settings())

        shop.write_text(with_intake.replace("source: shop", "source: other"))
        self.start()
        self.cli("store backup backlog.redb")
        self.assertNotIn(b"qwxzjkvb", read_all(self.folder / "backlog.redb", None))
        self.assertIn("intake/shop", [one["record"] for one in self.erase("")["items"] if one["fate"] == "open"])
        self.stop()

        shop.write_text(with_intake)
        self.start()
        wait_until(lambda: all(one["fate"] != "open" for one in self.erase("")["items"]))
        self.assertGreater(self.show("customer/1")["seq"], 30)
        self.assertEqual(self.list_exceptions("upkeep"), [])
        self.assertIn(b"qwxzjkvb", read_all(self.folder / "backlog.redb", Keys(self.folder / "keys", self.env["KEY"])))
        self.assertEqual(self.erase()["status"], "done")
        self.assertNotIn(b"qwxzjkvb", read_all(self.folder / "backlog.redb", Keys(self.folder / "keys", self.env["KEY"])))
        self.stop()

        self.cli("store restore backlog.redb", self.write_settings())
        self.start()
        wait_until(lambda: "before an erasure" in json.dumps(self.list_exceptions("upkeep")))
        self.assertEqual(self.show("customer/1")["fields"]["name"], "[erased]")

    def test_no_file_has_the_person(self) -> None:
        (self.folder / "archive").mkdir()
        self.settings |= {"archive.folder": str(self.folder / "archive"), "archive.after": "1h", "archive.every": "1s"}
        self.start()
        self.begin_business()
        waiting = self.erase("--apply --pass-on", code=1)
        self.assertEqual([one["record"].split("/")[0] for one in waiting["items"]], ["order", "order", "quarantine"])
        preview = self.erase("--without order/2")["items"]
        self.assertEqual([one["record"] for one in preview if one["fate"] == "stays"], ["order/2"])
        self.assertEqual((len(self.list_exceptions("upkeep")), self.find("erik")), (1, ["customer/1", "order/1"]))
        self.cli("store backup held.redb")
        # A file ends as soon as it is stored, and must not leave for the archive before that backup.
        self.stop()
        self.settings["archive.after"] = "1s"
        self.start()
        self.cli("connectors pause crm --reason test")
        self.ship()
        self.cli("store backup calling.redb")
        self.cli("connectors resume crm --reason test")
        self.wait_for_rest()
        wait_until(lambda: b'{process="order",outcome="archived"} 2' in self.request("/metrics"))
        self.cli("audit export --heads --to heads.zip")
        self.assertEqual(self.search_files("held.redb"), TRACES)
        self.assertEqual(self.search_files("archive"), TRACES)

        report = self.erase()
        self.assertEqual((report["status"], report["systems"], list(self.crm.records)), ("done", {"crm": False}, ["crm-2"]))
        self.check_erased()
        self.assertEqual(self.list_exceptions("upkeep"), [])
        self.cli("audit check heads.zip")
        self.cli("audit export order/1 --to order.zip")
        self.send("customer", {"3": {"name": "No Orders", "email": "no@orders.example", "address": {}}})
        wait_until(lambda: not self.show("customer/3")["pending"])
        self.assertRegex(self.cli("erase customer/3 --apply --pass-on --reason asked"), "deleted in +crm")
        self.send("order", {"1": ERIKA})
        self.assertEqual(self.list_exceptions("order"), [], "a duplicate stays one")
        self.send("customer", {"1": ERIKA, "2": MAX}, again="later")
        self.assertIn("after this record was erased", self.list_exceptions("customer")[0]["summary"])
        wait_until(lambda: b"Erika" not in self.request("/v1/entities/customer/1/timeline"))
        self.ask("exceptions/resolve", {"id": self.list_exceptions("customer")[0]["id"], "reason": "handled"})
        self.cli("erase customer/1 --apply --reason again")  # Her name is no longer known, so a reason would keep it.
        self.check_erased()
        self.stop()
        self.cli("store verify a")
        self.assertEqual(self.search_files(), [])
        assert b"amselgasse" not in read_all(self.folder, None), "nothing is readable without keys"

        self.crm.booked.clear()
        self.cli("store restore calling.redb", self.write_settings())
        self.start()
        self.cli("connectors resume crm --reason test")
        self.wait_for_rest()
        self.check_erased()
        self.assertEqual([one["label"] for one in self.crm.booked], ["For Max Neighbour"])
        self.assertIn("not followed up", self.list_exceptions("order")[0]["summary"])
        self.stop()
        self.cli("store salvage held.redb --to salvaged.redb --reason test")
        self.cli("store restore salvaged.redb", self.write_settings())
        self.start()
        wait_until(lambda: "order/2" in self.find("neighb"))
        self.check_erased()
        summaries = [one["summary"].partition(". Syncline was restored")[0] for one in self.list_exceptions("order")]
        self.assertEqual(summaries, ["[erased]", "Pack the parcel. For Max Neighbour"])

    def test_people_retention_and_keys(self) -> None:
        self.settings["privacy.second_person"] = True
        self.start()
        self.begin_business()
        self.ship()
        for key in "12":
            data = {"order": f"order/{key}", "name": ERIKA["name"]}
            self.ask("commands", {"entity": f"invoice/{key}", "command": "invoice.issue", "data": data})
        self.wait_for_rest()
        self.cli("person export customer/1 --to person.zip")
        with zipfile.ZipFile(self.folder / "person.zip") as export:
            records = export.read("records.json")
            self.assertEqual([one["record"] for one in json.loads(records)], ["customer/1", "order/1", "invoice/1"])
            content = b"".join(map(export.read, export.namelist())).lower()
        assert all(trace in content for trace in TRACES) and b"Neighbour" not in records
        shutil.copytree(self.folder / "keys", self.folder / "stale")

        self.cli("erase customer/1", who="otto", code=3)
        self.cli("erase customer/9 --apply --reason typo", code=1)
        for step, status in (
            ("--apply", "proposed"),
            ("--withdraw", "withdrawn"),
            ("--apply", "proposed"),
            ("--apply", "proposed"),
        ):
            self.assertEqual(self.erase(step)["status"], status)
        self.assertIn("another admin", self.cli("erase customer/1 --approve --reason ok", who="ada-laptop", code=3))
        self.assertEqual(self.show("customer/1")["fields"]["name"], ERIKA["name"])
        report = self.erase("--approve", who="ben")
        fates = {one["record"]: one["fate"] for one in report["items"]}
        self.assertEqual((report["status"], fates["invoice/1"], fates["invoice/2"]), ("retained", "retained", "stays"))
        self.assertEqual(self.show("invoice/1")["fields"]["name"], ERIKA["name"])
        self.assertEqual(self.crm.records["crm-1"]["name"], ERIKA["name"])
        self.cli("person receipt customer/1 --to receipt.zip")
        (self.folder / "audit.pem").write_text(self.cli("audit key"))
        self.cli("audit verify receipt.zip --key audit.pem")
        self.stop()

        right = self.settings
        for key, value, words in (
            ("privacy.key", None, "the store is encrypted"),
            ("privacy.key", "env:NEW_KEY", "is its key"),
            ("privacy.keys_dir", "lost", "restore that folder"),
            ("privacy.keys_dir", "stale", "older than the store"),
        ):
            self.settings = right | {key: value}
            self.assertIn(words, self.cli("run", self.write_settings(), code=2))
        for others in (["env:KEY"], []):
            self.settings = right | {"privacy.key": "env:NEW_KEY", "privacy.other_keys": others}
            self.start()
            self.check_erased()
            self.stop()
        self.assertEqual(self.search_files(key="NEW_KEY"), [b"erika zw"], "the invoices have only the name")

        subprocess.run(["cc", "-shared", "-fPIC", "-o", self.folder / "clock.so", HERE / "../releases/clock.c"], check=True)
        later = 12 * 365 * 86_400
        self.env |= {"LD_PRELOAD": str(self.folder / "clock.so"), "CLOCK_OFFSET": str(later)}
        self.start()
        wait_until(lambda: self.list_exceptions("upkeep"))
        self.assertEqual(self.ask("privacy/erasures")["items"][0]["status"], "retained", "the clock may be wrong")
        self.cli("store confirm-clock --reason test", time.strftime("%F", time.gmtime(time.time() + later)))
        self.stop()
        self.start()
        wait_until(lambda: self.ask("privacy/erasures")["items"][0]["status"] == "done")
        self.assertEqual([self.show(f"invoice/{key}")["fields"]["name"] for key in "12"], ["[erased]", ERIKA["name"]])

    def test_streams_and_replays(self) -> None:
        config = shutil.copytree(HERE / "config", self.folder / "config")
        crm = (config / "connectors/crm.yaml").read_text()
        bus = crm[: crm.index("subscribes:")] + crm[crm.index("operations:") :]
        (config / "connectors/bus.yaml").write_text(bus.replace("connector: crm", "connector: bus"))
        (config / "streams").mkdir()
        (config / "streams/all.yaml").write_text("{stream: all, call: bus.book, processes: {customer: {}}}")
        self.settings["node.config_dir"] = str(config)
        self.start()
        self.send("customer", {"1": ERIKA})
        wait_until(lambda: bool(self.crm.booked) and not self.show("customer/1")["pending"])
        self.assertEqual(self.erase("--apply --pass-on")["systems"], {"crm": True, "bus": False})
        self.assertIn("its personal data was erased", self.cli("whatif --definitions config"))

    def test_kills(self) -> None:
        """Kills the node as soon as it has written the remains of one more record, until the erasure is done."""
        self.start()
        self.begin_business()
        self.ship()
        self.wait_for_rest()
        total = len(json.loads(self.cli("erase customer/1 --json"))["items"])
        self.env |= {"SYNCLINE_NODE": f"http://127.0.0.1:{self.ports['a'][0]}", "SYNCLINE_TOKEN": self.tokens["ada"]}
        self.spawn("erase", PROGRAM, "erase", "customer/1", "--apply", "--reason=asked")
        kills = reached = 0

        def count_remains() -> int:
            return len({file.name[:20] for file in self.folder.glob("keys/remains/*") if kills % 2 or not file.suffix})

        def has_advanced() -> bool:
            return count_remains() > reached

        while reached < total:
            wait_until(has_advanced, pause_max=0.001)
            self.nodes["a"].kill()
            kills, reached = kills + 1, count_remains()
            self.nodes["a"].spawn()
        wait_until(lambda: self.ask("privacy/erasures")["items"][0]["status"] == "done")
        self.assertEqual(len(self.ask("privacy/erasures")["items"][0]["items"]), total)
        self.check_erased()
        self.stop()
        self.cli("store verify a")
        self.assertEqual(self.search_files(), [], f"after {kills} kills")

        self.start()
        self.ask("commands", {"entity": "invoice/9", "command": "invoice.issue", "data": {"order": "order/1", "name": "Erika"}})
        self.assertIn("new data in invoice/9", self.cli("person receipt customer/1 --to receipt.zip", code=1))
        self.stop()
        self.start()
        wait_until(lambda: any("new data" in one["summary"] for one in self.list_exceptions("upkeep")))

    def test_sealing_and_cluster(self) -> None:
        self.settings["privacy.key"] = None
        self.start()
        self.begin_business()
        self.cli("connectors pause crm --reason test")
        self.ask("commands", {"entity": "order/2", "command": "order.ship"})
        self.cli("audit export --heads --to heads.zip")
        self.assertIn("not encrypted", self.cli("erase customer/1", code=1))
        self.stop()
        self.settings["privacy.key"] = "env:KEY"
        self.assertIn("syncline store seal", self.cli("run", self.write_settings(), code=2))
        shutil.rmtree(self.folder / json.loads(self.cli("store seal --json", self.write_settings()))["set_aside"])
        self.start_redis()
        self.cli("store move --to redis", self.write_settings())
        self.settings["journal.store"] = "redis"
        for name in "ab":
            self.start(name)
        wait_until(lambda: [one["shards"] > 100 for one in self.ask("cluster")["holders"]] == [True, True])
        self.cli("connectors resume crm --reason test")
        self.ship()
        self.wait_for_rest()
        before = self.show("order/1")["seq"]
        self.send("order", {"1": ERIKA})
        self.assertEqual((self.show("order/1")["seq"], self.find("erik", "b")), (before, ["customer/1", "order/1"]))
        self.assertEqual(self.search_files("appendonlydir"), TRACES)
        self.erase()
        for name in "ab":
            self.check_erased(name)
        self.cli("audit check heads.zip")
        self.cli("store backup after.redb")
        self.stop()
        self.assertEqual(self.search_files(), [])


if __name__ == "__main__":
    unittest.main()
