"""Runs a step of a script in tests/browser against a node."""

import json
import os
import shutil
import subprocess
from pathlib import Path

from .scenario import HOME

SCRIPTS = Path(__file__).parents[2] / "browser"


def run_step(script, step, given):
    place = HOME.parent / "browser"
    shutil.copytree(SCRIPTS, place, dirs_exist_ok=True)
    if not (place / "node_modules/playwright-core").exists():
        subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=place, check=True)
    browser = {"CHROMIUM": os.environ.get("CHROMIUM") or shutil.which("chromium")}
    subprocess.run(["node", script, step, json.dumps(given)], cwd=place, env=os.environ | browser, check=True)
