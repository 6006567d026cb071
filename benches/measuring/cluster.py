"""Starts Redis, and nodes that share it."""

import base64
import collections
import json
import os
import re
import socket
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from importlib import import_module
from pathlib import Path
from typing import Any

harness: Any = import_module("benches.measuring.harness")  # It has no types.


class Redis:
    """A new Redis that flushes every write. `settings` make it a node's store."""

    def __init__(self, place: Any) -> None:
        port = harness.find_port()
        options = "--bind 127.0.0.1 --appendonly yes --appendfsync always --aof-load-truncated no --maxmemory 16gb"
        options += " --auto-aof-rewrite-min-size 512mb"  # As docs/operating/intake.md recommends.
        command = ["redis-server", "--port", port, "--save", "", "--appenddirname", port, *options.split()]
        self.server = harness.Server(place, port, command).wait_until_ready()
        self.settings = ["journal.store=redis", f'journal.redis.urls=["redis://127.0.0.1:{port}"]']

    def count_commands(self, seconds: float) -> dict[str, object]:
        """Returns the commands a second that clients send, also by name, and those that run inside functions."""
        with socket.create_connection(("127.0.0.1", self.server.port), 60) as connection, connection.makefile() as lines:
            connection.sendall(b"MONITOR\r\n")
            lines.readline()
            time.sleep(seconds)
            connection.sendall(b"QUIT\r\n")
            commands = re.findall(r'(?m)^\S+ \[\d+ (\S+)\] (?:"FCALL\w*" )?"(?!QUIT)([^"]*)', lines.read())
        sent = collections.Counter(name for client, name in commands if client != "lua")
        by_name = {name: count / seconds for name, count in sent.most_common()}
        return {"sent": sent.total() / seconds, "inside": (len(commands) - sent.total()) / seconds, "by_name": by_name}


class ClusterView:
    """Measures the nodes of a cluster together, with the methods of one node."""

    def __init__(self, nodes: Sequence[Any], redis: Redis) -> None:
        self.nodes, self.redis, self.data = nodes, redis, redis.server.place.folder

    def read_cpu(self) -> float:
        return float(sum(node.read_cpu() for node in self.nodes))

    def read_memory(self, name: str) -> int:
        return int(sum(node.read_memory(name) for node in self.nodes))

    def read_metric(self, name: str, label: str = "") -> float:
        return float(sum(node.read_metric(name, label) for node in self.nodes))

    def measure_store(self) -> int:
        return int(self.redis.server.read_memory("VmRSS"))

    def list_exceptions(self) -> list[Any]:
        return list(self.nodes[0].list_exceptions())


def count_shards(nodes: Sequence[Any]) -> list[float]:
    return [node.read_metric("syncline_shards_owned") for node in nodes]


def wait_until_spread(nodes: Sequence[Any]) -> None:
    def is_spread() -> bool:
        owned = count_shards(nodes)
        return sum(owned) == 256 and max(owned) - min(owned) <= 1

    harness.wait_until(is_spread, "every node has its share", pause_max=0.2)


def start_cluster(
    redis: Redis,
    program: Path,
    config: Path | None = None,
    settings: Sequence[str] = (),
    weights: Sequence[int] = (100, 100, 100),
) -> list[Any]:
    """Returns a ready node for each weight, 100 or 0. A node that joins gets its share sooner than by default."""
    place = redis.server.place
    key = place.folder / "gossip.key"
    key.touch(0o600)
    key.write_bytes(base64.b64encode(os.urandom(32)))
    addresses = [f"127.0.0.1:{harness.find_port()}" for _ in weights]
    shared = [f"cluster.seeds={json.dumps(addresses)}", f"cluster.keys=file:{key}", "cluster.placement.warm_up_step=200ms"]
    nodes = []
    for n, weight in enumerate(weights):
        own = [f"node.name=n{n}", f"cluster.listen={addresses[n]}", f"cluster.weight={weight}"]
        nodes.append(harness.Node(place, program, [*redis.settings, *shared, *own, *settings], config))
    place.callback(stop_together, nodes)
    for node in nodes:
        node.wait_until_ready()
    wait_until_spread([node for node, weight in zip(nodes, weights, strict=True) if weight])
    return nodes


def stop_together(nodes: Sequence[Any]) -> None:
    """Stops the nodes at once, so that they do not hand their shards to each other first."""
    with ThreadPoolExecutor() as pool:
        list(pool.map(harness.Node.close, nodes))
