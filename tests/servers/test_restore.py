"""A store that goes back in time, or moves: PostgreSQL judges whether each payment is written once."""

import json
import shutil
import uuid

import pytest
from kit import OWNER, SYNCLINE, Cluster, Node, make_folder, run, write_integration
from systems.databases import PolledPostgres

ACCOUNT = """
process: account
version: 1
owner: {team: tests, escalate: "#tests"}
initial: open
fields: {paid: number, reminded: bool}
messages:
  account.paid: {is: event, starts: true}
  account.asked: {is: event, starts: true}
  account.promised: {is: event, starts: true}
  account.closed: {is: event}
effects:
  report: {call: server.report, with: {key: entity.key, n: account.paid}, failure: exception}
states:
  open: {waits_for: [account.paid], on: {account.asked: {to: asked}, account.promised: {set: {paid: data.amount}, to: promised}}}
  promised: {after: {3s: {call: [report], to: open}}}
  asked: {after: {8s: {set: {reminded: true}, to: open}}}
  closed: {end: completed}
anywhere:
  account.closed: {to: closed}
  account.paid: {set: {paid: data.amount}, call: [report]}
  report.ok: {}
"""


@pytest.fixture(scope="module")
def postgres(module_folder):
    with PolledPostgres(make_folder(module_folder / "postgres")) as database:
        yield database


class Shop:
    """One node on either store, an account of its own, and the payments that PostgreSQL has of it."""

    def __init__(self, folder, postgres, store):
        files = {
            "processes/account.yaml": ACCOUNT,
            "connectors/server.yaml": {"connector": "server", "owner": OWNER, **postgres.connector()},
        }
        self.cluster = Cluster(folder, write_integration(folder, files), postgres.env)
        self.folder, self.postgres, self.key = folder, postgres, uuid.uuid4().hex
        self.redis = self.cluster.redis.start()
        self.use(store)

    def use(self, store):
        settings = {"journal.store": store, "journal.redis.urls": [f"redis://127.0.0.1:{self.redis.port}"]}
        self.node = Node(self.folder, self.cluster.a.config, self.postgres.env, settings)

    def send(self, kind, amount=0):
        event = {"specversion": "1.0", "id": f"{kind}-{amount}", "source": "bank", "type": kind, "subject": f"account/{self.key}"}
        return self.node.post(
            "/v1/events", {**event, "data": {"amount": amount}}, {"content-type": "application/cloudevents+json"}
        )

    def pay(self, amount):
        answer = self.send("account.paid", amount)
        self.node.wait_for(lambda: not self.node.entity(f"account/{self.key}")["pending"], "the call")
        return answer

    def list_payments(self):
        return [n for (n,) in self.postgres.query(f"SELECT n FROM reports WHERE entity = '{self.key}' ORDER BY position")]

    def find_exceptions(self, kind):
        return [one for one in self.node.exceptions() if one["id"].startswith(f"{kind}/")]

    def run_offline(self, *arguments, check=True):
        return run(SYNCLINE, "store", *arguments, *self.node.command[2:], check=check)

    def ask_redis(self, *command):
        return run("redis-cli", "-p", self.redis.port, *command).stdout


def check_recovery(shop):
    """Payment 1 is in the store, and 2 was lost with it. A new payment arrives before the bank repeats 2."""
    node = shop.node
    (notice,) = node.wait_for(lambda: shop.find_exceptions("upkeep"), "the exception about the restore")
    assert "confirm-restore" in notice["summary"] and node.cli("store", "status", check=False).returncode == 1
    assert shop.pay(1)["duplicate"]
    shop.pay(3)
    shop.pay(2)
    new, repeated = shop.find_exceptions("account")
    assert "went back in time" in new["summary"] and shop.list_payments() == [1, 2]
    assert "2 exceptions" in node.cli("store", "confirm-restore", "--reason", "done", check=False).stderr

    assert "Left out" in node.cli("exceptions", "retry", "--class", "dead_letter", "--reason", "all").stderr
    node.cli("exceptions", "retry", new["id"], "--reason", "it is not in the database")
    node.cli("exceptions", "resolve", repeated["id"], "--reason", "it is in the database")
    node.cli("store", "confirm-restore", "--reason", "the bank has repeated everything")
    shop.pay(4)
    node.wait_for(lambda: node.cli("source", "balance", check=False).returncode == 0, "the end of the alarm")
    node.restart()
    shop.pay(5)
    assert shop.list_payments() == [1, 2, 3, 4, 5]
    assert not shop.find_exceptions("upkeep") and not shop.find_exceptions("account")
    assert len(json.loads(node.cli("store", "status", "--json").stdout)["restored"]) == 1


@pytest.mark.parametrize("store", ["embedded", "redis"])
def test_after_a_restore_each_payment_is_written_once(folder, postgres, store):
    shop, backup = Shop(folder, postgres, store), folder / "backup.redb"
    shop.node.start()
    shop.pay(1)
    shop.node.cli("store", "backup", backup)
    shop.pay(2)
    assert "stop it first" in shop.run_offline("restore", backup, check=False).stderr
    shop.node.stop()
    if store == "redis":
        assert "--replace" in shop.run_offline("restore", backup, check=False).stderr
    unfinished = shutil.copy(backup, folder / "backup.redb.part")
    assert "never finished" in shop.run_offline("restore", unfinished, "--replace", check=False).stderr
    shop.run_offline("restore", backup, "--replace")
    shop.node.start()
    shop.node.cli("store", "backup", folder / "next.redb")
    shop.node.wait_for(lambda: shop.find_exceptions("balance"), "the missing message")
    check_recovery(shop)


@pytest.mark.parametrize("store", ["embedded", "redis"])
def test_a_timer_that_is_set_again_does_not_repeat_its_call_after_the_confirmation(folder, postgres, store):
    shop, backup = Shop(folder, postgres, store), folder / "backup.redb"
    shop.node.start().cli("store", "backup", backup)
    shop.send("account.promised", 7)
    shop.node.wait_for(lambda: shop.list_payments() == [7], "the timer's call")
    shop.node.stop()
    shop.run_offline("restore", backup, "--replace")
    node = shop.node.start()
    shop.send("account.promised", 7)
    node.cli("store", "confirm-restore", "--reason", "repeated", "--anyway")
    (held,) = node.wait_for(lambda: shop.find_exceptions("account"), "the timer")
    assert "went back in time" in held["summary"] and shop.list_payments() == [7]


def test_no_node_begins_an_empty_store_after_an_interrupted_move(folder, postgres):
    node = Shop(folder, postgres, "embedded").node
    (make_folder(node.data) / "journal.redb.incoming.part").touch()
    assert "half filled" in run(*node.command, env=node.env, check=False).stderr


@pytest.mark.parametrize("store", ["embedded", "redis"])
def test_an_older_copy_that_is_put_back_by_hand_is_noticed(folder, postgres, store):
    shop, copy = Shop(folder, postgres, store), folder / "copy"
    shop.node.start()
    shop.pay(1)
    shop.node.stop()
    shop.redis.stop()
    files = folder / "redis" if store == "redis" else shop.node.data
    shutil.copytree(files, copy, ignore=shutil.ignore_patterns("witness", "boot"))
    shop.redis.start()
    shop.node.start()
    shop.pay(2)
    shop.node.stop()
    shop.redis.stop()
    shutil.copytree(copy, files, dirs_exist_ok=True)
    shop.redis.start()
    shop.node.start()
    (lost,) = shop.node.wait_for(lambda: shop.find_exceptions("balance"), "the missing message")
    assert lost["summary"].startswith("1 ")
    check_recovery(shop)


def test_an_accepted_loss_gives_no_key_again(folder, postgres):
    shop = Shop(folder, postgres, "redis")
    node = shop.node.start()
    shop.pay(1)
    # The account's shard loses everything after the first payment, and is marked as a node marks it.
    (journal,) = shop.ask_redis("KEYS", f"*:j:account/{shop.key}").split()
    head = journal.replace(":j:", ":e:")
    for key in (journal, head):
        shop.ask_redis("COPY", key, f"{key}.copy")
    shop.pay(2)
    node.stop()
    for key in (journal, head):
        shop.ask_redis("RENAME", f"{key}.copy", key)
    shop.ask_redis("HSET", journal.split(":j:")[0] + ":l", "s", "an acknowledged record does not fit any more")
    node.start()
    node.cli("cluster", "accept", "--all", "--reason", "no replica has it")
    check_recovery(shop)


def test_a_company_moves_to_redis_and_back_with_its_timers_and_waiting_calls(folder, postgres):
    shop = Shop(folder, postgres, "embedded")
    shop.node.start()
    shop.pay(1)
    shop.node.cli("connectors", "pause", "server", "--reason", "moving")
    shop.send("account.paid", 2)
    shop.send("account.asked")
    shop.node.stop()
    for store in ["redis", "embedded", "redis"]:
        shop.run_offline("move", "--to", store)
        assert "it was moved" in run(*shop.node.command, env=shop.node.env, check=False).stderr
        assert "data" in shop.run_offline("move", "--to", store, check=False).stderr
        shop.use(store)
    node = shop.node.start()
    assert shop.list_payments() == [1] and shop.send("account.paid", 2)["duplicate"]
    node.cli("connectors", "resume", "server", "--reason", "moved")
    node.wait_for(
        lambda: shop.list_payments() == [1, 2] and shop.node.fields(f"account/{shop.key}").get("reminded"), "call and timer"
    )
    shop.pay(3)
    assert shop.list_payments() == [1, 2, 3] and node.exceptions() == []
