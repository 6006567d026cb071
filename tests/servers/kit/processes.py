"""Finds programs, and runs them in process groups of their own."""

import atexit
import contextlib
import glob
import importlib
import os
import pwd
import shutil
import signal
import socket
import subprocess
from pathlib import Path

import pytest

from tests.kit import node
from tests.kit.node import PATIENCE, ROOT
from tests.kit.node import find_port as free_port
from tests.kit.node import wait_until as wait_for

_running = set()


def wait_for_port(port):
    wait_for(lambda: socket.create_connection(("127.0.0.1", port), 1).close() is None, f"port {port}")


def report_missing(what):
    """Skips the test because `what` is missing. In CI, fails it."""
    if os.environ.get("CI", "") not in ("", "0", "false"):
        pytest.fail(f"MISSING: {what}", pytrace=False)
    pytest.skip(f"MISSING: {what}")


def find_program(name, *folders, is_optional=False):
    """Returns the path of a program in `folders` (patterns), PATH or /usr/sbin, or reports it as missing.

    A program that `scripts/servers` cannot install is optional: without it, the test is skipped also in CI.
    """
    found = [folder for pattern in folders for folder in sorted(glob.glob(pattern), reverse=True)]
    path = os.pathsep.join([*found, os.environ["PATH"], "/usr/sbin"])
    if program := shutil.which(name, path=path):
        return program
    return pytest.skip(f"MISSING: the program {name}") if is_optional else report_missing(f"the program {name}")


def require_module(name):
    """Imports a client library, or reports it as missing."""
    try:
        return importlib.import_module(name)
    except ImportError:
        return report_missing(f"the Python module {name}")


def _choose_user(unprivileged):
    if not unprivileged or os.geteuid() != 0:
        return {}
    nobody = pwd.getpwnam("nobody")
    return {"user": nobody.pw_uid, "group": nobody.pw_gid, "extra_groups": [], "cwd": "/"}


def make_folder(path, unprivileged=False):
    """Creates a folder. With `unprivileged`, it belongs to the user of unprivileged servers."""
    path.mkdir(parents=True, exist_ok=True)
    if user := _choose_user(unprivileged):
        os.chown(path, user["user"], user["group"])
    return path


def run(*command, env=None, unprivileged=False, check=True, **options):
    """Runs a command to its end, and returns it with `stdout`, `stderr` and `returncode`."""
    options = {"timeout": PATIENCE, "text": True, **_choose_user(unprivileged), **options}
    done = subprocess.run(list(map(str, command)), env={**os.environ, **(env or {})}, capture_output=True, **options)
    assert not check or done.returncode == 0, f"{command} failed:\n{done.stdout}\n{done.stderr}"
    return done


def _list_family(leader):
    """Returns the live processes of a group and their descendants: sshd and PostgreSQL give children groups of their own."""
    table = {}
    for path in glob.glob("/proc/[0-9]*/stat"):
        with contextlib.suppress(OSError):
            state, parent, group = Path(path).read_text().rpartition(")")[2].split()[:3]
            if state != "Z":
                table[int(path.split("/")[2])] = (int(parent), int(group))
    family = {pid for pid, (_, group) in table.items() if group == leader}
    while children := {pid for pid, (parent, _) in table.items() if parent in family} - family:
        family |= children
    return family


def _signal_all(pids, number):
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


def _has_ended(pid):
    try:
        is_zombie = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0] == "Z"
        return is_zombie and len(os.listdir(f"/proc/{pid}/task")) == 1
    except OSError:
        return True


class Server(node.Server):
    """A program and its descendants, across restarts. Its output is appended to `log`.

    `env` is added to the test's environment. With `unprivileged`, root runs the program as `nobody`.
    """

    def __init__(self, command, log, port=None, env=None, unprivileged=False, **options):
        super().__init__(command, log, port, env or {}, **options)
        self.unprivileged = unprivileged

    def spawn(self):
        # Without `restore_signals`, SIGXFSZ stays ignored, so a limit on file sizes looks like a full disk.
        super().spawn(env={**os.environ, **self.env}, start_new_session=True, restore_signals=False, **_choose_user(self.unprivileged))
        _running.add(self)
        return self

    def kill(self):
        """Sends SIGKILL to all of its processes, and waits until they have ended."""
        if self.process is None:
            return
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, signal.SIGSTOP)  # so that it starts no more children
        family = _list_family(self.process.pid)
        _signal_all(family, signal.SIGKILL)
        self.process.wait()
        wait_for(lambda: all(map(_has_ended, family)), f"the end of {self.log.stem}")
        self.process = None
        _running.discard(self)

    @contextlib.contextmanager
    def freeze(self):
        """Suspends all of its processes within a `with` block."""
        family = _list_family(self.process.pid)
        _signal_all(family, signal.SIGSTOP)
        try:
            yield
        finally:
            _signal_all(family, signal.SIGCONT)

    def measure_cpu_seconds(self):
        """Returns the processor time of its processes so far, with that of their children that have ended."""
        ticks = 0
        for pid in _list_family(self.process.pid):
            with contextlib.suppress(OSError):
                ticks += sum(map(int, Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[11:15]))
        return ticks / os.sysconf("SC_CLK_TCK")


def list_running():
    return list(_running)


@atexit.register
def kill_all(below="/"):
    """Kills every server whose log is below a folder."""
    for server in list_running():
        if server.log.is_relative_to(below):
            server.kill()
