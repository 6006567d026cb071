"""The seeds with which operations are drawn in any order."""

import os
import re
import sys

FIXED = "3-5"


def list_seeds() -> range:
    """Reads the variable SEEDS. It refuses an empty range, which would pass without a test."""
    text = os.environ.get("SEEDS", FIXED)
    ends = re.fullmatch(r"(\d+)(?:-(\d+))?", text)
    if ends and (seeds := range(int(ends[1]), int(ends[2] or ends[1]) + 1)):
        return seeds
    sys.exit(f"SEEDS={text} is neither a number nor a rising range. Write 17 or 1-50.")
