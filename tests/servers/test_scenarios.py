"""What must hold for every system: no confirmed message is lost or applied twice, and those of one entity stay in order."""

import contextlib
import time

import pytest

from kit import Cluster, Node, System, make_folder
from kit.disk import fill_disk, mount_small_disk
from kit.tally import ENV, read_count, write_tally
from kit.traffic import Traffic, wait_until_drained


def disturb_server(system):
    if system.keeps_data:
        system.kill()
        system.start()
    elif system.server:
        with system.server.freeze():
            time.sleep(1)


@contextlib.contextmanager
def refuse_writes(node, traffic):
    """Fills the node's disk, and enters the block when the node has failed to store some messages."""
    with fill_disk(node):
        traffic.send(3)
        node.wait_for(lambda: not node.is_ready(), "the refusal of writes")
        time.sleep(1)  # time to acknowledge what is not stored
        yield


def list_new_exceptions(node, known):
    return [exception for exception in node.exceptions() if exception["id"] not in {old["id"] for old in known}]


class TestOneNode:
    @pytest.fixture(scope="class")
    @staticmethod
    def node(system):
        folder = make_folder(system.folder / "one-node")
        node = Node(folder, write_tally(folder, system, system.has_output), ENV | system.env, system.settings)
        with mount_small_disk(node):
            yield node.start()

    @pytest.mark.needs("has_input")
    def test_poison_goes_to_quarantine_and_stops_nobody(self, system, node):
        with Traffic(system, node, "poison") as traffic:
            traffic.send(1)
            traffic.wait_until_sent()
            count = system.send_poison()
            traffic.send(1)
            traffic.check()
        node.wait_for(lambda: len(node.exceptions()) >= count, "the quarantine")
        assert [exception["id"].split("/")[0] for exception in node.exceptions()] == ["quarantine"] * count

    def test_kills_of_node_and_server_lose_nothing(self, system, node, chance, is_full, record_property):
        victims = ["node"] * 13 + ["server"] * 7 if is_full else ["node", "node", "server"]
        chance.shuffle(victims)
        known = node.exceptions()
        with Traffic(system, node, "kills") as traffic:
            for victim in victims:
                traffic.send_and_wait_for_moment(chance)
                if victim == "server" and (system.server or type(system).kill is not System.kill):
                    disturb_server(system)
                else:
                    node.restart()
            traffic.send(1)
            traffic.check()
        assert list_new_exceptions(node, known) == []
        record_property("note", f"kills: {len(victims)}")

    def test_a_full_disk_loses_nothing_and_the_node_recovers(self, system, node):
        known = node.exceptions()
        with Traffic(system, node, "disk") as traffic:
            traffic.send(2)
            node.wait_for(lambda: read_count(node, traffic.keys[0]), "the first message")
            with refuse_writes(node, traffic):
                pass
            node.wait_for(lambda: read_count(node, traffic.keys[-1]) == traffic.count, "the recovery")
            # A node that acknowledges too early loses nothing as long as it has the messages in memory.
            with refuse_writes(node, traffic):
                node.kill()
            node.start()
            traffic.send(1)
            traffic.check()
        assert list_new_exceptions(node, known) == []

    @pytest.mark.needs("has_input")
    def test_a_node_that_stops_leaves_nothing_unacknowledged(self, system, node):
        assert node.stop() == 0
        wait_until_drained(system)


@pytest.mark.rebalance
def test_a_rebalance_between_two_nodes_loses_nothing(system, folder, chance, is_full, record_property):
    config = write_tally(folder, system, system.has_output)
    with Cluster(folder, config, ENV | system.env, system.settings) as cluster:
        leaving, staying = cluster.a.start(), cluster.b
        with Traffic(system, leaving, "rebalance") as traffic:
            # Each round begins with one node that has all the work, and ends with the other.
            rounds = [Node.stop, Node.kill, Node.kill, Node.stop] if is_full else [Node.stop]
            for leave in rounds:
                traffic.send_and_wait_for_moment(chance)
                traffic.node = staying.start()
                traffic.send(3)
                cluster.wait_for_shards()
                traffic.send_and_wait_for_moment(chance)
                leave(leaving)
                leaving, staying = staying, leaving
            traffic.send(1)
            traffic.check()
    record_property("note", f"handovers: {len(rounds)}")
