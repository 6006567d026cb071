"""Runs the tests.

  scripts/test                 the usual tests; they need only Rust, a C
                               compiler and Python 3, and install nothing
  scripts/test quick [CRATE…]  the lints and tests of what you changed since
                               the commit BASE, or else last
  scripts/test crate CRATE…    the usual tests of these crates
  scripts/test NAME…           the Rust tests with NAME in their name
  scripts/test full [GROUP…]   everything else; asks before it installs system
                               packages, unless you add --yes

Groups, with their estimated minutes on two cores after the build:
"""

import os
import random
import shlex
import shutil
import signal
import subprocess
import sys
import textwrap
import time
from collections.abc import Sequence
from dataclasses import replace

from . import ROOT, TARGET, changes, rust
from .groups import GROUPS, USUAL_COMMANDS, Group
from .jobs import REPORTS, Job, Tally, run_jobs
from .seeds import list_seeds

PROGRAMS_AT_ONCE = 2


def make_jobs(commands: dict[str, str]) -> list[Job]:
    return [Job(name, shlex.split(command)) for name, command in commands.items()]


def run_usual() -> Tally:
    jobs = [program.make_job() for program in rust.build()]
    doc_tests = Job("examples in doc comments", ["cargo", "test", "--workspace", "--locked", "--doc"])
    print("Running the tests. Each program reports when it ends.")
    tally = run_jobs([*jobs[:8], doc_tests, *jobs[8:], *make_jobs(USUAL_COMMANDS)], PROGRAMS_AT_ONCE)
    print("\n" + textwrap.fill(f"Left out, for `scripts/test full`: {', '.join(GROUPS)}.", 80, break_on_hyphens=False))
    return tally


def run_crates(crates: Sequence[str], with_lints: bool) -> Tally:
    packages = changes.read_packages()
    edits = [] if crates else changes.find_edits()
    selection = changes.select_crates(crates, packages) if crates else changes.select(edits, packages, changes.read_modules())
    jobs = []
    if with_lints:
        linted = selection.packages if crates else changes.find_rust_packages(edits, packages)
        if subprocess.run(["scripts/lint", "--only", *sorted(linted)]).returncode:
            return Tally(failed=["lints"])
        jobs = make_jobs(USUAL_COMMANDS)
    if selection.packages or selection.modules:
        whole = {ROOT / packages[name].folder for name in selection.packages}
        for program in rust.build(changes.build_arguments(selection, packages)):
            modules = tuple(f"{module}::" for target, module in selection.modules if target == program.target)
            if program.folder in whole and program.target != "slow":
                jobs.append(program.make_job())
            elif names := [name for name in program.list_tests() if name.startswith(modules)]:
                jobs.append(program.make_job("--exact", *names))
    return run_jobs(jobs, PROGRAMS_AT_ONCE)


def run_named(words: Sequence[str]) -> Tally:
    """Runs the matching tests, also those of the groups."""
    jobs = []
    for program in rust.build():
        names = set(program.list_tests(*words))
        if ignored := names & set(program.list_tests("--ignored")):
            names -= ignored - {name for group in GROUPS for name in program.list_group(group)}
        if names:
            jobs.append(program.make_job("--include-ignored", "--show-output", "--exact", *sorted(names)))
    if not jobs:
        sys.exit(f"No test has `{words[0]}` in its name. `scripts/test --help` lists the commands.")
    return run_jobs(jobs, PROGRAMS_AT_ONCE)


def run_group(name: str, group: Group, programs: Sequence[rust.Program], seed: str) -> Tally:
    jobs = []
    for program in programs:
        names = [test for mark in (name, *group.also_marked) for test in program.list_group(mark)]
        if group.repeats_usual:
            names += sorted(set(program.list_tests()) - set(program.list_tests("--ignored")))
        if names:
            jobs.append(program.make_job("--include-ignored", "--exact", *names, threads=1 if group.is_serial else rust.THREADS))
    jobs += make_jobs(group.commands)
    if group.for_each_seed:
        jobs += [Job(f"SEEDS={one}", shlex.split(group.for_each_seed), environment={"SEEDS": str(one)}) for one in list_seeds()]
    if not jobs:
        return Tally(failed=[f"{name}: the group has no test"])
    variables = {key: os.environ.get(key, value.format(seed=seed)) for key, value in group.environment.items()}
    jobs = [replace(job, environment={**job.environment, **variables}, seconds_max=max(900, 240 * group.minutes)) for job in jobs]
    tally = run_jobs(jobs, 1 if group.is_serial else PROGRAMS_AT_ONCE, REPORTS / name)
    return replace(tally, failed=[f"{name}: {test}" for test in tally.failed])


def run_full(words: Sequence[str]) -> Tally:
    names = [word for word in words if word != "--yes"] or list(GROUPS)
    if unknown := [name for name in names if name not in GROUPS]:
        sys.exit(textwrap.fill(f"There is no group `{unknown[0]}`. Choose from: {', '.join(GROUPS)}.", 80))
    tools = sorted({tool for name in names for tool in GROUPS[name].tools})
    if tools and subprocess.run(["scripts/tools", *({"--yes"} & set(words)), *tools]).returncode:
        sys.exit("Tools are missing, so no test ran.")
    programs, tally = rust.build(), Tally()
    # The tests get it under other names: for some, SEED would mean "only this one".
    seed = os.environ.pop("SEED", None) or str(random.randrange(1, 10**9))
    for name in names:
        group = GROUPS[name]
        has_seed = any("{seed}" in value for value in group.environment.values())
        print(f"\n=== {name}, about {group.minutes} min" + (f"; to repeat it, set SEED={seed}" if has_seed else ""))
        tally.add(run_group(name, group, programs, seed))
    return tally


def run_command(words: Sequence[str]) -> Tally:
    if not words:
        return run_usual()
    if words[0] == "full":
        return run_full(words[1:])
    if words[0] in ("quick", "crate"):
        return run_crates(words[1:], with_lints=words[0] == "quick")
    if options := [word for word in words if word.startswith("-")]:
        sys.exit(f"There is no option `{options[0]}`. `scripts/test --help` lists the commands.")
    return run_named(words)


def main(words: Sequence[str]) -> int:
    if {"-h", "--help"} & set(words):
        print(__doc__, *(f"  {name:<13}{group.minutes:>3}  {group.about}" for name, group in GROUPS.items()), sep="\n")
        return 0
    if missing := [program for program in ("cargo", "cc") if not shutil.which(program)]:
        sys.exit(f"`{missing[0]}` is missing. The tests need Rust 1.100 or later and a C compiler.")
    sys.stdout.reconfigure(line_buffering=True)  # type: ignore[union-attr]
    for ending in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(ending, signal.default_int_handler)
    os.chdir(ROOT)
    os.environ["PATH"] = f"{ROOT / 'target/tools/bin'}{os.pathsep}{os.environ['PATH']}"
    os.environ["SYNCLINE"] = str(TARGET / "debug/syncline")
    began = time.monotonic()
    try:
        tally = run_command(words)
    except KeyboardInterrupt:
        return 130
    for test in tally.failed:
        print(f"FAILED {test}")
    minutes, seconds = divmod(round(time.monotonic() - began), 60)
    left_out = f", {sum(tally.left_out.values())} Rust tests left out" if tally.left_out else ""
    print(f"{tally.passed:,} passed, {len(tally.failed)} failed{left_out}, in {minutes} min {seconds} s")
    return int(bool(tally.failed))
