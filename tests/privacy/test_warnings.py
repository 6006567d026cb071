"""Tests that a refused key and the end of an API reach a person, and go away by themselves. `SYNCLINE` names the program."""

import datetime
import email.utils
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2]))

from customers import MAX
from vendor import KEY, Vendor

from tests.kit.node import wait_until

NEW_KEY = "new-key-8a3e5c0f6d"


def in_days(days):
    return datetime.datetime.now(datetime.UTC) + datetime.timedelta(days)


class RefusedKey(Vendor):
    def check_refusal(self, status):
        summaries = wait_until(self.list_summaries)
        self.assertEqual(len(summaries), 1)
        self.assertIn(f"crm refuses our key (answered {status}).", summaries[0])
        self.assertIn("env:CRM_KEY", summaries[0])
        self.assertNotIn(KEY, summaries[0])
        for node in self.nodes:
            wait_until(lambda node=node: self.read_system(node)["breaker"] == "refused")
            self.assertIn(b'syncline_connector_key_refused{connector="crm"} 1', self.request("/metrics", node=node))
        self.assertIn("not working", self.cli("connectors list"))
        self.assertIn("Not working", self.open_page("/systems"))
        self.assertIn("system refuses our key", "".join(node.read_log() for node in self.nodes.values()))

    def check_recovery(self):
        wait_until(lambda: not self.list_summaries() and self.read_system()["breaker"] == "closed")
        self.assertIn(b'syncline_connector_key_refused{connector="crm"} 0', self.request("/metrics"))

    def test_refused_polls_open_one_exception_that_outlasts_a_restart(self):
        self.key = NEW_KEY
        self.start()
        self.check_refusal(403)
        first = self.list_exceptions("upkeep")[0]["id"]
        self.nodes["a"].restart()
        wait_until(lambda: self.read_system().get("key_refusal"))
        self.assertEqual([one["id"] for one in self.list_exceptions("upkeep")], [first])
        self.write_key(NEW_KEY)
        self.check_recovery()

        self.key, self.refusal = KEY, 401
        self.check_refusal(401)

    def test_a_cluster_has_one_exception_and_a_new_key_resumes_all_calls(self):
        # Nothing but the new key can end these pauses in time.
        self.edit("connectors/crm.yaml", "base: 200ms, cap: 1s, within: 1h", "base: 10h, cap: 10h, within: 99h")
        self.edit("connectors/crm.yaml", "timeout: 6s", "timeout: 6s\nbreaker: {failures: 20, open_for: 1h}")
        self.start_cluster()
        self.key, self.refusal = NEW_KEY, 401
        self.send("customer", {str(key): MAX | {"email": f"{key}@wombat.example"} for key in range(60)})
        self.check_refusal(401)
        wait_until(lambda: self.read_system()["key_refusal"]["nodes"] == ["a", "b"])
        self.assertEqual(len(self.list_summaries()), 1)
        self.write_key(NEW_KEY)
        wait_until(lambda: len(self.crm.records) == 60)
        self.check_recovery()


class ApiEnd(Vendor):
    def test_a_sunset_opens_one_exception_until_the_header_is_gone(self):
        link = '<https://crm.example/sunset>; rel="sunset"'
        self.headers = {"Deprecation": "@1", "Sunset": email.utils.format_datetime(end := in_days(80), True), "Link": link}
        self.start_cluster()
        warning = f"crm says that the call `changes` stops working on {end.date()}"
        self.assertIn(warning, wait_until(self.list_summaries)[0])
        for node in self.nodes:
            self.assertEqual(wait_until(lambda node=node: self.read_system(node).get("api_end"))["warning"], warning)
        self.assertIn('href="https://crm.example/sunset"', self.open_page("/systems"))
        self.assertEqual(len(self.list_summaries()), 1)
        self.headers = {}
        self.edit("connectors/crm.yaml", "timeout: 6s", "timeout: 7s")
        self.cli("config apply config --yes --reason newer")
        wait_until(lambda: not self.list_summaries() and "api_end" not in self.read_system())

    def test_the_known_end_of_a_version_warns_ninety_days_ahead(self):
        far, near = (f'api_version: {{name: v7, ends: "{in_days(days).date()}"}}' for days in (92, 89))
        self.edit("connectors/crm.yaml", "timeout: 6s", f"timeout: 6s\n{near}")
        warning = f"support for version v7 of its API ends on {in_days(89).date()}"
        self.assertIn(warning, self.cli("lint config"))
        self.start()
        self.assertIn(warning, wait_until(self.list_summaries)[0])
        self.assertIn(warning, self.open_page("/systems"))
        self.edit("connectors/crm.yaml", near, far)
        self.assertNotIn("version v7", self.cli("lint config"))
        self.cli("config apply config --yes --reason later")
        wait_until(lambda: not self.list_summaries())
        self.edit("connectors/crm.yaml", far, "api_version: {name: v7, ends: soon}")
        self.assertIn("`soon` is not a date", self.cli("lint config", code=1))


if __name__ == "__main__":
    unittest.main()
