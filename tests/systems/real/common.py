"""Progress messages, amounts, files and ports."""

import csv
import os
import secrets
import socket
import time
from collections.abc import Mapping, Sequence
from decimal import Decimal
from pathlib import Path

from tests.kit.node import Failure, find_port

BEGAN = time.monotonic()


def say(text: str) -> None:
    minutes, seconds = divmod(int(time.monotonic() - BEGAN), 60)
    print(f"{minutes:2}:{seconds:02}  {text}", flush=True)


def make_debtor_key() -> str:
    """Returns a reference of the form by which a connector knows the customers that it has created."""
    return secrets.token_hex(8)


def from_cents(cents: int) -> Decimal:
    return Decimal(cents).scaleb(-2)


def write_csv(path: Path, rows: Sequence[Mapping[str, object]]) -> Path:
    with path.open("w", newline="", encoding="utf-8") as file:
        writer = csv.DictWriter(file, list(rows[0]))
        writer.writeheader()
        writer.writerows(rows)
    return path


def find_ports(count: int) -> int:
    """Returns the first of `count` free ports in a row, within $SYSTEMS_PORTS (`first-last`) if that is set."""
    if not (allowed := os.environ.get("SYSTEMS_PORTS")):
        return find_port(count)
    first, last = map(int, allowed.split("-"))
    for base in range(first, last - count + 2, count):
        try:
            for port in range(base, base + count):
                socket.create_server(("127.0.0.1", port)).close()
        except OSError:
            continue
        return base
    raise Failure(f"there are no {count} free ports in a row between {first} and {last}; set SYSTEMS_PORTS=first-last")
