#!/usr/bin/env python3
"""Measures the cost of whole orders on one or more programs. See benches/measuring/orders.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.orders", run_name="__main__")
