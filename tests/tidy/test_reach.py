"""Tests that every test is run by `scripts/test` or by one of its groups. A test that nothing runs goes stale."""

import os
import re
import unittest
from pathlib import Path

from tests.runner import ROOT
from tests.runner.groups import GROUPS, USUAL_COMMANDS

# Ignored functions that something else starts.
OTHER_REASONS = {
    "it is started by the test above",
    "it needs the program of the next release: scripts/upgrade builds one and runs this",
    "writes tests/golden/journal-*/frames.txt",
}


def list_files():
    for top in ("actors", "benches", "src", "tests"):
        for folder, folders, names in os.walk(ROOT / top):
            folders[:] = set(folders) - {"node_modules", "target"}
            yield from (Path(folder, name) for name in names)


FILES = list(list_files())
RUST = {file: file.read_text() for file in FILES if file.suffix == ".rs"}


class Reach(unittest.TestCase):
    def test_every_ignored_rust_test_names_a_group(self):
        reasons = {reason for text in RUST.values() for reason in re.findall(r'^\s*#\[ignore(?: = "(.*?)")?]', text, re.M)}
        self.assertEqual(reasons - OTHER_REASONS - {f"full: {name}" for name in GROUPS}, set())

    def test_every_rust_file_with_tests_is_compiled(self):
        named = set()
        manifests = {file: file.read_text() for file in [ROOT / "Cargo.toml", *FILES] if file.name == "Cargo.toml"}
        for file, text in {**manifests, **RUST}.items():
            named |= {(file.parent / path).resolve() for path in re.findall(r'path = "(\S+\.rs)"', text)}
        roots = set(named)
        for file, text in RUST.items():
            folder = file.parent if file in roots or file.name == "mod.rs" else file.with_suffix("")
            for name in re.findall(r"\bmod (\w+);", text):
                named |= {folder / f"{name}.rs", folder / name / "mod.rs"}
        self.assertEqual(
            [file for file, text in RUST.items() if re.search(r"#\[(tokio::)?test\b", text) and file not in named], []
        )

    def test_every_python_test_file_is_run(self):
        of_groups = [line for group in GROUPS.values() for line in (*group.commands.values(), group.for_each_seed)]
        commands = " ".join([*USUAL_COMMANDS.values(), *of_groups])
        scripts = [(ROOT / script).read_text() for script in re.findall(r"\bscripts/[\w-]+", commands)]
        code = re.sub(r"(?m)^\s*(#|//).*", "", "\n".join([commands, *scripts, RUST[ROOT / "tests/privacy.rs"]]))
        named = {ROOT / path for path in re.findall(r"tests/[\w/.]+", code)}
        tests = [file for file in FILES if file.suffix == ".py" and re.search(r"^\s*(async )?def test_", file.read_text(), re.M)]
        imported = {
            file.with_name(f"{name}.py") for file in tests for name in re.findall(r"^from (\w+) import", file.read_text(), re.M)
        }
        unrun = [
            file
            for file in tests
            if file not in named | imported and not (file.name.startswith("test_") and file.parent in named)
        ]
        self.assertEqual(unrun, [])

    def test_every_planted_bug_fits_the_code(self):
        patches = [file for file in FILES if file.suffix == ".patch"]
        self.assertTrue(patches)
        for patch in patches:
            for path, hunks in re.findall(r"^\+\+\+ b/(\S+)\n(.*?)(?=^diff |^--- a/|\Z)", patch.read_text(), re.M | re.S):
                for hunk in re.split(r"(?m)^@@.*\n", hunks)[1:]:
                    before = "\n".join(line[1:] for line in hunk.splitlines() if not line.startswith("+"))
                    self.assertTrue(before in (ROOT / path).read_text(), f"{patch.name} no longer fits {path}")
