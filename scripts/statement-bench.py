#!/usr/bin/env python3
"""Measures the import of a large bank statement. See benches/measuring/statement.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.statement", run_name="__main__")
