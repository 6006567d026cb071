"""Erases one person from an encrypted store of many records. Prints the times, and exits with 1 if one is above ten seconds.
SIZE=1000000     records, of which every five are one person's
SYNCLINE=FILE    measure this program instead of building it
"""

import importlib
import json
import os
import secrets
import subprocess
import time
from pathlib import Path
from typing import Any

harness: Any = importlib.import_module("benches.measuring.harness")  # It has no type annotations.
SIZE = int(os.environ.get("SIZE", "1000000"))
SECONDS_MAX = 10


def write_rows(file: Path) -> None:
    """The last record is somebody else's, and names the first person in its note."""
    with file.open("w") as rows:
        rows.write("key,name,email,of,note\n")
        for number in range(SIZE):
            person, note = number // 5, "Ask Anna0 Berg0" if number == SIZE - 1 else f"Called about order {number}"
            rows.write(f"{number},Anna{person % 999} Berg{person},p{person}@example.test,contact/{person * 5},{note}\n")


def main() -> int:
    with harness.Lab() as lab:
        settings = ["log.level=warn", "privacy.key=env:KEY", f"privacy.keys_dir={lab.folder / 'keys'}", "audit.heads_every=0s"]
        node = harness.Node(lab, lab.program, settings, harness.ROOT / "benches/erasure", {"KEY": secrets.token_hex(32)})
        node.wait_until_ready()
        seconds: dict[str, float] = {}

        def run(title: str, *words: str | Path) -> Any:
            began, options = time.monotonic(), ["--json", "--node", node.url, "--token", f"file:{node.data / 'token'}"]
            done = subprocess.run([lab.program, *words, *options], cwd=lab.folder, check=True, stdout=subprocess.PIPE)
            seconds[title] = time.monotonic() - began
            print(f"| {title} | {seconds[title]:.1f} s |", flush=True)
            return json.loads(done.stdout)

        write_rows(lab.folder / "rows.csv")
        print(f"| {SIZE:,} records | time |\n| --- | ---: |")
        run("import", "batch", "--source", "contacts", "rows.csv")
        run("first search, which completes the index", "erase", "contact/5")
        seconds.clear()
        run("preview", "erase", "contact/0")
        run("export", "person", "export", "contact/0", "--to", "person.zip")
        report = run("erasure", "erase", "contact/0", "--apply", "--reason", "benchmark")
        fates = {one["record"]: one["fate"] for one in report["items"]}
        if fates != {f"contact/{number}": "erased" for number in range(5)} | {f"contact/{SIZE - 1}": "stays"}:
            raise harness.Failure(f"the erasure has found {fates}")
        index = (node.data / "mentions.index").stat().st_blocks * 512
        print(f"\nThe index has {index >> 20} MiB, the whole directory {node.measure_store() >> 20} MiB.")
        return int(max(seconds.values()) > SECONDS_MAX)


if __name__ == "__main__":
    harness.run_main(main, __doc__)
