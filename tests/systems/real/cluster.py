"""Three nodes on Redis in place of one. The first is asked, and each is killed in its turn."""

import base64
import json
import os
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Self

from tests.kit import node as base
from tests.kit.node import PATIENCE, Failure, find_port, wait_until

from .node import Node

SHARDS = 256


class Cluster(Node):
    def __init__(self, program: str, work: Path, port: int, variables: dict[str, str], stack: ExitStack) -> None:
        """Starts Redis, which `stack` stops."""
        redis_port, key = find_port(), work / "gossip.key"
        options = f"--bind 127.0.0.1 --port {redis_port} --appendonly yes --appendfsync always"
        stack.enter_context(base.Server(["redis-server", *options.split()], work / "redis.log", redis_port, cwd=work))
        key.touch(0o600)
        key.write_bytes(base64.b64encode(os.urandom(32)))
        addresses = [f"127.0.0.1:{find_port()}" for _ in range(3)]
        shared = ["journal.store=redis", f'journal.redis.urls=["redis://127.0.0.1:{redis_port}"]', f"cluster.keys=file:{key}"]
        shared += [f"cluster.seeds={json.dumps(addresses)}", "cluster.placement.warm_up_step=200ms"]
        own = [[*shared, f"node.name=n{n}", f"cluster.listen={address}"] for n, address in enumerate(addresses)]
        super().__init__(program, work, port, variables, *own[0])
        self.others = [base.Node(work, [self.settings[0], *own[n]], name=f"n{n}", program=program, env=self.env) for n in (1, 2)]

    def start(self, timeout: float = PATIENCE) -> Self:
        for node in (*self.others, self):
            node.spawn()
        self.wait_until_spread()
        return self

    def kill(self) -> None:
        for node in (*self.others, self):
            base.Node.kill(node)

    def kill_and_restart(self) -> None:
        node = [*self.others, self][self.kills % 3]
        self.kills += 1
        base.Node.kill(node)
        node.spawn()
        self.wait_until_spread()

    def restore(self, backup: Path, *options: str) -> None:
        """Is refused until the leases of the killed nodes have ended."""

        def is_restored() -> bool:
            try:
                Node.restore(self, backup, "--replace", *options)
            except Failure as failure:
                if "holds shards" not in str(failure):
                    raise
                return False
            return True

        wait_until(is_restored, "the leases end", pause_max=1)

    def wait_until_spread(self) -> None:
        def count_shards(node: base.Node) -> float:
            lines = node.wait_until_ready().fetch("GET", "/metrics").text.splitlines()
            return sum(float(line.split()[-1]) for line in lines if line.startswith("syncline_shards_owned"))

        def is_spread() -> bool:
            owned = [count_shards(node) for node in (*self.others, self)]
            return sum(owned) == SHARDS and max(owned) - min(owned) <= 1

        wait_until(is_spread, "every node has its share")

    def read(self, path: str) -> Any:
        """Asks again while a shard moves."""
        return wait_until(lambda: Node.read(self, path), f"an answer to {path}", ignore=(Failure,))

    def count_calls(self) -> int:
        connectors = [one for node in self.others for one in node.fetch("GET", "/v1/connectors").json["items"]]
        return super().count_calls() + sum(max(one["waiting"] or 0, one["in_flight"]) for one in connectors)
