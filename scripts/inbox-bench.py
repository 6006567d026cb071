#!/usr/bin/env python3
"""Measures the first page of an inbox with many exceptions. See benches/measuring/inbox.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.inbox", run_name="__main__")
