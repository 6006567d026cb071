"""Imports a large bank statement into order to cash, whose ERP is paused. Exits with 1 above a minute of CPU or 500 MiB.
SIZE=50000       lines, all of them receipts
SYNCLINE=FILE    measure this program instead of building it
"""

import importlib
import json
import os
import subprocess
import time
from typing import Any

from .whole_orders import Run

harness: Any = importlib.import_module("benches.measuring.harness")  # It has no type annotations.
SIZE = int(os.environ.get("SIZE", "50000"))
SECONDS_MAX, MIB_MAX = 60, 500
HEAD = (
    "Auftragskonto;Buchungstag;Valutadatum;Buchungstext;Verwendungszweck;Beguenstigter/Zahlungspflichtiger;Betrag;Waehrung;Info\n"
)


def write_row(number: int) -> str:
    day = f"{1 + number * 28 // SIZE:02}.11.26"
    text = f"Rechnung INV-{number} vom {day};Käufer {number};{10 + number % 990},50"
    return f"DE89370400440532013000;{day};{day};GUTSCHR. UEBERWEISUNG;{text};EUR;Umsatz gebucht\n"


def main() -> int:
    with harness.Lab() as lab:
        run = Run(lab, lab.program)
        run.start_node(lab.program, settings=["log.level=warn"])
        run.switch_connector("accounts", "pause")
        (file := lab.folder / "statement.csv").write_text(HEAD + "".join(map(write_row, range(SIZE))), encoding="cp1252")
        node, before, began = run.node, run.node.read_cpu(), time.monotonic()
        options = ["--json", "--node", node.url, "--token", f"file:{node.data / 'token'}"]
        done = subprocess.run([lab.program, "statement", "import", file, *options], check=True, stdout=subprocess.PIPE)
        report, took = json.loads(done.stdout), time.monotonic() - began
        if (stored := report["under_way"]) != SIZE:
            raise harness.Failure(f"{stored} of {SIZE} lines are payments: {str(report)[:500]}")
        cpu, memory = node.read_cpu() - before, node.read_memory("VmHWM") >> 20
        print(f"{SIZE:,} lines took {took:.0f} s, {cpu:.0f} s of CPU and {memory} MiB.")
        return int(cpu > SECONDS_MAX or memory > MIB_MAX)


if __name__ == "__main__":
    harness.run_main(main, __doc__)
