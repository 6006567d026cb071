"""Tests the calls on a record's timeline: what is kept, shown and erased. `SYNCLINE` names the program."""

import json
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from customers import ERIKA, MAX
from forensics import Keys, read_all
from vendor import KEY, Vendor

from tests.kit.node import wait_until

PROBE = """    path: /book
    body: input
    uncertain: probe
    probe: {method: POST, path: /booked, body: {label: input.label}, after: 100ms, result: {booked: "body.found[0]"},
            found: "status == 200 && size(body.found) == 1", absent: "status == 200 && body.found == []"}
"""
STEPS = """  ship:
    steps:
      look: {call: read, with: {id: "'none'"}}
      book: {call: book, with: input}
  changes:
"""


class Calls(Vendor):
    def setUp(self):
        super().setUp()
        self.edit("connectors/crm.yaml", "    path: /book\n    body: input\n    idempotency: natural\n", PROBE)

    def list_calls(self, record, node="a"):
        return self.ask(f"entities/{record}/calls", node=node)["items"]

    def list_outcomes(self, record, node="a"):
        return [(one["outcome"], one.get("status")) for one in self.list_calls(record, node)]

    def book(self, key, person):
        self.send("order", {key: person})
        self.ask("commands", {"entity": f"order/{key}", "command": "order.ship"})
        wait_until(lambda: not self.show(f"order/{key}")["pending"])

    def lose_answer(self, body):
        self.crm.booked.append(body)

    def check_kept_masked_and_erased(self):
        self.send("customer", {"1": ERIKA, "2": MAX})
        # This answer has nothing by which a search would find the person.
        remark = {"remark": "a gardener of dahlias", "key": KEY}
        self.troubles["/book"] = [lambda _: (503, {"Set-Cookie": "id=c00kie"}, remark), self.lose_answer]
        self.book("1", ERIKA)
        self.book("2", MAX)
        story = [("uncertain", 503), ("absent", 200), ("lost", None), ("found", 200)]
        for node in self.nodes:
            self.assertEqual((self.list_outcomes("order/1", node), self.list_calls("order/2", node)), (story, []))
        self.assertEqual(self.list_calls("order/1")[0]["request"]["line"], "POST /book")

        masked = [self.cli("entity calls order/1"), json.dumps(self.list_calls("order/1"))]
        masked.append(self.open_page("/entities/order/1/data").split('id="calls"')[1].split("</section>")[0])
        personal = [self.cli("entity calls order/1 --personal"), self.open_page("/entities/order/1/calls", "")]
        for text in masked + personal:
            self.assertEqual(("Lerchenstieg" in text, KEY in text, "c00kie" in text), (text in personal, False, False), text)
            self.assertEqual(("Erika" in text, "dahlias" in text), (text in personal, True), text)
        self.assertEqual(self.cli("activity --json").count("saw the personal data in the calls of order/1"), 2)
        self.assertIn("Yes, so it is not sent again", self.cli("entity timeline order/1"))

        self.nodes["a"].restart()
        self.assertEqual(wait_until(lambda: self.list_outcomes("order/1")), story)
        self.troubles["/changes"] = [lambda _: (500, {}, {"cannot send": ERIKA["name"], "hobby": "a keeper of bees"})]
        wait_until(lambda: any("bees" in one["detail"] for one in self.list_calls("poll/crm")))
        # While the poll waits for its next attempt, a backup has the answer in the outbox too.
        polls = self.crm.paths.count("/changes")
        wait_until(lambda: self.crm.paths.count("/changes") > polls + 1)
        self.wait_for_rest()
        for sought in (b"dahlias", b"keeper of bees"):
            self.assertIn(sought, self.read_files())
            self.assertFalse([file for file in self.folder.rglob("*") if file.is_file() and sought in file.read_bytes()])
        self.assertEqual(self.erase()["status"], "done")
        wait_until(lambda: self.list_calls("order/1") == [])
        self.assertEqual([one for one in (b"dahlias", b"keeper of bees", b"old-key") if one in self.read_files()], [])

    def read_files(self):
        """Returns all that the keys open in a backup."""
        (backups := self.folder / "backups").mkdir(exist_ok=True)
        self.cli(f"store backup backups/{len(list(backups.iterdir()))}.redb")
        return read_all(backups, Keys(self.folder / "keys", self.env["KEY"]))

    def test_failed_calls_are_kept_masked_and_erased_with_the_person(self):
        self.start()
        self.check_kept_masked_and_erased()

    def test_the_same_holds_on_a_cluster(self):
        self.start_cluster()
        self.check_kept_masked_and_erased()

    def test_successful_calls_are_kept_only_while_somebody_asks(self):
        self.edit("connectors/crm.yaml", "  changes:\n", STEPS)
        self.edit("processes/order.yaml", "crm.book", "crm.ship")
        self.start_cluster()
        self.assertIn("a day at most", self.cli("connectors keep-calls crm --for 2d", code=2))
        self.assertIn("there is no order/1", self.cli("entity keep-calls order/1", code=1))
        self.assertIn("kept until", self.open_page("/calls/keep", "connector=crm&until=1h"))
        wait_until(lambda: "keeps_calls_until" in self.read_system("b"))
        for key in "123456":
            self.book(key, MAX | {"email": f"{key}@wombat.example"})
            self.assertEqual(
                [(one["step"], one["outcome"]) for one in self.list_calls(f"order/{key}")], [("look", "ok"), ("book", "ok")]
            )

        self.cli("connectors keep-calls crm --for now")
        self.send("order", {"7": ERIKA})
        self.cli("entity keep-calls order/7")
        wait_until(lambda: "keeps_until" in self.ask("entities/order/7/calls", node="b"))
        self.book("7", ERIKA)
        self.book("8", MAX)
        self.assertEqual((len(self.list_calls("order/7")), self.list_calls("order/8")), (2, []))

        self.cli("connectors keep-calls crm --for 1s")
        wait_until(lambda: not any("keeps_calls_until" in self.read_system(node) for node in self.nodes))
        self.book("9", MAX | {"email": "9@wombat.example"})
        self.assertEqual(self.list_calls("order/9"), [])

    def test_size_and_number_are_bounded(self):
        self.edit("connectors/crm.yaml", "base: 200ms, cap: 1s", "base: 1ms, cap: 1ms")
        self.edit("connectors/crm.yaml", "timeout: 6s", "timeout: 6s\nbreaker: {failures: 1000, open_for: 1s}")
        self.troubles["/write"] = [lambda _, n=n: (500, {}, [n, "ä" * 50_000]) for n in range(130)]
        self.troubles["/book"] = [lambda _: (425, {}, "later")] * 40 + [lambda _: (422, {}, {"error": "the period is closed"})]
        self.start()
        self.send("customer", {"2": MAX})
        wait_until(lambda: self.crm.records)
        calls = self.ask("entities/customer/2/calls")
        self.assertEqual((len(calls["items"]), calls["is_partial"]), (100, True))
        newest = calls["items"][-1]["answer"]
        self.assertTrue(newest["body"].startswith("[129,") and newest["is_cut"] and len(newest["body"]) == 16 << 10)
        self.stop()
        self.start()
        log = self.ask("entities/syncline_calls")["items"][0]["id"]
        self.assertEqual(self.ask(f"entities/{log}/timeline?limit=1")["items"][0]["seq"], 31)
        self.cli("store backup checked.redb")

        self.book("2", MAX)
        self.assertEqual([one["attempt"] for one in self.list_calls("order/2")], [1, 2, 3, 4, 8, 16, 32, 41])
        self.assertIn("the period is closed", self.cli("entity calls order/2"))


if __name__ == "__main__":
    unittest.main()
