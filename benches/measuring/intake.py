"""Sends to a source with an intake, follows its backlog, and checks that the entities have applied what was acknowledged."""

import collections
import http.client
import json
import re
import tempfile
import threading
import time
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from importlib import import_module
from pathlib import Path
from typing import Any, NamedTuple, Self

harness: Any = import_module("benches.measuring.harness")  # It has no types.

SOURCE = "loud"
# Seconds after which a backlog that has not shrunk is a failure.
STALL_MAX = 30


class Sample(NamedTuple):
    """The backlog of the whole cluster, and one node's counts and seconds of CPU so far."""

    at: float
    cpu: float
    waiting: float
    accepted: float
    drained: float


def read_sample(node: Any) -> Sample:
    text = node.ask("/metrics")

    def add_up(series: str) -> float:
        return sum(map(float, re.findall(rf"(?m)^syncline_intake_{series}.* (\S+)$", text)))

    return Sample(time.monotonic(), node.read_cpu(), add_up("requests{"), add_up('total.*"accepted"'), add_up('total.*"drained"'))


def wait_until_drained(node: Any) -> list[Sample]:
    """Returns the samples in which requests were still waiting."""
    samples: list[Sample] = []
    while True:
        time.sleep(0.3)  # Longer than the gauge can be old.
        sample = read_sample(node)
        if not sample.waiting:
            return samples
        samples.append(sample)
        if sample.at - min(samples, key=lambda one: one.waiting).at > STALL_MAX:
            node.fail(f"has not drained any of {sample.waiting:,.0f} requests for {STALL_MAX} s")


def measure_drain(node: Any) -> dict[str, float]:
    """Returns the rate and cost at which a node drains its backlog while nothing is sent."""
    first = read_sample(node)
    samples = wait_until_drained(node)
    end = read_sample(node)
    # The last sample includes idle time, so it counts only if the backlog went in one piece.
    last = next((one for one in reversed(samples) if first.drained < one.drained < end.drained), end)
    if last.drained == first.drained:
        raise harness.Failure(f"a backlog of {first.waiting:,.0f} requests is too short to time its drain")
    count, seconds = last.drained - first.drained, last.at - first.at
    return {"seconds": seconds, "rate": count / seconds, "cpu_us": (last.cpu - first.cpu) * 1e6 / count}


def compare_counts(node: Any, files: Iterable[Path], key_prefix: str = "") -> tuple[int, int]:
    """Returns how many acknowledged messages the entities lack, and how many they have beyond those, entity by entity.

    The files are those of `syncline load --acked`.
    """
    acknowledged: collections.Counter[str] = collections.Counter()
    for file in files:
        with file.open() as lines:
            acknowledged.update(line.split()[1] for line in lines)
    applied: collections.Counter[str] = collections.Counter()
    headers = node.build_headers()
    with closing(http.client.HTTPConnection("127.0.0.1", node.port, timeout=60)) as connection:
        for key in acknowledged:
            path = f"/v1/entities/touch/{key_prefix}{key}"
            connection.request("GET", path, headers=headers)
            answer = connection.getresponse()
            body = answer.read()
            if answer.status != 200:
                connection.close()
                body = node.ask(path, may_be_missing=True)
            applied[key] = int(json.loads(body)["fields"]["touches"]) if body else 0
    return (acknowledged - applied).total(), (applied - acknowledged).total()


class Sender:
    """Adds a source with an intake and entities of its own to `config`, and remembers which of its messages are acknowledged."""

    def __init__(self, place: Any, program: Path, config: Path, source: str, entities: int) -> None:
        self.program, self.source, self.entities = program, source, entities
        self.path, self.key_prefix = f"/hooks/{source}", f"{source.upper()}-"
        self.loads: list[Any] = []
        # In memory, or the generator would wait for the store's disk.
        self.folder = Path(place.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm")))
        harness.add_source(config, source, has_intake=True, key_prefix=self.key_prefix)

    def start(self, servers: list[Any], rate: int, seconds: int, connections_max: int = 1000) -> Any:
        """Starts an open loop. It gives up what it cannot send within a second. Its timeout is above a node's own."""
        name = f"{self.source}{len(self.loads)}"
        options = ["--rate", rate, "--duration", f"{seconds}s", "--entities", self.entities, "--seed", len(self.loads)]
        options += ["--connections", 6, "--connections-max", connections_max, "--wait-max", "1s", "--timeout", "15s"]
        self.loads.append(
            harness.Load(self.program, servers, name, self.path, *options, "--series", "--acked", self.folder / name)
        )
        return self.loads[-1]

    def compare_counts(self, node: Any) -> tuple[int, int]:
        return compare_counts(node, self.folder.iterdir(), self.key_prefix)


class Balancer:
    """Sends at a fixed rate to `nodes` during a `with`. Like a load balancer, it notices a change of them within a second."""

    def __init__(self, sender: Sender, nodes: list[Any], rate: int) -> None:
        self.sender, self.nodes, self.rate = sender, nodes, rate
        self.is_done = threading.Event()

    def __enter__(self) -> Self:
        self.loads = ThreadPoolExecutor().submit(self.send)
        time.sleep(0.5)  # So that a fault meets requests in progress.
        return self

    def __exit__(self, *_: object) -> None:
        self.is_done.set()
        self.loads.result()

    def send(self) -> list[Any]:
        loads = []
        while not self.is_done.is_set():
            loads.append(self.sender.start(self.nodes, self.rate, 1))
            self.is_done.wait(1)
        return loads

    def count_answers(self) -> dict[str, object]:
        reports = [load.read_report(60) for load in self.loads.result()]
        return {
            "due": sum(report["intended"] for report in reports),
            "not_accepted": sum(report["intended"] - report["acked"] for report in reports),
            "slowest_ms": max(report["latency_all"]["max_us"] for report in reports) / 1000,
            "outcomes": count_outcomes(reports),
        }


def count_outcomes(reports: list[Any]) -> dict[str, int]:
    """Returns the messages of these reports by their status, or by the reason why they have none."""
    counts: collections.Counter[str] = collections.Counter()
    for report in reports:
        counts.update(report["statuses"] | report["failures"] | {"never sent": report["unsent"]})
    return dict(+counts)
