#!/usr/bin/env python3
"""Prints the instructions that a node takes for a whole order of a known customer, for tests/instructions.rs. Needs valgrind."""

import re
import shlex
import subprocess
import sys
from pathlib import Path

from whole_orders import Run, build_order, harness, send_in_order

ORDERS = 20
# Callgrind is slow: keep leases from expiring and entities from being put to rest.
SETTINGS = ["journal.lease.ttl=10m", "journal.lease.give_up=9m", "journal.lease.renew=2m", "passivation.rest=5m"]


def write_launcher(program: Path, counts: Path) -> Path:
    """Returns a script that runs the node under callgrind, which counts nothing until it is told to."""
    command = ["valgrind", "--tool=callgrind", "--instr-atstart=no", f"--callgrind-out-file={counts}", str(program)]
    settings = " ".join(f"--set {setting}" for setting in SETTINGS)
    launcher = counts.with_name("launch")
    launcher.write_text(f'#!/bin/sh\nTOKIO_WORKER_THREADS=1 exec {shlex.join(command)} "$@" {settings}\n')
    launcher.chmod(0o755)
    return launcher


def main() -> None:
    program = Path(sys.argv[1]).resolve()
    with harness.Place() as place:
        run, counts = Run(place, program), place.folder / "counts"
        run.start_node(write_launcher(program, counts))
        run.measure_orders([build_order(0, 0)])  # Signs in, connects, and creates the customer.
        tell = ["vgdb", f"--pid={run.node.process.pid}"]
        subprocess.run([*tell, "instrumentation", "on"], check=True, capture_output=True)
        send_in_order(run.node.port, (build_order(number + 1, 0) for number in range(ORDERS)))

        def is_done() -> bool:
            return bool(run.read_summary()["operations"]["payments.create_intent"]["applied"] > ORDERS)

        harness.wait_until(is_done, "all orders have an invoice", 180)
        subprocess.run([*tell, "dump"], check=True, capture_output=True)
        run.node.check_applied()
        run.node.kill()
        (total,) = re.findall(r"^totals: (\d+)", counts.with_suffix(".1").read_text(), re.M)
        print(int(total) // ORDERS)


if __name__ == "__main__":
    harness.run_main(main)
