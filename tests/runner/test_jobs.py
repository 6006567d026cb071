"""Tests that the runner counts what ran, and takes no failure for a pass."""

import contextlib
import io
import tempfile
import unittest
from pathlib import Path

from .jobs import Job, Tally, count_tests, run_jobs


def run(*scripts, **options):
    with tempfile.TemporaryDirectory() as folder, contextlib.redirect_stdout(io.StringIO()) as said:
        jobs = [Job(f"job{at}", ["sh", "-c", script], Path(folder), **options) for at, script in enumerate(scripts)]
        return run_jobs(jobs, 2, Path(folder)), said.getvalue()


class Counts(unittest.TestCase):
    def test_rust(self):
        output = "test a ... ok\ntest b::c ... FAILED\ntest d ... ignored, full: redis\ntest result: FAILED. 1 passed; 1 failed;"
        self.assertEqual(count_tests("x", output, 101), Tally(1, ["x: b::c"], {"redis": 1}))

    def test_unittest(self):
        output = "FAIL: test_a (m.C.test_a)\nRan 3 tests in 0.1s\nFAILED (failures=1)"
        self.assertEqual(count_tests("x", output, 1), Tally(2, ["x: test_a"]))

    def test_pytest(self):
        self.assertEqual(count_tests("x", "FAILED t.py::a - no\n1 failed, 4 passed in 2s", 1), Tally(4, ["x: t.py::a"]))

    def test_a_crash_after_the_last_test_fails(self):
        self.assertEqual(count_tests("x", "test result: ok. 2 passed; 0 failed;", -11), Tally(2, ["x: exit code -11"]))


class Jobs(unittest.TestCase):
    def test_a_failure_is_shown_is_not_tried_again_and_stops_no_other_job(self):
        tally, said = run("test -e tried || { touch tried; echo the cause; exit 3; }", "true", "true")
        self.assertEqual(tally, Tally(2, ["job0: exit code 3"]))
        self.assertIn("the cause", said)

    def test_a_job_that_hangs_fails(self):
        tally, _ = run("exec sleep 600", seconds_max=0.1)
        self.assertIn("job0: did not end within 0.1 s", tally.failed)
