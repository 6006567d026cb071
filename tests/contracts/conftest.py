"""The nodes that the judges of the descriptions share."""

import base64
import json
import re
import secrets
import threading
from collections.abc import Iterator
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any

import pytest
from kit import Node, run, run_node, serve

from tests.kit.node import ENVIRONMENT, PROGRAM, ROOT, Server, find_port, wait_until


@pytest.fixture(scope="module")
def published() -> list[tuple[str, Any]]:
    """The content type and JSON of each event that `shop` has published."""
    return []


@pytest.fixture(scope="module")
def shop(tmp_path_factory: pytest.TempPathFactory, published: list[tuple[str, Any]]) -> Iterator[Node]:
    """A node with the integration in `shop/`."""

    class Depot(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            published.append((self.headers["content-type"], json.loads(self.rfile.read(int(self.headers["content-length"])))))
            self.do_GET()

        def do_GET(self) -> None:
            self.send_response(200)
            self.send_header("content-type", "application/json")
            self.end_headers()
            self.wfile.write(b'{"free": 7}')

    tokens = {
        "agent": {"role": "agent"},
        "portal": {"role": "operator", "views": ["order-status"], "commands": ["order.place"]},
    }
    with ThreadingHTTPServer(("127.0.0.1", 0), Depot) as depot:
        threading.Thread(target=depot.serve_forever, daemon=True).start()
        env = {"DEPOT_URL": f"http://127.0.0.1:{depot.server_port}"}
        with run_node(tmp_path_factory.mktemp("shop"), Path(__file__).parent / "shop", tokens=tokens, env=env) as node:
            yield node
        depot.shutdown()


@pytest.fixture(scope="module")
def shipped(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Node]:
    """A node with the shipped processes and simulated systems. Order SO-1 is invoiced, and SO-2 is on hold."""
    folder, config, port, sandbox_port = tmp_path_factory.mktemp("shipped"), ROOT / "config", find_port(), find_port()
    sandbox = f"127.0.0.1:{sandbox_port}"
    secret = base64.b64encode(secrets.token_bytes(24)).decode()
    sources = "".join(file.read_text() for file in config.glob("sources/*.yaml"))
    env = dict.fromkeys(re.findall(r'"env:(\w+_SECRET)"', sources), f"whsec_{secret}")
    env |= {f"SYNCLINE_{file.stem.upper()}_URL": f"http://{sandbox}/{file.stem}" for file in config.glob("connectors/*.yaml")}
    command = [PROGRAM, "sandbox", f"--listen={sandbox}", f"--target=http://127.0.0.1:{port}"]
    with (
        serve(Server(command, folder / "sandbox.log", sandbox_port, ENVIRONMENT | env, cwd=folder)),
        run_node(folder, config, tokens={"agent": {"role": "agent"}}, env=env, port=port) as node,
    ):
        for number in ("SO-1", "SO-2"):
            message = json.loads((config / "examples/opportunity.confirmed.json").read_text())
            message["data"] |= {"Id": f"006EXAMPLE00000{number[-1]}", "OrderNumber__c": number}
            if number == "SO-2":
                del message["data"]["OpportunityLineItems"][0]["TaxClass__c"]
            (folder / "order.json").write_text(json.dumps(message))
            run(PROGRAM, "webhook", "send", "--source=crm", "--body", folder / "order.json", "--node", node.url, env=env)
        wait_until(lambda: node.call("GET", "/v1/entities/invoice")["items"], "the invoice")
        wait_until(lambda: node.call("GET", "/v1/entities/order/SO-2")["exceptions"], "the hold")
        yield node
