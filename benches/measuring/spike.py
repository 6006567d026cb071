"""One source sends ten times its usual rate for a minute, while a quiet source goes on as before. Both then send at their usual rates
until the backlog is drained. Prints a Markdown table, draws a picture, and exits with 1 if a goal is missed.
Takes two to six minutes, and needs `scripts/tools redis prometheus`.
  ON=embedded              or redis (one node), cluster (three nodes on Redis), restate (its `send`, without the drain; needs npm)
  RUNS=1                   the table has their medians; only the first run waits for the drain, and is checked and drawn
  RATE=1000 FACTOR=10      the usual messages per second, and their multiple in the spike
  DURATION=60s             of the spike (SPIKE= is the same, and wins); BEFORE=5s has the usual rate
  AFTER=5m                 the longest that the usual rate goes on after it
  QUIET_RATE=100           messages per second of the quiet source
  ENTITIES=10000           entities of the loud source
  CONNECTIONS=4000         the most that the loud source opens; the nodes' http.connections_max is set 2,048 higher
  RSS_MAX=400              goal for the memory of each node, in MiB
  OUT=target/spike.svg     the picture, or its directory
  SET='a.b=1 c.d=2'        more settings of the nodes, e.g. http.connections_max=1024
  SYNCLINE=FILE            measure this program instead of building it
  KEEP=DIR PORT=N          keep the reports (JSON) and the logs there; a single node's port, by default a free one
"""

import json
import math
import os
import statistics
import sys
import time

from . import intake, restate_peer
from .cluster import Redis, start_cluster, wait_until_spread
from .harness import (BLUE, GREEN, MIB, ORANGE, ROOT, Curve, Failure, Lab, Panel, Row, format_counts, parse_seconds, print_table,
                     read_setting, run_main, say, write_picture)
from .prometheus import Prometheus

TITLES = {"embedded": "One node", "redis": "One node on Redis", "cluster": "Three nodes on Redis", "restate": "Restate"}
ON, RUNS = read_setting("ON", "embedded"), int(read_setting("RUNS", 1))
RATE, FACTOR = int(read_setting("RATE", 1000)), int(read_setting("FACTOR", 10))
BEFORE, AFTER = parse_seconds(read_setting("BEFORE", "5s")), parse_seconds(read_setting("AFTER", "5m"))
SPIKE = parse_seconds(read_setting("SPIKE", read_setting("DURATION", "60s")))
QUIET_RATE, ENTITIES = int(read_setting("QUIET_RATE", 100)), int(read_setting("ENTITIES", 10000))
CONNECTIONS, RSS_MAX = int(read_setting("CONNECTIONS", 4000)), int(read_setting("RSS_MAX", 400))
P99_MAX_MS, QUIET_P99_MAX_MS = 1000, 100
STEP = 3  # Seconds between two looks at the backlog.


class Run:
    """New servers, and the two sources that send to them."""

    def __init__(self, lab):
        lab.prefix = ["nice", "-n", "5"]  # Real senders do not wait for the servers' cores.
        self.lab, self.began, self.seconds = lab, None, 0
        self.senders = [intake.Sender(lab, lab.program, lab.config, *source) for source in [(intake.SOURCE, ENTITIES), ("quiet", 200)]]
        self.redis = Redis(lab) if ON in ("redis", "cluster") else None
        settings = ["log.level=warn", f"http.connections_max={CONNECTIONS + 2048}", *read_setting("SET", "").split()]
        if ON == "restate":
            self.nodes = restate_peer.start_for_load(lab)[:1]
            for sender in self.senders:
                sender.path = f"/touch/{sender.key_prefix}{{key}}/confirm/send"
        elif ON == "cluster":
            self.nodes = start_cluster(self.redis, lab.program, lab.config, settings)
        else:
            self.nodes = [lab.start_node(*(self.redis.settings if self.redis else []), *settings)]
        for node in self.nodes:
            lab.callback(node.kill)

    def send(self, rate, seconds):
        """Sends from both sources, and returns their loads when the time is over, without waiting for the last answers."""
        self.began, self.seconds = self.began or time.time(), self.seconds + seconds
        loads = [sender.start(self.nodes, own, seconds, CONNECTIONS) for sender, own in zip(self.senders, (rate, QUIET_RATE))]
        time.sleep(max(0, self.began + self.seconds - time.time()))
        return loads

    def read_reports(self):
        return [[load.read_report(60) for load in sender.loads] for sender in self.senders]

    def read_peak_mib(self):
        return max(node.read_memory("VmHWM") for node in self.nodes) / MIB


def follow_drain(run):
    """Sends at the usual rate until less than a second's messages wait, and a little longer. Returns rows."""
    def read_backlog():
        samples = [intake.read_sample(node) for node in run.nodes]
        return samples[0]._replace(drained=sum(sample.drained for sample in samples))

    first = busy = last = read_backlog()
    while last.waiting > RATE and last.at - first.at < AFTER:
        run.send(RATE, STEP)
        busy, last = last, read_backlog()
        if (run.seconds - BEFORE - SPIKE) % (5 * STEP) == 0:
            say(f"  {last.waiting:,.0f} wait after {last.at - first.at:.0f} s")
    for _ in range(2):
        run.send(RATE, STEP)
    loud, quiet = run.read_reports()
    refused = sum(report["intended"] - report["acked"] for report in loud[2:] + quiet[2:])
    is_drained = last.waiting <= RATE
    return [
        Row("first run: backlog at the end of the spike", f"{first.waiting:,.0f}"),
        Row("drained, while the usual rate goes on", f"{'in' if is_drained else 'not in'} {last.at - first.at:.0f} s", f"≤ {AFTER} s", is_drained),
        Row("rate of the drain", f"{(busy.drained - first.drained) / (busy.at - first.at):,.0f}/s" if busy is not first else "–"),
        Row("not accepted during the drain", f"{refused:,}", "0", refused == 0),
        Row(f"answers in the last {STEP} s", format_counts(intake.count_outcomes(loud[-1:]))),
        Row("highest RSS of a node, with the drain", f"{run.read_peak_mib():,.0f} MiB", f"≤ {RSS_MAX} MiB", run.read_peak_mib() <= RSS_MAX),
        Row("highest RSS of Redis", f"{run.redis.server.read_memory('VmHWM') / MIB:,.0f} MiB" if run.redis else "–"),
    ]


def check_store(run):
    """Kills and starts the nodes, and compares each entity's own count of its messages with the acknowledged ones. Returns rows."""
    reports = [report for own in run.read_reports() for report in own]
    intake.wait_until_drained(run.nodes[0])
    for node in run.nodes:
        node.kill()
    for node in run.nodes:
        node.spawn()
    wait_until_spread([node.wait_until_ready() for node in run.nodes])
    intake.wait_until_drained(run.nodes[0])
    lost, surplus = map(sum, zip(*(sender.compare_counts(run.nodes[0]) for sender in run.senders)))
    acked = sum(report["acked"] for report in reports)
    return [Row("after `kill -9`: acknowledged, but not applied", f"{lost:,} of {acked:,}", "0", lost == 0 < acked),
            Row("applied twice, or without an acknowledgement", f"{surplus:,}", "0", surplus == 0)]


def draw(run, prometheus):
    loud, quiet = ([second for report in own for second in report["series"]] for own in run.read_reports())

    def add_up(key):
        return [one[key] + other[key] for one, other in zip(loud, quiet)]

    def list_p99_ms(series):
        return [one["acknowledged_p99_us"] and one["acknowledged_p99_us"] / 1000 for one in series]

    # The window of the rate is centred on its second.
    processed = prometheus.read_series('sum(rate(syncline_messages_total{process="touch"}[6s]))', run.began + 2, run.seconds - 3)
    backlog = prometheus.read_series("sum(max by (source) (last_over_time(syncline_intake_requests[10s])))", run.began, run.seconds)
    panels = [
        Panel("Webhooks a second", [Curve("offered", "#222", "dashes", add_up("due")), Curve("accepted", "#b3c7ee", "area", add_up("acknowledged")),
                                    Curve("processed", BLUE, "line", processed)]),
        Panel("Backlog: accepted webhooks that wait in the intake", [Curve("", ORANGE, "area", [value or 0 for value in backlog])]),
        Panel("Time to the answer: p99 of each second, in ms", [Curve("the source with the spike", BLUE, "line", list_p99_ms(loud)),
                                                               Curve("a quiet source", GREEN, "line", list_p99_ms(quiet))], is_log=True),
    ]
    (run.lab.folder / "panels.json").write_text(json.dumps(panels))
    title = f"{TITLES[ON]}, {len(os.sched_getaffinity(0))} cores in all: {RATE * FACTOR:,} webhooks a second for {SPIKE} s"
    write_picture(read_setting("OUT", ROOT / "target"), "spike.svg", title, range(run.seconds + 1), "seconds", (BEFORE, BEFORE + SPIKE), panels)


def measure(is_drained):
    """Returns the figures of one spike, and the rows about its drain."""
    os.sync()
    with Lab() as lab:
        run, rows = Run(lab), []
        prometheus = is_drained and Prometheus(lab, run.nodes)
        say(f"sending for {BEFORE + SPIKE} s")
        run.send(RATE, BEFORE)
        loads = run.send(RATE * FACTOR, SPIKE)
        figures = {"rss": run.read_peak_mib()}
        if is_drained:
            rows += follow_drain(run)
        for name, report in zip(("loud", "quiet"), (load.read_report(60) for load in loads)):
            figures[f"{name}_accepted"] = math.floor(10_000 * report["acked"] / report["intended"]) / 100
            figures |= {f"{name}_{key}": (report["latency"] or report["latency_all"])[f"{key}_us"] / 1000 for key in ("p50", "p99")}
            figures["cores"] = figures.get("cores", 0) + report["generator"]["cores"]
            say(f"  {name}: {format_counts(intake.count_outcomes([report]))}; p99 {figures[f'{name}_p99']:,.0f} ms")
        figures["report"] = loads[0].read_report()
        if is_drained:
            try:
                draw(run, prometheus)
                rows += check_store(run)
            except (Failure, OSError) as error:  # The figures so far are still worth printing.
                say(error)
                rows.append(Row("picture and check of the store", "failed", "", False))
        return figures, rows


def judge(runs):
    def build_row(title, key, form, unit, goal="", is_met=lambda _: None):
        values = [run[key] for run in runs]
        median, low, high = (format(pick(values), form) for pick in (statistics.median, min, max))
        value = f"{median} {unit}" + (f" ({low} to {high})" if low != high else "")
        return Row(title, value) if ON == "restate" else Row(title, value, goal, is_met(statistics.median(values)))

    return [
        Row("offered", f"{RATE:,}/s, then {RATE * FACTOR:,}/s for {SPIKE} s"),
        Row("runs", f"{len(runs)}" + (": median (range)" if runs[1:] else "")),
        build_row("accepted in the spike", "loud_accepted", "g", "%", "100 %", lambda share: share == 100),
        Row("answers of all runs", format_counts(intake.count_outcomes([run["report"] for run in runs]))),
        build_row("p50 of the accepted", "loud_p50", ",.1f", "ms"),
        build_row("p99 of the accepted", "loud_p99", ",.0f", "ms", f"< {P99_MAX_MS:,} ms", lambda ms: ms < P99_MAX_MS),
        build_row(f"quiet source at {QUIET_RATE:,}/s: accepted", "quiet_accepted", "g", "%", "100 %", lambda share: share == 100),
        build_row("its p99", "quiet_p99", ",.0f", "ms", f"< {QUIET_P99_MAX_MS} ms", lambda ms: ms < QUIET_P99_MAX_MS),
        build_row("highest RSS of a node", "rss", ",.0f", "MiB", f"≤ {RSS_MAX} MiB", lambda mib: mib <= RSS_MAX),
        build_row("CPU of the generators", "cores", ".2f", "cores"),
    ]


def main():
    if ON not in TITLES or min(BEFORE, SPIKE, RUNS) < 1:
        sys.exit(__doc__)
    runs, rows = zip(*(measure(n == 0 and ON != "restate") for n in range(RUNS)))
    return print_table(TITLES[ON], judge(runs) + rows[0])


if __name__ == "__main__":
    run_main(main, __doc__)
