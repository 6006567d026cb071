"""What scripts/bench and scripts/compare share: servers that are started and stopped, and loads that are measured. For Linux."""

import base64
import collections
import contextlib
import hmac
import itertools
import json
import os
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
KEY = os.urandom(32)
SECRET = "whsec_" + base64.b64encode(KEY).decode()
RUNS = itertools.count(1)
PORTS = set()
HTTP = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class Failure(Exception):
    """Something could not be measured."""


def say(text):
    print(text, file=sys.stderr, flush=True)


def run_git(*arguments):
    """Returns the output of git, or an empty text if it fails."""
    try:
        done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True)
    except OSError:
        return ""
    return done.stdout.strip() if done.returncode == 0 else ""


def find_port():
    """Returns a free port below the range from which the system takes those of outgoing connections."""
    while True:
        port = 20000 + int.from_bytes(os.urandom(2), "big") % 10000
        with socket.socket() as probe, contextlib.suppress(OSError):
            probe.bind(("127.0.0.1", port))
            if port not in PORTS:
                PORTS.add(port)
                return port


def wait_until(condition, what, seconds=60):
    """Waits until `condition` is true. A server that does not answer yet counts as false."""
    end, last = time.monotonic() + seconds, ""
    while time.monotonic() < end:
        try:
            if condition():
                return
        except OSError as error:
            last = f": {error}"
        time.sleep(0.02)
    raise Failure(f"waited {seconds} s in vain until {what}{last}")


class Place(contextlib.ExitStack):
    """A folder and the servers that run in it. All of them are gone after the `with`."""

    def __init__(self):
        super().__init__()
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        (ROOT / "target").mkdir(exist_ok=True)
        # Not in /tmp, which may be memory: a flush costs nothing there.
        self.folder = Path(tempfile.mkdtemp(prefix="measuring.", dir=ROOT / "target"))
        self.callback(shutil.rmtree, self.folder, ignore_errors=True)


class Server:
    """A process that answers on a port."""

    def __init__(self, place, port, command, variables=None):
        self.port, self.command, self.log = port, [str(word) for word in command], place.folder / f"{port}.log"
        self.folder = place.folder
        self.variables = {**os.environ, "SYNCLINE_LOAD_SECRET": SECRET, **(variables or {})}
        self.start()
        place.callback(self.stop)

    def start(self):
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                self.command, cwd=self.folder, env=self.variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )

    def stop(self):
        self.process.terminate()  # A program that records a profile writes it when it ends by itself.
        try:
            self.process.wait(10)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def wait_until_ready(self, path=None):
        def answers():
            if self.process.poll() is not None:
                raise Failure(f"{self.command[0]} ended:\n{self.log.read_text(errors='replace')[-2000:]}")
            if path:
                self.ask(path)
            else:
                socket.create_connection(("127.0.0.1", self.port)).close()
            return True

        wait_until(answers, f"{self.command[0]} is ready")
        return self

    def build_url(self, path=""):
        return f"http://127.0.0.1:{self.port}{path}"

    def build_headers(self):
        return {}

    def ask(self, path):
        with HTTP.open(urllib.request.Request(self.build_url(path), headers=self.build_headers()), timeout=30) as answer:
            return answer.read().decode()

    def read_cpu(self):
        """Returns the CPU time so far, in seconds."""
        fields = Path(f"/proc/{self.process.pid}/stat").read_text().rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")

    def read_number(self, file, name):
        """Returns a number of a file in /proc/PID; 0 if this kernel does not keep it."""
        with contextlib.suppress(FileNotFoundError):
            for line in Path(f"/proc/{self.process.pid}/{file}").read_text().splitlines():
                if line.startswith(f"{name}:"):
                    return int(line.split()[1])
        return 0


class Node(Server):
    """A node with an empty data directory."""

    def __init__(self, place, program, settings=(), config=ROOT / "benches/load", variables=None):
        port = find_port()
        self.data = place.folder / f"data-{port}"
        settings = [f"node.config_dir={config}", f"node.data_dir={self.data}", f"http.listen=127.0.0.1:{port}", *settings]
        super().__init__(place, port, [program, "run", *(word for one in settings for word in ("--set", one))], variables)

    def wait_until_ready(self, path="/readyz"):
        return super().wait_until_ready(path)

    def build_headers(self):
        token = self.data / "token"
        return {"authorization": f"Bearer {token.read_text().strip()}"} if token.exists() else {}

    def read_metric(self, name, label=""):
        """Returns the sum of the series of `name` that have `label`."""
        lines = (line for line in self.ask("/metrics").splitlines() if line.startswith((name + "{", name + " ")))
        return sum(float(line.rpartition(" ")[2]) for line in lines if label in line)

    def check_applied(self):
        """Fails if messages were put aside instead of applied: the figures would not be those of the node's work."""
        items = json.loads(self.ask("/v1/exceptions"))["items"]
        if items:
            raise Failure(f"the node has exceptions, e.g. {items[0]}")


def run_load(generator, servers, seconds, rate=None, connections=256, entities=10_000, source="load", options=()):
    """Runs `syncline load` against each server at once, in a closed loop unless there is a rate. Returns the reports."""
    loads = []
    try:
        for server in servers:
            run = next(RUNS)
            command = [generator, "load", server.build_url(f"/hooks/{source}"), "--json", "--run-id", f"run{run}", "--seed", run]
            command += ["--duration", f"{round(seconds * 1000)}ms", "--connections", connections, "--entities", entities, *options]
            command += ["--closed"] if rate is None else ["--rate", max(1, round(rate))]
            variables = {**os.environ, "SYNCLINE_LOAD_SECRET": SECRET}
            loads.append(subprocess.Popen([str(word) for word in command], env=variables, stdout=subprocess.PIPE, text=True))
        return [json.loads(load.communicate(timeout=seconds + 120)[0]) for load in loads]
    except (ValueError, subprocess.TimeoutExpired) as error:
        raise Failure(f"the generator made no report: {error}") from error
    finally:
        for load in loads:
            load.kill()
            load.wait()


BODY = (
    '{"type":"opportunity.confirmed","timestamp":"2026-01-05T08:30:00Z","schema_version":1,"data":{"Id":"006%012d",'
    '"OrderNumber__c":"%s","AccountId":"001000000000042","CurrencyIsoCode":"EUR","Amount":%d.90,'
    '"ContactEmail__c":"ap@example.com","RequestedDate__c":"2026-02-01",'
    '"BillingAddress":{"street":"1 Quay","city":"Cork","postalCode":"T12","countryCode":"IE"},'
    '"ShippingAddress":{"street":"9 Dock","city":"Cork","postalCode":"T23","countryCode":"IE"},'
    '"OpportunityLineItems":[{"ProductCode":"SKU-0042","Quantity":1,"UnitPrice":%d.90,"TaxClass__c":"S"}]}}'
)


def build_request(path, run, number, entity):
    """Returns a signed message like those of `syncline load`. `{key}` in the path is the entity's key."""
    key, name, now = f"LOAD-{entity:07}", f"run{run}-{number}", int(time.time())
    body = BODY % (number, key, number % 997 + 1, number % 997 + 1)
    signature = base64.b64encode(hmac.digest(KEY, f"{name}.{now}.{body}".encode(), "sha256")).decode()
    # An address with a key is Restate's, which recognizes a repeated message by this header.
    repeat = f"idempotency-key: {name}\r\n" if "{key}" in path else ""
    return (
        f"POST {path.format(key=key)} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: {len(body)}\r\n"
        f"webhook-id: {name}\r\nwebhook-timestamp: {now}\r\nwebhook-signature: v1,{signature}\r\n{repeat}\r\n{body}"
    ).encode()


def is_complete(answer):
    head, end, body = answer.partition(b"\r\n\r\n")
    head = head.lower()
    if not end:
        return False
    if b"transfer-encoding: chunked" in head:
        return body.endswith(b"0\r\n\r\n")
    return len(body) >= int(head.partition(b"content-length:")[2].partition(b"\r")[0] or 0)


def send(server, path, entities, seconds=float("inf"), rate=None, connections=256):
    """Sends one message to each of `entities`, for at most `seconds`, and repeats what is refused for now.

    It does what `syncline load` cannot: choose the entities, and name them in the address. Returns the latency of each message in
    seconds; with a rate, from the time at which it was due.
    """
    run, messages, began = next(RUNS), enumerate(entities), time.monotonic()
    idle, busy, again, latencies = [], {}, collections.deque(), []
    following, last_ack = next(messages, None), began
    try:
        while following or busy or again:
            now = time.monotonic()
            if now - last_ack > 60:
                raise Failure(f"{server.command[0]} has accepted nothing for a minute")
            pause = 0.05
            while len(busy) < connections:
                if again and again[0][0] <= now:
                    message = again.popleft()[1]
                elif following and len(again) < connections:
                    due = began + following[0] / rate if rate else now
                    if due - began >= seconds:
                        following = None
                        break
                    if due > now:
                        pause = min(pause, due - now)
                        break
                    message, following = (due, *following), next(messages, None)
                else:
                    break
                connection = idle.pop() if idle else socket.create_connection(("127.0.0.1", server.port))
                busy[connection] = (message, b"")
                with contextlib.suppress(ConnectionError):  # Reading finds it closed.
                    connection.sendall(build_request(path, run, *message[1:]))
            for connection in select.select(list(busy), [], [], pause)[0]:
                message, answer = busy.pop(connection)
                try:
                    more = connection.recv(65536)
                except ConnectionError:
                    more = b""
                answer += more
                if more and not is_complete(answer):
                    busy[connection] = (message, answer)
                    continue
                idle.append(connection) if more else connection.close()
                if not more or answer[9:12] in (b"429", b"503"):
                    again.append((time.monotonic() + (0.05 if more else 0), message))
                elif answer[9:10] == b"2":
                    last_ack = time.monotonic()
                    latencies.append(last_ack - message[0])
                else:
                    raise Failure(f"{server.command[0]} answered: {answer[:500]!r}")
    finally:
        for connection in [*idle, *busy]:
            connection.close()
    return latencies
