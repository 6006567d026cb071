"""Measures on this machine, and rewrites the marked sections of docs/operating/performance.md. Keep the machine idle meanwhile:
about four hours, two of them for the soak. Needs `scripts/tools redis prometheus node`.

Each part saves its results when it ends, and the page is written from all that are saved. So parts can run one at a time, or again.
The part headline takes about five minutes, and needs only the program. It publishes medians, as do intake, hot, cluster and the
spikes. The part takeover fails if a takeover takes 10 s or more, or a live node refuses a webhook.

  PARTS='headline orders floor beside builds few million effects redis upkeep backlog intake hot cluster takeover overload
         spike spike_redis spike_cluster spike_restate restate soak'
                             `none` only writes the page; upkeep and the spikes take their rate from the results of few
  RUNS=3                     runs of each part that publishes medians
  HEADLINE_ORDERS=1000       orders of each run of the part headline
  TAKEOVERS=10               kills of a node in the part takeover, and as many freezes and rolling restarts
  ORDERS=5000                orders of as many customers, and of one; both are compared with a tenth as many
  MANY_ORDERS=50000          orders of the largest run; 0 skips it
  PAYMENTS=1000 CHANGES=10000   payments of one invoice, and waiting changes of one customer; each is compared with a tenth
  RESTATE_ORDERS=1000        orders on Restate and on a node; 0 skips them
  RESTATE_PAIRS=9            pairs of such runs
  SUSTAINED=60               seconds at the highest rate, and in overload
  STEADY=600                 seconds at half of it
  SHORT=30                   seconds of each other load
  WARM_UP=60                 the most seconds to wait for the first region of the log to move to the tables
  SPIKE=60 SOAK=7200         seconds of scripts/bench spike and scripts/bench soak
  SPIKE_RATE=N               the rate before and after the spike; by default a fifth of the highest
  ENTITIES=1000000 BACKLOG=1000000   entities of the part million, and waiting effects of the part backlog
  SYNCLINE=FILE FLOOR=FILE   measure these programs instead of building them, e.g. those of scripts/tune
  TUNED=FILE                 the profile-guided build that the part builds compares with the program; else scripts/tune makes it
  BUILD='a release build'    what the page calls them
  OUT=docs RESULTS=benches/results   the folders of the manual and of the results
"""

import contextlib
import datetime
import functools
import hashlib
import itertools
import json
import os
import platform
import random
import re
import signal
import statistics
import subprocess
import sys
import threading
import time
import traceback
from pathlib import Path

from . import intake
from . import restate_peer
from . import whole_orders
from .cluster import Redis, count_shards, start_cluster, wait_until_spread
from .flush_probe import STALL_MS, FlushProbe
from .harness import (ROOT, TOO_SHORT, Failure, Load, Node, Place, Server, add_source, allow_many_files, build_production, copy_config,
                     find_port, list_p99, read_setting, read_ticks, run_git, run_load, say, send, wait_until)


def read_count(name, default):
    return int(read_setting(name, str(default)).removesuffix("s"))


SUSTAINED_MIN, MILLION = 60, 1_000_000
SUSTAINED, STEADY = read_count("SUSTAINED", SUSTAINED_MIN), read_count("STEADY", 600)
HEADLINE_ORDERS, TAKEOVERS = read_count("HEADLINE_ORDERS", 1000), read_count("TAKEOVERS", 10)
SHORT, WARM_UP = read_count("SHORT", 30), read_count("WARM_UP", 60)
SPIKE, SOAK = read_count("SPIKE", 60), read_count("SOAK", 7200)
ENTITIES, BACKLOG = read_count("ENTITIES", MILLION), read_count("BACKLOG", MILLION)
ORDERS, MANY_ORDERS, RESTATE_ORDERS = read_count("ORDERS", 5000), read_count("MANY_ORDERS", 50_000), read_count("RESTATE_ORDERS", 1000)
PAYMENTS, CHANGES = read_count("PAYMENTS", 1000), read_count("CHANGES", 10_000)
OUT = Path(os.environ.get("OUT", ROOT / "docs")).resolve()
RESULTS = Path(os.environ.get("RESULTS", ROOT / "benches/results")).resolve()
SYNCLINE = Path(os.environ.get("SYNCLINE", ROOT / "target/production/syncline")).resolve()
FLOOR = Path(os.environ.get("FLOOR", ROOT / "target/production/floor")).resolve()

# The store is weighed at this many messages an entity.
MESSAGES_PER_ENTITY = 2.4
# Waiting effects of one entity in the part backlog. Well below the most that it may have (`PENDING_MAX` in actors/decide.rs).
EFFECTS_PER_ENTITY = 100
OVERLOAD_CONNECTIONS, QUIET_RATE = 2000, 100
RUNS, RESTATE_PAIRS = read_count("RUNS", 3), read_count("RESTATE_PAIRS", 9)
# More than `limits.in_flight_requests`, so that messages go to the intake; and too short to fill it.
FLOOD_CONNECTIONS, FLOOD_SECONDS = 1000, min(SHORT, 10)
TAKEOVER_RATE = 100
FAULTS = {"killed": "a node is killed", "frozen": "a node is frozen", "rolling": "a rolling restart"}
# For each part: the value of ON for scripts/bench spike, and the title of its column.
SPIKES = {"spike": ("embedded", "embedded"), "spike_redis": ("redis", "one node on Redis"),
          "spike_cluster": ("cluster", "three nodes on Redis"), "spike_restate": ("restate", "Restate's `send`")}
TAKEOVER_SECONDS_MAX = 10


# ---- servers ----


def start_floor(place):
    port = find_port()
    return Server(place, port, [FLOOR, f"127.0.0.1:{port}"], ready_path="/sunk").wait_until_ready()


def start_node_with_sink(place, config):
    sink = start_floor(place)
    return Node(place, SYNCLINE, config=config, variables={"SYNCLINE_SINK_URL": sink.build_url()}).wait_until_ready(), sink


# ---- loads ----


def measure(servers, seconds, sink=None, **load):
    """Runs a load and returns its figures. With a sink, a message counts when its effect has arrived there.

    A load with a rate measures latency, so a flush probe runs beside it.
    """

    def read_costs():
        return sum(one.read_cpu() for one in servers), sum(one.read_number("io", "write_bytes") for one in servers)

    def count_effects():
        return int(sink.ask("/sunk"))

    before, ticks, effects = read_costs(), read_ticks(), sink and count_effects()
    with FlushProbe(servers[0].place.folder) if "rate" in load else contextlib.nullcontext() as probe:
        reports = run_load(SYNCLINE, servers, seconds, options=["--series"], **load)
    acked, ended = sum(report["acked"] for report in reports), time.monotonic()
    if acked == 0:
        raise Failure(f"nothing was accepted: {reports}")
    if sink:
        wait_until(lambda: count_effects() >= effects + acked, "the sink has all effects", 60 + 3 * seconds)
    elapsed = max(report["elapsed_s"] for report in reports) + time.monotonic() - ended
    cpu, written = (after - first for after, first in zip(read_costs(), before))
    stolen, passed = (after - first for after, first in zip(read_ticks(), ticks))
    figures = {
        "seconds": seconds,
        "steal": stolen / passed,
        "rate": acked / elapsed,
        "acked": acked,
        "not_accepted": sum(report["intended"] for report in reports) - acked,
        "cpu_us": cpu * 1e6 / acked,
        "written_bytes": written / acked,
        **{name: max(report["latency"][f"{name}_us"] for report in reports) / 1000 for name in ("p50", "p99", "p99_9")},
    }
    figures["median_p99"] = statistics.median(p99 / 1000 for report in reports for p99 in list_p99(report["series"]))
    if probe:
        calm = probe.list_calm_seconds(reports[0])
        figures |= {"slowest_flush": probe.slowest_ms, "stalled_seconds": len(reports[0]["series"]) - len(calm)}
        if p99s := list_p99(calm):
            figures |= {"calm_median_p99": statistics.median(p99s) / 1000, "calm_worst_p99": max(p99s) / 1000}
    say("  " + ", ".join(f"{name} {value:.6g}" for name, value in figures.items()))
    return figures | {"warnings": sorted({warning for report in reports for warning in report["warnings"]})}


def warm_up(node, sink=None, **load):
    """Loads an embedded store until a region of its log has moved to the tables. Returns false if none did in time.

    A region is written a second time only after it has moved, and its first group names its generation (src/journal/redb/log.rs).
    """
    generations, end = set(), time.monotonic() + WARM_UP
    while len(generations) < 2 and time.monotonic() < end:
        measure([node], min(3, WARM_UP), sink, **load)
        for file in node.data.glob("*.log"):
            with file.open("rb") as log:
                header = log.read(12)
            generations |= {header} if header.startswith(b"SLOG") else set()
    if len(generations) < 2:
        say("  no region of the log was seen to move: the rates will not count as sustained")
    return len(generations) > 1


def measure_rates(node, is_warm, sink=None, **load):
    """Measures the highest sustained rate, and then the latency at half of it."""
    highest = measure([node], SUSTAINED, sink, **load)
    return {"is_warm": is_warm, "highest": highest, "half": measure([node], STEADY, sink, rate=highest["rate"] / 2, **load)}


def read_results(part):
    file = RESULTS / f"{part}.json"
    return json.loads(file.read_text()) if file.exists() else None


def read_few():
    few = read_results("few")
    if not few:
        raise Failure("it takes its rate from the part `few`: run that first")
    return few


# ---- parts ----


def measure_headline(_):
    """The README's figures. Each run has a new node, and the two workloads take turns."""
    results = {"orders": [], "webhooks": []}
    for _ in range(RUNS):
        os.sync()
        results["orders"].append(whole_orders.measure_orders(SYNCLINE, HEADLINE_ORDERS, HEADLINE_ORDERS))
        say(f"  orders: {', '.join(whole_orders.format_costs(results['orders'][-1]))}")
        os.sync()
        with Place() as place:
            node = Node(place, SYNCLINE).wait_until_ready()
            results["webhooks"].append({"is_warm": warm_up(node), "highest": measure([node], SUSTAINED)})
            node.check_applied()
    say("\n\n".join(render_headline(results)))
    return results


def measure_orders(place):
    results = {}

    def run(name, workload, *arguments):
        os.sync()
        results[name] = workload(*arguments)
        say(f"  {name}: {', '.join(whole_orders.format_costs(results[name]))}")
        return results[name]

    # The comparison comes first: it depends on other programs, and should fail before the long runs.
    tenth = ORDERS // 10
    if RESTATE_ORDERS:
        results["restate_version"] = restate_peer.read_version()
        same = SYNCLINE, RESTATE_ORDERS, RESTATE_ORDERS
        results["pairs"] = []
        for _ in range(RESTATE_PAIRS):
            os.sync()
            theirs = whole_orders.measure_restate(*same)
            os.sync()
            ours = whole_orders.measure_orders(*same)
            whole_orders.check_same_calls(ours, theirs)
            say(f"  {', '.join(whole_orders.format_costs(ours))}; Restate: {', '.join(whole_orders.format_costs(theirs))}")
            results["pairs"].append({"syncline": ours, "restate": theirs})
    for name, workload, count in (("payments", whole_orders.measure_payments, PAYMENTS), ("changes", whole_orders.measure_changes, CHANGES)):
        run(f"few_{name}", workload, SYNCLINE, count // 10)
        run(name, workload, SYNCLINE, count)
    run("few_orders", whole_orders.measure_orders, SYNCLINE, tenth, tenth)
    run("orders", whole_orders.measure_orders, SYNCLINE, ORDERS, ORDERS)
    run("one_customer", whole_orders.measure_orders, SYNCLINE, ORDERS, 1)
    if MANY_ORDERS:
        run("many_orders", whole_orders.measure_orders, SYNCLINE, MANY_ORDERS, MANY_ORDERS)
    return results


def measure_floor(place):
    floor = start_floor(place)
    measure([floor], 1)
    return {"highest": measure([floor], SHORT), "slow": measure([floor], SHORT, rate=2000)}


def measure_beside(_: Place) -> dict[str, object]:
    """An endpoint that only stores, a node on the embedded store, and a node on Redis take turns."""
    runs = []
    for _ in range(RUNS):
        run = {}
        with Place() as place:
            port = find_port()
            storing = Server(place, port, [FLOOR, f"127.0.0.1:{port}", place.folder / "messages"], ready_path="/sunk").wait_until_ready()
            measure([storing], 1, source="store")
            run["storing"] = measure([storing], SHORT, source="store")
        for store in ("embedded", "redis"):
            os.sync()
            with Place() as place:
                node = Node(place, SYNCLINE, Redis(place).settings if store == "redis" else ()).wait_until_ready()
                warm_up(node) if store == "embedded" else measure([node], min(3, WARM_UP))
                run[store] = measure([node], SHORT)
                run[f"{store}_half"] = measure([node], SHORT, rate=run[store]["rate"] / 2)
                node.check_applied()
        runs.append(run)
    return {"seconds": SHORT, "runs": runs}


def measure_builds(_: Place) -> dict[str, object]:
    """The program and its profile-guided build take turns. Each goes first in every other pair."""
    tuned = os.environ.get("TUNED") or re.findall(r"SYNCLINE=(.*)", subprocess.check_output([ROOT / "scripts/tune"], text=True))[0]
    programs, runs = [("plain", SYNCLINE), ("tuned", Path(tuned).resolve())], []
    for _ in range(RUNS):
        run = {}
        for name, program in programs:
            os.sync()
            run[f"{name}_orders"] = whole_orders.measure_orders(program, ORDERS, ORDERS)
            with Place() as place:
                node = Node(place, program).wait_until_ready()
                warm_up(node)
                run[name] = measure([node], SHORT)
        programs.reverse()
        runs.append(run)
    return {"seconds": SHORT, "runs": runs}


def measure_few(place):
    node = Node(place, SYNCLINE).wait_until_ready()
    results = measure_rates(node, warm_up(node))
    results["slow"] = measure([node], SHORT, rate=2000)
    node.check_applied()
    return results


def measure_million(place):
    node = Node(place, SYNCLINE, ["limits.residents_max=50000"]).wait_until_ready()
    is_warm = warm_up(node, entities=min(1000, ENTITIES))
    results = {"entities": ENTITIES, "is_warm": is_warm, "resident": measure([node], SHORT, entities=min(1000, ENTITIES))}

    def count_missing():
        return round(ENTITIES * MESSAGES_PER_ENTITY - node.read_metric("syncline_messages_total", 'process="touch"'))

    def weigh_store():
        results["store"] = {"bytes": node.measure_store(), "messages": node.read_metric("syncline_messages_total", 'process="touch"')}

    say(f"  making {ENTITIES} entities")
    send(node, "/hooks/load", random.sample(range(ENTITIES), ENTITIES))
    results["highest"] = measure([node], SUSTAINED, entities=ENTITIES)
    half = results["highest"]["rate"] / 2
    weighing = threading.Timer(max(0, count_missing()) / half, weigh_store)
    weighing.daemon = True
    weighing.start()
    results["half"] = measure([node], STEADY, rate=half, entities=ENTITIES)
    weighing.cancel()
    weighing.join()
    if "store" not in results:
        send(node, "/hooks/load", (random.randrange(ENTITIES) for _ in range(count_missing())))
        weigh_store()
    results["rss_bytes"] = node.read_memory("VmHWM")
    node.check_applied()

    node.kill()
    began = time.monotonic()
    node.start()
    send(node, "/hooks/load", [0])
    return results | {"restart_ms": (time.monotonic() - began) * 1000}


def measure_effects(place):
    node, sink = start_node_with_sink(place, copy_config(place, "effect"))
    results = measure_rates(node, warm_up(node, sink), sink)
    node.check_applied()
    return results


def measure_redis(place):
    node = Node(place, SYNCLINE, Redis(place).settings).wait_until_ready()
    measure([node], min(5, WARM_UP))
    results = measure_rates(node, True)
    node.check_applied()
    return results


def measure_upkeep(place):
    """The load of `few`, while snapshots are saved, expired ids are deleted (once a minute) and a backup is made."""
    few, config = read_few(), copy_config(place)
    with (config / "sources/load.yaml").open("a") as source:
        source.write("\nretry_span: 10s\nretention: 10s\n")
    node = Node(place, SYNCLINE, ["passivation.snapshot_after=16", "log.format=json"], config).wait_until_ready()
    results = {"is_warm": warm_up(node) and few["is_warm"], "highest": few["highest"]}

    def count_upkeep():
        snapshots = node.read_metric("syncline_journal_duration_seconds_count", 'call="save_snapshot"')
        return round(snapshots), node.log.read_text().count("expired data deleted")

    def back_up():
        began = time.monotonic()
        command = [SYNCLINE, "store", "backup", place.folder / "backup.redb", "--node", node.build_url()]
        if subprocess.run([*command, "--token", f"file:{node.data}/token"], stdout=sys.stderr).returncode == 0:
            results["backup_seconds"] = time.monotonic() - began

    before, backup = count_upkeep(), threading.Timer(STEADY / 4, back_up)
    backup.daemon = True
    backup.start()
    results["half"] = measure([node], STEADY, rate=few["highest"]["rate"] / 2)
    results["snapshots"], results["compactions"] = (after - first for after, first in zip(count_upkeep(), before))
    backup.join()
    node.check_applied()
    return results


def measure_backlog(place):
    """The cost of a message with an effect, before and after the effects of another process pile up for a system that is down.

    The effects belong to few entities, so that all entities fit in memory afterwards too.
    """
    config = copy_config(place, "effect")
    for file, changes in {
        "sources/load.yaml": {"touch": "down", "source: load": "source: down"},
        "processes/touch.yaml": {"touch": "down", r"sink\.tell": "down.tell"},
        "connectors/sink.yaml": {"connector: sink": "connector: down", "base_url: .*": 'base_url: "http://127.0.0.1:9"'},
    }.items():
        text = (config / file).read_text()
        for old, new in changes.items():
            text = re.sub(old, new, text)
        (config / file).with_name("down.yaml").write_text(text)
    node, sink = start_node_with_sink(place, config)
    warm_up(node, sink)
    before = measure([node], SHORT, sink)
    say(f"  making {BACKLOG} effects wait")
    entities = max(10_000, BACKLOG // EFFECTS_PER_ENTITY)
    send(node, "/hooks/down", (number % entities for number in range(BACKLOG)))
    measure([node], min(3, WARM_UP), sink)  # Makes the entities of the load active again.
    after = measure([node], SHORT, sink)
    waiting = node.read_metric("syncline_queue_depth", 'connector="down"')
    return {"before": before, "after": after, "sent": BACKLOG, "entities": min(entities, BACKLOG), "waiting": waiting}


def measure_flood(floor, accepting, draining):
    """Loads the bare endpoint, a source without an intake and one with it, and then lets that drain.

    If one node both accepts and drains, what it has processed during the flood is subtracted, at the cost of the drain that follows.
    """
    run = {"floor": measure([floor], FLOOD_SECONDS, connections=FLOOD_CONNECTIONS), "direct": measure([draining], SHORT)}
    flood = {"connections": FLOOD_CONNECTIONS, "source": intake.SOURCE}
    run_load(SYNCLINE, [accepting], 1, **flood)  # Begins the backlog.
    before = intake.read_sample(accepting)
    [report] = run_load(SYNCLINE, [accepting], FLOOD_SECONDS, **flood)
    after = intake.read_sample(accepting)
    run["drain"] = intake.measure_drain(draining)
    accepted, cpu_us = after.accepted - before.accepted, (after.cpu - before.cpu) * 1e6
    processed = after.drained - before.drained + report["acked"] - accepted if accepting is draining else 0
    run["accept"] = {"cpu_us": (cpu_us - processed * run["drain"]["cpu_us"]) / accepted, "rate": accepted / report["elapsed_s"],
                     "accepted": accepted, "processed": processed, "statuses": report["statuses"]}
    say(f"  accept {run['accept']}\n  drain {run['drain']}")
    draining.check_applied()
    return run


def measure_intake(place):
    floor, config = start_floor(place), copy_config(place)
    add_source(config, intake.SOURCE, has_intake=True)
    with Place() as other:
        node = Node(other, SYNCLINE, config=config).wait_until_ready()
        warm_up(node)
        embedded = [measure_flood(floor, node, node) for _ in range(RUNS)]
    draining, accepting = start_cluster(Redis(place), SYNCLINE, config, weights=(100, 0))
    measure([draining], min(3, WARM_UP))
    return {"seconds": SHORT, "embedded": embedded, "redis": [measure_flood(floor, accepting, draining) for _ in range(RUNS)]}


def measure_hot(place):
    nodes = {"embedded": Node(place, SYNCLINE), "redis": Node(place, SYNCLINE, Redis(place).settings)}
    load = {"entities": 1, "connections": 64}  # As many as `limits.in_flight_per_entity`.
    for node in nodes.values():
        measure([node.wait_until_ready()], 1, **load)
    runs = [{name: measure([node], SHORT, **load) for name, node in nodes.items()} for _ in range(RUNS)]
    for node in nodes.values():
        node.check_applied()
    return {"seconds": SHORT, "runs": runs}


def measure_nodes(count):
    with Place() as place:
        redis = Redis(place)
        nodes = start_cluster(redis, SYNCLINE, settings=["cluster.linger=1ms"], weights=[100] * count)
        load = {"connections": 96 // count, "entities": 100_000}
        measure(nodes, min(3, WARM_UP), **load)
        figures = measure(nodes, SHORT, **load)
        if count > 1:
            time.sleep(1)
            figures["idle"] = redis.count_commands(SHORT)
            say(f"  idle: {figures['idle']}")
        return figures


def measure_cluster(_):
    return {"seconds": SHORT, "runs": [{"one": measure_nodes(1), "three": measure_nodes(3)} for _ in range(RUNS)]}


def time_takeover(nodes, victim, number):
    """Returns the seconds from a signal until the other nodes own all shards and process messages. Then restarts the victim."""
    others, began = [node for node in nodes if node is not victim], time.monotonic()
    victim.process.send_signal(number)
    wait_until(lambda: sum(count_shards(others)) == 256, "the other nodes own all shards", pause_max=0.1)
    for node in others:
        send(node, "/hooks/load", range(64))
    seconds = time.monotonic() - began
    victim.restart()
    wait_until_spread(nodes)
    return seconds


def time_rolling_restart(nodes, balancer):
    began = time.monotonic()
    for node in nodes:
        balancer.nodes = [other for other in nodes if other is not node]
        node.stop()
        node.start()
        balancer.nodes = nodes
    wait_until_spread(nodes)
    return time.monotonic() - began


def measure_takeover(place):
    """Faults of each of three nodes in turn, while the live ones get webhooks for a source with an intake.

    A frozen node leaves its connections open and silent, as one behind a cut network does.
    """
    config, results = copy_config(place), {fault: [] for fault in FAULTS}
    sender = intake.Sender(place, SYNCLINE, config, intake.SOURCE, entities=1000)
    nodes = start_cluster(Redis(place), SYNCLINE, config)
    for turn in range(TAKEOVERS):
        for fault, number in zip(FAULTS, (signal.SIGKILL, signal.SIGSTOP, None)):
            victim = number and nodes[turn % 3]
            with intake.Balancer(sender, [node for node in nodes if node is not victim], TAKEOVER_RATE) as balancer:
                seconds = time_takeover(nodes, victim, number) if victim else time_rolling_restart(nodes, balancer)
            results[fault].append({"seconds": seconds, **balancer.count_answers()})
            say(f"  {fault}: {results[fault][-1]}")
            intake.wait_until_drained(nodes[0])
    results["lost"], results["surplus"] = sender.compare_counts(nodes[0])
    refused = sum(run["not_accepted"] for fault in FAULTS for run in results[fault])
    if (slowest := max(run["seconds"] for run in results["killed"] + results["frozen"])) >= TAKEOVER_SECONDS_MAX:
        results["failure"] = f"a takeover took {slowest:.1f} s; the limit is {TAKEOVER_SECONDS_MAX} s"
    elif refused or results["lost"] or results["surplus"]:
        results["failure"] = f"{refused} webhooks were not accepted, {results['lost']} lost, {results['surplus']} applied in surplus"
    return results


def measure_overload(place):
    """A closed loop with more connections than a node takes by default, beside a quiet source with entities of its own."""
    config = copy_config(place)
    add_source(config, "quiet", key_prefix="QUIET-")
    node = Node(place, SYNCLINE, config=config).wait_until_ready()
    results = {"is_warm": warm_up(node), "highest": measure([node], SUSTAINED)}
    timeout = ["--timeout", "15s"]  # Above the node's own.
    quiet = Load(SYNCLINE, node, "quiet", "quiet", "--duration", f"{SUSTAINED}s", "--rate", QUIET_RATE, "--entities", 200,
                 "--connections", 4, *timeout)
    [loud] = run_load(SYNCLINE, [node], SUSTAINED, connections=OVERLOAD_CONNECTIONS, options=timeout)
    for name, report in {"loud": loud, "quiet": quiet.read_report(120)}.items():
        results[name] = {
            "seconds": SUSTAINED,
            "rate": report["acked"] / report["elapsed_s"],
            "p99": report["latency_all"]["p99_us"] / 1000,
            "unanswered": report["intended"] - sum(report["statuses"].values()),
            **{key: report[key] for key in ("intended", "acked", "statuses", "failures")},
        }
        say(f"  {name}: {results[name]}")
    node.check_applied()
    return results


def run_script(name, seconds, **variables):
    """Runs a script that prints Markdown, and fails after printing it if a goal is missed. `is_met` is None if that is not known."""
    variables = {"SYNCLINE": str(SYNCLINE), "DURATION": f"{seconds}s", "OUT": str(OUT / f"pictures/{name}.svg"), **variables}
    ours = ("RATE", "ENTITIES", "WARM_UP", "SPIKE", "SOAK")
    inherited = {key: value for key, value in os.environ.items() if key not in ours}
    done = subprocess.run([ROOT / "scripts/bench", name], env=inherited | variables, stdout=subprocess.PIPE, text=True)
    if "|" not in done.stdout:
        raise Failure(f"scripts/bench {name} printed no table, and ended with {done.returncode}")
    say(done.stdout)
    is_met = None if done.returncode == 0 and TOO_SHORT in done.stdout else done.returncode == 0
    return {"seconds": seconds, "is_met": is_met, "markdown": done.stdout.strip()}


def measure_spike(on, _):
    rate = read_count("SPIKE_RATE", 0) or round(read_few()["highest"]["rate"] / 5)  # The spike is twice what the node can take.
    picture = OUT / "pictures/spike.svg" if on == "cluster" else ROOT / f"target/spike-{on}.svg"
    return run_script("spike", SPIKE, RATE=str(rate), ON=on, RUNS=str(RUNS), OUT=str(picture))


def measure_soak(_):
    """The script measures the highest rate itself: its node also takes snapshots and deletes records, so it is slower than that of `few`."""
    return run_script("soak", SOAK, ON="cluster")


def measure_peer(servers, path, seconds, rate=None):
    """Like `measure`, with a sender that can name the entity in the address. The first server gets the messages."""
    before, began = [one.read_cpu() for one in servers], time.monotonic()
    latencies = send(servers[0], path, (random.randrange(10_000) for _ in itertools.count()), seconds, rate)
    elapsed, count = time.monotonic() - began, len(latencies)
    cpu = [(one.read_cpu() - first) * 1e6 / count for one, first in zip(servers, before)]
    latencies.sort()
    figures = {"seconds": seconds, "rate": count / elapsed, "cpu_us": cpu[0], "service_cpu_us": sum(cpu[1:])}
    figures |= {name: latencies[int(count * share)] * 1000 for name, share in {"p50": 0.5, "p99": 0.99, "p99_9": 0.999}.items()}
    say("  " + ", ".join(f"{name} {value:.6g}" for name, value in figures.items()))
    return figures


def measure_restate(place):
    with Place() as other:
        servers, version = restate_peer.start_for_load(other), restate_peer.read_version()
        path = "/touch/{key}/confirm"
        measure_peer(servers, path, min(10, WARM_UP))
        highest = measure_peer(servers, path, SUSTAINED)
        rate = highest["rate"] / 2
        restate = {"highest": highest, "steady": measure_peer(servers, path, SHORT, rate)}
    node = Node(place, SYNCLINE).wait_until_ready()
    is_warm = warm_up(node)
    ours = {"highest": measure_peer([node], "/hooks/load", SUSTAINED), "steady": measure_peer([node], "/hooks/load", SHORT, rate)}
    node.check_applied()
    return {"version": version, "rate": rate, "is_warm": is_warm, "restate": restate, "syncline": ours}


PARTS = {
    "headline": measure_headline,
    "orders": measure_orders,
    "floor": measure_floor,
    "beside": measure_beside,
    "builds": measure_builds,
    "few": measure_few,
    "million": measure_million,
    "effects": measure_effects,
    "redis": measure_redis,
    "upkeep": measure_upkeep,
    "backlog": measure_backlog,
    "intake": measure_intake,
    "hot": measure_hot,
    "cluster": measure_cluster,
    "takeover": measure_takeover,
    "overload": measure_overload,
    **{name: functools.partial(measure_spike, on) for name, (on, _) in SPIKES.items()},
    "restate": measure_restate,
    "soak": measure_soak,
}


# ---- the page ----


def format_number(value):
    return f"{value:.2f}" if value < 10 else f"{value:.1f}" if value < 100 else f"{value:,.0f}"


def format_table(head, rows):
    rows = [head, ["---"] * len(head), *(row + [""] * (len(head) - len(row)) for row in rows)]
    return "\n".join("| " + " | ".join(row) + " |" for row in rows)


def add_notes(text, *notes):
    return "; ".join(filter(None, [text, *notes]))


def note_size(size):
    return size < MILLION and f"with only {size:,}"


def note_rate(part):
    is_sustained = part["is_warm"] and part["highest"]["seconds"] >= SUSTAINED_MIN
    return not is_sustained and "the highest rate is not a sustained one"


def render_headline(part):
    if not part:
        yield "No medians are recorded in `benches/results`. The command above measures them."
        return
    orders, webhooks = part["orders"], [run["highest"] for run in part["webhooks"]]
    rate = add_notes(f"webhooks to 10,000 records, for {webhooks[0]['seconds']} s", *set(map(note_rate, part["webhooks"])))
    figures = [
        (f"CPU for each of {orders[0]['count']:,} whole orders", [run["cpu_ms"] for run in orders], " ms"),
        ("written to disk for each of them", [run["written_bytes"] / 1000 for run in orders], " KB"),
        (rate, [run["rate"] for run in webhooks], "/s"),
    ]
    rows = [[title, format_number(statistics.median(runs)) + unit, "; ".join(map(format_number, runs))] for title, runs, unit in figures]
    yield format_table(["", f"median of {len(orders)} runs", "each run"], rows)


def render_takeover(part):
    if not part:
        return
    rows = []
    for fault, title in FAULTS.items():
        seconds, refused, due, waits = ([run[key] for run in part[fault]] for key in ("seconds", "not_accepted", "due", "slowest_ms"))
        rows.append([title, str(len(seconds)), f"{statistics.median(seconds):.1f} s", f"{max(seconds):.1f} s",
                     f"{sum(refused):,} of {sum(due):,}", f"{max(waits):,.0f} ms"])
    yield format_table(["", "times", "median", "slowest", "webhooks not accepted", "slowest answer"], rows)
    yield (f"By the records' own counts, {part['lost']:,} acknowledged messages were lost, "
           f"and {part['surplus']:,} were applied twice or without an acknowledgement.")


def render_ratios(results):
    rows = []

    def add_row(title, values, unit):
        rows.append([title, format_number(statistics.median(values)) + unit, "; ".join(map(format_number, values))])

    def add_ratio(title, runs, one, other, key):
        add_row(title, [run[one][key] / run[other][key] for run in runs], "x")

    if part := results["beside"]:
        add_ratio("CPU a message, against an endpoint that only stores it", part["runs"], "embedded", "storing", "cpu_us")
        add_ratio("p99 at half of the highest rate: Redis against the embedded store", part["runs"], "redis_half", "embedded_half", "p99")
    if part := results["builds"]:
        add_ratio("CPU a message: a profile-guided build against a plain one", part["runs"], "tuned", "plain", "cpu_us")
        add_ratio("CPU for a whole order, likewise", part["runs"], "tuned_orders", "plain_orders", "cpu_ms")
    if part := results["intake"]:
        for store, name in {"embedded": "embedded", "redis": "on Redis"}.items():
            add_ratio(f"CPU to accept into the intake, against the bare endpoint; {name}", part[store], "accept", "floor", "cpu_us")
            add_ratio(f"draining, against the highest direct rate; {name}", part[store], "drain", "direct", "rate")
    if part := results["hot"]:
        add_ratio("one hot record on Redis, against the embedded store", part["runs"], "redis", "embedded", "rate")
    if part := results["cluster"]:
        add_ratio("CPU a message: three nodes against one, on Redis", part["runs"], "three", "one", "cpu_us")
        for key, title in {"sent": "commands that three idle nodes send to Redis", "inside": "commands that their functions run"}.items():
            add_row(title, [run["three"]["idle"][key] for run in part["runs"]], "/s")
    if rows:
        yield format_table(["", "median", "each run"], rows)


def render_spikes(results):
    """Puts the tables of scripts/bench spike side by side, without their goals and verdicts."""
    columns = {title: dict(re.findall(r"(?m)^\| ([^|]*) \| ([^|]*) \|", results[name]["markdown"])[2:])
               for name, (_, title) in SPIKES.items() if results[name]}
    titles = dict.fromkeys(title for column in columns.values() for title in column)
    if columns:
        yield format_table(["", *columns], [[title, *(column.get(title, "") for column in columns.values())] for title in titles])


def render_orders(part):
    if not part:
        return
    titles = {
        "few_orders": "{} orders",
        "orders": "{} orders",
        "many_orders": "{} orders",
        "one_customer": "{} orders of one customer",
        "few_payments": "{} payments of one invoice, in batches",
        "payments": "{} payments of one invoice, in batches",
        "few_changes": "{} waiting changes of one customer",
        "changes": "{} waiting changes of one customer",
    }
    rows = [[title.format(f"{part[name]['count']:,}"), *whole_orders.format_costs(part[name])] for name, title in titles.items() if name in part]
    yield format_table(["single runs", "CPU each", "written each", "peak memory"], rows)
    calls = sum(part["orders"]["calls"].values()) / part["orders"]["count"]
    yield f"Unless a row says otherwise, each order has a new customer and makes {calls:.0f} HTTP calls."
    if pairs := part.get("pairs"):
        rows = []
        for title, key, unit, scale in (("CPU for an order", "cpu_ms", "{:.2f} ms", 1), ("written for an order", "written_bytes", "{:.0f} KB", 1000),
                                        ("peak memory", "rss_bytes", "{:.0f} MiB", 2**20)):
            medians = [unit.format(statistics.median(pair[name][key] for pair in pairs) / scale) for name in ("syncline", "restate")]
            ratios = [pair["syncline"][key] / pair["restate"][key] for pair in pairs]
            rows.append([title, *medians, f"{statistics.median(ratios):.2f}x", f"{min(ratios):.2f} to {max(ratios):.2f}"])
        yield f"Syncline and Restate take turns with {pairs[0]['syncline']['count']:,} orders. Each ratio compares two runs that follow each other."
        yield format_table([f"median of {len(pairs)} pairs", "Syncline", f"Restate {part['restate_version']}", "ratio", "range"], rows)


def render_latencies(results):
    rows = []
    for name, title in {
        "few": "10,000 records",
        "million": "a million records",
        "effects": "each message with an HTTP effect",
        "redis": "on Redis, `appendfsync always`",
        "upkeep": "through snapshots, a compaction and a backup",
    }.items():
        part = results[name]
        if not part:
            continue
        highest, half = part["highest"], part["half"]
        notes = [note_rate(part), note_size(part.get("entities", MILLION))]
        if name == "upkeep":
            events = {"snapshots": "snapshot", "compactions": "compaction", "backup_seconds": "backup"}
            notes += [f"without a {word}" for key, word in events.items() if not part.get(key)]
        rows.append([
            add_notes(title, *notes),
            f"{highest['rate']:,.0f}/s for {highest['seconds']} s",
            f"{highest['rate'] / 2:,.0f}/s for {half['seconds']} s",
            *(f"{format_number(half[key])} ms" for key in ("p50", "p99", "p99_9")),
            str(half.get("stalled_seconds", "")),
            f"{half['not_accepted']:,}",
            f"{100 * half['steal']:.0f} %",
        ])
    head = ["single runs", "highest rate", "offered", "p50", "p99", "p99.9", "stalled seconds", "not accepted", "steal"]
    if rows:
        yield format_table(head, rows)
        yield (f"A probe flushes 4 KiB to the store's disk every few milliseconds. A second is *stalled* if it overlaps or closely follows "
               f"a flush of over {STALL_MS} ms, whatever the cause. The percentiles include those seconds.")
    if floor := results["floor"]:
        p50, p99, p99_9 = (format_number(floor["slow"][key]) for key in ("p50", "p99", "p99_9"))
        yield f"For comparison, the bare endpoint at 2,000/s: p50 {p50} ms, p99 {p99} ms, p99.9 {p99_9} ms."
    if upkeep := results["upkeep"]:
        backup = f"took {upkeep['backup_seconds']:.0f} s" if "backup_seconds" in upkeep else "failed"
        yield (
            f"In the table's last row, message ids expire after 10 s, and a record gets a snapshot after every 16 journal entries. "
            f"The backup, with its check, began after a quarter of the run and {backup}."
        )


def list_sizes(results):
    """Yields title and unit of each row, and its value, origin and reservation if it was measured."""
    floor, few, million, backlog = (results[name] for name in ("floor", "few", "million", "backlog"))

    def divide(one, other, key="cpu_us", unit=" µs"):
        origin = " against ".join(f"{format_number(run[key])}{unit} ({run['seconds']} s)" for run in (one, other))
        return one[key] / other[key] if other[key] else float("inf"), origin

    small = million and note_size(million["entities"])
    store = million and million["store"]
    weight = million and f"{store['bytes'] / 2**20:,.0f} MiB after {store['messages']:,.0f} messages to {million['entities']:,} records"
    unsustained = few and note_rate(few)
    yield "CPU a message: a million records, most not in memory, against 1,000 in memory", "x", million and (
        *divide(million["highest"], million["resident"]), small)
    yield "CPU a message: a million effects waiting, against none", "x", backlog and (
        divide(backlog["after"], backlog["before"])[0],
        f"{divide(backlog['after'], backlog['before'])[1]}; {backlog['waiting']:,.0f} in the queue, of {backlog['entities']:,} other "
        "records, whose messages also make the store larger", note_size(backlog["sent"]))
    yield "RSS with a million records, 50,000 in memory", " MiB", million and (
        million["rss_bytes"] / 2**20, "the highest of the whole part", small)
    yield "store per message", " B", million and (store["bytes"] / store["messages"], weight, small)
    yield "store per record", " B", million and (store["bytes"] / million["entities"], "the same", small)
    for title, part, note in (("10,000", few, unsustained), ("a million", million, small)):
        yield f"written to disk per message, {title} records", " B", part and part["highest"]["written_bytes"] and (
            part["highest"]["written_bytes"], f"`/proc/PID/io` at the highest rate ({part['highest']['seconds']} s)", note)
    for title, key in (("at the highest rate", "highest"), ("at 2,000/s", "slow")):
        yield f"CPU a message {title}, against the bare endpoint", "x", few and floor and (*divide(few[key], floor[key]), unsustained)
    yield "throughput against the bare endpoint", "x", few and floor and (
        few["highest"]["rate"] / floor["highest"]["rate"], f"which takes {floor['highest']['rate']:,.0f}/s", unsustained)
    yield "from `kill -9` to the first acknowledgement", " ms", million and (
        million["restart_ms"], f"{million['entities']:,} records", None)
    if overload := results["overload"]:
        loud, quiet, note = overload["loud"], overload["quiet"], note_rate(overload)
        share, origin = loud["rate"] / overload["highest"]["rate"], f"{loud['seconds']} s each"
        yield f"overload: accepted with {OVERLOAD_CONNECTIONS:,} connections, against 256", " %", (100 * share, origin, note)
        yield "overload: requests without an answer", "", (
            loud["unanswered"] + quiet["unanswered"], f"of {loud['intended'] + quiet['intended']:,}", note)
        missing = quiet["intended"] - quiet["acked"]
        yield "overload: p99 of a quiet source", " ms", (
            quiet["p99"], f"{QUIET_RATE}/s", f"{missing:,} were not accepted" if missing else note)


def render_sizes(results):
    rows = []
    for title, unit, measured in list_sizes(results):
        if measured:
            value, origin, note = measured
            rows.append([title, format_number(value) + unit if unit else f"{value:,}", add_notes(origin, note)])
    if rows:
        yield format_table(["single runs", "measured", "from"], rows)


def render_script(part, title, name):
    if not part:
        return
    yield f"This is a single run of `scripts/bench {name}`, for {part['seconds']:,} s."
    table = re.sub(r"(?m)^\| highest rate.*\n", "", part["markdown"])  # The page has that figure once.
    yield re.sub(r"(?m)^(\|[^|]*\|[^|]*\|).*", r"\1", table).replace("entities", "records")  # Without goals and verdicts.
    if (OUT / f"pictures/{name}.svg").exists():
        yield f"![{title}](../pictures/{name}.svg)"


def render_restate(part):
    if not part:
        return
    ours, theirs = part["syncline"], part["restate"]
    steady = f"at {part['rate']:,.0f}/s, half of Restate's highest rate ({ours['steady']['seconds']} s)"
    note = note_rate({"is_warm": part["is_warm"], **ours})
    rows = [
        (f"highest rate, 256 connections ({ours['highest']['seconds']} s){f'; {note}' if note else ''}", "highest", "rate", "/s"),
        ("CPU a message there, the server", "highest", "cpu_us", " µs"),
        ("CPU a message there, the service", "highest", "service_cpu_us", " µs"),
        (f"p50 {steady}", "steady", "p50", " ms"),
        ("p99 there", "steady", "p99", " ms"),
        ("p99.9 there", "steady", "p99_9", " ms"),
    ]
    cells = [[title, *(format_number(one[run][key]) + unit if one[run][key] else "none" for one in (ours, theirs))] for title, run, key, unit in rows]
    yield format_table(["single runs", "Syncline", f"Restate {part['version']}"], cells)


def render_runs(results):
    programs, warnings = {}, {}
    for name, part in results.items():
        if not part:
            continue
        programs.setdefault((part["build"], part["machine"]), []).append(name)
        runs = [run for key, run in part.items() if isinstance(run, dict) and (name, key) != ("upkeep", "highest")]
        for text in {text for run in runs for text in run.get("warnings", [])}:
            warnings.setdefault(text.split(";")[0], []).append(name)
    for (build, machine), names in programs.items():
        yield f"The {'figures' if len(programs) == 1 else 'parts ' + ', '.join(names)} are of {build}, on {machine}."
    for text, names in sorted(warnings.items()):
        yield f"- In the parts {', '.join(f'`{name}`' for name in names)}, {text}."


def write_page():
    """Replaces the text between each `<!-- bench: NAME -->` and `<!-- /bench -->`, and keeps the prose around it."""
    results = {name: read_results(name) for name in PARTS}
    sections = {
        "headline": render_headline(results["headline"]),
        "takeover": render_takeover(results["takeover"]),
        "runs": render_runs(results),
        "orders": render_orders(results["orders"]),
        "latency": render_latencies(results),
        "sizes": [*render_ratios(results), *render_sizes(results)],
        "spike": render_spikes(results),
        "soak": render_script(results["soak"], "A long run at half load", "soak"),
        "restate": render_restate(results["restate"]),
    }
    page = (ROOT / "docs/operating/performance.md").read_text()
    for name, blocks in sections.items():
        blocks = list(blocks)
        begin, end = f"<!-- bench: {name} -->", "<!-- /bench -->"
        before, _, rest = page.partition(begin)
        _, found, after = rest.partition(end)
        if not found and not blocks:
            continue
        if not found:
            raise Failure(f"docs/operating/performance.md has no section from {begin} to {end}")
        page = before + "\n\n".join([begin, *blocks, end]) + after
    (OUT / "operating/performance.md").write_text(page)


# ---- the run ----


def hash_program(file):
    return hashlib.sha256(file.read_bytes()).hexdigest()[:8]


@functools.cache
def prepare_programs():
    """Builds the programs unless they are given, and describes them and the machine."""
    build = os.environ.get("BUILD", "a build of a kind that was not stated")
    if "SYNCLINE" not in os.environ:
        build_production("syncline", "floor")
        build = "a production build without a profile (PGO)"
    (ROOT / "target").mkdir(exist_ok=True)
    model = re.search(r"model name\s*: (.*)", Path("/proc/cpuinfo").read_text())
    disk = subprocess.check_output(["df", "--output=fstype", ROOT / "target"], text=True).split()[-1]
    cores = f"{len(os.sched_getaffinity(0))} cores" + (f" ({model[1]})" if model else "")
    is_changed = run_git("status", "--porcelain", "--", "src", "actors", "Cargo.toml", "Cargo.lock")
    return {
        "commit": (run_git("rev-parse", "--short", "HEAD") or "none") + (", changed" if is_changed else ""),
        "build": build,
        "program": hash_program(SYNCLINE),
        "machine": f"{platform.system()} {platform.machine()}, {cores}, {disk}",
    }


def main():
    names = [name for name in os.environ.get("PARTS", " ".join(PARTS)).split() if name != "none"]
    if sys.argv[1:] or set(names) - set(PARTS):
        sys.exit(__doc__)
    for folder in (OUT / "operating", RESULTS):
        folder.mkdir(parents=True, exist_ok=True)
    allow_many_files()
    failed = []
    for name in names:
        about = prepare_programs()
        say(f"=== {name}")
        os.sync()  # What the part before has written must not slow this one.
        began, date = time.monotonic(), datetime.datetime.now(datetime.timezone.utc).strftime("%F %H:%M")
        try:
            with Place() as place:
                results = PARTS[name](place)
                results = {"date": date, **about, "took_seconds": round(time.monotonic() - began), **results}
                (RESULTS / f"{name}.json").write_text(json.dumps(results, indent=2) + "\n")
            write_page()
            if "failure" in results:
                raise Failure(results["failure"])
        except Exception:  # Whatever it was, the other parts can still be measured.
            traceback.print_exc()
            failed.append(name)
        say(f"--- {name}: {'FAILED' if name in failed else 'done'} after {time.monotonic() - began:.0f} s")
    for table in render_ratios({name: name in names and name not in failed and read_results(name) for name in PARTS}):
        say(table)
    write_page()
    say(f"wrote {OUT / 'operating/performance.md'}")
    if failed:
        sys.exit(f"failed; a part that did not finish keeps its earlier results: {' '.join(failed)}")


if __name__ == "__main__":
    main()
