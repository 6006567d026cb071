"""Memory with a backlog of a million messages, and throughput against webhooks. Use an optimized build."""

import dataclasses
import itertools
import os
import time

import pytest

from kit import Node, make_folder
from kit.processes import PATIENCE
from kit.tally import ENV, check_tallies, make_message, read_count, write_tally
from kit.traffic import wait_for_tallies, wait_until_drained
from kit.webhooks import time_webhooks

pytestmark = pytest.mark.needs("has_input")

KEYS = 1000
PAD = "x" * 440  # a message has about 500 bytes, like those of `syncline load`

# Less than the backlog, so a node that reads ahead without a limit exceeds it.
MEMORY_MAX_MIB = 450


@dataclasses.dataclass
class Measurement:
    """The cost of working off a backlog."""

    rate: float  # messages a second
    memory_mib: list  # samples of the node's memory
    node_cpu_seconds: float  # with its start, because it reads before it is seen to be ready
    server_cpu_seconds: float


def measure_server_cpu_seconds(system):
    return system.server.measure_cpu_seconds() if system.server else 0


def plan_messages(prefix, count):
    """Returns how many messages each key gets. The variable MESSAGES replaces `count`."""
    count = int(os.environ.get("MESSAGES", count))
    keys = min(KEYS, max(count // 10, 1))
    return {f"{prefix}-{number}": count // keys for number in range(keys)}


def make_messages(sent):
    return (make_message(key, n + 1, PAD) for n in range(max(sent.values())) for key in sent)


def work_off_backlog(system, folder, sent):
    """Fills the system, then starts a node. Returns a `Measurement`."""
    messages = make_messages(sent)
    while chunk := list(itertools.islice(messages, 10_000)):
        system.send_bulk(chunk)
    last, server_cpu_before = list(sent)[-1], measure_server_cpu_seconds(system)
    with Node(folder, write_tally(folder, system), ENV | system.env, system.settings) as node:
        node.wait_for(lambda: node.get("/v1/entities/tally?limit=1")["items"], "the first message")
        began, memory, progress, deadline = time.monotonic(), [node.measure_memory_mib()], 0, time.monotonic() + PATIENCE
        while (count := read_count(node, last)) < sent[last] and time.monotonic() < deadline:
            if count > progress:
                progress, deadline = count, time.monotonic() + PATIENCE
            memory.append(node.measure_memory_mib())
            time.sleep(0.05)
        seconds = time.monotonic() - began
        # A system with partitions may finish other keys later.
        if any(read_count(node, key) < sent[key] for key in list(sent)[::20]):
            wait_for_tallies(node, sent)
            seconds = time.monotonic() - began
        cpu_seconds = node.measure_cpu_seconds(), measure_server_cpu_seconds(system) - server_cpu_before
        wait_for_tallies(node, sent)
        wait_until_drained(system)
        memory.append(node.measure_memory_mib())
        check_tallies(node, sent, system.keeps_order)
        assert node.exceptions() == []
    return Measurement(sum(sent.values()) / seconds, memory, *cpu_seconds)


@pytest.mark.size
def test_memory_is_bounded_with_a_large_backlog(system, folder, record_property):
    sent = plan_messages("size", system.size_messages)
    measured = work_off_backlog(system, folder, sent)
    rate, memory = measured.rate, measured.memory_mib
    early = max(memory[: len(memory) // 2])
    record_property("note", f"{sum(sent.values()):,} messages at {rate:,.0f}/s; RSS {early:.0f} MiB by half time, {max(memory):.0f} at most")
    assert max(memory) < MEMORY_MAX_MIB


@pytest.mark.speed
def test_throughput_is_compared_with_webhooks(system, folder, record_property):
    sent = plan_messages("speed", system.speed_messages)
    count, measured = sum(sent.values()), work_off_backlog(system, make_folder(folder / "system"), sent)
    with Node(folder, write_tally(folder), ENV) as node:
        start_cpu_seconds = node.measure_cpu_seconds()
        webhook_rate = count / time_webhooks(node, make_messages(sent))
        webhook_cpu_seconds = node.measure_cpu_seconds() - start_cpu_seconds
        check_tallies(node, sent)
    ratio = measured.rate / webhook_rate
    verdict = "" if ratio >= 0.5 else ", BELOW THE GOAL OF 0.5"
    rates = f"{count:,} messages at {measured.rate:,.0f}/s, by webhook {webhook_rate:,.0f}/s: {ratio:.2f}{verdict}"
    node_cpu_seconds = measured.node_cpu_seconds - start_cpu_seconds
    costs = f"the node's CPU {node_cpu_seconds / count * 1e6:.0f} µs a message, by webhook {webhook_cpu_seconds / count * 1e6:.0f}"
    share = measured.server_cpu_seconds / (measured.server_cpu_seconds + node_cpu_seconds)
    record_property("note", f"{rates}; {costs}" + (f"; the server took {share:.0%} of the CPU" if system.server else ""))
