"""The parts that scripts/bench, compare, spike and soak share: servers, loads, tables and pictures. For Linux; standard library only."""

import base64
import collections
import contextlib
import hmac
import html
import itertools
import json
import math
import os
import re
import resource
import select
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from tests.kit import node as kit
from tests.kit.node import ROOT, Failure, find_port

KEY = os.urandom(32)
SECRET = "whsec_" + base64.b64encode(KEY).decode()
RUNS = itertools.count(1)
MIB = 1 << 20


def say(text):
    print(text, file=sys.stderr, flush=True)


def read_setting(name, default=None):
    return os.environ.get(name) or default


def parse_seconds(text):
    """Parses `90`, `90s`, `10m` or `1h30m`."""
    if not re.fullmatch(r"(\d+[hms] ?)+|\d+", text):
        sys.exit(f"{text!r} is not a duration; write e.g. 90s, 10m or 2h")
    return sum(int(count) * {"h": 3600, "m": 60}.get(unit, 1) for count, unit in re.findall(r"(\d+)([hms]?)", text))


def run_main(main, usage=None):
    """Exits with the code that `main` returns, or with the text of its failure. A script that gives its usage takes no arguments."""
    if usage and sys.argv[1:]:
        sys.exit(usage)
    try:
        sys.exit(main())
    except Failure as error:
        sys.exit(str(error))


def build_production(*packages):
    command = "cargo build --profile production --locked --quiet --bins".split()
    subprocess.run([*command, *(f"--package={name}" for name in packages)], cwd=ROOT, check=True)


def run_git(*arguments):
    """Returns the output of git, or an empty text if it fails."""
    try:
        done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True, text=True)
    except OSError:
        return ""
    return done.stdout.strip() if done.returncode == 0 else ""


# ---- servers ----


def wait_until(condition, what, seconds=60, pause_max=0.02):
    """Waits until `condition` is true, and asks often enough to time it."""
    kit.wait_until(condition, what, seconds, pause_max=pause_max)


class Place(contextlib.ExitStack):
    """A folder and the servers that run in it. All of them are gone after the `with`."""

    prefix = ()  # A command that runs each server.

    def __init__(self):
        super().__init__()
        signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
        (ROOT / "target").mkdir(exist_ok=True)
        # Not in /tmp, which may be memory: a flush costs nothing there.
        self.folder = Path(tempfile.mkdtemp(prefix="measuring.", dir=ROOT / "target"))
        self.callback(shutil.rmtree, self.folder, ignore_errors=True)


def copy_config(place, *layers):
    """Returns a copy of benches/load, with other folders of benches/ laid over it.

    Its source has no intake, so that an acknowledged message is a processed one, and older programs can read it.
    """
    config = Path(tempfile.mkdtemp(prefix="config.", dir=place.folder))
    for layer in ("load", *layers):
        shutil.copytree(ROOT / "benches" / layer, config, dirs_exist_ok=True)
    add_source(config, "load")
    return config


def add_source(config, name, has_intake=False, key_prefix=""):
    """Writes the source of benches/load under a name. With a prefix, it has entities of its own."""
    text = (ROOT / "benches/load/sources/load.yaml").read_text().replace("source: load", f"source: {name}")
    if key_prefix:
        text = text.replace('key: "', f"key: \"'{key_prefix}' + ")
    (config / f"sources/{name}.yaml").write_text(text if has_intake else re.sub(r"(?m)^intake:.*\n", "", text))


def read_cpu(pid: int) -> float:
    """Returns the CPU time of a process so far, in seconds."""
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def allow_many_files():
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))


class Measured(kit.Server):
    """A server that runs in a place, and whose costs can be read."""

    def spawn_in(self, place, variables):
        self.place, self.command = place, [*place.prefix, *self.command]
        self.env |= {"SYNCLINE_LOAD_SECRET": SECRET, **(variables or {})}
        self.spawn()
        place.callback(self.close)

    def close(self):
        if self.process:
            with contextlib.suppress(Failure):
                self.stop(10)  # A program that records a profile writes it when it ends by itself.

    def build_url(self, path=""):
        return self.url + path

    def ask(self, path, may_be_missing=False):
        """Returns the body of a GET, or None if it may be missing and is. Waits while the server is busy."""
        for _ in range(100):
            answer = self.fetch("GET", path, headers={"content-type": ""})
            status, body = answer.status, answer.text
            if status not in (429, 503):
                break
            time.sleep(0.2)
        if status == 404 and may_be_missing:
            return None
        if status != 200:
            self.fail(f"answered {path} with {status} {body[:300]}")
        return body

    def read_cpu(self):
        """Returns the CPU time so far, in seconds."""
        return read_cpu(self.process.pid)

    def read_number(self, file, name):
        """Returns a number of a file in /proc/PID; 0 if this kernel does not keep it."""
        with contextlib.suppress(FileNotFoundError):
            for line in Path(f"/proc/{self.process.pid}/{file}").read_text().splitlines():
                if line.startswith(f"{name}:"):
                    return int(line.split()[1])
        return 0

    def read_memory(self, name):
        """Returns `VmRSS` or `VmHWM`, in bytes."""
        size = self.read_number("status", name) * 1024
        self.check_running()
        return size


class Server(Measured):
    """A process that answers on a port. It starts at once."""

    def __init__(self, place, port, command, variables=None, ready_path=None):
        super().__init__(command, place.folder / f"{Path(command[0]).name}-{port}.log", port, cwd=place.folder, ready_path=ready_path)
        self.spawn_in(place, variables)


class Node(kit.Node, Measured):
    """A node with an empty data directory. It starts at once."""

    def __init__(self, place, program, settings=(), config=None, variables=None, port=None, name=None, prefix=()):
        port, config = port or find_port(), config or copy_config(place)
        super().__init__(place.folder, [f"node.config_dir={config}", *settings], name=name or f"node-{port}", program=program,
                         prefix=prefix, port=port, data=f"data-{port}")
        self.spawn_in(place, variables)

    def read_metric(self, name, label=""):
        """Returns the sum of the series of `name` that have `label`."""
        lines = (line for line in self.ask("/metrics").splitlines() if line.startswith((name + "{", name + " ")))
        return sum(float(line.rpartition(" ")[2]) for line in lines if label in line)

    def measure_store(self):
        """Returns the bytes that the store takes on disk."""
        size = 0
        for file in self.data.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                size += file.stat().st_blocks * 512
        return size

    def list_exceptions(self):
        return json.loads(self.ask("/v1/exceptions"))["items"]

    def check_applied(self):
        """Fails if messages were put aside instead of applied: the figures would not be those of the node's work."""
        if items := self.list_exceptions():
            raise Failure(f"the node has exceptions, e.g. {items[0]}")


class Lab(Place):
    """A place with a copy of benches/load, for a script that has the variables SYNCLINE, SET, PORT and KEEP."""

    def __init__(self):
        if not read_setting("SYNCLINE"):
            build_production("syncline")
        self.program = Path(read_setting("SYNCLINE", ROOT / "target/production/syncline")).resolve()
        allow_many_files()
        super().__init__()
        self.config = copy_config(self)
        if keep := read_setting("KEEP"):
            self.callback(self.copy_reports, keep)

    def copy_reports(self, to):
        os.makedirs(to, exist_ok=True)
        for file in [*self.folder.glob("*.json"), *self.folder.glob("*.log")]:
            shutil.copy(file, to)

    def start_node(self, *settings):
        """Returns a ready node with these settings and those of $SET."""
        settings = ["log.level=warn", *settings, *read_setting("SET", "").split()]
        if port := int(read_setting("PORT", 0)):
            socket.create_server(("127.0.0.1", port)).close()  # Fails if another server would answer instead.
        return Node(self, self.program, settings, self.config, port=port, name="node").wait_until_ready()


# ---- loads ----


def read_ticks():
    """Returns the machine's ticks so far in which its hypervisor ran something else (steal time), and all ticks."""
    ticks = [int(number) for number in Path("/proc/stat").read_text().split()[1:9]]
    return ticks[7], sum(ticks)


def list_p99(seconds):
    """Returns the p99 of each of these seconds of a generator's series in which something was acknowledged, in µs."""
    return [second["acknowledged_p99_us"] for second in seconds if second["acknowledged_p99_us"] is not None]


class Load:
    """A run of `syncline load` against a server or a list of them. `source` is a name or a whole path. It begins at once."""

    def __init__(self, program, servers, name, source, *arguments):
        self.servers = servers if isinstance(servers, list) else [servers]
        place, path = self.servers[0].place, source if source.startswith("/") else f"/hooks/{source}"
        self.name, self.file = name, place.folder / f"{name}.json"
        command = [program, "load", ",".join(one.build_url(path) for one in self.servers), "--json", "--run-id", name, *arguments]
        with self.file.open("w") as report:
            self.process = subprocess.Popen(map(str, command), env={**os.environ, "SYNCLINE_LOAD_SECRET": SECRET}, stdout=report)
        place.callback(self.kill)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def read_report(self, seconds=None):
        """Waits for the end, at most `seconds`, and returns the report."""
        try:
            code = self.process.wait(seconds)
        except subprocess.TimeoutExpired as error:
            raise Failure(f"the generator `{self.name}` did not end within {seconds} s") from error
        for server in self.servers:
            server.check_running()
        if code != 0:
            raise Failure(f"the generator `{self.name}` ended with code {code}")
        return json.loads(self.file.read_text())


def run_load(generator, servers, seconds, rate=None, connections=256, entities=10_000, options=(), source="load"):
    """Loads each server at once, in a closed loop unless there is a rate. Returns the reports.

    An open loop adds no connections either. So it stays below `limits.in_flight_requests`, and a stall of the server shows as latency
    instead of as refusals, which no percentile includes.
    """
    arguments = ["--duration", f"{round(seconds * 1000)}ms", "--connections", connections, "--entities", entities, *options]
    arguments += ["--closed"] if rate is None else ["--rate", max(1, round(rate)), "--connections-max", connections]
    loads = [Load(generator, server, f"run{run}", source, "--seed", run, *arguments) for server, run in zip(servers, RUNS)]
    return [load.read_report(seconds + 120) for load in loads]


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


# ---- tables ----


def format_ms(us):
    return "–" if us is None else f"{us / 1000:,.1f} ms"


def format_latency(percentiles, *keys):
    return ", ".join(format_ms((percentiles or {}).get(f"{key}_us")) for key in keys)


def format_counts(counts):
    return ", ".join(f"{count:,} × {name}" for name, count in counts.items()) or "none"


Row = collections.namedtuple("Row", "title value goal is_met", defaults=("", None))
# In the goal of a row that is neither met nor missed for this reason. scripts/bench looks for it.
TOO_SHORT = "run too short to judge"


def print_table(title, rows):
    """Prints rows as Markdown, and returns the exit code: 1 if a goal is missed."""
    print(f"| {title} | measured | goal | |\n| --- | ---: | ---: | --- |")
    for row in rows:
        print(f"| {row.title} | {row.value} | {row.goal} | { {True: 'met', False: '**missed**', None: ''}[row.is_met] } |")
    return int(any(row.is_met is False for row in rows))


# ---- pictures ----


BLUE, ORANGE, RED, GREEN, GREY = "#3366cc", "#e69f00", "#c0392b", "#00876c", "#b8bec6"
# `style` is "area" (stacked on the areas before it), "line" or "dashes". `values` has None where nothing was measured.
Curve = collections.namedtuple("Curve", "name colour style values")
Panel = collections.namedtuple("Panel", "title curves is_log", defaults=(False,))
WIDTH, LEFT, RIGHT, PANEL_HEIGHT = 860, 64, 836, 140


def choose_step(span, count):
    """Returns a round step that divides `span` into at most `count` parts."""
    power = 10 ** math.floor(math.log10(span / count))
    return next(power * factor for factor in (1, 2, 5, 10) if power * factor * count >= span)


def draw_text(x, y, text, more=""):
    return f'<text x="{x:.1f}" y="{y:.1f}" {more}>{html.escape(text)}</text>'


def draw_panel(panel, top, xs):
    """Returns the elements of a panel. Value n is drawn from xs[n] to xs[n + 1]."""
    stack, curves = [0] * (len(xs) - 1), []
    for curve in panel.curves:
        if curve.style == "area":
            stack = [below + value for below, value in zip(stack, curve.values)]
            curves.insert(0, curve._replace(values=stack))
        else:
            curves.append(curve)
    values = [value for curve in curves for value in curve.values if value] or [1]
    if panel.is_log:
        low = math.floor(math.log10(min(values)))
        ticks, scale = [10**n for n in range(low, math.floor(math.log10(max(values))) + 2)], math.log10
    else:
        step = choose_step(max(values), 5)
        ticks, scale = [step * n for n in range(math.ceil(max(values) / step) + 1)], float

    def to_y(value):
        return top + PANEL_HEIGHT * (scale(ticks[-1]) - scale(max(value, ticks[0]))) / (scale(ticks[-1]) - scale(ticks[0]))

    parts = [draw_text(LEFT, top - 12, panel.title, 'font-weight="bold"')]
    for tick in ticks:
        parts.append(f'<path d="M{LEFT} {to_y(tick):.1f}H{RIGHT}" stroke="#dde1e6"/>')
        parts.append(draw_text(LEFT - 8, to_y(tick) + 4, f"{tick:,.10g}", 'text-anchor="end"'))
    for curve in curves:
        path, is_joined = "", False
        for n, value in enumerate(curve.values):
            if value is not None:
                path += f"V{to_y(value):.1f}" if is_joined else f"M{xs[n]:.1f} {to_y(value):.1f}"
                path += f"H{xs[n + 1]:.1f}"
            is_joined = value is not None
        if curve.style == "area":
            parts.append(f'<path d="{path}V{top + PANEL_HEIGHT}H{xs[0]:.1f}Z" fill="{curve.colour}"/>')
        elif path:
            dashes = ' stroke-dasharray="4 3"' if curve.style == "dashes" else ""
            parts.append(f'<path d="{path}" fill="none" stroke="{curve.colour}" stroke-width="1.5"{dashes}/>')
    x = RIGHT
    for curve in reversed([curve for curve in panel.curves if curve.name]):
        x -= 6.8 * len(curve.name) + 32
        height = 10 if curve.style == "area" else 2
        parts.append(f'<rect x="{x + 8:.1f}" y="{top - 16 - height / 2}" width="12" height="{height}" fill="{curve.colour}"/>')
        parts.append(draw_text(x + 24, top - 12, curve.name))
    return parts


def write_picture(out, name, title, edges, unit, shade, panels):
    """Writes panels over one time axis as SVG to the file `out`, or to `name` if `out` is a directory.

    Value n of each curve lasts from edges[n] to edges[n + 1]. `shade` is a span of time to highlight.
    """
    def to_x(at):
        return LEFT + (RIGHT - LEFT) * at / edges[-1]

    height, step = 70 + len(panels) * (PANEL_HEIGHT + 60), choose_step(edges[-1], 12)
    parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{WIDTH}" height="{height}" viewBox="0 0 {WIDTH} {height}" '
             'font-family="sans-serif" font-size="12" fill="#222">',
             f'<title>{html.escape(title)}</title><rect width="100%" height="100%" fill="#fff"/>',
             draw_text(LEFT, 28, title, 'font-size="15" font-weight="bold"')]
    for n, panel in enumerate(panels):
        top, left, right = 72 + n * (PANEL_HEIGHT + 60), to_x(shade[0]), to_x(shade[1])
        parts.append(f'<rect x="{left:.1f}" y="{top}" width="{right - left:.1f}" height="{PANEL_HEIGHT}" fill="#f4f5f7"/>')
        parts += draw_panel(panel, top, [to_x(edge) for edge in edges])
        for tick in (step * k for k in range(int(edges[-1] / step) + 1)):
            parts.append(draw_text(to_x(tick), top + PANEL_HEIGHT + 16, f"{tick:g}", 'text-anchor="middle"'))
    parts += [draw_text((LEFT + RIGHT) / 2, height - 20, unit, 'text-anchor="middle"'), "</svg>\n"]
    file = Path(out) / name if Path(out).is_dir() else Path(out)
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text("\n".join(parts), encoding="utf-8")
    say(f"wrote {file}")
