"""Tests that each seed is a job of its own, so that the time limit does not depend on their number."""

import contextlib
import io
import os
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from . import main
from .groups import Group

GROUP = Group("fails with one seed", 1, for_each_seed="sh -c 'test $SEEDS -ne 8'")


def run(seeds):
    with tempfile.TemporaryDirectory() as reports, contextlib.redirect_stdout(io.StringIO()):
        with mock.patch.dict(os.environ, SEEDS=seeds), mock.patch.object(main, "REPORTS", Path(reports)):
            tally = main.run_group("draws", GROUP, [], "1")
        return tally.passed, tally.failed


class Seeds(unittest.TestCase):
    def test_a_failure_names_its_seed_and_the_others_still_run(self):
        self.assertEqual(run("7-10"), (3, ["draws: SEEDS=8: exit code 1"]))

    def test_one_number_is_one_seed(self):
        self.assertEqual(run("17"), (1, []))

    def test_what_names_no_seed_is_refused(self):
        for seeds in ("50-1", "", "1..50", "1,2", "5-"):
            with self.subTest(seeds), self.assertRaisesRegex(SystemExit, "Write 17 or 1-50"):
                run(seeds)
