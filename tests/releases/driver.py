"""Runs a Syncline program in a temporary folder: its commands, a node, the other systems and Redis, all on loopback."""

import atexit
import base64
import contextlib
import functools
import hmac
import json
import lzma
import os
import re
import shutil
import subprocess
import tempfile
import threading
import time
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from tests.kit.node import PATIENCE, Failure, Node, Server, find_port
from tests.releases.systems import Systems

# Every process sees this date, so that no result depends on the day of the run. It is far from midnight and from the month's end.
START = datetime(2026, 12, 15, 10, tzinfo=UTC)
# After a recording has ended, and before any of its timers is due.
SOON = timedelta(minutes=10)
WEBHOOK_KEY = b"the key that signs test webhooks"
TOKEN = "9f2c7be41a60d835c4e7f01b92a6d358"
# The settings that a recorded store needs, by its name. Both folders are in `data/`, where a relative `archive.folder` starts.
STORE_SETTINGS = {
    "archived": ("archive.folder=archive",),
    "encrypted": ("privacy.key=env:PRIVACY_KEY", "privacy.keys_dir=data/keys"),
}
# Guards the files that all sites share.
SHARED = threading.Lock()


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


def unpack(archive: Path, folder: Path) -> None:
    # tar is several times as fast as `tarfile`. Python decompresses, since not every machine has xz.
    subprocess.run(["tar", "-xmf", "-", "-C", folder], input=lzma.decompress(archive.read_bytes()), check=True)


def make_shared_folder() -> Path:
    folder = tempfile.mkdtemp(prefix="syncline-release-")
    atexit.register(shutil.rmtree, folder)
    return Path(folder)


@functools.cache
def unpack_shared(archive: Path) -> Path:
    unpack(archive, folder := make_shared_folder())
    return folder


@functools.cache
def build_clock() -> Path:
    library = make_shared_folder() / "clock.so"
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, Path(__file__).with_name("clock.c")], check=True)
    return library


class Site(contextlib.ExitStack):
    """A folder with a release's `config/`, and the processes that run in it. Leaving the `with` block ends and removes them."""

    def __init__(self, program: Path, release: Path, later: timedelta = timedelta(), has_config: bool = True) -> None:
        super().__init__()
        self.program, self.release = program, release
        self.folder = Path(self.enter_context(tempfile.TemporaryDirectory(prefix="syncline-release-")))
        if has_config:
            self.unpack(release / "config.tar.xz")
        self.systems = self.enter_context(Systems())
        self.port, self.redis_port, self.cluster_port = (find_port() for _ in range(3))
        self.url = f"http://127.0.0.1:{self.port}"
        self.processes: dict[str, Server] = {}
        with SHARED:
            self.bare_environment = {"PATH": os.environ["PATH"], "HOME": str(self.folder), "LD_PRELOAD": str(build_clock())}
        self.environment = self.bare_environment | self.list_references() | {"SYNCLINE_NODE": self.url, "SYNCLINE_TOKEN": TOKEN}
        self.set_clock(later)

    def set_clock(self, later: timedelta) -> None:
        """Sets the date of the processes that start from now on."""
        self.offset = round((START + later).timestamp() - time.time())
        self.environment["CLOCK_OFFSET"] = self.bare_environment["CLOCK_OFFSET"] = str(self.offset)

    def unpack(self, archive: Path) -> None:
        unpack(archive, self.folder)

    def unpack_once(self, name: str) -> Path:
        """Returns a folder with the files of one of the release's archives. All sites share it, so none may change it."""
        with SHARED:
            return unpack_shared(self.release / name)

    def list_references(self) -> dict[str, str]:
        """Returns the variables that give each source a secret and point each connector at this site's systems."""
        secret = "whsec_" + base64.b64encode(WEBHOOK_KEY).decode()
        variables = {
            "SYNCLINE_NOTICE_KEY": secret,
            "PRIVACY_KEY": base64.b64encode(hmac.digest(WEBHOOK_KEY, b"store", "sha256")).decode(),
        }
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
            command, cwd=self.folder, env=self.environment, input="", capture_output=True, text=True, timeout=2 * PATIENCE
        )
        return Answer(done.returncode, done.stdout, errors=done.stderr)

    def require(self, *arguments: str) -> Answer:
        """Runs a command that must succeed."""
        answer = self.run(*arguments)
        if answer.status:
            raise Failure(f"`syncline {' '.join(arguments)}` ends with exit code {answer.status}:\n{answer.text}{answer.errors}")
        return answer

    def request(self, method: str, path: str, body: object = None, headers: dict[str, str] | None = None) -> Answer:
        """Sends a request as an admin. `body` is a text or a JSON value; a header with an empty value is left out."""
        answer = self.node.fetch(method, path, body.encode() if isinstance(body, str) else body, headers, follows_redirects=False)
        media_type, cookie = (answer.headers.get(name, "").split(";")[0] for name in ("content-type", "set-cookie"))
        return Answer(answer.status, answer.body.decode(errors="replace"), media_type, cookie)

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

    def start(self, name: str, command: list[str], environment: dict[str, str], port: int) -> Server:
        self.processes[name] = self.enter_context(
            Server(command, self.folder / f"{name}.log", port, environment, cwd=self.folder)
        )
        return self.processes[name]

    def stop(self, name: str) -> None:
        if code := self.processes[name].stop():
            self.processes[name].fail(f"ends with exit code {code} after SIGTERM")

    def kill(self, name: str) -> None:
        self.processes[name].kill()

    def replay_systems(self, release: Path) -> None:
        self.systems.exchanges = json.loads(lzma.decompress((release / "systems.json.xz").read_bytes()))

    def start_sandbox(self) -> None:
        """Lets the program's sandbox answer calls. It never ships and, having no secrets, sends no webhooks: the caller does."""
        port = self.systems.sandbox_port = find_port()
        options = f"--listen 127.0.0.1:{port} --target {self.url} --shipping-delay 1h"
        self.start("sandbox", [str(self.program), "sandbox", *options.split()], self.bare_environment, port)

    def start_redis(self) -> None:
        """Starts Redis on the files in `redis/`."""
        if not shutil.which("redis-server"):
            raise Failure("redis-server is missing; install Redis 7 or later")
        (self.folder / "redis").mkdir(exist_ok=True)
        (self.folder / "gossip.key").write_bytes(base64.b64encode(WEBHOOK_KEY))
        options = f"--bind 127.0.0.1 --port {self.redis_port} --dir redis --appendonly yes --appendfsync always"
        redis = self.start("redis", ["redis-server", *options.split()], self.bare_environment, self.redis_port)
        redis.wait_for(lambda: "Ready to" in redis.read_log(), "Redis loads its files")

    def start_node(self, *settings: str, name: str = "node") -> None:
        """Starts a node with the release's own settings file; on Redis, as a cluster of one, if Redis was started."""
        # Paths are relative, so that none of this machine gets into a recording.
        settings = ("node.data_dir=data", *settings, 'auth.tokens=[{name="ada",role="admin",token="env:SYNCLINE_TOKEN"}]')
        # These tests do not judge speed, and may share their cores.
        settings += ("http.request_timeout=60s", "http.header_timeout=60s", "journal.lease.give_up=60s", "journal.lease.ttl=70s")
        if "redis" in self.processes:
            settings += (
                "journal.store=redis",
                f'journal.redis.urls=["redis://127.0.0.1:{self.redis_port}"]',
                # A busy machine must not look like a failed store.
                "journal.redis.response_timeout=40s",
                "journal.redis.patience=50s",
                f"cluster.listen=127.0.0.1:{self.cluster_port}",
                f"cluster.keys=file:{self.folder}/gossip.key",
            )
        self.node = Node(
            self.folder,
            settings,
            name=name,
            program=self.program,
            env=self.environment,
            port=self.port,
            settings_file="config/syncline.toml",
            token=TOKEN,
        )
        self.processes[name] = self.enter_context(self.node)
