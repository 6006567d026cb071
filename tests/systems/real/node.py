"""Writes the integration, and runs the program on it as a user would."""

import json
import re
import subprocess
from pathlib import Path
from typing import Any

from tests.kit import node as base
from tests.kit.node import ENVIRONMENT, Failure


class Node(base.Node):
    def __init__(self, program: str, work: Path, port: int, variables: dict[str, str], *settings: str) -> None:
        self.program, self.work, self.integration = program, work, work / "integration"
        self.settings = [f"node.config_dir={self.integration}", *settings]
        super().__init__(work, self.settings, program=program, env=ENVIRONMENT | variables, port=port)
        self.token_file = self.data / "token"
        self.kills = 0

    def run(self, *arguments: str | Path) -> str:
        """Runs a command of the program, which must succeed."""
        command = [self.program, *map(str, arguments)]
        try:
            done = subprocess.run(
                command, env=self.env, cwd=self.work, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=1800
            )
        except subprocess.TimeoutExpired:
            raise Failure(f"timed out: syncline {' '.join(command[1:])}") from None
        if done.returncode:
            raise Failure(f"`syncline {' '.join(command[1:])}` failed:\n{done.stdout[-6000:]}{done.stderr[-3000:]}")
        return done.stdout

    def tell(self, *arguments: str | Path) -> str:
        """Runs a command that talks to the running node."""
        return self.run(*arguments, "--node", self.url, "--token", f"file:{self.token_file}")

    def poll(self, source: str) -> None:
        self.tell("source", "poll", source)

    def edit(self, name: str, pattern: str, replacement: str) -> None:
        """Changes a file of the integration, in which the pattern must occur."""
        path = self.integration / name
        text, count = re.subn(pattern, replacement, path.read_text(), flags=re.MULTILINE)
        if not count:
            raise Failure(f"{path} has no `{pattern}`")
        path.write_text(text)

    def kill_and_restart(self) -> None:
        self.kills += 1
        self.restart()

    def restore(self, backup: Path, *options: str) -> None:
        self.kill()
        settings = [f"--set={setting}" for setting in (*self.settings, f"node.data_dir={self.data}")]
        self.run("store", "restore", backup, *options, *settings)
        self.start()

    def read(self, path: str) -> Any:
        try:
            return json.loads(self.fetch("GET", f"/v1/{path}").raise_for_status().body, parse_float=str)
        except OSError as error:
            raise Failure(f"the node did not answer GET /v1/{path}: {error}; see {self.log}") from None

    def list_exceptions(self) -> list[dict[str, Any]]:
        return base.drop_api_ends(self.read("exceptions?limit=500")["items"])

    def list_polls(self) -> dict[str, dict[str, Any]]:
        return {source["name"]: source["poll"] for source in self.read("sources")["items"] if source.get("poll")}

    def count_calls(self) -> int:
        """Returns the number of calls that wait or are under way."""
        return sum(max(one["waiting"] or 0, one["in_flight"]) for one in self.read("connectors")["items"])

    def list_latest(self) -> list[tuple[str, int]]:
        """Returns the records that changed last, with their versions. Polls always change, and are left out."""
        return [(one["id"], one["seq"]) for one in self.read("records?limit=20")["items"] if not one["id"].startswith("poll/")]
