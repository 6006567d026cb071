#!/usr/bin/env python3
"""Measures one person's erasure among a million records. See benches/measuring/erasure.py."""

import runpy
import sys
from pathlib import Path

sys.path[0] = str(Path(__file__).resolve().parents[1])
runpy.run_module("benches.measuring.erasure", run_name="__main__")
