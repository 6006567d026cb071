#!/usr/bin/env python3
"""Measures what archived orders leave in the store, and how fast one opens. See benches/measuring/archive.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.archive", run_name="__main__")
