"""Measures the first page of an inbox with many open exceptions in 40 causes, over loopback. The goal is 100 ms."""

import argparse
import shutil
import statistics
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.kit.node import ROOT, Node

SETTINGS = {"node.config_dir": ROOT / "benches/inbox", "auth.open": True, "log.level": "error"}
HEADERS = {"content-type": "application/cloudevents-batch+json", "accept-language": "en-US"}
BATCH = 100
REQUESTS = 21


def fetch(node: Node, method: str, path: str, events: object = None) -> str:
    """Returns the body of the answer. Asks again while the node is busy."""

    def try_once() -> str:
        answer = node.fetch(method, path, events, HEADERS)
        return "" if answer.status in (429, 503) else answer.raise_for_status().text

    return node.wait_for(try_once, f"an answer to {path}", ignore=())


def build_event(number: int) -> dict[str, object]:
    data = {
        "customer": f"Customer {number}",
        "total": f"{number % 1000}.50 EUR",
        "sku": f"SKU-{number % 40}",
    }
    return {
        "specversion": "1.0",
        "id": str(number),
        "source": "bench",
        "type": "bill.received",
        "subject": f"bill/B-{number}",
        "data": data,
    }


def fill(node: Node, count: int) -> None:
    def send(first: int) -> None:
        fetch(node, "POST", "/v1/events", [build_event(number) for number in range(first, min(first + BATCH, count))])

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(send, range(0, count, BATCH)))


def time_page_ms(node: Node, count: int) -> float:
    began = time.perf_counter()
    page = fetch(node, "GET", "/exceptions")
    elapsed = time.perf_counter() - began
    if f"Everyone <span>{count:,}</span>" not in page or "Customer " not in page:
        raise SystemExit(f"the page does not show {count:,} exceptions with their customers")
    return elapsed * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", help="a release build of syncline")
    parser.add_argument("--count", type=int, default=100_000, help="number of exceptions")
    parser.add_argument("--port", type=int, help="the node's port; a free one by default")
    args = parser.parse_args()
    program = Path(shutil.which(args.program) or args.program).resolve()
    with tempfile.TemporaryDirectory() as folder, Node(Path(folder), SETTINGS, program=program, port=args.port) as node:
        fill(node, args.count)
        node.stop()
        node.start()
        first, *rest = (time_page_ms(node, args.count) for _ in range(REQUESTS))
    print(
        f"{args.count:,} exceptions: {first:.0f} ms after a restart, "
        f"then median {statistics.median(rest):.0f} ms, slowest {max(rest):.0f} ms"
    )


if __name__ == "__main__":
    main()
