"""Schemathesis sends valid and invalid requests to every operation, and compares the answers with the description."""

import os
from pathlib import Path

from kit import Node, run


def test_schemathesis_finds_no_violation(shipped: Node, tmp_path: Path) -> None:
    options = [f"--seed={os.environ.get('SEED', 1)}", f"--max-examples={os.environ.get('EXAMPLES', 5)}", "--no-color"]
    settings = Path(__file__).parent / "schemathesis.toml"
    env = {"ADMIN": shipped.tokens["admin"], "AGENT": shipped.tokens["agent"]}
    url = f"{shipped.url}/v1/openapi.json"
    print(run("schemathesis", "--config-file", settings, "run", url, *options, folder=tmp_path, env=env))
