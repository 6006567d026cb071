"""A company on loopback: nodes, Redis, and a CRM that is played."""

import base64
import http.server
import json
import os
import re
import secrets
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path
from typing import Any

from tests.kit.node import PROGRAM, Node, Server, find_port

HERE = Path(__file__).resolve().parent
ROLES = {"ada": "admin", "ada-laptop": "admin", "ben": "admin", "otto": "operator"}
Json = dict[str, Any]


class Crm(http.server.ThreadingHTTPServer):
    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.records: dict[str, Json] = {}
        self.changes: list[Json] = []
        self.booked: list[Json] = []
        self.paths: list[str] = []
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        """A killed node leaves broken connections."""

    def answer(self, path: str, body: Json) -> Json:
        self.paths.append(path)
        if path == "/changes":
            page = self.changes[body["cursor"] :]
            return {"records": page, "next": body["cursor"] + len(page)}
        if path == "/book":
            self.booked.append(body)
            return body
        if path == "/write":
            body["id"] = "crm-" + body["key"]
            self.records[body["id"]] = body
        if path == "/delete":
            self.records.pop(body["id"], None)
        return {"record": self.records.get(body["id"])}


class Handler(http.server.BaseHTTPRequestHandler):
    server: Crm

    def do_POST(self) -> None:
        answer = self.server.answer(self.path, json.loads(self.rfile.read(int(self.headers["content-length"]))))
        self.send_response(200)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps(answer).encode())

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""


class Company(unittest.TestCase):
    def setUp(self) -> None:
        self.folder, self.crm = Path(self.enterContext(tempfile.TemporaryDirectory())), Crm()
        self.addCleanup(self.crm.server_close)
        self.addCleanup(self.crm.shutdown)
        names = ["KEY", "NEW_KEY", "SHOP_SECRET", "GOSSIP"]
        self.env = {name: base64.b64encode(os.urandom(32)).decode() for name in names}
        self.env |= {"CRM_URL": f"http://127.0.0.1:{self.crm.server_port}", "PATH": os.environ["PATH"]}
        self.tokens = {name: secrets.token_hex(16) for name in ROLES}
        self.env |= {name.replace("-", "_"): token for name, token in self.tokens.items()}
        self.ports = {name: (find_port(), find_port()) for name in "ab"}
        self.nodes: dict[str, Node] = {}
        self.settings: Json = {"privacy.key": "env:KEY", "privacy.keys_dir": str(self.folder / "keys")}
        self.settings["log.level"] = "error"  # A warning may have the id of a message, which here is an email address.

    def spawn(self, log: str, *command: str | Path) -> Server:
        return self.enterContext(Server(command, self.folder / f"{log}.log", env=self.env, cwd=self.folder))

    def start_redis(self) -> None:
        port = find_port()
        durable = "--appendonly yes --appendfsync always --rdbcompression no"
        redis = self.spawn("redis", *f"redis-server --bind 127.0.0.1 --port {port} {durable}".split())
        redis.wait_for(lambda: "Ready to accept" in redis.read_log())
        self.settings["journal.redis.urls"] = [f"redis://127.0.0.1:{port}"]

    def write_settings(self, name: str = "a") -> str:
        own: Json = {"node.name": name, "node.data_dir": name, "node.config_dir": str(HERE / "config")}
        own["http.listen"] = f"127.0.0.1:{self.ports[name][0]}"
        own["http.request_timeout"] = "60s"
        if self.settings.get("journal.store") == "redis":
            own["cluster.listen"] = f"127.0.0.1:{self.ports[name][1]}"
            own["cluster.seeds"] = [f"127.0.0.1:{port}" for _, port in self.ports.values()]
            own |= {"cluster.keys": "env:GOSSIP", "cluster.linger": "100ms", "cluster.placement.moves_max": 128}
            own |= {"cluster.placement.settle": "300ms", "cluster.placement.warm_up_step": "200ms"}
        else:
            own |= {"journal.lease.ttl": "60s", "journal.lease.give_up": "45s"}
        lines = [f"{key} = {json.dumps(value)}" for key, value in (own | self.settings).items() if value is not None]
        for who, role in ROLES.items():
            lines.append(f'[[auth.tokens]]\nname = "{who}"\nrole = "{role}"\ntoken = "env:{who.replace("-", "_")}"')
        (self.folder / f"{name}.toml").write_text("\n".join(lines))
        return f"--config={name}.toml"

    def start(self, name: str = "a") -> None:
        self.write_settings(name)
        node = Node(self.folder, name=name, env=self.env, port=self.ports[name][0], data=name, settings_file=f"{name}.toml")
        self.nodes[name] = self.enterContext(node)

    def stop(self) -> None:
        while self.nodes:
            _, node = self.nodes.popitem()
            node.stop()
            assert not re.search("panicked|unreadable", log := node.read_log()), log

    def request(self, path: str, body: Json | None = None, node: str = "a") -> bytes:
        token = self.env["SHOP_SECRET"] if path.startswith("/hooks") else self.tokens["ada"]
        headers = {"authorization": f"Bearer {token}", "idempotency-key": secrets.token_hex(8)}
        return self.nodes[node].fetch("GET" if body is None else "POST", path, body, headers).raise_for_status().body

    def ask(self, path: str, body: Json | None = None, node: str = "a") -> Any:
        return json.loads(self.request(f"/v1/{path}", body, node))

    def cli(self, words: str, *more: str, who: str = "ada", code: int = 0) -> str:
        env = self.env | {"SYNCLINE_NODE": f"http://127.0.0.1:{self.ports['a'][0]}", "SYNCLINE_TOKEN": self.tokens[who]}
        command = [str(PROGRAM), *words.split(), *more]
        done = subprocess.run(command, cwd=self.folder, env=env, capture_output=True, text=True, timeout=90)
        assert done.returncode == code, f"{words}: {done.returncode}\n{done.stdout}{done.stderr}"
        return done.stdout + (done.stderr if code else "")
