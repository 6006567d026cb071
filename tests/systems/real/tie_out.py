"""Runs the tie-out as a user would, and reads its findings."""

import json
import re
import subprocess
from pathlib import Path
from typing import Any

from tests.kit.node import Failure
from tests.systems.company import set_key

from .node import Node

Json = dict[str, Any]


def write_rules(folder: Path, **more: object) -> None:
    """Lets nothing explain itself by being new: all that a test does is. Declares what `connectors verify` books."""
    rules = {"booked_within": "0s", "at": "never", "other_business": {"Trials": {"reference": "^TEST-"}}}
    set_key(folder, "tie_out", rules | more)


def run_command(node: Node, *arguments: str | Path) -> tuple[int, Any]:
    """Returns the exit code and the JSON of a command that may find something."""
    command = [node.program, *map(str, arguments), "--json"]
    done = subprocess.run(
        command, env=node.env, cwd=node.work, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1800
    )
    if not done.stdout or done.returncode not in (0, 1):
        raise Failure(f"`syncline {' '.join(command[1:])}` failed:\n{done.stdout[-3000:]}{done.stderr[-3000:]}")
    return done.returncode, json.loads(done.stdout)


def run_alone(node: Node, *options: str) -> tuple[int, Json]:
    """Runs `syncline tie-out`, which needs no node, with the statement and the settlement files that were imported."""
    files = [*node.work.glob("statement.csv"), *sorted(node.work.glob("settlement-*.csv"))]
    more = [word for file in files for word in ("--statement", str(file))]
    code, (report,) = run_command(node, "tie-out", "--config-dir", node.integration, *more, *options)
    return code, report


def ask_close(node: Node, *arguments: str) -> tuple[int, Json]:
    return run_command(node, "close", *arguments, "--node", node.url, "--token", f"file:{node.token_file}")


def list_numbers(finding: Json) -> set[str]:
    """A provider's line stands for its order, which only the summary names."""
    return {document["number"] for document in finding["documents"]} | set(re.findall(r" for order (\w+)", finding["summary"]))


def describe(finding: Json) -> str:
    return f"{finding['standing']}, {finding['cause']}, {finding['amount']} {finding['currency']}: {finding['summary']}"
