"""Options, fixtures, and the table of results."""

import collections
import contextlib
import os
import random
import shutil
import signal
import tempfile
from pathlib import Path

import pytest

pytest.register_assert_rewrite("kit")

from kit.processes import kill_all, list_running  # noqa: E402
from kit.system import find_systems  # noqa: E402

# Workers inherit the variable, so all have the same seed.
SEED = os.environ.setdefault("SEED", str(random.randrange(10**6)))


def pytest_addoption(parser):
    parser.addoption("--mode", choices=["quick", "full", "size", "speed"], default="quick")
    parser.addoption("--only", default="", help="names of systems and test modules, separated by commas")


def pytest_configure():
    signal.signal(signal.SIGTERM, signal.default_int_handler)  # so that servers are killed


def pytest_generate_tests(metafunc):
    if "system_type" in metafunc.fixturenames:
        systems = find_systems()
        metafunc.parametrize("system_type", systems.values(), ids=systems, scope="module")


def _find_system(item):
    return item.callspec.params.get("system_type") if hasattr(item, "callspec") else None


def _name_group(item):
    system = _find_system(item)
    return system.name if system else item.path.stem.removeprefix("test_")


def _is_wanted(item, mode):
    marks = {mark.name for mark in item.iter_markers()}
    if system := _find_system(item):
        if any(not getattr(system, trait) for mark in item.iter_markers("needs") for trait in mark.args):
            return False
        if mode == "quick" and "rebalance" in marks and not system.rebalances_in_quick:
            return False
    return mode in (marks & {"full", "size", "speed"} or {"quick", "full"})


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    only = set(filter(None, config.option.only.split(",")))
    known = set(map(_name_group, items))
    if only - known:
        raise pytest.UsageError(f"unknown: {', '.join(only - known)}; there are: {', '.join(sorted(known))}")
    items[:] = [item for item in items if _is_wanted(item, config.option.mode) and _name_group(item) in (only or known)]
    for item in items:
        # One worker runs a whole group, so its server starts once.
        item.add_marker(pytest.mark.xdist_group(_name_group(item)))
        item.user_properties.append(("group", _name_group(item)))


@contextlib.contextmanager
def _make_temporary_folder():
    # Unlike pytest's own folders, unprivileged servers can enter it, and its name is short enough for Unix sockets.
    path = Path(tempfile.mkdtemp(prefix="syncline-"))
    path.chmod(0o755)
    try:
        yield path
    finally:
        kill_all(below=path)
        if not os.environ.get("KEEP"):
            shutil.rmtree(path, ignore_errors=True)


@pytest.fixture
def folder():
    """A folder for one test. Servers that log into it are killed afterwards."""
    with _make_temporary_folder() as path:
        yield path


@pytest.fixture(scope="module")
def module_folder():
    """Like `folder`, for a whole module."""
    with _make_temporary_folder() as path:
        yield path


@pytest.fixture(scope="module")
def system(system_type):
    """Each system in turn, running."""
    with _make_temporary_folder() as path, system_type(path) as running:
        yield running


@pytest.fixture
def chance(request):
    """Random numbers that depend only on SEED and the test."""
    return random.Random(f"{SEED} {request.node.originalname} {_name_group(request.node)}")


@pytest.fixture
def is_full(request):
    return request.config.option.mode == "full"


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport():
    report = yield
    if report.failed:
        report.sections += [(str(server.log), server.read_log()[-4000:]) for server in list_running()]
    return report


def pytest_terminal_summary(terminalreporter):
    groups = collections.defaultdict(list)
    for outcome in ("passed", "failed", "error", "skipped", ""):
        for report in terminalreporter.stats.get(outcome, []):
            groups[dict(getattr(report, "user_properties", [])).get("group", "?")].append((outcome, report))
    terminalreporter.section(f"real servers (SEED={SEED})")
    for group, reports in sorted(groups.items()):
        counts = collections.Counter(outcome for outcome, _ in reports if outcome)
        outcomes = ", ".join(f"{count} {name if name == 'passed' else name.upper()}" for name, count in counts.items())
        seconds = sum(getattr(report, "duration", 0) for _, report in reports)
        notes = [text for outcome, report in reports if outcome for name, text in getattr(report, "user_properties", []) if name == "note"]
        terminalreporter.line(f"{group:<18}{seconds:>6.0f} s  {outcomes:<22}{'; '.join(notes)}".rstrip())
