"""Waits until the node has nothing left to do, and kills it meanwhile."""

import time
from collections.abc import Callable
from datetime import UTC, datetime
from typing import Any

from tests.kit.node import Failure

from .common import say
from .node import Node
from .proxy import Proxy

PATIENCE_SECONDS = 240
# An exception that nobody expects may close again by itself, such as that of a payment whose invoice is being written.
GRACE_SECONDS = 15
PROGRESS_SECONDS = 20


class Waiter:
    def __init__(self, node: Node, proxy: Proxy, decide: Callable[[dict[str, Any]], bool]) -> None:
        """`decide` handles an exception as a person would, and returns false for one that should not exist."""
        self.node, self.proxy, self.decide = node, proxy, decide
        self.kills_at: list[int] = []
        # What is done once the ERP has applied so many writes, in this order.
        self.events: list[tuple[int, Callable[[], None]]] = []
        self.unexpected_since: dict[str, float] = {}
        self.latest: list[tuple[str, int]] = []
        self.changed_at = self.said_at = time.monotonic()

    def plan_kills(self, after_writes: list[int]) -> None:
        """Kills the node when the ERP has applied so many more writes."""
        self.kills_at = sorted(self.proxy.writes + count for count in after_writes)

    def wait_until_done(self) -> None:
        """Returns when a poll of every source has changed nothing, no call waits and no exception is open."""
        self.changed_at = time.monotonic()
        while True:
            before = self.node.list_latest()
            self.poll_sources()
            while self.look() or self.node.count_calls():
                time.sleep(1)
            if self.latest == before and not self.unexpected_since:
                return

    def wait_for_exception(self, record: str) -> dict[str, Any]:
        deadline = time.monotonic() + PATIENCE_SECONDS
        while time.monotonic() < deadline:
            for exception in self.node.list_exceptions():
                if exception["entity"] == record:
                    return exception
            if self.node.list_polls()["vendure"]["status"] == "idle":
                self.node.poll("vendure")
            time.sleep(1)
        raise Failure(f"timed out: {record} has no exception after {PATIENCE_SECONDS} s")

    def poll_sources(self) -> None:
        asked_at = datetime.now(UTC)
        while True:
            behind = {
                name: poll["status"]
                for name, poll in self.node.list_polls().items()
                if poll["status"] != "idle"
                or datetime.fromisoformat(poll["fields"].get("run", "2000-01-01T00:00:00Z")) < asked_at
            }
            if not behind:
                return
            for name in (name for name, status in behind.items() if status == "idle"):
                self.node.poll(name)
            time.sleep(0.5)
            self.look()

    def look(self) -> bool:
        """Kills, decides and reports as needed. Returns true if a record has changed since the last look."""
        if self.kills_at and self.proxy.writes >= self.kills_at[0]:
            del self.kills_at[0]
            self.node.kill_and_restart()
        if self.events and self.proxy.writes >= self.events[0][0]:
            self.events.pop(0)[1]()
        self.handle_exceptions()
        now, before = time.monotonic(), self.latest
        self.latest = self.node.list_latest()
        if self.latest != before:
            self.changed_at = now
        if now - self.changed_at > PATIENCE_SECONDS:
            polls = {name: poll["fields"].get("trouble") or poll["status"] for name, poll in self.node.list_polls().items()}
            raise Failure(
                f"timed out: no progress for {PATIENCE_SECONDS} s; {self.node.count_calls()} calls wait; polls: {polls}"
            )
        if now - self.said_at > PROGRESS_SECONDS:
            self.said_at = now
            counts = f"{self.proxy.writes} writes, {len(self.proxy.cuts)} answers cut, {self.node.kills} kills"
            say(f"  {counts}; {self.node.count_calls()} calls wait")
        return self.latest != before

    def handle_exceptions(self) -> None:
        now = time.monotonic()
        unexpected = [one for one in self.node.list_exceptions() if not self.decide(one)]
        self.unexpected_since = {one["id"]: self.unexpected_since.get(one["id"], now) for one in unexpected}
        if any(now - since > GRACE_SECONDS for since in self.unexpected_since.values()):
            shown = "".join(f"\n{one['id']} ({one['class']}): {one['summary']}" for one in unexpected[:5])
            raise Failure(f"unexpected exceptions: {len(unexpected)}{shown}")
