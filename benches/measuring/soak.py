"""Does a node's memory stay flat for hours at half of its highest sustained rate? Prints a Markdown table, and exits with 1 if a goal is missed.

The store grows: with the default retention by about 500 bytes a message, which is 20 GB in two hours at 6,000 a second. So the node keeps only
the last RECORDS records of each entity. It still remembers every message id, as senders may retry for days. The run ends early and
fails when the disk that holds target/ has less than FREE_MIN left. The store is deleted at the end.
  ON=embedded              `cluster`: three nodes on Redis, and a source with an intake. Message ids then expire after two minutes,
                           because Redis would grow with them. Memory and CPU are those of all nodes, and the store is Redis' memory
  DURATION=2h              of the whole run
  WARM_UP=30m              its first part, which counts for neither slope nor latency; a quarter of DURATION by default
  RATE=N                   messages per second to send; by default half of the highest rate, which is measured first
  PROBE=60s                duration of that measurement, after half as much warm-up, on a store of its own
  ENTITIES=10000           entities that get the messages
  RECORDS=64 FREE_MIN=3    the node's retention.records; GiB of the disk to leave free
  OUT=FILE                 also draw a picture (SVG) there, or in that directory
  SET='a.b=1 c.d=2'        more settings of the node
  SYNCLINE=FILE            measure this program instead of building it
  KEEP=DIR PORT=N          keep the reports and samples (JSON) and the node's log there; the node's port, by default a free one
"""

import collections
import json
import math
import os
import shutil
import statistics
import sys
import tempfile
import time
from pathlib import Path
from typing import Any

from . import intake
from .cluster import ClusterView, Redis, start_cluster
from .flush_probe import FlushProbe
from .harness import (BLUE, GREY, MIB, ORANGE, TOO_SHORT, Curve, Lab, Load, Panel, Place, Row, add_source, format_latency, format_ms, list_p99, parse_seconds,
                     print_table, read_cpu, read_setting, read_ticks, run_main, say, write_picture)

DURATION = parse_seconds(read_setting("DURATION", "2h"))
WARM_UP = parse_seconds(read_setting("WARM_UP", str(DURATION // 4)))
PROBE = parse_seconds(read_setting("PROBE", "60s"))
ENTITIES, RECORDS = int(read_setting("ENTITIES", 10000)), int(read_setting("RECORDS", 64))
GIB = 1 << 30
IS_CLUSTER = read_setting("ON") == "cluster"
FREE_MIN = float(read_setting("FREE_MIN", 3)) * GIB
SLOPE_MAX = 1  # percent an hour
JUDGED_FROM = 1800  # seconds after the warm-up; in less time, the noise of RSS is larger than the goal
BLOCKS = 15  # the line is fitted to this many means, because neighbouring samples are not independent

# `cpu` is the node's and `sender_cpu` the generator's, in seconds. They and the machine's ticks are totals so far.
Sample = collections.namedtuple("Sample", "at rss store waiting cpu sender_cpu stolen ticks")


def start(lab: Lab, place: Place, has_intake: bool) -> tuple[Any, list[Any]]:
    """Returns the servers to load, after one object that measures them together."""
    if not IS_CLUSTER:
        node = lab.start_node(f"retention.records={RECORDS}")
        place.callback(lambda: (node.close(), shutil.rmtree(node.data)))
        return node, [node]
    add_source(lab.config, "load", has_intake=has_intake)
    with (lab.config / "sources/load.yaml").open("a") as source:
        source.write("\nretry_span: 2m\nretention: 2m\n")
    redis = Redis(place)
    settings = ["log.level=warn", "cluster.linger=1ms", f"retention.records={RECORDS}", *read_setting("SET", "").split()]
    nodes = start_cluster(redis, lab.program, lab.config, settings)
    return ClusterView(nodes, redis), nodes


def measure_highest_rate(lab):
    say(f"measuring the highest sustained rate for {PROBE + PROBE // 2} s")
    with Place() as place:
        # An intake accepts more than the nodes process, so that rate could not be sustained.
        _, nodes = start(lab, place, has_intake=False)
        report = Load(lab.program, nodes, "probe", "load", "--closed", "--connections", 256, "--entities", ENTITIES,
                      "--warm-up", f"{PROBE // 2}s", "--duration", f"{PROBE}s").read_report()
        if not report["acked"]:
            nodes[0].fail("accepted nothing")
    return report["acked"] / report["elapsed_s"]


def take_samples(node, generator):
    """Samples the node every second. Returns the samples, and whether the disk had room until the end."""
    began, samples = time.monotonic(), []
    while generator.process.poll() is None and (at := time.monotonic() - began) < DURATION:
        cpu = node.read_cpu(), read_cpu(generator.process.pid)
        waiting = intake.read_sample(generator.servers[0]).waiting
        samples.append(Sample(at, node.read_memory("VmRSS"), node.measure_store(), waiting, *cpu, *read_ticks()))
        if len(samples) % 300 == 0:
            say(f"{at / 60:.0f} min: RSS {samples[-1].rss / MIB:,.0f} MiB, store {samples[-1].store / MIB:,.0f} MiB, {waiting:,.0f} wait")
        if shutil.disk_usage(node.data).free < FREE_MIN:
            return samples, False
        time.sleep(1)
    return samples, True


def divide(samples, count):
    """Divides the samples into at most `count` equal blocks."""
    count = min(count, len(samples))
    return [samples[n * len(samples) // count:(n + 1) * len(samples) // count] for n in range(count)]


def compute_means(samples, count):
    """Returns the mean of each of at most `count` equal blocks."""
    return [Sample(*map(statistics.fmean, zip(*block))) for block in divide(samples, count)]


def compute_cores(samples, cpu="cpu"):
    """Returns how many cores the node or the generator used between the first sample and the last."""
    return (getattr(samples[-1], cpu) - getattr(samples[0], cpu)) / (samples[-1].at - samples[0].at)


def format_cpu(samples: list[Sample], rate: int, cpu: str) -> str:
    return ", ".join(f"{compute_cores(third, cpu) / rate * 1e6:.0f} µs" for third in divide(samples, 3))


def compute_steal(samples):
    """Returns the share of that time in which the hypervisor kept the cores from this machine."""
    return (samples[-1].stolen - samples[0].stolen) / (samples[-1].ticks - samples[0].ticks)


def fit_rss(samples):
    """Fits a line by least squares. Returns its slope and the slope's standard error, in percent of the mean RSS an hour."""
    means = compute_means(samples, BLOCKS)
    middle = compute_means(means, 1)[0]
    points = [((one.at - middle.at) / 3600, 100 * (one.rss / middle.rss - 1)) for one in means]
    spread = sum(x * x for x, _ in points)
    slope = sum(x * y for x, y in points) / spread
    return slope, math.sqrt(sum((y - slope * x) ** 2 for x, y in points) / (len(points) - 2) / spread)


def judge_samples(samples, rate):
    steady = [one for one in samples if one.at >= WARM_UP]
    if len(steady) < 6:
        return [Row("RSS slope after the warm-up", "too few samples", f"< {SLOPE_MAX} %/h", False)]
    slope, error = fit_rss(steady)
    first, *_, last = compute_means(steady, BLOCKS)
    growth = (steady[-1].store - steady[0].store) / (steady[-1].at - steady[0].at)
    minutes = divide(steady, max(1, len(steady) // 60))
    is_judged = DURATION - WARM_UP >= JUDGED_FROM
    return [
        Row("RSS slope after the warm-up, ± standard error", f"{slope:+.2f} ± {error:.2f} %/h",
            f"< {SLOPE_MAX} %/h" + ("" if is_judged else f" ({TOO_SHORT})"), slope < SLOPE_MAX if is_judged else None),
        Row("RSS after the warm-up, at the end, at its highest",
            ", ".join(f"{rss / MIB:,.0f} MiB" for rss in (first.rss, last.rss, max(one.rss for one in samples)))),
        Row(f"store at the end, with `retention.records = {RECORDS}`", f"{samples[-1].store / MIB:,.0f} MiB"),
        Row("its growth after the warm-up", f"{growth * 3600 / GIB:,.2f} GiB/h, {growth / rate:,.0f} B a message"),
        Row("CPU per message sent, in each third", format_cpu(steady, rate, "cpu")),
        # Its work does not change, so this shows whether the machine has slowed down.
        Row("the same for the generator", format_cpu(steady, rate, "sender_cpu")),
        Row("steal: in all, in the worst minute", f"{compute_steal(steady):.1%}, {max(map(compute_steal, minutes)):.1%}"),
        Row("waiting in the intake: at most, at the end", f"{max(one.waiting for one in samples):,.0f}, {samples[-1].waiting:,.0f}",
            "at the end, less than a minute's load", samples[-1].waiting < 60 * rate),
    ]


def describe_refusals(report: dict[str, Any], calm: list[dict[str, Any]]) -> str:
    """Names what became of the messages that were not acknowledged."""
    fates = {f"status {status}": count for status, count in report["statuses"].items() if not status.startswith("2")} | report["failures"]
    if unsent := report["intended"] - report["sent"]:
        fates["not sent by the generator"] = unsent
    if not fates:
        return "none"
    listed = ", ".join(f"{count:,} × {fate}" for fate, count in fates.items())
    outside = sum(one["due"] - one["acknowledged"] for one in calm)
    return f"{listed}; {outside:,} outside stalls of the disk"


def judge_report(report, probe, node):
    calm = probe.list_calm_seconds(report, WARM_UP)
    stalls, stalled = (node.read_metric(f"syncline_disk_stall_seconds_{part}") for part in ("count", "sum"))
    by_second = list_p99(report["series"])
    return [
        Row("not acknowledged after the warm-up", f"{report['intended'] - report['acked']:,} of {report['intended']:,}", "0", report["acked"] == report["intended"]),
        Row("their causes", describe_refusals(report, calm)),
        Row("the probe's slowest flush; the node's slow flushes", f"{probe.slowest_ms:,.0f} ms; {stalls:,.0f}, together {stalled:.1f} s"),
        Row("latency: p50, p99, p99.9, slowest", format_latency(report["latency"], "p50", "p99", "p99_9", "max")),
        Row("p99 of the median second", format_ms(statistics.median(by_second) if by_second else None)),
    ]


def judge_entities(node: Any, acked: Path, due: int) -> list[Row]:
    """Compares each entity's own count of its messages with the acknowledged ones, once the intake is empty."""
    intake.wait_until_drained(node)
    lost, surplus = intake.compare_counts(node, [acked])
    with acked.open() as lines:
        count = sum(1 for _ in lines)
    return [
        Row("acknowledged, with the warm-up", f"{count:,} of {due:,}", "all", count == due),
        Row("of those, not applied", f"{lost:,}", "0", lost == 0 < count),
        Row("applied twice, or without an acknowledgement", f"{surplus:,}", "0", surplus == 0),
    ]


def draw(out, title, samples, series):
    blocks = divide(samples, min(240, len(samples) // 2))
    means = compute_means(samples, len(blocks))
    edges = [block[0].at for block in blocks] + [samples[-1].at + 1]
    latencies = [list_p99(one for one in series if start <= WARM_UP + one["second"] < end) for start, end in zip(edges, edges[1:])]

    def pick(choose):
        return [choose(by_second) / 1000 if by_second else None for by_second in latencies]

    panels = [
        Panel(f"Memory of the {'three nodes' if IS_CLUSTER else 'node'} (RSS), MiB", [Curve("", BLUE, "line", [one.rss / MIB for one in means])]),
        Panel("Memory of Redis, GiB" if IS_CLUSTER else "Store on disk, GiB", [Curve("", ORANGE, "line", [one.store / GIB for one in means])]),
        Panel("Waiting in the intake", [Curve("", ORANGE, "line", [max(one.waiting for one in block) for block in blocks])]),
        Panel("p99 of a second, ms", [Curve("median", BLUE, "line", pick(statistics.median)), Curve("worst", GREY, "line", pick(max))], is_log=True),
        Panel("Share of all cores, %", [
            Curve("node", BLUE, "line", [100 * compute_cores(block) / os.cpu_count() for block in blocks]),
            Curve("steal", ORANGE, "line", [100 * compute_steal(block) for block in blocks])]),
    ]
    minutes = [edge / 60 for edge in edges]
    write_picture(out, "soak.svg", title, minutes, "minutes (grey: warm-up)", (0, min(WARM_UP / 60, minutes[-1])), panels)


def main():
    if DURATION - WARM_UP < 10:
        sys.exit("DURATION must be at least 10s longer than WARM_UP")
    with Lab() as lab:
        rows, series, rate = [], [], round(float(read_setting("RATE", 0)))
        if not rate:
            highest = measure_highest_rate(lab)
            rows, rate = [Row(f"highest rate, sustained for {PROBE} s", f"{highest:,.0f}/s")], round(highest / 2)
        title = f"{rate:,}/s for {DURATION / 60:.3g} min, {ENTITIES:,} entities" + (", three nodes on Redis" if IS_CLUSTER else "")
        say(f"{title}; the store may take up to {rate * DURATION * 500 / GIB:.1f} GiB, "
            f"and {shutil.disk_usage(lab.folder).free / GIB:.1f} GiB are free")
        node, nodes = start(lab, lab, has_intake=True)
        # In memory, or the generator would wait for the store's disk.
        acked = Path(lab.enter_context(tempfile.TemporaryDirectory(dir="/dev/shm"))) / "acked"
        generator = Load(lab.program, nodes, "soak", "load", "--rate", rate, "--entities", ENTITIES, "--series", "--acked", acked,
                         "--warm-up", f"{WARM_UP}s", "--duration", f"{DURATION - WARM_UP}s")
        with FlushProbe(lab.folder) as probe:
            samples, had_room = take_samples(node, generator)
            report = had_room and generator.read_report()
        (lab.folder / "samples.json").write_text(json.dumps([one._asdict() for one in samples]))
        rows += judge_samples(samples, rate)
        if had_room:
            series = report["series"]
            rows += judge_report(report, probe, node)
            rows += judge_entities(nodes[0], acked, report["warm_up"] + report["intended"])
            is_clean = not node.list_exceptions()
            rows.append(Row("messages put aside instead of applied", "none" if is_clean else "some", "none", is_clean))
        else:
            rows.append(Row("ended early, as the disk is nearly full", f"after {samples[-1].at / 60:.0f} min", "the whole run", False))
    if (out := read_setting("OUT")) and len(samples) > 1:
        draw(out, title, samples, series)
    return print_table(title, rows)


if __name__ == "__main__":
    run_main(main, __doc__)
