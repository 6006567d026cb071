"""Measures the home page over loopback, first with a thousandth of the records and then with all. The goal is 300 ms.

The orders arrive over 60 days of a moved clock, and one in ten is invoiced some hours later. One in 500 waits for a person.
"""

import argparse
import random
import re
import shutil
import statistics
import struct
import subprocess
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from benches.measuring.inbox import BATCH, REQUESTS, fetch
from tests.kit.node import ENVIRONMENT, ROOT, Node

SETTINGS = {"node.config_dir": ROOT / "benches/home", "auth.open": True, "log.level": "error"}
DAY_SECONDS = 86_400
DAYS = 60
WAVES = 6 * DAYS


def find_next_state(number: int) -> str:
    return "lacking" if number % 500 == 1 else "booked" if number % 10 == 0 else "done"


def build_event(kind: str, number: int) -> dict[str, object]:
    placed = {"customer": f"Customer {number}", "total": f"{number % 1000}.50 EUR", "next": find_next_state(number)}
    return {
        "specversion": "1.0",
        "id": f"{kind}-{number}",
        "source": "bench",
        "type": f"order.{kind}",
        "subject": f"order/SO-{number}",
        "data": placed if kind == "placed" else {},
    }


def fill(node: Node, clock: Path, count: int) -> None:
    chance, waiting = random.Random(1), list[int]()
    with ThreadPoolExecutor(16) as pool, clock.open("r+b", buffering=0) as offset:
        for wave in range(1, WAVES + 1):
            offset.seek(0)
            offset.write(
                struct.pack("l", -int((WAVES - wave + chance.random() / 2) * DAYS * DAY_SECONDS / WAVES) * (wave < WAVES))
            )
            placed = range((wave - 1) * count // WAVES, wave * count // WAVES)
            chance.shuffle(waiting)
            shipped, waiting = waiting[: len(waiting) * 2 // 3], waiting[len(waiting) * 2 // 3 :]
            events = [build_event("placed", one) for one in placed] + [build_event("shipped", one) for one in shipped]
            batches = [events[first : first + BATCH] for first in range(0, len(events), BATCH)]
            list(pool.map(lambda batch: fetch(node, "POST", "/v1/events", batch), batches))
            waiting += [one for one in placed if find_next_state(one) == "booked"]


def time_page_ms(node: Node) -> tuple[float, bool]:
    """Returns the time, and whether the page had its figures."""
    began = time.perf_counter()
    page = fetch(node, "GET", "/")
    return (time.perf_counter() - began) * 1000, bool(re.search(r"The last 30 days.*?[1-9][\d,]* orders", page))


def measure(program: Path, count: int) -> float:
    """Prints the times of a store with `count` orders, and returns their median."""
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        library, clock = folder / "clock.so", folder / "clock"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, ROOT / "tests/releases/clock.c", "-ldl"], check=True)
        clock.write_bytes(struct.pack("l", -DAYS * DAY_SECONDS))
        env = {**ENVIRONMENT, "LD_PRELOAD": str(library), "CLOCK_FILE": str(clock)}
        with Node(folder, SETTINGS, program=program, env=env) as node:
            fill(node, clock, count)
            node.stop(600)
            node.start(600)
            first, was_whole = time_page_ms(node)
            node.wait_for(lambda: time_page_ms(node)[1], "the figures")
            times, whole = zip(*(time_page_ms(node) for _ in range(REQUESTS)), strict=True)
            if not all(whole):
                raise SystemExit("a page lacks its figures")
    median = float(statistics.median(times))
    lacks = "" if was_whole else " (without its figures)"
    print(
        f"{count:,} orders: {first:.0f} ms after a restart{lacks}, then median {median:.0f} ms, slowest {max(times):.0f} ms",
        flush=True,
    )
    return median


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="a release build of syncline")
    parser.add_argument("--count", type=int, default=1_000_000, help="number of orders")
    args = parser.parse_args()
    program = Path(shutil.which(args.program) or args.program).resolve()
    small, large = (measure(program, count) for count in (max(args.count // 1000, 100), args.count))
    print(f"The large store takes {large / small:.1f} times as long.")


if __name__ == "__main__":
    main()
