"""Runs a Syncline program in a temporary folder: its commands, a node, the other systems and Redis, all on loopback."""

import base64
import contextlib
import hmac
import http.client
import json
import lzma
import os
import re
import shutil
import socket
import subprocess
import tarfile
import tempfile
import time
from collections.abc import Callable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from tests.releases.systems import Systems

# Every process sees this date, so that no result depends on the day of the run. It is far from midnight and from the month's end.
START = datetime(2026, 12, 15, 10, tzinfo=UTC)
# After a recording has ended, and before any of its timers is due.
SOON = timedelta(minutes=10)
PATIENCE_SECONDS = 60
WEBHOOK_KEY = b"the key that signs test webhooks"
TOKEN = "9f2c7be41a60d835c4e7f01b92a6d358"


class Failure(AssertionError):
    """The program did not do what was expected of it."""


@dataclass
class Answer:
    """The answer to a request, or the result of a command with its exit code as `status`."""

    status: int
    text: str
    media_type: str = ""
    cookie: str = ""
    errors: str = ""

    def parse(self) -> Any:
        return json.loads(self.text)


def wait_until(condition: Callable[[], object], describe: Callable[[], str]) -> None:
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"after {PATIENCE_SECONDS} s, {describe()}")
        time.sleep(0.05)


def is_listening(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


class Site(contextlib.ExitStack):
    """A folder with a release's `config/`, and the processes that run in it. Leaving the `with` block ends and removes them."""

    def __init__(self, program: Path, release: Path, later: timedelta = timedelta()) -> None:
        super().__init__()
        self.program = program
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="syncline-release-")))
        self.unpack(release / "config.tar.xz")
        self.systems = self.enter_context(Systems())
        self.port, self.redis_port, self.cluster_port = (self.reserve_port() for _ in range(3))
        self.url = f"http://127.0.0.1:{self.port}"
        self.processes: dict[str, subprocess.Popen[bytes]] = {}
        self.offset = round((START + later).timestamp() - time.time())
        clock = self.folder / "clock.so"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", clock, Path(__file__).with_name("clock.c")], check=True)
        self.bare_environment = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "LD_PRELOAD": str(clock),
            "CLOCK_OFFSET": str(self.offset),
        }
        self.environment = self.bare_environment | self.list_references() | {"SYNCLINE_NODE": self.url, "SYNCLINE_TOKEN": TOKEN}

    def unpack(self, archive: Path) -> None:
        with tarfile.open(archive) as files:
            files.extraction_filter = getattr(tarfile, "data_filter", None)
            files.extractall(self.folder)

    def reserve_port(self) -> int:
        """Returns a port that stays bound, so that only a server which asks for this number gets it."""
        holder = self.enter_context(socket.socket())
        holder.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        holder.bind(("127.0.0.1", 0))
        return int(holder.getsockname()[1])

    def list_references(self) -> dict[str, str]:
        """Returns the variables that give each source a secret and point each connector at this site's systems."""
        secret = "whsec_" + base64.b64encode(WEBHOOK_KEY).decode()
        variables = {"SYNCLINE_NOTICE_KEY": secret}
        for file in self.folder.glob("config/sources/*.yaml"):
            variables |= dict.fromkeys(re.findall(r"env:(\w+_SECRET)\b", file.read_text()), secret)
        for file in self.folder.glob("config/connectors/*.yaml"):
            address = re.search(r'^base_url: {ref: "env:(\w+)", default: "http://127.0.0.1:7272(/\w+)"', file.read_text(), re.M)
            if not address:
                raise Failure(f"connectors/{file.name} may call a real system; point it at loopback in driver.py")
            variables[address[1]] = f"http://{self.systems.address}{address[2]}"
        return variables

    def run(self, *arguments: str) -> Answer:
        command = [str(self.program), *arguments]
        done = subprocess.run(
            command, cwd=self.folder, env=self.environment, input="", capture_output=True, text=True, timeout=2 * PATIENCE_SECONDS
        )
        return Answer(done.returncode, done.stdout, errors=done.stderr)

    def request(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        """Sends a request as an admin. `body` is a text or a JSON value; a header with an empty value is left out."""
        headers = {"authorization": f"Bearer {TOKEN}", "content-type": "application/json"} | (headers or {})
        text = body if body is None or isinstance(body, str) else json.dumps(body)
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE_SECONDS)) as connection:
            connection.request(method, path, text, {name: value for name, value in headers.items() if value})
            response = connection.getresponse()
            media_type, cookie = (response.getheader(name, "").split(";")[0] for name in ("content-type", "set-cookie"))
            return Answer(response.status, response.read().decode(errors="replace"), media_type, cookie)

    def get(self, path: str) -> Any:
        answer = self.request("GET", path)
        if answer.status != 200:
            raise Failure(f"GET {path} answers {answer.status}: {answer.text}")
        return answer.parse()

    def send_webhook(self, source: str, message_id: str, body: object) -> Answer:
        text, now = json.dumps(body), str(int(time.time()) + self.offset)
        signature = base64.b64encode(hmac.digest(WEBHOOK_KEY, f"{message_id}.{now}.{text}".encode(), "sha256")).decode()
        headers = {"webhook-id": message_id, "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
        return self.request("POST", f"/hooks/{source}", text, headers | {"authorization": ""})

    def start(self, name: str, command: list[str], environment: dict[str, str], is_ready: Callable[[], bool]) -> None:
        log = self.folder / f"{name}.log"
        with log.open("wb") as output:
            process = subprocess.Popen(command, cwd=self.folder, env=environment, stdout=output, stderr=output)
        self.processes[name] = process
        self.callback(process.wait)
        self.callback(process.kill)
        wait_until(lambda: process.poll() is not None or is_ready(), lambda: f"{name} is not ready:\n{log.read_text()[-3000:]}")
        if process.poll() is not None:
            raise Failure(f"{name} does not start:\n{log.read_text()[-3000:]}")

    def stop(self, name: str) -> None:
        self.processes[name].terminate()
        if code := self.processes[name].wait(PATIENCE_SECONDS):
            raise Failure(f"{name} ends with exit code {code} after SIGTERM")

    def kill(self, name: str) -> None:
        self.processes[name].kill()
        self.processes[name].wait()

    def replay_systems(self, release: Path) -> None:
        self.systems.exchanges = json.loads(lzma.decompress((release / "systems.json.xz").read_bytes()))

    def start_sandbox(self) -> None:
        """Lets the program's sandbox answer calls. It never ships and, having no secrets, sends no webhooks: the caller does."""
        port = self.systems.sandbox_port = self.reserve_port()
        options = f"--listen 127.0.0.1:{port} --target {self.url} --shipping-delay 1h"
        self.start("sandbox", [str(self.program), "sandbox", *options.split()], self.bare_environment, lambda: is_listening(port))

    def start_redis(self) -> None:
        """Starts Redis on the files in `redis/`."""
        if not shutil.which("redis-server"):
            raise Failure("redis-server is missing; install Redis 7 or later")
        (self.folder / "redis").mkdir(exist_ok=True)
        (self.folder / "gossip.key").write_bytes(base64.b64encode(WEBHOOK_KEY))
        options = f"--bind 127.0.0.1 --port {self.redis_port} --dir redis --appendonly yes --appendfsync always"
        log = self.folder / "redis.log"
        self.start("redis", ["redis-server", *options.split()], self.bare_environment, lambda: "Ready to" in log.read_text())

    def start_node(self, *settings: str, name: str = "node") -> None:
        """Starts a node with the release's own settings file; on Redis, as a cluster of one, if Redis was started."""
        settings += (f"http.listen=127.0.0.1:{self.port}", 'auth.tokens=[{name="ada",role="admin",token="env:SYNCLINE_TOKEN"}]')
        if "redis" in self.processes:
            settings += (
                "journal.store=redis",
                f'journal.redis.urls=["redis://127.0.0.1:{self.redis_port}"]',
                # A busy machine must not look like a failed store.
                "journal.redis.response_timeout=5s",
                "journal.redis.patience=8s",
                "journal.lease.give_up=20s",
                "journal.lease.ttl=30s",
                f"cluster.listen=127.0.0.1:{self.cluster_port}",
                f"cluster.keys=file:{self.folder}/gossip.key",
            )
        command = [str(self.program), "run", "--config", "config/syncline.toml", *(f"--set={each}" for each in settings)]
        self.start(name, command, self.environment, self.is_node_ready)

    def is_node_ready(self) -> bool:
        with contextlib.suppress(ConnectionError):
            return self.request("GET", "/readyz").status == 200
        return False
