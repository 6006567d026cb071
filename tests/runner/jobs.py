"""Runs test programs side by side, keeps their output, and counts their tests. Nothing is tried twice."""

import contextlib
import os
import re
import signal
import subprocess
import time
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, field
from pathlib import Path

from . import ROOT, TARGET

REPORTS = TARGET / "reports"
# The reason of an ignored Rust test names the group of `scripts/test full` that runs it.
LEFT_OUT = re.compile(r"^test (\S+)(?: - should panic)? \.\.\. ignored, full: ([\w-]+)", re.M)
LINES_SHOWN = 150


@dataclass
class Job:
    """A command that exits with 0 if its tests pass. After `seconds_max` it counts as hung."""

    name: str
    command: Sequence[str]
    folder: Path = ROOT
    environment: dict[str, str] = field(default_factory=dict)
    seconds_max: float = 3600


@dataclass
class Tally:
    """The number of tests that passed, the names of those that failed, and the number left out for each group."""

    passed: int = 0
    failed: list[str] = field(default_factory=list)
    left_out: Counter[str] = field(default_factory=Counter)

    def add(self, other: "Tally") -> None:
        self.passed += other.passed
        self.failed += other.failed
        self.left_out += other.left_out


def count_tests(name: str, output: str, status: int) -> Tally:
    """Reads the output of Rust's test programs, unittest or pytest. Any other command counts as one test."""
    failed = re.findall(r"^test (.+) \.\.\. FAILED$", output, re.M) + re.findall(
        r"^(?:FAIL:|ERROR:|FAILED) (\w\S*)", output, re.M
    )
    failed = list(dict.fromkeys(failed)) if status else []
    counts = [int(count) for count in re.findall(r"^(?:test result: \w+\. |\d+ failed, )?(\d+) passed[;, ]", output, re.M)]
    counts += [int(count) - len(failed) for count in re.findall(r"^Ran (\d+) tests? in ", output, re.M)]
    if status and not failed:
        failed = [f"exit code {status}"]
    return Tally(
        passed=sum(counts) if counts else int(status == 0),
        failed=[f"{name}: {test}" for test in failed],
        left_out=Counter(group for _, group in LEFT_OUT.findall(output)),
    )


class RunningJob:
    """A job in a process group of its own, so that the servers which it starts end with it."""

    def __init__(self, job: Job, reports: Path) -> None:
        self.job, self.began = job, time.monotonic()
        self.log = reports / (re.sub(r"\W+", "-", job.name) + ".log")
        with self.log.open("w") as log:
            self.process = subprocess.Popen(
                job.command,
                cwd=job.folder,
                env={**os.environ, **job.environment},
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=subprocess.STDOUT,
                start_new_session=True,
            )

    def is_over(self) -> bool:
        return self.process.poll() is not None or time.monotonic() - self.began > self.job.seconds_max

    def stop(self) -> int:
        """Interrupts the job, which lets it clean up, and kills what is left."""
        for how in (signal.SIGINT, signal.SIGKILL):
            with contextlib.suppress(ProcessLookupError, PermissionError, subprocess.TimeoutExpired):
                os.killpg(self.process.pid, how)
                self.process.wait(10)
        return self.process.wait()

    def report(self) -> Tally:
        is_hung = self.process.poll() is None
        status = self.stop()
        output = self.log.read_text(errors="replace")
        tally = count_tests(self.job.name, output, status)
        if is_hung:
            tally.failed.append(f"{self.job.name}: did not end within {self.job.seconds_max:g} s")
        if tally.failed:
            lines = [line for line in output.splitlines() if not re.match(r"test .* \.\.\. (ok|ignored)", line)]
            print(*lines[-LINES_SHOWN:], f"The whole output is in {self.log}", sep="\n")
        if tally.failed or tally.passed:
            seconds = time.monotonic() - self.began
            print(
                f"{'FAILED' if tally.failed else 'ok':<7}{self.job.name:<48}{tally.passed:>5} passed {seconds:>5.0f} s",
                flush=True,
            )
        return tally


def run_jobs(jobs: Sequence[Job], at_once: int, reports: Path = REPORTS) -> Tally:
    reports.mkdir(parents=True, exist_ok=True)
    waiting, tally = list(jobs), Tally()
    running: list[RunningJob] = []
    try:
        while waiting or running:
            while waiting and len(running) < at_once:
                running.append(RunningJob(waiting.pop(0), reports))
            time.sleep(0.02)
            for over in [each for each in running if each.is_over()]:
                tally.add(over.report())
                running.remove(over)
    finally:
        for each in running:
            each.stop()
    return tally
