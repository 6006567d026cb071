#!/usr/bin/env python3
"""Chooses the tests that a change concerns, for scripts/test.

scripts/touched.py quick [CRATE…]   the arguments of cargo-nextest, one in each line
scripts/touched.py groups           the heavy groups that CI runs

A change is everything since the commit BASE. Without BASE, `quick` takes what is not committed, or else the last commit,
and `groups` takes the commits of the six hours up to the last one.
"""

import json
import os
import subprocess
import sys
from collections import Counter
from collections.abc import Iterable
from dataclasses import dataclass, field
from fnmatch import fnmatch
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
PROGRAM = "syncline"
WINDOW_SECONDS = 6 * 3600

# The heavy groups, in the order of their rotation, with the paths that concern each.
GROUPS = {
    "leases": [
        "src/cluster/*",
        "src/node/cluster*",
        "src/journal/redis*",
        "src/journal/recovery*",
        "actors/model/placement*",
        "tests/cluster.rs",
        "tests/partition.rs",
        "tests/processes*",
    ],
    "servers": [
        "src/protocols/*",
        "src/encodings/*",
        "src/connector/protocol*",
        "src/archive/*",
        "src/node/queues.rs",
        "src/ingress/inputs/queue*",
        "src/ingress/inputs/watch*",
        "src/outbox/attempt/catch_up.rs",
        "actors/decide/sync*",
        "tests/servers/*",
    ],
    "systems": [
        "config/systems/*",
        "config/templates/*",
        "src/connector/step_run.rs",
        "src/outbox/attempt/steps.rs",
        "tests/systems/*",
    ],
    "browser": ["src/console/*", "tests/browser*"],
    "package": ["scripts/package", "deploy/package/*", "tests/package.rs"],
    "bugs": ["tests/simulation/*", "src/node/tests/*"],
}
# What each group roughly adds to a run on two cores, with its builds and downloads, and what all may add.
MINUTES = {"leases": 8, "servers": 13, "systems": 15, "browser": 5, "package": 2, "bugs": 2}
HEAVY_MINUTES_MAX = 27

# Crates whose behaviour is also tested in another package.
ALSO = {
    "syncline-host": ["syncline-simulation"],
    "syncline-outbox": ["syncline-simulation"],
    "syncline-connector": ["syncline-outbox"],
    "syncline-journal-memory": ["syncline-journal"],
    "syncline-api": ["syncline-console"],
}
# Files outside the crates, and the packages whose tests read them.
READERS = {
    "config/*": ["syncline-integration"],
    "config/processes/*": ["syncline-actors"],
    "config/sources/presets/*": ["syncline-ingress"],
    "config/syncline.toml": ["syncline-base"],
    "tests/golden/*": ["syncline-base", "syncline-host"],
    "tests/vendors/*": ["syncline-ingress", "syncline-integration"],
}
# Files, and the modules of tests/fast.rs and tests/slow.rs that test them.
ROOT_TESTS = {
    "*.md": ["docs", "tutorial", "tidy"],
    "deploy/*": ["deploy"],
    "config/systems/*": ["cli"],
    "config/templates/*": ["cli"],
    "*Cargo.toml": ["tidy"],
    "src/node/operations*": ["node"],
    "src/node/start*": ["node"],
    "src/node/tasks*": ["node"],
}


@dataclass
class Package:
    """A package of the workspace: its folder from the root, and its targets that have tests."""

    folder: str
    has_library: bool
    test_programs: list[str]


@dataclass
class Selection:
    """Whole packages, and modules of the root's two test programs."""

    packages: set[str] = field(default_factory=set)
    modules: set[tuple[str, str]] = field(default_factory=set)


def run(*command: str) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout


def list_paths(*git_arguments: str) -> list[str]:
    return [path for path in run("git", *git_arguments, "-z").split("\0") if path]


def read_packages() -> dict[str, Package]:
    packages = {}
    for package in json.loads(run("cargo", "metadata", "--no-deps", "--format-version=1"))["packages"]:
        targets = package["targets"]
        packages[package["name"]] = Package(
            folder=Path(package["manifest_path"]).parent.resolve().relative_to(ROOT).as_posix(),
            has_library=any(target["kind"] == ["lib"] for target in targets),
            test_programs=[target["name"] for target in targets if target["kind"] == ["test"]],
        )
    return {name: package for name, package in packages.items() if package.has_library or package.test_programs}


def read_modules() -> set[tuple[str, str]]:
    """Returns the modules of the root's test programs, each with its program."""
    return {
        (program, line.removeprefix("mod ").removesuffix(";"))
        for program in ("fast", "slow")
        for line in (ROOT / f"tests/{program}.rs").read_text().splitlines()
        if line.startswith("mod ")
    }


def look_up(table: dict[str, list[str]], path: str) -> list[str]:
    return [name for pattern, names in table.items() if fnmatch(path, pattern) for name in names]


def select(paths: Iterable[str], packages: dict[str, Package], modules: set[tuple[str, str]]) -> Selection:
    """Selects the tests of the crate that holds each path, and those that read it."""
    selection = Selection()
    for path in paths:
        selection.packages.update(look_up(READERS, path))
        selection.modules.update(pair for pair in modules if pair[1] in look_up(ROOT_TESTS, path))
        holders = [name for name, package in packages.items() if path.startswith(package.folder + "/")]
        if holders:
            holder = max(holders, key=lambda name: len(packages[name].folder))
            selection.packages.update([holder, *ALSO.get(holder, [])])
        elif path.startswith("src/") or path == "build.rs":
            selection.packages.add(PROGRAM)
        elif path.startswith("tests/"):
            module = path.split("/")[1].removesuffix(".rs")
            selection.modules.update(pair for pair in modules if pair[1] == module)
    return selection


def build_arguments(selection: Selection, packages: dict[str, Package]) -> list[str]:
    """Returns the arguments that build and run only the selection. The whole program means its quick tests."""
    programs = {program for program, _ in selection.modules}
    filters = [f"(binary(={program}) & test(/^{module}::/))" for program, module in sorted(selection.modules)]
    for name in sorted(selection.packages):
        programs.update(["fast"] if name == PROGRAM else packages[name].test_programs)
        filters.append(f"(package(={name}) - binary(=slow))" if "slow" in programs else f"package(={name})")
    names = selection.packages | ({PROGRAM} if selection.modules else set())
    has_library = any(packages[name].has_library for name in selection.packages)
    return [
        *(f"--package={name}" for name in [*sorted(names), "syncline-features"]),
        *(["--lib"] if has_library else []),
        *(f"--test={program}" for program in sorted(programs)),
        f"--filterset={' | '.join(filters)}",
    ]


def choose_groups(paths: list[str], turn: int) -> list[str]:
    """Returns the group whose turn it is, and those that most of the paths concern, as far as HEAVY_MINUTES_MAX allows."""
    chosen = {list(GROUPS)[turn % len(GROUPS)]}
    counts = Counter(group for group in GROUPS for path in paths if any(fnmatch(path, pattern) for pattern in GROUPS[group]))
    for group, _ in counts.most_common():
        if sum(MINUTES[each] for each in chosen | {group}) <= HEAVY_MINUTES_MAX:
            chosen.add(group)
        else:
            print(f"NOT RUN, for lack of time, although its files changed: HEAVY={group} scripts/test ci", file=sys.stderr)
    return [group for group in GROUPS if group in chosen]


def find_edits() -> list[str]:
    base = os.environ.get("BASE")
    paths = list_paths("diff", "--name-only", "--no-renames", base or "HEAD")
    paths += list_paths("ls-files", "--others", "--exclude-standard")
    return paths if paths or base else list_paths("show", "--name-only", "--no-renames", "--format=", "HEAD")


def print_quick(crates: list[str]) -> None:
    packages = read_packages()
    names = {name.removeprefix("syncline-") if name != PROGRAM else "program": name for name in packages}
    if unknown := [crate for crate in crates if crate not in names]:
        sys.exit(f"there is no crate `{unknown[0]}`; choose from: {', '.join(sorted(names))}")
    selection = Selection({names[crate] for crate in crates}) if crates else select(find_edits(), packages, read_modules())
    if selection.packages or selection.modules:
        print(*build_arguments(selection, packages), sep="\n")


def print_groups() -> None:
    """Without a history to compare with, every group runs."""
    if not (ROOT / ".git").exists():
        print(*GROUPS)
        return
    commit, time = run("git", "log", "-1", "--format=%H %ct").split()
    base = os.environ.get("BASE") or run("git", "rev-list", "-1", f"--until={int(time) - WINDOW_SECONDS}", "HEAD").strip()
    print(*(choose_groups(list_paths("diff", "--name-only", "--no-renames", base), int(commit, 16)) if base else GROUPS))


if __name__ == "__main__":
    match sys.argv[1:]:
        case ["quick", *crates]:
            print_quick(crates)
        case ["groups"]:
            print_groups()
        case _:
            sys.exit(__doc__)
