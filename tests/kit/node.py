"""Starts nodes and other servers on loopback, for all Python tests and benchmarks. Needs only the standard library.

    from tests.kit.node import Node

    with Node(folder, {"node.config_dir": integration}) as node:
        assert node.fetch("GET", "/v1/exceptions").json["items"] == []
        node.restart()

Import it by that full name, with the repository's root on the path: several suites have a `kit` of their own.
"""

import contextlib
import http.client
import io
import json
import os
import random
import re
import socket
import subprocess
import sys
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass
from email.message import Message
from pathlib import Path
from typing import Any, NoReturn, Self, TypeVar

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = Path(os.environ.get("SYNCLINE") or ROOT / "target/debug/syncline").resolve()
# The timeout in seconds for anything that must happen eventually.
PATIENCE = float(os.environ.get("PATIENCE", 120))
# Neither a proxy nor the developer's own settings may lead a test to another machine.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not re.match("SYNCLINE_|.*_PROXY$", name.upper())}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))

# Without further handlers, an opener returns redirects and errors as they are.
_PLAIN_OPENER = urllib.request.OpenerDirector()
_PLAIN_OPENER.add_handler(urllib.request.HTTPHandler())
_port_locks = contextlib.ExitStack()

T = TypeVar("T")


class Failure(AssertionError):
    """A program did not do what was expected of it."""


def wait_until(
    condition: Callable[[], T],
    what: str | Callable[[], str] = "a condition",
    timeout: float = PATIENCE,
    ignore: tuple[type[Exception], ...] = (OSError, http.client.HTTPException),
    pause_max: float = 0.2,
) -> T:
    """Returns the first true result of `condition()`. Exceptions in `ignore` count as "not yet". Times are in seconds."""
    deadline, pause = time.monotonic() + timeout, min(0.01, pause_max)
    while True:
        try:
            if result := condition():
                return result
            last = repr(result)
        except ignore as error:
            last = repr(error)
        if time.monotonic() > deadline:
            raise Failure(f"timed out after {timeout:.0f} s with the result {last}: {what() if callable(what) else what}")
        time.sleep(pause)
        pause = min(pause * 1.5, pause_max)


def drop_api_ends(exceptions: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Leaves out the warnings about the end of a package's API, which the calendar alone opens."""
    return [one for one in exceptions if not one["entity"].startswith("upkeep/api:")]


def find_port(count: int = 1) -> int:
    """Returns the first of `count` consecutive ports, which stay free while their server restarts.

    They are below the range of outgoing connections. On Linux, an abstract socket reserves each against other test runs.
    """
    for _ in range(1000):
        first = random.SystemRandom().randrange(12_000, 20_000 - count)
        with contextlib.suppress(OSError):
            for port in range(first, first + count):
                if sys.platform == "linux":
                    _port_locks.enter_context(socket.socket(socket.AF_UNIX)).bind(f"\0syncline-test-port-{port}")
                socket.create_server(("127.0.0.1", port)).close()
            return first
    raise Failure(f"found no {count} free ports in a row")


@dataclass
class Answer:
    """An HTTP response."""

    url: str
    status: int
    headers: Message
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode()

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    def raise_for_status(self) -> Self:
        """Raises `urllib.error.HTTPError`, which `wait_until` takes as "not yet", unless the answer is a success."""
        if self.status >= 300:
            reason = self.body[:500].decode(errors="replace")
            raise urllib.error.HTTPError(self.url, self.status, reason, self.headers, io.BytesIO(self.body))
        return self


class Server:
    """A program across its restarts. A `with` block starts it, and kills it at the end.

    Its output is appended to `log`, and `env` is its whole environment. It is ready when `port` accepts connections, and
    answers `ready_path` with 200 if there is one. Without a port it is ready at once.
    """

    def __init__(
        self,
        command: Iterable[object],
        log: Path,
        port: int | None = None,
        env: Mapping[str, str] | None = None,
        *,
        cwd: Path | None = None,
        ready_path: str | None = None,
    ) -> None:
        self.command, self.log, self.cwd = [str(word) for word in command], Path(log), cwd
        self.port, self.url, self.ready_path = port, f"http://127.0.0.1:{port}", ready_path
        self.env = dict(ENVIRONMENT if env is None else env)
        self.process: subprocess.Popen[bytes] | None = None

    def __enter__(self) -> Self:
        return self.start()

    def __exit__(self, *_: object) -> None:
        self.kill()

    def spawn(self, **options: Any) -> Self:
        """Starts the program without waiting for it. `options` go to `subprocess.Popen`."""
        assert self.process is None, f"{self.log.stem} is running already"
        with self.log.open("ab") as log:
            options = {"env": self.env, "cwd": self.cwd, **options}
            self.process = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, stdout=log, stderr=log, **options)
        return self

    def start(self, timeout: float = PATIENCE) -> Self:
        """Starts the program and waits until it is ready. Kills it if that fails."""
        self.spawn()
        try:
            return self.wait_until_ready(timeout)
        except BaseException:
            self.kill()
            raise

    def stop(self, timeout: float = PATIENCE) -> int:
        """Sends SIGTERM, and returns the exit code. Kills the program and fails if it does not end in time."""
        assert self.process, f"{self.log.stem} is not running"
        self.process.terminate()
        try:
            return self.process.wait(timeout)
        except subprocess.TimeoutExpired:
            self.fail(f"did not end within {timeout:.0f} s of SIGTERM")
        finally:
            self.kill()

    def kill(self) -> None:
        """Sends SIGKILL if the program runs, and waits for its end."""
        if self.process:
            self.process.kill()
            self.process.wait()
            self.process = None

    def restart(self) -> Self:
        """Kills the program, and starts it again with the same port and files."""
        self.kill()
        return self.start()

    def is_ready(self) -> bool:
        try:
            if self.ready_path:
                return self.fetch("GET", self.ready_path).status == 200
            if self.port:
                socket.create_connection(("127.0.0.1", self.port), 1).close()
        except (OSError, http.client.HTTPException):
            return False
        return True

    def wait_until_ready(self, timeout: float = PATIENCE) -> Self:
        if self.port:
            self.wait_for(self.is_ready, "readiness", timeout=timeout, pause_max=0.02)
        return self

    def wait_for(self, condition: Callable[[], T], what: str = "a condition", **options: Any) -> T:
        """Like `wait_until`, but fails at once if the program has ended, and shows its log."""

        def check() -> T:
            self.check_running()
            return condition()

        return wait_until(check, lambda: f"{what}; {self._quote_log()}", **options)

    def check_running(self) -> None:
        assert self.process, f"{self.log.stem} is not running"
        if self.process.poll() is not None:
            self.fail(f"has ended with code {self.process.returncode}")

    def fail(self, reason: str) -> NoReturn:
        """Raises a `Failure` with the end of the log."""
        raise Failure(f"{self.log.stem} {reason}; {self._quote_log()}")

    def read_log(self) -> str:
        return self.log.read_text(errors="replace")

    def _quote_log(self) -> str:
        return f"the end of {self.log}:\n{self.read_log()[-4000:]}"

    def build_headers(self) -> dict[str, str]:
        """Returns the headers that every request has."""
        return {}

    def fetch(
        self,
        method: str,
        path: str,
        body: object = None,
        headers: Mapping[str, str] | None = None,
        *,
        follows_redirects: bool = True,
        timeout: float = PATIENCE,
    ) -> Answer:
        """Returns the answer, whatever its status. Raises `OSError` if there is none.

        Bytes are sent as they are, and any other body as JSON. A header with an empty value is left out.
        """
        data = body if body is None or isinstance(body, bytes) else json.dumps(body).encode()
        headers = {"content-type": "application/json", **self.build_headers(), **(headers or {})}
        headers = {name: value for name, value in headers.items() if value}
        request = urllib.request.Request(self.url + path, data, headers, method=method)
        try:
            response = (OPENER if follows_redirects else _PLAIN_OPENER).open(request, timeout=timeout)
        except urllib.error.HTTPError as refusal:
            response = refusal
        with response:
            return Answer(request.full_url, response.status, response.headers, response.read())


class Node(Server):
    """`syncline run` in `folder`, with its log in `NAME.log` and its store in `data`, which is `NAME-data` by default.

    `settings` are like `{"auth.open": True}` or `["auth.open=true"]`, and override those of `settings_file`. `prefix` is a
    command that runs the program, such as `["valgrind"]`. Requests carry `token`, or else the one that the node has written.
    """

    port: int

    def __init__(
        self,
        folder: Path,
        settings: Mapping[str, object] | Iterable[str] = (),
        *,
        name: str = "node",
        program: Path | str = PROGRAM,
        prefix: Iterable[object] = (),
        env: Mapping[str, str] | None = None,
        port: int | None = None,
        data: Path | str | None = None,
        settings_file: Path | str | None = None,
        token: str | None = None,
    ) -> None:
        folder, port = folder.absolute(), port or find_port()
        self.data, self.token = folder / (data or f"{name}-data"), token
        if not isinstance(settings, Mapping):
            settings = dict(setting.split("=", 1) for setting in settings)
        command = [*prefix, program, "run", *(["--config", settings_file] if settings_file else [])]
        for key, value in {"node.data_dir": self.data, "http.listen": f"127.0.0.1:{port}", **settings}.items():
            command += ["--set", f"{key}={value if isinstance(value, str | Path) else json.dumps(value)}"]
        super().__init__(command, folder / f"{name}.log", port, env, cwd=folder, ready_path="/readyz")

    def build_headers(self) -> dict[str, str]:
        file = self.data / "token"
        token = self.token or (file.exists() and file.read_text().strip())
        return {"authorization": f"Bearer {token}"} if token else {}

    def scrape(self) -> dict[str, float]:
        """Returns the value of each series in `/metrics`, by its name and labels as they are written there."""
        text = self.fetch("GET", "/metrics").raise_for_status().text
        return {series: float(value) for series, value in re.findall(r"^([a-z].*) (\S+)$", text, re.MULTILINE)}

    def metric(self, name: str, **labels: object) -> float | None:
        """Returns the sum of a metric's series that have these labels, or None if there are none."""
        values = [
            value
            for series, value in self.scrape().items()
            if series.partition("{")[0] == name and all(f'{label}="{text}"' in series for label, text in labels.items())
        ]
        return sum(values) if values else None
