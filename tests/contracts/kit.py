"""Runs the program, and nodes on loopback."""

import json
import secrets
import subprocess
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any

from tests.kit import node as base
from tests.kit.node import ENVIRONMENT, ROOT, Answer, Server, find_port

ROLES = ("viewer", "operator", "admin")


class Node(base.Node):
    tokens: dict[str, str]

    def request(
        self, method: str, path: str, body: Any = None, who: str | None = "admin", headers: Mapping[str, str] | None = None
    ) -> Answer:
        """Sends JSON with the token called `who`, and a new `Idempotency-Key`."""
        sent = {"idempotency-key": secrets.token_hex(8), "authorization": f"Bearer {self.tokens[who]}" if who else ""}
        return self.fetch(method, path, body, sent | dict(headers or {}))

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


def find_address() -> str:
    return f"127.0.0.1:{find_port()}"


@contextmanager
def serve(server: Server) -> Iterator[None]:
    """Runs the server until the block ends, and fails if it has panicked."""
    with server:
        yield
    assert "panicked" not in server.read_log(), f"see {server.log}"


@contextmanager
def run_node(
    folder: Path,
    integration: Path,
    settings: str = "",
    tokens: Mapping[str, Mapping[str, object]] | None = None,
    env: Mapping[str, str] | None = None,
    port: int | None = None,
) -> Iterator[Node]:
    """Runs a node with a token named after each of `ROLES`. `tokens` has more, such as `{"ada": {"role": "operator"}}`."""
    declared = {role: {"role": role} for role in ROLES} | dict(tokens or {})
    node = Node(folder, {"node.config_dir": integration}, port=port, settings_file="syncline.toml")
    node.env |= env or {}
    node.tokens = {name: secrets.token_hex(16) for name in declared}
    folder.mkdir(parents=True, exist_ok=True)
    lines = [settings]
    for number, (name, keys) in enumerate(declared.items()):
        node.env[f"TOKEN_{number}"] = node.tokens[name]
        keys = {"name": name, "token": f"env:TOKEN_{number}", **keys}
        lines += ["[[auth.tokens]]", *(f"{key} = {json.dumps(value)}" for key, value in keys.items())]
    (folder / "syncline.toml").write_text("\n".join(lines))
    with serve(node):
        yield node
