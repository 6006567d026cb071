"""Turns the results of a play into tables and a picture, and puts them into the manual."""

import math
import os
import re
from collections import Counter
from dataclasses import dataclass
from importlib import import_module
from pathlib import Path
from statistics import median
from typing import Any

from tests.kit.node import ROOT, Failure

from .play import Results
from .stage import Stage

harness: Any = import_module("benches.measuring.harness")  # It has no types.

PAGE, PICTURE = ROOT / "docs/operating/sizing.md", ROOT / "docs/pictures/year.svg"
MEMORY = 'max(syncline_store_memory_bytes{kind="used"})'
ORDERS = 'sum(syncline_process_instances{process="order"})'
OPEN_ORDERS = 'sum(syncline_process_instances{process="order", state!="paid"})'
# The kinds of keys of src/journal/redis/lua/base.lua, with a title and whether they grow with the number of orders.
KINDS = [
    (("s", "k"), "stubs, and the list of records", True),
    (("r",), "wake-ups for the timers of resting records", True),
    (("T", "w", "x", "z"), "search terms, and lists of what expires", True),
    (("p", "R", "n"), "counters of states and milestones", False),
    (("d",), "daily counters", False),
    (("e", "j"), "records that do not rest, such as the poll of the ERP", False),
]
OTHER_KINDS = "all other keys"
SIZES = (1_000, 10_000, 100_000)
# Above this share of `maxmemory`, records leave Redis early.
USUAL_SHARE = 0.7


@dataclass
class Series:
    """Prometheus' values for each day: the highest memory in bytes, and the counts at its end."""

    memory: list[float]
    orders: list[float]
    open_orders: list[float]


def read_series(stage: Stage, results: Results) -> Series:
    ends = results.day_ends
    # Prometheus knows the fullest primary. The shards are spread evenly.
    primaries = len(stage.redis_ports)

    def read_memory(start: float, end: float) -> float:
        window = f"{math.ceil(end - start)}s"
        return (stage.query(f"max_over_time({MEMORY}[{window}:1s])", end) or 0) * primaries

    counts = [[stage.query(query, end) or 0 for end in ends[1:]] for query in (ORDERS, OPEN_ORDERS)]
    series = Series(list(map(read_memory, ends, ends[1:])), *counts)
    if series.orders[-1] != results.orders or not series.memory[-1]:
        raise Failure(f"Prometheus has {series.orders[-1]:.0f} of {results.orders} orders, and {series.memory[-1]:.0f} bytes")
    return series


def draw(file: Path, results: Results, series: Series) -> None:
    curve, panel = harness.Curve, harness.Panel
    orders = [curve("all", harness.GREY, "area", series.orders), curve("open", harness.ORANGE, "line", series.open_orders)]
    panels = [
        panel("Redis' memory, MB", [curve("", harness.BLUE, "area", [one / 1e6 for one in series.memory])]),
        panel("Orders", orders),
        panel("Open orders", [curve("", harness.ORANGE, "area", series.open_orders)]),
    ]
    title, days = f"{results.orders:,} orders in {results.days} days", len(series.memory)
    harness.write_picture(file, file.name, title, range(days + 1), "days (grey: no new orders)", (results.days, days), panels)


def format_bytes(count: float) -> str:
    power = min(int(math.log10(max(count, 1)) / 3), 4)
    value = count / 1000**power
    return f"{value:.{0 if value >= 10 or not power else 1}f} {('B', 'KB', 'MB', 'GB', 'TB')[power]}"


def format_time(seconds: float) -> str:
    return f"{seconds * 1000:.0f} ms" if seconds < 1 else f"{seconds:.1f} s"


def format_table(head: list[str], rows: list[list[str]]) -> str:
    rule = ["---", *["---:"] * (len(head) - 1)]
    return "\n".join(f"| {' | '.join(cells)} |" for cells in (head, rule, *rows))


def group_keys(keys: Counter[str]) -> Counter[str]:
    """Returns the bytes by the titles of KINDS."""
    titles = {kind: title for kinds, title, _ in KINDS for kind in kinds}
    groups = Counter(dict.fromkeys([*titles.values(), OTHER_KINDS], 0))
    for kind, size in keys.items():
        groups[titles.get("p" if kind.startswith("p") else kind.split(":")[0], OTHER_KINDS)] += size
    return groups


def split_memory(results: Results) -> tuple[float, float]:
    """Returns the bytes that each order has added, and all other growth in bytes a day."""
    groups = group_keys(results.keys)
    growing = sum(groups[title] for _, title, grows in KINDS if grows)
    return growing / results.orders, max(results.memory - growing, 0) / results.days


def format_results(results: Results) -> str:
    def describe(times: list[float]) -> str:
        return f"median {format_time(median(times))} of {len(times)}, slowest {format_time(max(times))}" if times else "none"

    resting, fixed = split_memory(results)
    rows = [
        ["Redis' memory for a resting order", f"{resting:,.0f} B", "1,500 B"],
        ["Redis' other growth, such as daily counters", f"{format_bytes(fixed)} a day", ""],
        ["both together, for an order of this run", f"{results.memory / results.orders:,.0f} B", ""],
        ["a backup, for a resting order", f"{results.backup / results.orders:,.0f} B", "1,000 B"],
        ["the archive, for an order", f"{results.archive / results.orders:,.0f} B" if results.archive else "not measured", ""],
        ["booking an order during a backup", describe(results.orders_in_backup), "1 s more"],
        ["booking an order without one", describe(results.orders_alone), ""],
        ["the last backup, with its check", format_time(results.backups[-1]), ""],
        ["a month's close, with its tie-out", describe(results.closes), ""],
        ["opening a resting order's page", describe(results.pages), "100 ms"],
    ]
    return format_table(["what", "result", "goal"], rows)


def format_keys(results: Results) -> str:
    groups = group_keys(results.keys)
    rows = [[title, format_bytes(size), f"{size / results.orders:,.0f} B"] for title, size in groups.items()]
    return format_table(["keys", "in all", "for an order"], rows)


def format_sizes(results: Results, series: Series) -> str:
    """Scales the results to other numbers of orders a day."""
    resting, fixed = split_memory(results)
    # The most by which memory was above its steady growth: the orders of the last two days, or the pages of a tie-out.
    steady = series.memory[-1] - results.memory
    above = [used - steady - results.memory * n / results.orders for used, n in zip(series.memory, series.orders, strict=True)]
    working = max(above) / (results.orders / results.days)

    def size_redis(daily: int, years: int) -> float:
        return years * 365 * (fixed + daily * resting) + daily * working

    rows = {
        "Redis: the work of a day, at its peak": [daily * working for daily in SIZES],
        "Redis: growth in a year": [365 * (fixed + daily * resting) for daily in SIZES],
        "`maxmemory` for one year": [size_redis(daily, 1) / USUAL_SHARE for daily in SIZES],
        "`maxmemory` for five years": [size_redis(daily, 5) / USUAL_SHARE for daily in SIZES],
        "a backup after a year": [365 * daily * results.backup / results.orders for daily in SIZES],
    }
    if results.archive:
        rows["the archive after a year"] = [365 * daily * results.archive / results.orders for daily in SIZES]
    head = ["orders a day", *(f"{daily:,}" for daily in SIZES)]
    return format_table(head, [[title, *map(format_bytes, sizes)] for title, sizes in rows.items()])


def describe_run(stage: Stage, results: Results) -> str:
    processor = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    redis = re.search(r"redis_version:(\S+)", stage.ask_redis("INFO", "server")[0])
    return (
        f"The run had {results.orders:,} orders in {results.days} days, with {results.refunds:,} refunds and "
        f"{results.reminders:,} reminders. It took {(results.day_ends[-1] - results.day_ends[0]) / 60:.0f} minutes on "
        f"{os.cpu_count()} cores{f' ({processor[1]})' if processor else ''}, with Redis {redis[1] if redis else ''}."
    )


def build_parts(stage: Stage, results: Results, series: Series) -> dict[str, str]:
    """Returns the generated parts of the manual's page, by their names."""
    tables = {"results": format_results(results), "keys": format_keys(results), "sizes": format_sizes(results, series)}
    return {"run": describe_run(stage, results)} | tables


def fill_page(page: str, parts: dict[str, str]) -> str:
    """Replaces what stands between `<!-- NAME -->` and `<!-- /NAME -->`."""
    for name, text in parts.items():
        before, start, rest = page.partition(f"<!-- {name} -->\n")
        _, end, after = rest.partition(f"<!-- /{name} -->")
        if not end:
            raise Failure(f"{PAGE} lacks the lines <!-- {name} --> and <!-- /{name} -->; put them back")
        page = f"{before}{start}{text}\n{end}{after}"
    return page
