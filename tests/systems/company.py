"""Edits the company.yaml and the tables that `init` wrote, without a YAML library."""

import csv
import json
import re
from collections.abc import Iterable
from pathlib import Path
from typing import Any


def set_key(integration: Path, key: str, value: Any) -> None:
    """Replaces a key at the top of the file, or adds it. The value is written as JSON on one line."""
    file = integration / "company.yaml"
    others = re.sub(rf"(?m)^{key}:.*\n(?:[ #].*\n)*", "", file.read_text().rstrip() + "\n")
    file.write_text(f"{others}{key}: {json.dumps(value)}\n")


def overlay(integration: Path, part: str, name: str, **keys: Any) -> None:
    """Lays keys over one of the `connectors` or `sources`, and keeps the other keys that this function wrote."""
    written = re.search(rf"(?m)^{part}:(.*)", (integration / "company.yaml").read_text())
    overlays = json.loads(written[1]) if written else {}
    set_key(integration, part, overlays | {name: overlays.get(name, {}) | keys})


def add_rows(integration: Path, table: str, rows: Iterable[Iterable[object]]) -> None:
    with (integration / f"tables/{table}.csv").open("a", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)
