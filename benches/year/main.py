"""Plays a year of a shop on three nodes, Redis and Prometheus, with a moved date. Checks the books, and measures what stays.

It needs Linux, a C compiler, and `scripts/tools redis prometheus`. The exit code is 1 if a check fails, whatever the figures are.
The variable SYNCLINE names the program; without it, a release build is made. docs/operating/sizing.md has the method.
"""

import argparse
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from tests.kit.node import PROGRAM, ROOT, Failure

from . import report
from .play import Play
from .stage import Stage
from .story import FIRST_DAY, draw_days

ORDERS, DAYS = 100_000, 365
LOCAL_BUCKET = r"s3\+http://127\.0\.0\.1:\d+/[\w./-]+"


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser("scripts/year", description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--orders", type=int, default=ORDERS, help="the orders of all days together; %(default)s by default")
    parser.add_argument("--days", type=int, default=DAYS, help="the days with orders; %(default)s by default and at most")
    parser.add_argument("--redis-cluster", action="store_true", help="use a Redis Cluster of three primaries")
    parser.add_argument("--bucket", metavar="URL", help="archive to an empty bucket on loopback that takes any key and date")
    parser.add_argument("--out", type=Path, default=ROOT / "target/year", help="the folder for the picture, tables and logs")
    parser.add_argument("--publish", action="store_true", help="also write picture and tables into the manual")
    options = parser.parse_args()
    if not 1 <= options.days <= min(DAYS, options.orders):
        parser.error(f"--days must be between 1 and {DAYS}, and --orders at least as large")
    if options.bucket and not re.fullmatch(LOCAL_BUCKET, options.bucket):
        parser.error("--bucket must be like s3+http://127.0.0.1:5000/NAME")
    if options.publish and (options.orders < ORDERS or options.days < DAYS or options.bucket or options.redis_cluster):
        parser.error(f"the manual describes {DAYS} days and at least {ORDERS} orders on one Redis and a folder; drop --publish")
    if missing := [tool for tool in ("redis-server", "redis-cli", "prometheus", "cc", "openssl") if not shutil.which(tool)]:
        parser.error(f"install {', '.join(missing)} first; `scripts/tools redis prometheus` installs the servers")
    return options


def find_program() -> Path:
    if os.environ.get("SYNCLINE"):
        return PROGRAM
    subprocess.run(["cargo", "build", "--release", "--locked", "--bin", "syncline"], cwd=ROOT, check=True)
    return ROOT / "target/release/syncline"


def play_and_report(stage: Stage, options: argparse.Namespace) -> None:
    stage.open()
    results = Play(stage, draw_days(options.orders, options.days), say).run()
    series = report.read_series(stage, results)
    parts = report.build_parts(stage, results, series)
    page = report.fill_page(report.PAGE.read_text(), parts)
    say("CPU: " + ", ".join(f"{name} {seconds:.0f} s" for name, seconds in stage.read_cpu_seconds().items()))
    say("bytes by kind of key: " + ", ".join(f"{kind} {size:,}" for kind, size in results.keys.most_common()))
    print("\n\n".join(parts.values()))
    (options.out / report.PAGE.name).write_text(page)
    report.draw(options.out / report.PICTURE.name, results, series)
    if options.publish:
        report.PAGE.write_text(page)
        shutil.copy(options.out / report.PICTURE.name, report.PICTURE)


def main() -> None:
    options, program = parse_options(), find_program()
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that the servers are killed
    options.out.mkdir(parents=True, exist_ok=True)
    with tempfile.TemporaryDirectory(dir=options.out) as name:
        folder = Path(name).resolve()
        try:
            with Stage(folder, program, FIRST_DAY, 3 if options.redis_cluster else 1, options.bucket) as stage:
                play_and_report(stage, options)
        except Failure as failure:
            sys.exit(f"{failure}\nThe logs are in {options.out}.")
        finally:
            for log in folder.glob("*.log"):
                shutil.copy(log, options.out)
