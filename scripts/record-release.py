#!/usr/bin/env python3
"""Records what a released program offers into tests/releases/COMMIT/, for the tests that hold later programs to it."""

import argparse
import json
import lzma
import re
import subprocess
import sys
import tarfile
import time
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))

from tests.releases import scenario, surface  # noqa: E402
from tests.releases.driver import SOON, Failure, Site  # noqa: E402
from tests.releases.surface import Facts  # noqa: E402

# Some answers and metrics are computed in the background, and nothing says when they are complete.
SETTLE_SECONDS = 12
SIZE_MAX = 1 << 20


def run_git(*arguments: str) -> bytes:
    return subprocess.run(["git", "-C", ROOT, *arguments], check=True, stdout=subprocess.PIPE).stdout


def list_routes(commit: str) -> list[str]:
    """Returns the node's routes as `METHOD PATH`, from the commit's source: a running node does not list them."""
    files = run_git("grep", "-l", r"\.route(", commit, "--", "src", ":!*sandbox*", ":!*tests*").decode().split()
    routes = set()
    for file in files:
        for path, handlers in re.findall(r'\.route\(\s*"(/[^"]*)",\s*([^\n]*?)(?=\.route\(|\n)', run_git("show", file).decode()):
            for method in re.findall(r"(?:^|\)\.)(get|post|put|patch|delete|any)\(", handlers):
                routes.add(f"{'POST' if method == 'any' else method.upper()} {path}")
    return sorted(routes)


def describe_commands(site: Site, command: str = "syncline") -> dict[str, Facts]:
    commands = {command: surface.describe_command(site, command)}
    for name in commands[command]["subcommands"]:
        commands |= describe_commands(site, f"{command} {name}")
    return commands


def record_answers(site: Site, questions: list[str]) -> dict[str, Facts]:
    """Returns the fields of each answer, without the questions that the release does not understand."""
    answers = {}
    for question in questions:
        answer = scenario.ask(site, question)
        facts = surface.describe_answer(answer)
        has_json = answer.text != "" and len(facts) > 1
        if (has_json and answer.status < 300) or question in scenario.REFUSALS:
            answers[question] = facts
        else:
            print(f"left out: {question}: {answer.status} {(answer.text or answer.errors)[:160]!r}", file=sys.stderr)
    return answers


def record_surface(program: Path, release: Path, routes: list[str]) -> dict[str, Any]:
    """Returns what the program offers, and writes `systems.json.xz` with the answers that its calls got."""
    with Site(program, release) as site:
        site.start_sandbox()
        site.start_node()
        scenario.fill_node(site)
        calls = sorted(set(site.systems.calls))
        scenario.write_inputs(site)
        answers = record_answers(site, scenario.CHANGES + scenario.REFUSALS)
        time.sleep(SETTLE_SECONDS)
        recorded = {
            "commands": describe_commands(site),
            "settings": surface.describe_settings(site),
            "calls": calls,
            "answers": answers | record_answers(site, scenario.READS),
            "metrics": surface.describe_metrics(site),
            "routes": surface.describe_routes(site, routes),
        }
        # The stores hold a waiting call, which needs an answer too.
        scenario.resume_calls(site)
        scenario.wait_for_state(site, "order/SO-WAITING", "fulfilment")
        (release / "systems.json.xz").write_bytes(lzma.compress(json.dumps(site.systems.exchanges).encode()))
        return recorded


def record_store(program: Path, release: Path, name: str) -> list[str]:
    """Writes an archive with the store's files and what the release answered about them. Returns the calls that were made."""
    with Site(program, release) as site:
        site.start_sandbox()
        if name == "redis":
            site.start_redis()
        site.start_node()
        scenario.fill_node(site)
        time.sleep(SETTLE_SECONDS)
        (site.folder / "contents.json").write_text(json.dumps(scenario.read_contents(site), indent=1))
        if name == "killed":
            site.kill("node")
        else:
            site.stop("node")
        if name == "redis":
            site.stop("redis")
        with tarfile.open(release / f"{name}.tar.xz", "w:xz") as archive:
            for entry in ("contents.json", "redis/appendonlydir" if name == "redis" else "data"):
                archive.add(site.folder / entry, entry)
        return site.systems.calls


def record_cluster(program: Path, release: Path) -> dict[str, Any]:
    """Returns the answers and metrics of a cluster that has just started on the recorded Redis."""
    with Site(program, release, SOON) as site:
        site.unpack(release / "redis.tar.xz")
        site.replay_systems(release)
        site.start_redis()
        site.start_node()
        time.sleep(SETTLE_SECONDS)
        return {"answers": record_answers(site, scenario.CLUSTER_QUESTIONS), "metrics": surface.describe_metrics(site)}


def render_json(value: object, indent: str = "") -> str:
    """Returns JSON with one line for each fact."""
    if isinstance(value, dict) and value:
        lines = [f"{indent} {json.dumps(key)}: {render_json(item, indent + ' ')}" for key, item in value.items()]
        return "{\n" + ",\n".join(lines) + f"\n{indent}}}"
    line = json.dumps(value)
    return line if len(line) < 400 else json.dumps(value, indent=indent + " ")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="the released commit, which also names the folder")
    parser.add_argument("program", type=Path, help="the program built from that commit")
    arguments = parser.parse_args()
    program, release = arguments.program.resolve(), ROOT / "tests/releases" / arguments.commit

    config = run_git("archive", arguments.commit, "config")
    release.mkdir(exist_ok=True)
    (release / "config.tar.xz").write_bytes(lzma.compress(config))
    recorded = record_surface(program, release, list_routes(arguments.commit))
    for name in ("stopped", "killed", "redis"):
        calls = record_store(program, release, name)
        # A call that differs between two runs of the release contains a time, a signature or a serial number.
        recorded["calls"] = [call for call in recorded["calls"] if call in calls]
    recorded["cluster"] = record_cluster(program, release)
    (release / "surface.json").write_text(render_json(recorded) + "\n")

    size = sum(file.stat().st_size for file in release.iterdir())
    if size > SIZE_MAX:
        raise Failure(f"{release} takes {size} bytes; keep it under {SIZE_MAX}, since every clone carries it")
    print(f"recorded {release.relative_to(ROOT)}: {size // 1024} KiB")


if __name__ == "__main__":
    try:
        main()
    except (Failure, subprocess.CalledProcessError) as error:
        sys.exit(str(error))
