"""What people do to customers and items in the two systems, and what both must have afterwards."""

import json
import time
from collections.abc import Callable
from decimal import Decimal
from typing import Any

from tests.kit.node import Failure

from .common import say
from .node import Node
from .proxy import Proxy
from .staff import OdooStaff, Row, TrytonStaff, VendureStaff

PATIENCE_SECONDS = 120
SHARED = ["Adler", "Birke", "Chaos", "Dachs", "Eiche", "Falke", "Ginkgo"]
ONLY_ERP, ONLY_SHOP = ["Hasel", "Iltis", "Jaguar"], ["Kranich", "Linde", "Marder"]


def expect(what: str, found: object, wanted: object) -> None:
    if found != wanted:
        raise Failure(f"{what}:\n  found   {found}\n  wanted  {wanted}")


def to_email(word: str) -> str:
    return f"{word.lower()}@example.test"


class Scenes:
    """A customer is called by one word. `wanted` has what both systems must have of each; only the ERP can archive."""

    def __init__(self, node: Node, erp: TrytonStaff | OdooStaff, shop: VendureStaff, proxies: list[Proxy]) -> None:
        self.node, self.erp, self.shop, self.proxies = node, erp, shop, proxies
        self.wanted: dict[str, Row] = {}
        self.archived: set[str] = set()
        self.deleted_in_shop: set[str] = set()
        self.kind = "customer"

    def play(self) -> None:
        for scene in (
            self.load_full_systems,
            self.correct_a_typo,
            self.edit_different_fields,
            self.edit_the_same_field,
            self.clear_archive_and_add,
            self.delete_and_merge,
            self.sync_items,
        ):
            say(scene.__name__.replace("_", " "))
            scene()
        say("write nothing while idle")
        self.stay_idle()
        if isinstance(self.erp, OdooStaff):
            self.copy_a_customer(self.erp)
        else:
            self.edit_beside_the_party(self.erp)
        cuts = sum(len(proxy.cuts) for proxy in self.proxies)
        say(f"all is equal: {self.node.kills} kill, {cuts} of {self.count_writes()} answers cut")

    def load_full_systems(self) -> None:
        for number, word in enumerate(SHARED + ONLY_ERP + ONLY_SHOP):
            row = {"name": f"{word} Handel GmbH", "email": to_email(word), "phone": f"+49 40 55500{number:02}", "city": "Hamburg"}
            self.wanted[word] = row
            if word not in ONLY_SHOP:
                self.erp.add_customer(**row)
            if word not in ONLY_ERP:
                # A field that only one side has is filled in.
                self.shop.add_customer(row["name"], row["email"], None if word == "Adler" else row["phone"], row["city"])
        self.shop.make_skus_unique()
        self.node.start()
        plan = self.run_sync("plan")["plan"]
        created = {one["system"]: one["create"] for one in plan["systems"]}
        expect("the plan", (plan["link"], plan["review"], created), (len(SHARED), 0, {self.erp.system: 3, "vendure": 3}))
        expect("writes of the plan", self.count_writes(), 0)
        self.run_sync("start", "--no-wait")
        self.wait_until("the first writes", lambda: self.count_writes() >= 3)
        self.node.kill_and_restart()
        self.wait_until("the end of the first sync", lambda: self.run_sync("status")["status"] == "live")

        self.kind = "item"
        self.run_sync("plan")
        self.run_sync("start", "--keep", "vendure")
        self.settle_items()
        self.kind = "customer"
        self.settle()

    def correct_a_typo(self) -> None:
        """The shop is polled first, so that the echo of the wrong number arrives after its correction."""
        self.edit(self.erp, "Birke", "phone", "+49 40 9999999")
        self.poll(self.erp.system)
        self.wait_until("the wrong number", lambda: self.wanted["Birke"] in self.shop.read_customers().values())
        self.edit(self.erp, "Birke", "phone", "+49 40 1234567")
        self.poll("vendure")
        self.settle()

    def edit_different_fields(self) -> None:
        self.edit(self.erp, "Chaos", "phone", "+49 30 7654321")
        self.edit(self.shop, "Chaos", "name", "Anna Maria Chaos")
        self.edit(self.erp, "Dachs", "name", "Dirk Dachs")
        self.edit(self.shop, "Dachs", "city", "Köln")
        self.edit(self.erp, "Kranich", "city", "Bonn")
        self.poll(self.erp.system)
        self.settle()

    def edit_the_same_field(self) -> None:
        numbers = "+49 40 1111111", "+49 40 2222222"
        self.edit(self.erp, "Eiche", "phone", numbers[0])
        self.edit(self.shop, "Eiche", "phone", numbers[1])
        exception = self.wait_for_exception()
        expect("the numbers in the exception", [one for one in numbers if one in exception["summary"]], list(numbers))
        kept = [staff.read_customers()[self.find(staff, "Eiche")]["phone"] for staff in (self.erp, self.shop)]
        expect("the numbers before a person decides", kept, list(numbers))
        # A retry takes the value that came second, which is the shop's.
        self.node.tell("exceptions", "retry", exception["id"], "--reason", "The customer has confirmed it")
        self.settle()

    def clear_archive_and_add(self) -> None:
        self.edit(self.erp, "Falke", "phone", None)
        self.edit(self.shop, "Hasel", "phone", None)
        self.erp.archive_customer(self.find(self.erp, "Ginkgo"))
        self.archived.add("Ginkgo")
        # Two people enter Natter at the same time.
        for word, staffs in (("Natter", [self.erp, self.shop]), ("Otter", [self.shop])):
            self.wanted[word] = {"name": f"Nora {word}", "email": to_email(word), "phone": None, "city": "Kiel"}
            for staff in staffs:
                staff.add_customer(**self.wanted[word])
        self.settle()
        expect("Ginkgo is archived", self.read_fields("Ginkgo").get("archived"), True)

    def edit_beside_the_party(self, erp: TrytonStaff) -> None:
        """No poll shows the deleted number, and the revision without it sorts lower. A national VAT number gets its country."""
        erp.call("party.identifier.create", [{"party": int(self.find(erp, "Dachs")), "type": "de_vat", "code": "811128135"}])
        erp.call("party.contact_mechanism.delete", erp.find_contacts(self.find(erp, "Kranich"), "phone"))
        self.wanted["Kranich"]["phone"] = None
        self.run_sync("compare")
        self.settle()
        self.wait_until("the VAT number", lambda: self.read_fields("Dachs").get("tax_id") == "DE811128135")

    def delete_and_merge(self) -> None:
        """The shop deletes the twin of a merged customer. The ERP archives one whom the shop has deleted, if a person agrees."""
        twin, survivor = self.find(self.erp, "Jaguar"), self.find(self.erp, "Iltis")
        self.erp.merge_customers(twin, survivor)
        del self.wanted["Jaguar"]
        self.shop.delete_customer(self.find(self.shop, "Linde"))
        self.archived.add("Linde")
        self.deleted_in_shop.add("Linde")
        self.run_sync("compare")
        self.decide(self.wait_for_exception(), "Delete it everywhere")
        self.settle()

        # A person merges two customers in Syncline.
        data = json.dumps({"into": self.find_entity("Adler")})
        self.node.tell("command", self.find_entity("Marder"), "record.merge", "--data", data)
        del self.wanted["Marder"]
        self.settle()

    def sync_items(self) -> None:
        self.kind = "item"
        self.erp.edit_item("LAMP", "price", Decimal("79.50"))
        self.shop.edit_item("LAMP", "name", "Desk lamp")
        self.erp.edit_item("BOOK", "archived", True)
        items = self.settle_items()
        expect("the lamp", items["LAMP"], {"sku": "LAMP", "name": "Desk lamp", "price": Decimal("79.50"), "archived": False})
        expect("the book is archived", items["BOOK"]["archived"], True)

    def stay_idle(self) -> None:
        before = self.count_writes()
        for self.kind in ("item", "customer"):
            self.run_sync("compare")
            self.wait_until_quiet()
        self.settle()
        expect("writes while nobody edits", self.count_writes() - before, 0)

    def copy_a_customer(self, erp: OdooStaff) -> None:
        """Odoo copies the stored key too. The copy must not be taken for the customer when that is created again."""
        say("copy a customer")
        original, key = self.find(erp, "Otter"), self.find_entity("Otter").partition("/")[2]
        self.node.kill()
        copy = erp.copy_customer(original)
        erp.delete_customer(original)
        for proxy in self.proxies:
            proxy.share = 0

        def call(operation: str, data: Row) -> Any:
            words = "connectors", "try", "odoo", operation, json.dumps(data), "--json", "--config-dir", self.node.integration
            return json.loads(self.node.run(*words))["result"]

        expect("the key of the copy", call("read_customer", {"id": copy})["record"]["key"], None)
        first, second = (call("add_customer", {"key": key, "name": "Nora Otter"})["id"] for _ in range(2))
        expect("the copy is taken over, or a repeat creates another", first == copy or first != second, False)
        expect("the key of the new one", call("read_customer", {"id": first})["record"]["key"], key)

    def edit(self, staff: TrytonStaff | OdooStaff | VendureStaff, word: str, field: str, value: str | None) -> None:
        staff.edit_customer(self.find(staff, word), field, value)
        self.wanted[word][field] = value

    def find(self, staff: TrytonStaff | OdooStaff | VendureStaff, word: str) -> str:
        return next(number for number, row in staff.read_customers().items() if row["email"] == to_email(word))

    def find_entity(self, word: str) -> str:
        return str(self.node.read(f"search?q={to_email(word)}")["items"][0]["id"])

    def read_fields(self, word: str) -> Row:
        return dict(self.node.read(f"entities/{self.find_entity(word)}")["fields"])

    def settle(self) -> None:
        """Waits until nothing is left to do, and compares both systems with `wanted`."""
        self.wait_until_quiet()
        in_erp = [row | {"archived": word in self.archived} for word, row in self.wanted.items()]
        in_shop = [row for word, row in self.wanted.items() if word not in self.deleted_in_shop]
        for staff, wanted in ((self.erp, in_erp), (self.shop, in_shop)):
            found = list(staff.read_customers().values())
            wrong = [row for row in found if row not in wanted or found.count(row) > 1]
            expect(f"customers of {staff.system}", wrong, [row for row in wanted if row not in found])

    def settle_items(self) -> dict[str, Row]:
        self.wait_until_quiet()
        erp, shop = (sorted(staff.read_items(), key=lambda row: row["sku"]) for staff in (self.erp, self.shop))
        expect("the items of the ERP, against those of the shop", erp, shop)
        expect("different SKUs", len({row["sku"] for row in erp}), len(erp))
        return {row["sku"]: row for row in erp}

    def wait_until_quiet(self) -> None:
        """Returns when a poll of both systems has changed nothing and no call waits. No exception may be open then."""

        def is_quiet() -> bool:
            before = self.node.list_latest(), self.count_writes()
            self.poll(self.erp.system, "vendure")
            self.wait_until("the calls", lambda: not self.node.count_calls())
            return (self.node.list_latest(), self.count_writes()) == before and not self.run_sync("status").get("waiting")

        self.wait_until("both systems to be quiet", is_quiet)
        expect("open exceptions", [one["summary"] for one in self.node.list_exceptions()], [])

    def poll(self, *systems: str) -> None:
        for source in (f"{system}_{self.kind}s" for system in systems):
            self.wait_for_poll(source, None)
            last = self.node.list_polls()[source]["fields"].get("run")
            self.node.poll(source)
            self.wait_for_poll(source, last)

    def wait_for_poll(self, source: str, other_than: str | None) -> None:
        def has_run() -> bool:
            poll = self.node.list_polls()[source]
            return bool(poll["status"] == "idle" and poll["fields"].get("run", "") != other_than)

        self.wait_until(f"a poll of {source}", has_run)

    def wait_for_exception(self) -> dict[str, Any]:
        self.poll(self.erp.system, "vendure")
        self.wait_until("an exception", lambda: bool(self.node.list_exceptions()))
        self.wait_until("the calls", lambda: not self.node.count_calls())
        exceptions = self.node.list_exceptions()
        expect("exceptions besides the first", [one["summary"] for one in exceptions[1:]], [])
        return exceptions[0]

    def decide(self, exception: dict[str, Any], choice: str) -> None:
        self.node.tell("exceptions", "decide", exception["id"], choice, "--reason", "The clerk has asked the customer")

    def run_sync(self, command: str, *options: str) -> Any:
        return json.loads(self.node.tell("sync", command, self.kind, *options, "-o", "json"))

    def count_writes(self) -> int:
        return sum(proxy.writes for proxy in self.proxies)

    def wait_until(self, what: str, condition: Callable[[], bool]) -> None:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while not condition():
            if time.monotonic() > deadline:
                exceptions = [one["summary"] for one in self.node.list_exceptions()]
                raise Failure(f"timed out after {PATIENCE_SECONDS} s, waiting for {what}; exceptions: {exceptions}")
            time.sleep(0.2)
