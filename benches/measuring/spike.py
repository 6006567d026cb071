"""What does a node do when one source sends ten times its usual rate for a minute, while a quiet source goes on as before?
Prints a Markdown table, draws a picture, and exits with 1 if a goal is missed. Takes less than two minutes.
  RATE=1000 FACTOR=10      the usual messages per second, and their multiple in the spike
  DURATION=60s             of the spike (SPIKE= is the same, and wins); BEFORE=15s and AFTER=20s have the usual rate
  QUIET_RATE=100           messages per second of the quiet source
  ENTITIES=10000           entities of the loud source
  CONNECTIONS=4000         the most that the loud source opens; the node's http.connections_max is set 1,024 higher
  RSS_MAX=1024             goal for the node's memory, in MiB
  REFUSAL_MAX=500          goal for p99 of the time from sending to a refusal, in ms
  OUT=docs/spike.svg       the picture, or its directory
  SET='a.b=1 c.d=2'        more settings of the node, e.g. http.connections_max=1024
  SYNCLINE=FILE            measure this program instead of building it
  KEEP=DIR PORT=N          keep the reports (JSON) and the node's log there; the node's port, by default a free one
"""

import collections
import json
import statistics
import sys

from .harness import (BLUE, GREEN, GREY, MIB, ORANGE, RED, ROOT, Curve, Lab, Load, Panel, Row, format_counts, format_latency, format_ms,
                     list_p99, parse_seconds, print_table, read_setting, run_main, say, write_picture)

RATE, FACTOR = int(read_setting("RATE", 1000)), int(read_setting("FACTOR", 10))
BEFORE, AFTER = parse_seconds(read_setting("BEFORE", "15s")), parse_seconds(read_setting("AFTER", "20s"))
SPIKE = parse_seconds(read_setting("SPIKE", read_setting("DURATION", "60s")))
QUIET_RATE, ENTITIES = int(read_setting("QUIET_RATE", 100)), int(read_setting("ENTITIES", 10000))
CONNECTIONS = int(read_setting("CONNECTIONS", 4000))
RSS_MAX, REFUSAL_MAX = int(read_setting("RSS_MAX", 1024)), int(read_setting("REFUSAL_MAX", 500))
END = BEFORE + SPIKE
RECOVERY_MAX = 10  # seconds
CALM = 3  # normal seconds in a row that count as a recovery
SENT_MIN = 0.99
KEY_PREFIXES = {"load": "", "quiet": "QUIET-"}


def add_quiet_source(lab):
    """Copies the source `load`. The copy has entities of its own, so that the two share nothing but the node."""
    text = (lab.config / "sources/load.yaml").read_text()
    for old, new in [("source: load", "source: quiet"), ('key: "', f"key: \"'{KEY_PREFIXES['quiet']}' + ")]:
        assert text.count(old) == 1, f"benches/load/sources/load.yaml no longer has `{old}` once"
        text = text.replace(old, new)
    (lab.config / "sources/quiet.yaml").write_text(text)


def send(lab, node):
    """Runs both sources and returns their reports."""
    def start(source, *arguments):
        # Without --wait-max, a backlog in the generator would prolong the spike. The time-out is above the node's own.
        return Load(lab.program, node, source, source, "--duration", f"{END + AFTER}s", "--series", "--wait-max", "1s",
                    "--timeout", "15s", "--cpu-of", node.process.pid, "--acked", lab.folder / f"{source}.acked", *arguments)

    loud = start("load", "--rate", RATE, "--spike", f"{FACTOR}x@{BEFORE}s+{SPIKE}s", "--entities", ENTITIES,
                 "--connections-max", CONNECTIONS)
    quiet = start("quiet", "--rate", QUIET_RATE, "--entities", 200, "--connections", 4)
    return loud.read_report(), quiet.read_report()


def count_acknowledged(lab):
    """Returns the number of acknowledged messages of each entity."""
    counts = collections.Counter()
    for source, prefix in KEY_PREFIXES.items():
        with open(lab.folder / f"{source}.acked") as lines:
            counts.update(prefix + line.split()[1] for line in lines)
    return counts


def check_store(node, title, acknowledged):
    """Compares each entity's own count of its messages with the acknowledged ones. It may have more: an answer can get lost."""
    missing = more = 0
    for key, count in acknowledged.items():
        entity = node.ask(f"/v1/entities/touch/{key}", may_be_missing=True)
        stored = int(json.loads(entity)["fields"]["touches"]) if entity else 0
        missing, more = missing + max(count - stored, 0), more + max(stored - count, 0)
    value = f"{missing:,} of {sum(acknowledged.values()):,}" + (f" ({more:,} stored without an acknowledgement)" if more else "")
    return Row(title, value, "0", missing == 0 and bool(acknowledged))


def add_up(seconds, key):
    return sum(second[key] for second in seconds)


def find_recovery(series):
    """Returns the limit of a normal p99, and the seconds from the end of the spike until it holds again, or None."""
    limit = max(2 * statistics.median(list_p99(series[:BEFORE]) or [0]), 10_000)
    normal = [one["acknowledged"] == one["due"] and (one["acknowledged_p99_us"] or 0) <= limit for one in series[END:]]
    return limit, next((n for n in range(len(normal)) if normal[n:n + CALM] == [True] * CALM), None)


def judge(loud, quiet, rss_peak):
    series = loud["series"]
    spike = series[BEFORE:END]
    due, sent = add_up(spike, "due"), add_up(spike, "sent")
    short = [one["second"] for one in series if one["sent"] < one["due"]]
    refusals = {status: count for status, count in loud["statuses"].items() if not status.startswith("2")}
    bare = add_up(series, "refused_without_retry_after")
    refusal = loud["latency_refused_since_sent"]
    limit, recovery = find_recovery(series)

    def format_p99(seconds):
        values = list_p99(seconds)
        return f"{format_ms(statistics.median(values))}, {format_ms(max(values))}" if values else "–"

    return [
        Row("load of the spike that left the generator", f"{sent:,} of {due:,} ({sent / due:.1%})", f"≥ {SENT_MIN:.0%}", sent >= SENT_MIN * due),
        Row("seconds in which some did not", f"{len(short)}, from second {short[0]} to {short[-1]}" if short else "0"),
        Row("connections", f"{loud['connections_used']:,} of at most {loud['connections_max']:,}"),
        Row("acknowledged in the spike", f"{add_up(spike, 'acknowledged') / SPIKE:,.0f}/s"),
        Row("refused", format_counts(refusals), "only 429, 503", set(refusals) <= {"429", "503"}),
        Row("refused without `Retry-After`", f"{bare:,}", "0", bare == 0),
        Row("from sent to refused: p50, p99", format_latency(refusal, "p50", "p99"), f"p99 ≤ {REFUSAL_MAX} ms",
            refusal and refusal["p99_us"] <= REFUSAL_MAX * 1000),
        Row("from due to refused: p50, p99", format_latency(loud["latency_refused"], "p50", "p99")),
        Row("without an answer", format_counts(loud["failures"]), "none", not loud["failures"]),
        Row("p99 before the spike: median second, worst", format_p99(series[:BEFORE])),
        Row("p99 in the spike: median second, worst", format_p99(spike)),
        Row("p99 after the spike: median second, worst", format_p99(series[END:])),
        Row(f"back to normal (nothing refused, p99 ≤ {format_ms(limit)}, for {CALM} s) after",
            f"not within {AFTER} s" if recovery is None else f"{recovery} s", f"≤ {RECOVERY_MAX} s",
            recovery is not None and recovery <= RECOVERY_MAX),
        Row("quiet source: not acknowledged", f"{quiet['intended'] - quiet['acked']:,} of {quiet['intended']:,}", "0",
            quiet["acked"] == quiet["intended"]),
        Row("quiet source: p99 of the whole run", format_latency(quiet["latency"], "p99")),
        Row("quiet source: p99 in the spike: median second, worst", format_p99(quiet["series"][BEFORE:END])),
        Row("RSS before the spike, at its highest", f"{series[BEFORE - 1]['rss_bytes'] / MIB:,.0f} MiB, {rss_peak / MIB:,.0f} MiB",
            f"≤ {RSS_MAX:,} MiB", rss_peak <= RSS_MAX * MIB),
    ]


def draw(loud, quiet):
    def pick(report, key, divisor=1):
        return [None if one[key] is None else one[key] / divisor for one in report["series"]]

    refused = [one["refused_with_retry_after"] for one in loud["series"]]
    failed = [one["refused_without_retry_after"] + one["failed"] for one in loud["series"]]
    panels = [
        Panel("Messages per second", [
            Curve("acknowledged", BLUE, "area", pick(loud, "acknowledged")), Curve("refused, Retry-After", ORANGE, "area", refused),
            Curve("failed", RED, "area", failed), Curve("never sent", GREY, "area", pick(loud, "unsent"))]),
        Panel("p99 from the due time, ms", [
            Curve("acknowledged", BLUE, "line", pick(loud, "acknowledged_p99_us", 1000)),
            Curve("refused", ORANGE, "line", pick(loud, "refused_p99_us", 1000)),
            Curve("quiet source", GREEN, "line", pick(quiet, "acknowledged_p99_us", 1000))], is_log=True),
        Panel("Memory of the node (RSS), MiB", [Curve("", BLUE, "line", pick(loud, "rss_bytes", MIB))]),
    ]
    title = f"One source sends {FACTOR} times its {RATE:,} messages a second for {SPIKE} s"
    write_picture(read_setting("OUT", ROOT / "docs/spike.svg"), "spike.svg", title, range(END + AFTER + 1), "seconds", (BEFORE, END), panels)


def main():
    if min(BEFORE, SPIKE) < 1 or AFTER < CALM:
        sys.exit(f"BEFORE and DURATION must be at least 1s, and AFTER at least {CALM}s")
    with Lab() as lab:
        add_quiet_source(lab)
        node = lab.start_node(f"http.connections_max={CONNECTIONS + 1024}")
        say(f"sending for {END + AFTER} s")
        loud, quiet = send(lab, node)
        rows = judge(loud, quiet, node.read_memory("VmHWM"))
        draw(loud, quiet)
        say("reading the store, before and after kill -9")
        acknowledged = count_acknowledged(lab)
        rows.append(check_store(node, "acknowledged, but not in the store", acknowledged))
        node.kill()
        node.start()
        rows.append(check_store(node, "the same after `kill -9` and a start", acknowledged))
    return print_table(f"{RATE:,}/s, {RATE * FACTOR:,}/s for {SPIKE} s, {RATE:,}/s again; a quiet source at {QUIET_RATE:,}/s", rows)


if __name__ == "__main__":
    run_main(main)
