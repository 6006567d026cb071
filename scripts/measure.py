"""The parts that scripts/spike and scripts/soak share: a node, the load generator, tables and pictures. Standard library only."""

import base64
import collections
import contextlib
import html
import http.client
import json
import math
import os
import re
import resource
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
MIB = 1 << 20
BLUE, ORANGE, RED, GREEN, GREY = "#3366cc", "#e69f00", "#c0392b", "#00876c", "#b8bec6"


def read_setting(name, default=None):
    return os.environ.get(name) or default


def parse_seconds(text):
    """Parses `90`, `90s`, `10m` or `1h30m`."""
    if not re.fullmatch(r"(\d+[hms] ?)+|\d+", text):
        sys.exit(f"{text!r} is not a duration; write e.g. 90s, 10m or 2h")
    return sum(int(count) * {"h": 3600, "m": 60}.get(unit, 1) for count, unit in re.findall(r"(\d+)([hms]?)", text))


def log(text):
    print(text, file=sys.stderr, flush=True)


@contextlib.contextmanager
def open_lab(name):
    """Yields a `Lab`. Afterwards stops its processes, copies reports and logs to $KEEP, and deletes the stores."""
    program = read_setting("SYNCLINE")
    if not program:
        subprocess.run("cargo build --profile production --locked --quiet -p syncline".split(), cwd=ROOT, check=True)
        program = ROOT / "target/production/syncline"
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(143))
    (ROOT / "target").mkdir(exist_ok=True)  # not /tmp, which may be memory: an fsync there costs nothing
    lab = Lab(Path(program).resolve(), Path(tempfile.mkdtemp(prefix=f"{name}.", dir=ROOT / "target")))
    try:
        yield lab
    finally:
        for process in lab.processes:
            process.kill()
            process.wait()
        if keep := read_setting("KEEP"):
            os.makedirs(keep, exist_ok=True)
            for file in [*lab.work.glob("*.json"), *lab.work.glob("*.log")]:
                shutil.copy(file, keep)
        shutil.rmtree(lab.work)


class Lab:
    """A node that runs a copy of benches/load, and the generators that send to it."""

    def __init__(self, program, work):
        self.program, self.work, self.processes, self.node = program, work, [], None
        self.config, self.data = work / "config", work / "data"
        shutil.copytree(ROOT / "benches/load", self.config)
        self.env = {**os.environ, "SYNCLINE_LOAD_SECRET": "whsec_" + base64.b64encode(os.urandom(32)).decode()}
        with socket.create_server(("127.0.0.1", int(read_setting("PORT", 0)))) as probe:
            self.port = probe.getsockname()[1]
        self.api = http.client.HTTPConnection("127.0.0.1", self.port, timeout=60)
        self.token = ""

    def spawn(self, arguments, **streams):
        self.processes.append(subprocess.Popen([self.program, *map(str, arguments)], env=self.env, cwd=ROOT, **streams))
        return self.processes[-1]

    def start_node(self, *settings):
        """Starts the node with these settings and those of $SET, and waits until it is ready."""
        settings = [f"node.config_dir={self.config}", f"node.data_dir={self.data}", f"http.listen=127.0.0.1:{self.port}",
                    "log.level=warn", *settings, *read_setting("SET", "").split()]
        with open(self.work / "node.log", "a") as file:
            self.node = self.spawn(["run", *(f"--set={one}" for one in settings)], stdout=file, stderr=file)
        deadline = time.monotonic() + 120
        while time.monotonic() < deadline:
            self.check_node()
            with contextlib.suppress(OSError, http.client.HTTPException):
                if self.ask("/readyz")[0] == 200:
                    self.token = (self.data / "token").read_text().strip()
                    return
            time.sleep(0.1)
        self.fail("the node did not become ready")

    def kill_node(self):
        self.node.kill()
        self.node.wait()

    def check_node(self):
        if self.node.poll() is not None:
            self.fail(f"the node ended with code {self.node.returncode}")

    def fail(self, reason):
        sys.exit(f"{reason}; the end of its log:\n{(self.work / 'node.log').read_text()[-4000:]}")

    def ask(self, path):
        """Returns the status and body of a GET. Tries twice, because the node closes idle connections."""
        for is_last in (False, True):
            try:
                self.api.request("GET", path, headers={"authorization": f"Bearer {self.token}"} if self.token else {})
                answer = self.api.getresponse()
                return answer.status, answer.read()
            except (OSError, http.client.HTTPException):
                self.api.close()
                if is_last:
                    raise

    def read_json(self, path):
        """Returns the answer to a GET, or None for 404. Waits while the node is busy."""
        for _ in range(100):
            status, body = self.ask(path)
            if status not in (429, 503):
                break
            time.sleep(0.2)
        if status not in (200, 404):
            self.fail(f"the node answered {path} with {status} {body[:300]}")
        return json.loads(body) if status == 200 else None

    def read_memory(self, key):
        """Returns the node's `VmRSS` or `VmHWM`, in bytes."""
        self.check_node()
        return int(re.search(rf"{key}:\s*(\d+)", Path(f"/proc/{self.node.pid}/status").read_text())[1]) * 1024

    def measure_store(self):
        """Returns the bytes that the store takes on disk."""
        size = 0
        for file in self.data.rglob("*"):
            with contextlib.suppress(FileNotFoundError):
                size += file.stat().st_blocks * 512
        return size

    def start_load(self, name, source, *arguments):
        with open(self.work / f"{name}.json", "w") as file:
            url = f"http://127.0.0.1:{self.port}/hooks/{source}"
            return self.spawn(["load", url, "--json", "--run-id", name, "--cpu-of", self.node.pid, *arguments], stdout=file)

    def read_report(self, name, process):
        """Waits for a generator and returns its report."""
        if process.wait() != 0:
            sys.exit(f"the generator `{name}` ended with code {process.returncode}")
        self.check_node()
        return json.loads((self.work / f"{name}.json").read_text())


def format_ms(us):
    return "–" if us is None else f"{us / 1000:,.1f} ms"


def format_latency(percentiles, *keys):
    return ", ".join(format_ms((percentiles or {}).get(f"{key}_us")) for key in keys)


def format_counts(counts):
    return ", ".join(f"{count:,} × {name}" for name, count in counts.items()) or "none"


Row = collections.namedtuple("Row", "title value goal is_met", defaults=("", None))


def print_table(title, rows):
    """Prints rows as Markdown, and returns the exit code: 1 if a goal is missed."""
    print(f"| {title} | measured | goal | |\n| --- | ---: | ---: | --- |")
    for row in rows:
        print(f"| {row.title} | {row.value} | {row.goal} | { {True: 'met', False: '**missed**', None: ''}[row.is_met] } |")
    return int(any(row.is_met is False for row in rows))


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
        parts.append(draw_text(LEFT - 8, to_y(tick) + 4, f"{tick:,g}", 'text-anchor="end"'))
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
    log(f"wrote {file}")
