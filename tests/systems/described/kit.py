"""Runs the program against fakes of systems that cannot run here.

A fake proves nothing about its vendor: it only lets the files run. The vendor's description or library judges the requests.
"""

import contextlib
import json
import os
import re
import subprocess
import threading
import traceback
import urllib.error
import urllib.parse
import urllib.request
import uuid
from dataclasses import dataclass, field
from decimal import Decimal
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import yaml

from tests.kit import node as base
from tests.kit.node import PROGRAM
from tests.systems.company import overlay, set_key

# The address of every system that a test does not name. Nothing listens there.
NOWHERE = "http://127.0.0.1:1"


def parse_json(text):
    """Parses JSON with exact numbers."""
    return json.loads(text, parse_float=Decimal)


def to_json(value):
    """Writes JSON in which a `Decimal` is a number with all its digits."""
    marked = json.dumps(value, default=lambda number: f"\0{number:f}\0")
    return re.sub(r'"\\u0000([-0-9.]+)\\u0000"', r"\1", marked)


def money(amount, currency="EUR"):
    return {"amount": Decimal(amount), "currency": currency}


def take_page(rows, start, size, size_max):
    """Returns a page of a fake's list, and where the next begins, or None. `size_max` is the vendor's limit."""
    start, size = int(start), int(size)
    assert 1 <= size <= size_max, f"a page of {size}"
    return rows[start : start + size], start + size if start + size < len(rows) else None


@dataclass
class Request:
    method: str
    path: str
    query: dict  # the last value of each name; `target` has all
    headers: dict  # with names in lower case
    body: bytes
    target: str

    @property
    def json(self):
        return parse_json(self.body)

    @property
    def form(self):
        return dict(urllib.parse.parse_qsl(self.body.decode(), keep_blank_values=True))


@dataclass
class Answer:
    status: int = 200
    body: object = None  # bytes are sent as they are, anything else as JSON
    headers: dict = field(default_factory=dict)


class Server:
    """Serves `handle(request)` on loopback, one request at a time.

    `handle` returns an `Answer`, a body for status 200, or `Server.CUT` to close the connection. If it raises, the caller gets
    418 and the end of the `with` fails, so a fake may assert.
    """

    CUT = object()

    def __init__(self, handle):
        self.handle, self.requests, self.errors, self.lock = handle, [], [], threading.Lock()
        serve = self.serve

        class Handler(BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True
            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = lambda self: serve(self)

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"

    def __enter__(self):
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
        assert not self.errors, self.errors[0]

    def serve(self, http):
        url = urllib.parse.urlsplit(http.path)
        query = dict(urllib.parse.parse_qsl(url.query, keep_blank_values=True))
        headers = {name.lower(): value for name, value in http.headers.items()}
        body = http.rfile.read(int(headers.get("content-length", 0)))
        request = Request(http.command, urllib.parse.unquote(url.path), query, headers, body, http.path)
        with self.lock:
            self.requests.append(request)
            try:
                answer = self.handle(request)
            except Exception as error:
                self.errors.append(f"{request.method} {request.target} {body[:2000]!r}\n{traceback.format_exc()}")
                answer = Answer(418, {"fake": repr(error)})
            if answer is self.CUT:
                http.close_connection = True
                return
            answer = answer if isinstance(answer, Answer) else Answer(200, answer)
            body = (
                b"" if answer.body is None else answer.body if isinstance(answer.body, bytes) else to_json(answer.body).encode()
            )
        http.send_response(answer.status)
        for name, value in {"content-type": "application/json", "content-length": len(body), **answer.headers}.items():
            http.send_header(name, str(value))
        with contextlib.suppress(ConnectionError):  # The caller may have been stopped.
            http.end_headers()
            http.wfile.write(body)


class Refused(Exception):
    """The program ended with an error. The text is its output."""


class Integration:
    """The result of `init --template order-to-cash --use …`, with every address on loopback and without rate limits.

    `urls` has the address of each connector that the test serves. It replaces the vendor's hosts through company.yaml, and
    is the value of its variables that end in `_URL`. Others without a default get a made-up value, unless they are in `env`.
    With `use` None, the folder is there already.
    """

    def __init__(self, folder, use, urls=None, env=None, template="order-to-cash"):
        self.folder = Path(folder)
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.folder.parent), "NO_COLOR": "1"}
        if use is not None:
            self.run_program("init", "--template", template, *(["--use", use] if use else []), self.folder)
        self.packages = self.folder / ".packages"
        models = self.list_models()
        for file in sorted([*self.packages.glob("**/sources/*.yaml"), *self.packages.glob("*/connectors/*.yaml")]):
            if file.name.endswith(".test.yaml") or file.relative_to(self.packages).parts[0] in models:
                continue
            text = re.sub(r"(?m)^\s*#.*\n", "", file.read_text())
            name = re.search(r"(?m)^connector: *(\S+)", text)
            url = (urls or {}).get(name and name[1], NOWHERE)
            for variable, default in re.findall(r'"env:(\w+)"(, *default)?', text):
                if variable.endswith("_URL"):
                    self.env[variable] = url
                elif not default:
                    self.env[variable] = "ab" * 32
            if name:
                self.redirect(name[1], text, url)
        if "SMTP_URL" in self.env:
            self.env["SMTP_URL"] = self.env["SMTP_URL"].replace("http:", "smtp:")
        self.env.update(env or {})

    def list_models(self):
        """Returns the packages that are pinned only because another's connector is like theirs."""
        manifests = "".join(file.read_text() for file in self.packages.glob("*/package.yaml"))
        models = set(re.findall(r"(?m)^connector_like: *(\S+)", manifests))
        return models and models - set(yaml.safe_load((self.folder / "company.yaml").read_text())["systems"])

    def redirect(self, connector, text, url):
        """Replaces the addresses that a connector's file names without a variable, its limits and its waits."""
        assert re.search(r'(?m)^base_url: \{ref: "env:\w+_URL"', text), f"{connector} would call its vendor"
        auth = {key: url + path for key, path in re.findall(r"(?m)^ +((?:token|authorize)_url): https://[^/]+(\S*)", text)}
        lifted = re.findall(r"\b(rate|burst|daily):", re.search(r"(?m)^limits:.*", text)[0])
        limits = {"concurrency": 4} | dict.fromkeys(lifted)
        retry = {"base": "50ms", "cap": "500ms", "within": "1h"}
        overlay(self.folder, "connectors", connector, auth=auth, limits=limits, retry=retry)

    def set_scope(self, connector, scope):
        """Keeps the connector's token address on loopback."""
        auth = yaml.safe_load((self.folder / "company.yaml").read_text())["connectors"][connector]["auth"]
        overlay(self.folder, "connectors", connector, auth=auth | {"scope": scope})

    def edit(self, path, old, new):
        """Replaces a text in a file, as a user would."""
        file = self.folder / path
        assert old in file.read_text(), f"{path} has no {old!r}"
        file.write_text(file.read_text().replace(old, new))

    @contextlib.contextmanager
    def adapt(self, system, beside_another_company=False, **keys):
        """Gives a system these keys of company.yaml, such as `hooks`, during a `with`."""
        file = self.folder / "company.yaml"
        before = file.read_text()
        company = yaml.safe_load(before)
        company["systems"][system] = keys
        set_key(self.folder, "systems", company["systems"])
        if beside_another_company:
            own = {key: company.pop(key) for key in ("zone", "currency", "roles") if key in company}
            company["companies"] = {"de": own | {"main": True}, "us": {"roles": {"receivables": "other"}}}
            company["systems"]["other"] = {"is": keys.get("is", system)}
            file.write_text(yaml.safe_dump(company))
            self.run_program("add", "--config-dir", self.folder)
        try:
            yield
        finally:
            file.write_text(before)

    def run_program(self, *arguments, stdin=""):
        """Returns the output, or raises `Refused`."""
        command = [PROGRAM, *map(str, arguments)]
        done = subprocess.run(command, env=self.env, input=stdin, capture_output=True, text=True, timeout=300)
        if done.returncode != 0:
            raise Refused(done.stdout + done.stderr)
        return done.stdout

    def lint(self):
        return self.run_program("lint", "--deny-warnings", self.folder)

    def test(self, *options):
        return self.run_program("test", self.folder, *options)

    def check(self, connector, *options):
        return self.run_program("connectors", "check", connector, "--config-dir", self.folder, *options)

    def verify(self, connector, *options, **sample):
        settings = [f"--set={name}={value}" for name, value in sample.items()]
        return self.run_program("connectors", "verify", connector, "--yes", "--config-dir", self.folder, *settings, *options)

    def call(self, connector, operation, data, *options):
        """Returns the result of an operation, or raises `Refused`. Each call has a new idempotency key."""
        arguments = ["connectors", "try", connector, operation, to_json(data), "--json", "--config-dir", self.folder]
        output = parse_json(self.run_program(*arguments, *options))
        return output.get("answer", output)["result"]


class Node(base.Node):
    """A node that runs an integration during a `with`. Settings are written as for `run --set`; a `name` keeps its store."""

    def __init__(self, integration, *settings, name=None):
        self.integration = integration
        settings = [f"node.config_dir={integration.folder}", *settings]
        super().__init__(integration.folder.parent, settings, name=name or f"node-{uuid.uuid4().hex[:8]}", env=integration.env)
        self.env["SYNCLINE_CONNECT_URL"] = f"{self.url}/connect/callback"

    def request(self, method, path, body=None, headers=None):
        """Returns the node's `Answer`. Bytes are sent as they are, anything else as JSON."""
        anonymous = {} if path.startswith("/v1/") else {"authorization": ""}
        data = body if body is None or isinstance(body, bytes) else to_json(body).encode()
        answer = self.fetch(method, path, data, anonymous | (headers or {}))
        text = answer.text
        return Answer(answer.status, parse_json(text) if text.startswith(("{", "[")) else text, dict(answer.headers))

    def run_program(self, *arguments):
        """Runs a command that talks to this node, such as `source poll NAME`."""
        return self.integration.run_program(*arguments, "--node", self.url, "--token", f"file:{self.data / 'token'}")

    def poll(self, source):
        self.run_program("source", "poll", source)

    def send(self, entity, event, data, event_id=None):
        """Sends an event to an entity such as `order/A-1`, as a source would. One that is repeated has the same id."""
        cloud_event = {
            "specversion": "1.0",
            "id": event_id or uuid.uuid4().hex,
            "source": "test",
            "type": event,
            "subject": entity,
            "data": data,
        }
        answer = self.request("POST", "/v1/events", cloud_event, {"content-type": "application/cloudevents+json"})
        assert answer.status < 300, answer.body

    def connect(self, connector):
        """Signs in as a person would. The fake's token address must accept the code `code`."""
        started = self.request("POST", f"/v1/connectors/{connector}/connect", {})
        state = re.search(r"[?&]state=([^&\"]+)", to_json(started.body))
        assert state, started.body
        answer = self.request("GET", f"/connect/callback?code=code&state={state[1]}")
        assert answer.status == 200, answer.body

    def read_entity(self, entity):
        """Returns an entity with its `status` and `fields`, or None."""
        answer = self.request("GET", f"/v1/entities/{entity}")
        return answer.body if answer.status == 200 else None

    def list_exceptions(self):
        return base.drop_api_ends(self.request("GET", "/v1/exceptions").body["items"])

    def wait_until(self, condition, what, seconds=60):
        """Like `wait_until`, and shows the open exceptions if it waits in vain."""
        return base.wait_until(condition, lambda: f"{what}; exceptions: {self.list_exceptions()}", seconds)

    def wait_for_state(self, entity, *states):
        base.wait_until(
            lambda: (self.read_entity(entity) or {}).get("status") in states,
            lambda: f"{entity} to be in {states}: {self.read_entity(entity)}; exceptions: {self.list_exceptions()}",
            60,
        )
        return self.read_entity(entity)
