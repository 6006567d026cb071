"""Starts the servers of the play, all on loopback: Redis, the simulated systems, a mailbox, three nodes and Prometheus.

The nodes and the simulated systems share one moved date. Redis and Prometheus keep the real one, so no lease ends with a day.
"""

import base64
import contextlib
import hmac
import http.client
import json
import mmap
import os
import secrets
import shutil
import subprocess
import threading
import time
from collections import Counter
from datetime import UTC, date, datetime
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

from tests.kit.node import ROOT, Failure, Node, Server, find_port, wait_until
from tests.systems.company import set_key

KEY = os.urandom(32)
DAY_SECONDS = 86_400
SCRAPE_SECONDS = 2
# A day lasts seconds, so the rounds of the archive must too. The leases outlast the stalls of a machine that runs everything.
SETTINGS = {
    "archive.rest": "1d",
    "archive.every": "1s",
    "journal.store": "redis",
    "journal.lease.ttl": "30s",
    "journal.lease.give_up": "25s",
    "journal.redis.response_timeout": "10s",
    "journal.redis.patience": "10s",
    "cluster.keys": "env:GOSSIP",
    "cluster.linger": "100ms",
    "cluster.placement.moves_max": 128,
    "cluster.placement.warm_up_step": "200ms",
}
REDIS = "--bind 127.0.0.1 --appendonly yes --appendfsync always --aof-load-truncated no --auto-aof-rewrite-min-size 512mb"
# Adds up the bytes of all keys by kind. The keys of entities are told apart by process.
MEASURE_KEYS = """
local sums = {}
for _, key in ipairs(redis.call('KEYS', '*')) do
  local name = string.match(key, '}:?(.*)') or key
  local kind = string.match(name, '^[ej]:[^/]+') or string.match(name, '^[^:]*')
  sums[kind] = (sums[kind] or 0) + (redis.call('MEMORY', 'USAGE', key, 'SAMPLES', 0) or 0)
end
return cjson.encode(sums)
"""


class Clock:
    """The date of the processes that have `env`. Within a day it runs like the real one, from six in the morning."""

    def __init__(self, folder: Path, day: date) -> None:
        file, library = folder / "clock", folder / "clock.so"
        subprocess.run(["cc", "-O2", "-shared", "-fPIC", "-o", library, ROOT / "tests/releases/clock.c", "-ldl"], check=True)
        file.write_bytes(bytes(8))
        with file.open("r+b") as opened:
            self.offset = memoryview(mmap.mmap(opened.fileno(), 8)).cast("l")
        self.env, self.day = {"LD_PRELOAD": str(library), "CLOCK_FILE": str(file)}, day
        self.offset[0] = int(datetime(day.year, day.month, day.day, 6, tzinfo=UTC).timestamp() - time.time())

    def move_to(self, day: date) -> None:
        self.offset[0] += (day - self.day).days * DAY_SECONDS
        self.day = day

    def read(self) -> int:
        return int(time.time()) + self.offset[0]


class Mailbox(ThreadingHTTPServer):
    """Takes the mails to customers, and counts them by day and address."""

    request_queue_size = 64

    def __init__(self, clock: Clock) -> None:
        self.mails: list[tuple[date, str]] = []
        mails = self.mails

        class Handler(BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                mails.append((clock.day, json.loads(self.rfile.read(int(self.headers["content-length"])))["to"]))
                self.send_response(204)
                self.end_headers()

            def log_message(self, *_: Any) -> None:
                pass

        super().__init__(("127.0.0.1", 0), Handler)
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Stage(contextlib.ExitStack):
    """All servers. `bucket` is the address of one that takes any key; without it, the archive is a folder."""

    def __init__(self, folder: Path, program: Path, day: date, primaries: int, bucket: str | None) -> None:
        super().__init__()
        self.folder, self.program, self.bucket = folder, program, bucket
        self.clock, self.token = Clock(folder, day), secrets.token_hex(16)
        self.redis_ports = [find_port(2) for _ in range(primaries)]
        self.redis: list[Server] = []
        self.nodes: list[Node] = []
        self.connections = threading.local()
        secret = f"whsec_{base64.b64encode(KEY).decode()}"
        self.env = self.clock.env | {"SYNCLINE_WEBSHOP_SECRET": secret, "SYNCLINE_TRANSFERS_SECRET": secret}
        self.env |= {"SYNCLINE_TOKEN": self.token, "GOSSIP": base64.b64encode(os.urandom(32)).decode(), "BUCKET_KEY": "any"}

    def open(self) -> None:
        self.start_redis()
        # The play sends the shop's webhooks itself, to all nodes as a balancer would.
        port = find_port()
        command = [self.program, "sandbox", "--listen", f"127.0.0.1:{port}", "--shipping-delay", "1000h"]
        command += ["--target", f"http://127.0.0.1:{port}"]
        self.sandbox = self.enter_context(Server(command, self.folder / "sandbox.log", port, self.clock.env))
        self.env |= {f"SYNCLINE_{name.upper()}_URL": f"{self.sandbox.url}/{name}" for name in ("accounts", "webshop")}
        self.mailbox = self.enter_context(Mailbox(self.clock))
        self.callback(self.mailbox.shutdown)
        self.write_integration()
        self.start_nodes()
        self.start_prometheus()

    def start_redis(self) -> None:
        is_cluster = len(self.redis_ports) > 1
        for port in self.redis_ports:
            folder = self.folder / f"redis-{port}"
            folder.mkdir()
            command = ["redis-server", "--port", port, "--save", "", "--maxmemory", "2gb", *REDIS.split()]
            command += ["--cluster-enabled", "yes", "--cluster-port", port + 1] if is_cluster else []
            self.redis.append(self.enter_context(Server(command, folder.with_suffix(".log"), port, cwd=folder)))
        if is_cluster:
            members = [f"127.0.0.1:{port}" for port in self.redis_ports]
            subprocess.run(["redis-cli", "--cluster", "create", *members, "--cluster-yes"], check=True, capture_output=True)
            wait_until(lambda: all("cluster_state:ok" in one for one in self.ask_redis("CLUSTER", "INFO")), "Redis Cluster")

    def write_integration(self) -> None:
        """Writes the sandbox's integration with order to cash alone, a mailbox, and an ERP without a rate limit."""
        config = self.folder / "config"
        self.run("init --template sandbox config")
        for unused in ("notices", "packages/office"):
            shutil.rmtree(config / unused)
        for unused in ("connectors/chat", "sources/chat", "slos/supplier-decided", "slos/employee-prepared"):
            (config / f"{unused}.yaml").unlink()
        set_key(config, "systems", {"webshop": {}, "accounts": {}})
        set_key(config, "roles", {"receivables": "accounts", "sales_orders": "accounts", "mail": "mailbox"})
        set_key(config, "uses", {"order-to-cash": {"settings": {"own_shops": ["webshop"]}}})
        set_key(config, "tie_out", {"at": "never", "look_back": 1})
        set_key(config, "connectors", {"accounts": {"limits": {"concurrency": 16, "rate": "10000/s", "burst": 1000}}})
        write = {"method": "POST", "path": "/", "body": "input", "idempotency": "harmless", "result": {}}
        mailbox = {"base_url": f"http://127.0.0.1:{self.mailbox.server_port}", "auth": {"scheme": "none"}}
        connectors: dict[str, dict[str, Any]] = {"mailbox": mailbox | {"operations": {"write_customer": write}}}
        if self.bucket:
            keys = dict.fromkeys(("access_key", "secret_key"), {"ref": "env:BUCKET_KEY"})
            auth = keys | {"scheme": "aws_sigv4", "region": "us-east-1", "service": "s3"}
            connectors["archive"] = {"base_url": self.bucket, "auth": auth}
        for name, connector in connectors.items():
            owner = {"team": "platform", "escalate": "#platform"}
            (config / f"connectors/{name}.yaml").write_text(json.dumps({"connector": name, "owner": owner} | connector))

    def start_nodes(self) -> None:
        subprocess.run(["openssl", "genpkey", "-algorithm", "ed25519", "-out", self.folder / "audit.pem"], check=True)
        (self.folder / "archive").mkdir()
        addresses = {name: f"127.0.0.1:{find_port()}" for name in "abc"}
        settings = SETTINGS | {
            "audit.key": f"file:{self.folder}/audit.pem",
            "journal.redis.urls": [f"redis://127.0.0.1:{port}" for port in self.redis_ports],
            "journal.redis.cluster_mode": len(self.redis_ports) > 1,
            "cluster.seeds": list(addresses.values()),
        }
        settings |= {"archive.connector": "archive"} if self.bucket else {"archive.folder": str(self.folder / "archive")}
        for name, address in addresses.items():
            own = settings | {"node.name": name, "cluster.listen": address}
            lines = [f"{key} = {json.dumps(value)}" for key, value in own.items()]
            lines.append('auth.tokens = [{name = "play", role = "admin", token = "env:SYNCLINE_TOKEN"}]')
            (self.folder / f"{name}.toml").write_text("\n".join(lines))
            node = Node(
                self.folder, name=name, program=self.program, env=self.env, settings_file=f"{name}.toml", token=self.token
            )
            self.callback(node.kill)
            self.nodes.append(node.spawn())
        for node in self.nodes:
            node.wait_until_ready()

        def is_served() -> bool:
            view = self.ask("cluster")
            return (view["free"], view["moving"], len(view["holders"])) == (0, 0, len(self.nodes))

        wait_until(is_served, "all shards to have a node")

    def start_prometheus(self) -> None:
        targets = [{"targets": [f"127.0.0.1:{node.port}" for node in self.nodes]}]
        job = {"job_name": "syncline", "authorization": {"credentials": self.token}, "static_configs": targets}
        file, port = self.folder / "prometheus.yml", find_port()
        file.write_text(json.dumps({"global": {"scrape_interval": f"{SCRAPE_SECONDS}s"}, "scrape_configs": [job]}))
        command = ["prometheus", f"--config.file={file}", f"--web.listen-address=127.0.0.1:{port}", "--storage.tsdb.path=series"]
        server = Server(command, self.folder / "prometheus.log", port, cwd=self.folder, ready_path="/-/ready")
        self.prometheus = self.enter_context(server)
        server.wait_for(lambda: self.query("sum(up)", time.time()) == len(self.nodes), "a scrape of each node")

    def query(self, expression: str, at: float) -> float | None:
        """Returns the value that Prometheus has for a real time."""
        answer = self.prometheus.fetch("GET", f"/api/v1/query?{urlencode({'query': expression, 'time': at})}")
        return next((float(one["value"][1]) for one in answer.raise_for_status().json["data"]["result"]), None)

    def ask_redis(self, *words: str) -> list[str]:
        """Returns the answer of each primary."""
        commands = [["redis-cli", "-p", str(port), *words] for port in self.redis_ports]
        return [subprocess.run(command, check=True, capture_output=True, text=True).stdout for command in commands]

    def measure_keys(self) -> Counter[str]:
        """Returns the bytes of each kind of key."""
        return sum((Counter(json.loads(one)) for one in self.ask_redis("EVAL", MEASURE_KEYS, "0")), Counter[str]())

    def request(self, server: Server, method: str, path: str, body: str | None, headers: dict[str, str]) -> bytes:
        """Returns the body of a success. Keeps the connection, and repeats a request that is refused for now."""
        connections = vars(self.connections)

        def attempt() -> list[bytes]:
            if server.url not in connections:
                connections[server.url] = http.client.HTTPConnection("127.0.0.1", server.port, timeout=120)
            connection = connections.pop(server.url)
            server.check_running()
            connection.request(method, path, body and body.encode(), headers | {"content-type": "application/json"})
            answer = connection.getresponse()
            content, connections[server.url] = answer.read(), connection
            if answer.status >= 300:
                error = OSError if answer.status in (429, 503) else Failure
                raise error(f"{path} is answered with {answer.status}: {content[:500]!r}")
            return [content]

        return wait_until(attempt, f"{method} {path}")[0]

    def ask(self, path: str) -> Any:
        return json.loads(self.request(self.nodes[0], "GET", f"/v1/{path}", None, self.nodes[0].build_headers()))

    def send_webhook(self, source: str, name: str, message: dict[str, Any], turn: int) -> None:
        now, body = str(self.clock.read()), json.dumps(message)
        signature = base64.b64encode(hmac.digest(KEY, f"{name}.{now}.{body}".encode(), "sha256")).decode()
        headers = {"webhook-id": name, "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
        self.request(self.nodes[turn % len(self.nodes)], "POST", f"/hooks/{source}", body, headers)

    def run(self, words: str) -> str:
        """Runs a command of the program, and returns its output. With `--json`, a report may have the exit code 1."""
        env = self.env | ({"SYNCLINE_NODE": self.nodes[0].url} if self.nodes else {})
        done = subprocess.run([self.program, *words.split()], cwd=self.folder, env=env, capture_output=True, text=True)
        if done.returncode and not (done.returncode == 1 and "--json" in words and done.stdout):
            raise Failure(f"syncline {words} has ended with code {done.returncode}:\n{done.stdout[-4000:]}{done.stderr}")
        return done.stdout

    def read_cpu_seconds(self) -> dict[str, float]:
        def read(server: Server) -> float:
            assert server.process
            return sum(map(int, Path(f"/proc/{server.process.pid}/stat").read_text().rsplit(")")[1].split()[11:15]))

        groups: dict[str, list[Server]] = {"nodes": [*self.nodes], "Redis": self.redis}
        groups |= {"sandbox": [self.sandbox], "Prometheus": [self.prometheus]}
        seconds = {name: sum(map(read, servers)) / os.sysconf("SC_CLK_TCK") for name, servers in groups.items()}
        return seconds | {"the play": time.process_time()}
