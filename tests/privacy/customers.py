"""Two customers of the company, of whom one asks to be erased."""

import base64
import json

from company import Company, Json
from forensics import Keys, read_all

from tests.kit.node import wait_until

ERIKA: Json = {
    "name": "Erika Zwölfgrün",
    "email": "ezw@quokka.example",
    "address": {"street": "Lerchenstieg 7", "city": "Bad Ems"},
}
MAX: Json = {"name": "Max Neighbour", "email": "max@wombat.example", "address": {"street": "Amselgasse 9", "city": "Bad Ems"}}
TRACES = [b"erika zw", b"quokka", b"lerchenstieg", b"scan of 1", b"her dog bites"]


class Customers(Company):
    def send(self, kind: str, people: dict[str, Json], again: str = "") -> None:
        events = [{"id": f"{kind} {one['email']}{again}", "type": kind, "key": key, **one} for key, one in people.items()]
        self.request("/hooks/shop", {"events": events})

    def show(self, entity: str, node: str = "a") -> Json:
        return dict(self.ask(f"entities/{entity}", node=node))

    def find(self, text: str, node: str = "a") -> list[str]:
        return sorted(one["id"] for one in self.ask(f"search?q={text}", node=node)["items"])

    def list_exceptions(self, kind: str) -> list[Json]:
        return list(self.ask(f"exceptions?kind={kind}")["items"])

    def begin_business(self) -> None:
        """Two customers share their requests and a polled page. Each has a file, and an order that is held."""
        both = {"1": ERIKA, "2": MAX}
        self.send(
            "customer",
            {key: one | {"passport": base64.b64encode(f"scan of {key}".encode()).decode()} for key, one in both.items()},
        )
        self.send("order", both)
        self.send("unknown", {"1": ERIKA | {"note": "Her dog bites"}})
        self.ask("exceptions/triage", {"id": self.list_exceptions("order")[0]["id"], "comment": "Her dog bites"})
        self.ask("exceptions/triage", {"id": self.list_exceptions("order")[1]["id"], "comment": "Erika Zwölfgrün phoned"})
        wait_until(lambda: len(self.crm.records) == 2)
        self.crm.changes += self.crm.records.values()
        wait_until(lambda: all(b"record.seen" in self.request(f"/v1/entities/customer/{key}/timeline") for key in both))

    def ship(self) -> None:
        for held in self.list_exceptions("order"):
            self.ask("commands", {"entity": held["entity"], "command": "order.ship"})
        self.ask("commands", {"entity": self.list_exceptions("quarantine")[0]["entity"], "command": "discard"})

    def wait_for_rest(self) -> None:
        records = ["order/1", "order/2", "customer/1", "xref/crm:customer:crm-1"]
        wait_until(lambda: not any(self.show(one)["pending"] for one in records))

    def erase(self, words: str = "--apply", who: str = "ada", code: int = 0) -> Json:
        return dict(json.loads(self.cli(f"erase customer/1 --json {words} --reason", "Erika Zwölfgrün asks", who=who, code=code)))

    def search_files(self, path: str = ".", key: str = "KEY") -> list[bytes]:
        """Returns the traces of Erika. Max must be found, or the search would prove nothing."""
        found = read_all(self.folder / path, Keys(self.folder / "keys", self.env[key]))
        for other in (b"amselgasse", b"index:max neighbour"):
            assert other in found, f"{path} lacks {other!r}"
        return [trace for trace in TRACES if trace in found]

    def check_erased(self, node: str = "a") -> None:
        self.assertEqual(self.show("customer/1", node)["fields"]["name"], "[erased]")
        erased = {"street": "[erased]", "city": "[erased]"}
        self.assertEqual(
            self.show("order/1", node)["fields"], {"customer": "1", "label": "[erased]", "ship_to": erased, "total": 19.9}
        )
        self.assertEqual(self.show("order/2", node)["fields"]["ship_to"], MAX["address"])
        self.assertEqual((self.find("erik", node), self.find("neighb", node)), ([], ["customer/2", "order/2"]))
        self.assertNotIn(b"Erika", self.request("/v1/entities/order/1/timeline", node=node))
