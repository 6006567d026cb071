"""The same histories of orders leave the same documents with the packages of release 0.4 and with today's.

HISTORY_SEED=17 draws other histories, and HISTORIES=50 sets their number.
"""

import os
import random
import re
from collections import Counter
from dataclasses import dataclass
from decimal import Decimal

import pytest
from kit import money, to_json
from shop import TODAY, Site, build_buyer, build_order

SEED = int(os.environ.get("HISTORY_SEED", 1))
# The steps of an order, one in each round. With `card` the shop reports the payment, and with `transfer` the bank.
PLOTS = [
    ("card ship", "refund", "refund", ""),
    ("ship", "part_transfer", "", "transfer"),
    ("card", "cancel", "", "refund_rest"),
    ("", "card", "ship", "refund"),
    ("part_card ship", "card", "refund_rest", ""),
    ("ship", "transfer", "", "cancel"),
    ("", "", "cancel", ""),
    ("card", "refund", "ship", ""),
    ("ship", "", "cancel", ""),
    ("", "ship", "part_transfer", "transfer"),
]


class History:
    """An order, and all that has happened to it."""

    def __init__(self, erp, number, chance):
        self.erp, self.chance, self.plot = erp, random.Random(chance.random()), PLOTS[number % len(PLOTS)]
        price = Decimal(chance.randrange(500, 20_000)).scaleb(-2)
        self.order = build_order(erp, build_buyer(erp, chance.randint(1, 4)), 101 + number, chance.randint(1, 5), price)
        self.facts, self.transfers, self.revision = {"payments": [], "refunds": []}, [], 0
        self.unpaid, self.paid = self.order["total"]["amount"], 0

    def take(self, amount, is_part):
        return round(amount * self.chance.randint(20, 60) / 100, 2) if is_part else amount

    def add(self, facts, amount):
        fact = {"id": f"{facts}-{self.order['number']}-{len(self.facts[facts])}", "date": TODAY}
        self.facts[facts].append(fact | {"amount": money(amount, self.erp.currency)})

    def play(self, site, round_number):
        for step in self.plot[round_number].split():
            if step in ("ship", "cancel"):
                self.facts["shipped" if step == "ship" else "cancelled"] = True
            elif step.startswith("refund"):
                amount = self.take(self.paid, step == "refund")
                self.paid -= amount
                self.add("refunds", amount)
            else:
                amount = self.take(self.unpaid, step.startswith("part"))
                self.unpaid, self.paid = self.unpaid - amount, self.paid + amount
                if step.endswith("card"):
                    self.add("payments", amount)
                else:
                    line, invoice = f"L{self.order['number']}-{round_number}", site.read_order(self.order)["fields"]["invoice"]
                    self.transfers.append((line, amount, self.order["customer"]["name"], f"Invoice {invoice}"))
                    site.import_transfer(*self.transfers[-1])
                    return
        if self.plot[round_number] or not self.revision:
            self.revision += 1
            site.report(self.order, self.revision, **self.facts)

    def repeat(self, site):
        site.report(self.order, self.revision, **self.facts)
        for transfer in self.transfers:
            site.import_transfer(*transfer)


@dataclass
class Outcome:
    requests: int  # of a paid order of a known customer
    documents: Counter
    states: dict  # of the orders, before the restore
    questions: list  # before the restore
    new_questions: list  # that the restore has added


def count_requests(site):
    for number in (1, 2):
        order, before = build_order(site.erp, build_buyer(site.erp, 1), number), len(site.erp.server.requests)
        site.report_paid(order | {"ship_to": order["customer"]["address"]})
        site.wait_for_rest([order])
        assert site.read_order(order)["status"] == "paid"
    return len(site.erp.server.requests) - before


def update_in_the_midst_of_bookings(site, histories):
    """Plays the second round. The old packages lose every answer to a write, and today's must complete those bookings."""
    erp, usual, lost = site.erp, site.erp.loses_answer, site.erp.lost
    erp.loses_answer = lambda _: True
    for history in histories:
        history.play(site, 1)
    site.wait_until(lambda: erp.lost >= lost + 2, "lost answers")
    site.run_program("connectors", "pause", erp.system, "--reason", "An update")
    before = (site.integration.folder / "syncline.lock").read_text()
    site.run_program("update", "--yes", "--config-dir", site.integration.folder)
    assert (site.integration.folder / "syncline.lock").read_text() != before
    erp.loses_answer = usual
    site.run_program("connectors", "resume", erp.system, "--reason", "It is updated")


def play(kind, folder, is_released, is_updated=False):
    """Plays four rounds in empty books, restores a backup from before the last, and lets shop and bank repeat everything."""
    chance = random.Random(SEED)
    with kind(folder) as erp, Site(erp, erp.write_integration(is_released)) as site:
        requests = count_requests(site)
        histories = [History(erp, number, chance) for number in range(int(os.environ.get("HISTORIES", erp.histories)))]
        orders = [history.order for history in histories]
        erp.loses_answer = lambda write: (write + SEED) % 9 == 0
        for round_number in range(4):
            if round_number == 3:
                site.back_up()
            if round_number == 1 and is_updated:
                update_in_the_midst_of_bookings(site, histories)
            else:
                for history in histories:
                    history.play(site, round_number)
            site.wait_for_rest(orders)
        site.poll()
        assert erp.lost
        states = {order["number"]: site.read_order(order)["status"] for order in orders}
        questions, documents = list_questions(site), describe_documents(erp)

        erp.loses_answer = None
        site.restore()
        for history in histories:
            history.repeat(site)
        site.wait_for_rest(orders)
        assert describe_documents(erp) == documents, "the restore has changed the books"
        return Outcome(requests, documents, states, questions, [one for one in list_questions(site) if one not in questions])


def list_questions(site):
    """Returns the kind of record and the cause of each. An invoice's number depends on the order of arrival."""
    return sorted((question["entity"].split("/")[0], question["cause"]) for question in site.list_questions())


def describe_documents(erp):
    """Returns a text for each document. Orders are booked side by side, so the numbers that texts mention are left out."""
    documents, names = erp.read_documents().values(), erp.list_customers()
    numbers = {spelling for one in documents if one.number for spelling in (one.number, one.number.replace("/", "-"))}
    pattern = re.compile(rf"\b({'|'.join(map(re.escape, numbers))})\b(?!\.\d|-\d\d-)")

    def describe(one):
        details = pattern.sub("#", to_json(one.details))
        return f"{one.kind} of {names.get(one.customer)}: {to_json(one.postings)}, {one.open} open; {details}"

    return Counter(map(describe, documents))


@pytest.fixture(scope="session")
def released(kind, tmp_path_factory):
    return play(kind, tmp_path_factory.mktemp("released"), is_released=True)


def check_same(outcome, released):
    differences = [f"only released: {text}" for text in released.documents - outcome.documents]
    differences += [f"only now:      {text}" for text in outcome.documents - released.documents]
    assert not differences, "\n".join(sorted(differences, key=lambda line: line[15:]))
    assert (outcome.states, outcome.questions) == (released.states, released.questions)


def test_todays_packages_book_the_same_with_no_more_requests(kind, released, tmp_path):
    today = play(kind, tmp_path, is_released=False)
    check_same(today, released)
    assert today.new_questions == []
    assert today.requests <= released.requests <= kind.requests_max


def test_an_update_in_the_middle_changes_no_document(kind, released, tmp_path):
    updated = play(kind, tmp_path, is_released=True, is_updated=True)
    check_same(updated, released)
    assert updated.new_questions == ([] if kind.is_pinned else released.new_questions)
