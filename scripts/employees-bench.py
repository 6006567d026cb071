#!/usr/bin/env python3
"""Measures the first day of a large staff. See benches/measuring/employees.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.employees", run_name="__main__")
