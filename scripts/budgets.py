#!/usr/bin/env python3
"""Prints the project's budgets beside today's figures. Fails if a document is too large.

Times depend on the machine, so their budgets are only shown. CONTRIBUTING.md says how to measure them.
"""

import os
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
DOCUMENTS = {
    "README": (["README.md"], 8_000),
    "changelog": (["CHANGELOG.md"], 8_000),
    "all documents": (["*.md", "docs/**/*.md"], 450_000),
}
OTHERS = {
    "scripts/test quick": "2 min after an edit",
    "CI": "25 min",
    "cargo demo, clean": "10 min of CPU, then 45 s",
    "cargo install": "25 min of CPU, 50 MB",
}


def main() -> int:
    is_over = False
    for name, (patterns, budget) in DOCUMENTS.items():
        size = sum(path.stat().st_size for pattern in patterns for path in ROOT.glob(pattern))
        print(f"{name:<24} {size:>7,} of {budget:>7,} bytes{'  TOO LARGE' if size > budget else ''}")
        is_over |= size > budget
    program = ROOT / os.environ.get("CARGO_TARGET_DIR", "target") / "release/syncline"
    if program.exists():
        print(f"{'last release build':<24} {program.stat().st_size / 1e6:.1f} MB")
    for name, limit in OTHERS.items():
        print(f"{name:<24} at most {limit}")
    return int(is_over)


if __name__ == "__main__":
    sys.exit(main())
