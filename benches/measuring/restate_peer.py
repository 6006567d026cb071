"""Installs and starts Restate, and the service of benches/restate/orders, for comparisons. Needs npm."""

import functools
import json
import shutil
import subprocess
import sys
import urllib.request
from importlib import import_module
from pathlib import Path
from typing import Any

from tests.kit.node import OPENER

harness: Any = import_module("benches.measuring.harness")  # It has no types.

SOURCE: Path = harness.ROOT / "benches/restate"
HOME: Path = harness.ROOT / "target/restate"


@functools.cache
def install_server() -> Path:
    """Installs Restate and the Node.js service in HOME, and returns the server's program."""
    HOME.mkdir(parents=True, exist_ok=True)
    for name in ("package.json", "service.mjs"):
        shutil.copy(SOURCE / name, HOME)
    command = ["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund"]
    if not shutil.which("npm") or subprocess.run(command, cwd=HOME, stdout=sys.stderr).returncode:
        raise harness.Failure("npm cannot install Restate")
    return next(HOME.glob("node_modules/@restatedev/restate-server-linux-*/bin/restate-server"))


def read_version() -> str:
    return str(json.loads((install_server().parent.parent / "package.json").read_text())["version"])


@functools.cache
def build_order_service() -> Path:
    subprocess.run(
        ["cargo", "build", "--release", "--locked", "--quiet", "--target-dir", HOME], cwd=SOURCE / "orders", check=True
    )
    return HOME / "release/restate-orders"


def post_until_answered(url: str, body: object = None) -> None:
    request = urllib.request.Request(url, method="POST")
    if body:
        request = urllib.request.Request(url, json.dumps(body).encode(), {"content-type": "application/json"})
    harness.wait_until(lambda: OPENER.open(request, timeout=30).read(), f"Restate answers {url}")


def start_server(place: Any, service: Any) -> Any:
    """Returns Restate with its default settings, on loopback and without telemetry, with `service` registered."""
    ingress, admin, fabric = (harness.find_port() for _ in range(3))
    variables = {
        "RESTATE_INGRESS__BIND_ADDRESS": f"127.0.0.1:{ingress}",
        "RESTATE_ADMIN__BIND_ADDRESS": f"127.0.0.1:{admin}",
        "RESTATE_BIND_ADDRESS": f"127.0.0.1:{fabric}",
        "RESTATE_ADVERTISED_ADDRESS": f"http://127.0.0.1:{fabric}",
        "RESTATE_LISTEN_MODE": "tcp",
        "RESTATE_DISABLE_TELEMETRY": "true",
        "RESTATE_LOG_FILTER": "warn",
    }
    server = harness.Server(place, ingress, [install_server()], variables, "/restate/health").wait_until_ready()
    post_until_answered(f"http://127.0.0.1:{admin}/deployments", {"uri": service.build_url()})
    return server


def start_for_load(place: Any) -> list[Any]:
    """Returns Restate and the service that does the work of benches/load, both ready."""
    install_server()
    port = harness.find_port()
    variables = {"PORT": str(port), "RESTATE_LOGGING": "WARN"}
    service = harness.Server(place, port, ["node", HOME / "service.mjs"], variables).wait_until_ready()
    server = start_server(place, service)
    for key in range(100):  # Spread over the partitions, so that their start is not measured.
        post_until_answered(server.build_url(f"/touch/LOAD-{key:07}/count"))
    return [server, service]


def start_for_orders(place: Any, sandbox_url: str) -> list[Any]:
    """Returns Restate and the order service, both ready."""
    program, port = build_order_service(), harness.find_port()
    variables = {"PORT": str(port), "SANDBOX_URL": sandbox_url, "WEBHOOK_SECRET": harness.SECRET}
    service = harness.Server(place, port, [program], variables).wait_until_ready()
    server = start_server(place, service)
    for key in range(100):  # Spread over the partitions, so that their start is not measured.
        post_until_answered(server.build_url(f"/Invoice/{key}/paid"))
    return [server, service]
