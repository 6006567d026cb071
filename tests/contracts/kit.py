"""Runs the program, and nodes on loopback."""

import json
import os
import secrets
import socket
import subprocess
import time
import urllib.error
import urllib.request
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from email.message import Message
from pathlib import Path
from typing import Any, TypeVar

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = Path(os.environ.get("SYNCLINE", ROOT / "target/debug/syncline")).absolute()
ROLES = ("viewer", "operator", "admin")
# Neither a proxy nor the developer's own settings may lead a test to another machine.
ENVIRONMENT = {
    name: value for name, value in os.environ.items() if not name.startswith("SYNCLINE_") and not name.lower().endswith("_proxy")
}
OPENER = urllib.request.build_opener(urllib.request.ProxyHandler({}))

T = TypeVar("T")


@dataclass
class Answer:
    status: int
    headers: Message
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)


@dataclass
class Node:
    url: str
    tokens: dict[str, str]

    def request(
        self, method: str, path: str, body: Any = None, who: str | None = "admin", headers: Mapping[str, str] | None = None
    ) -> Answer:
        """Sends JSON with the token called `who`, and a new `Idempotency-Key`."""
        sent = {"content-type": "application/json", "idempotency-key": secrets.token_hex(8)}
        if who:
            sent["authorization"] = f"Bearer {self.tokens[who]}"
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.url + path, data, sent | dict(headers or {}), method=method)
        try:
            answer = OPENER.open(request, timeout=60)
        except urllib.error.HTTPError as refusal:
            answer = refusal
        with answer:
            return Answer(answer.status, answer.headers, answer.read())

    def call(self, method: str, path: str, body: Any = None, who: str = "admin") -> Any:
        """Returns the JSON of an answer that must be a success."""
        answer = self.request(method, path, body, who)
        assert answer.status == 200, f"{method} {path}: {answer.body.decode()}"
        return answer.json


def run(*command: object, folder: Path = ROOT, env: Mapping[str, str] | None = None) -> str:
    """Returns the output of a command that must succeed."""
    words = [str(word) for word in command]
    done = subprocess.run(words, cwd=folder, env=ENVIRONMENT | dict(env or {}), capture_output=True, text=True, timeout=1800)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def wait_until(condition: Callable[[], T], what: str, seconds: int = 90) -> T:
    """Returns the first true value of `condition`."""
    end = time.monotonic() + seconds
    while not (value := condition()):
        assert time.monotonic() < end, f"waited {seconds} s for {what}"
        time.sleep(0.05)
    return value


def find_address() -> str:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return f"127.0.0.1:{listener.getsockname()[1]}"


@contextmanager
def serve(folder: Path, arguments: list[str], env: Mapping[str, str], is_ready: Callable[[], object]) -> Iterator[None]:
    """Runs the program until the block ends."""
    log = folder / f"{arguments[0]}.log"
    with log.open("w") as output:
        process = subprocess.Popen([PROGRAM, *arguments], cwd=folder, env=ENVIRONMENT | dict(env), stdout=output, stderr=output)

    def has_started() -> object:
        assert process.poll() is None, log.read_text()
        try:
            return is_ready()
        except OSError:
            return False

    try:
        wait_until(has_started, f"the start: see {log}")
        yield
    finally:
        process.kill()
        process.wait()
    assert "panicked" not in log.read_text(), f"see {log}"


@contextmanager
def run_node(
    folder: Path,
    integration: Path,
    settings: str = "",
    tokens: Mapping[str, Mapping[str, object]] | None = None,
    env: Mapping[str, str] | None = None,
    address: str | None = None,
) -> Iterator[Node]:
    """Runs a node with a token named after each of `ROLES`. `tokens` has more, such as `{"ada": {"role": "operator"}}`."""
    address = address or find_address()
    declared = {role: {"role": role} for role in ROLES} | dict(tokens or {})
    node = Node(f"http://{address}", {name: secrets.token_hex(16) for name in declared})
    folder.mkdir(parents=True, exist_ok=True)
    lines, variables = [settings], dict(env or {})
    for number, (name, keys) in enumerate(declared.items()):
        variables[f"TOKEN_{number}"] = node.tokens[name]
        keys = {"name": name, "token": f"env:TOKEN_{number}", **keys}
        lines += ["[[auth.tokens]]", *(f"{key} = {json.dumps(value)}" for key, value in keys.items())]
    (folder / "syncline.toml").write_text("\n".join(lines))
    arguments = ["run", "--config=syncline.toml", f"--set=http.listen={address}", f"--set=node.config_dir={integration}"]
    with serve(folder, arguments, variables, lambda: node.request("GET", "/readyz").status == 200):
        yield node
