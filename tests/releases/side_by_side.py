"""Upgrades a cluster of a release node by node, and goes back, while orders arrive. `scripts/upgrade COMMIT` runs it.

Arguments: the release's commit, its program, and today's program. The integration and the simulated systems are the release's.
"""

import collections
import itertools
import re
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.kit.node import find_port, wait_until
from tests.releases import scenario
from tests.releases.driver import Site

NAMES = ("a", "b", "c")


class Member(Site):
    """A node with ports of its own, in the folder of `site`."""

    def __init__(self, site, name):
        vars(self).update(vars(site))
        self.name = name
        self.port, self.cluster_port = find_port(), find_port()

    def join(self, program, members):
        settings = [
            f"node.name={self.name}",
            f"node.data_dir=data-{self.name}",
            f"cluster.seeds={[f'127.0.0.1:{member.cluster_port}' for member in members]}",
            "cluster.linger=1s",
        ]
        self.program = program
        self.start_node(*settings, name=self.name)

    def has_its_share(self):
        holders = self.get("/v1/cluster")["holders"]
        return len(holders) == len(NAMES) and all(holder["shards"] > 70 for holder in holders)

    def list_errors(self):
        return re.findall(r".*\bERROR\b.*", (self.folder / f"{self.name}.log").read_text())


def send_orders(ready, routing, over):
    """Confirms each order at one node and ships it at another. No request is repeated."""
    for number in itertools.count():
        with routing:
            for turn, send in enumerate((scenario.send_order, scenario.send_shipment)):
                send(ready[(number + turn) % len(ready)], f"SO-{number}")
        if over.wait(0.5):
            return number + 1


def check_orders(site, members, count):
    for number, member in zip(range(count), itertools.cycle(members)):
        scenario.wait_for_state(member, f"order/SO-{number}", "completed", "invoiced")
    assert (found := members[0].get("/v1/exceptions")["items"]) == [], found
    calls = collections.Counter(call for call in site.systems.calls if "SO-" in call and not call.startswith("GET"))
    assert len(calls) > count, calls
    assert (twice := [call for call, times in calls.items() if times > 1]) == [], twice


def main(commit, released, current):
    with Site(released, Path(__file__).with_name(commit)) as site, ThreadPoolExecutor() as threads:
        site.start_sandbox()
        site.start_redis()
        members = [Member(site, name) for name in NAMES]
        list(threads.map(lambda member: member.join(released, members), members))
        ready, routing, over = list(members), threading.Lock(), threading.Event()
        sent = threads.submit(send_orders, ready, routing, over)
        try:
            for program, member in itertools.product((current, released), members):
                with routing:
                    ready.remove(member)
                member.stop(member.name)
                member.join(program, members)
                with routing:
                    ready.append(member)
                wait_until(member.has_its_share, lambda: f"the shares are uneven: {ready[0].get('/v1/cluster')}")
                for each, page in itertools.product(members, ("inbox", "board", "figures", "activity", "search?q=SO-0")):
                    each.get(f"/v1/{page}")
                print(f"{member.name} runs {commit if program == released else 'this release'}", flush=True)
        finally:
            over.set()
        check_orders(site, members, sent.result())
        errors = [line for member in members for line in member.list_errors()]
        assert errors == [], "\n".join(errors)
        print(f"{sent.result()} orders are invoiced; no request failed, and no call was made twice")


if __name__ == "__main__":
    main(sys.argv[1], *(Path(program).resolve() for program in sys.argv[2:]))
