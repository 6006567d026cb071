"""Traces, read with OpenTelemetry's own types and by its collector; metrics, read by Prometheus."""

import collections
import contextlib
import http.server
import json
import os
import shutil
import sys
import threading
import time
import urllib.error
import urllib.request

import pytest

from kit import OWNER, ROOT, Cluster, Node, Server, find_program, free_port, require_module, wait_for, write_files
from kit.tally import ENV, define_messages, make_message, write_tally
from kit.webhooks import _sign, send_webhook

CANARY = "canary-7f3a"
SENDER = "00f067aa0ba902b7"

Span = collections.namedtuple("Span", "name trace id parent kind start end attributes resource links is_error")


def read_attributes(owner):
    return {pair.key: getattr(pair.value, pair.value.WhichOneof("value")) for pair in owner.attributes}


class Endpoint(http.server.ThreadingHTTPServer):
    """Keeps what is posted to it, and answers with the status that `answer(body)` returns."""

    def __init__(self):
        self.requests, self.answer = [], lambda body: 200
        endpoint = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self):
                body = self.rfile.read(int(self.headers["content-length"]))
                status = endpoint.answer(body)
                endpoint.requests.append((status, self.path, self.headers, body))
                with contextlib.suppress(OSError):
                    self.send_response(status)
                    self.send_header("content-length", "0")
                    self.end_headers()

            def log_message(self, *_):
                pass

        super().__init__(("127.0.0.1", free_port()), Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        threading.Thread(target=self.serve_forever, args=[0.02], daemon=True).start()

    def answer_first(self, *statuses):
        left = list(statuses)
        self.answer = lambda body: left.pop(0) if left else 200

    def list_spans(self, name=None, trace=None):
        types = require_module("opentelemetry.proto.collector.trace.v1.trace_service_pb2")
        batches = [types.ExportTraceServiceRequest.FromString(body) for status, _, _, body in self.requests[:] if status == 200]
        spans = [
            Span(
                span.name, span.trace_id.hex(), span.span_id.hex(), span.parent_span_id.hex(), span.kind,
                span.start_time_unix_nano, span.end_time_unix_nano, read_attributes(span), read_attributes(group.resource),
                [link.trace_id.hex() for link in span.links], span.status.code == 2,
            )
            for batch in batches for group in batch.resource_spans for scope in group.scope_spans for span in scope.spans
        ]  # fmt: skip
        return sorted((span for span in spans if name in (None, span.name) and trace in (None, span.trace)), key=lambda span: span.start)

    def wait_for_outcome(self, trace):
        """Returns the spans of a trace when its call has ended and all parents have arrived."""

        def read():
            spans = self.list_spans(trace=trace)
            has_ended = any(span.attributes.get("syncline.message.name") == "effect.outcome" for span in spans)
            return has_ended and {span.parent for span in spans} <= {span.id for span in spans} | {SENDER} and spans

        return wait_for(read, "the outcome's span")


@pytest.fixture
def collector():
    with Endpoint() as endpoint:
        yield endpoint
        endpoint.shutdown()


@pytest.fixture
def vendor():
    with Endpoint() as endpoint:
        yield endpoint
        endpoint.shutdown()


@pytest.fixture
def config(folder, vendor):
    """The process `tally`, which calls `vendor`, with the signed source `hook` and the source `open`, which checks nothing."""
    busy = {"when": "status == 503", "is": "busy", "wait": "1"}
    report = {"method": "POST", "path": f"/{CANARY}", "idempotency": "natural", "outcomes": [{"when": "status == 200", "is": "ok"}, busy]}
    connector = {
        "connector": "server", "owner": OWNER, "base_url": vendor.url, "auth": {"scheme": "bearer", "token": {"ref": "env:VENDOR_TOKEN"}},
        "class": {"failure_tolerance": "2s"}, "retry": {"base": "50ms", "cap": "1s"}, "limits": {"concurrency": 16},
        "breaker": {"failures": 10_000, "open_for": "1s"}, "operations": {"report": report},
    }  # fmt: skip
    preset = {
        "preset": "open", "title": "Open", "docs": "https://example.com", "verify": {"scheme": "none", "allow_unsigned": True},
        "identify": {"id": "json:/id", "type": "json:/type"}, "retry_span": "1d", "retention": "7d",
    }  # fmt: skip
    source = {"source": "open", "owner": OWNER, "preset": "open", "messages": define_messages()}
    files = {"connectors/server.yaml": connector, "sources/presets/open.yaml": preset, "sources/open.yaml": source}
    return write_files(write_tally(folder, has_output=True), files)


def build_env(url, **more):
    return {**ENV, "VENDOR_TOKEN": CANARY, "OTEL_EXPORTER_OTLP_ENDPOINT": url, **more}


def send_traced(node, key, n=1, flags="01", source="hook", **headers):
    """Sends a message in a new trace of the sender, and returns the trace's id."""
    trace = os.urandom(16).hex()
    body, signature = _sign(make_message(key, n, CANARY))
    node.request(f"/hooks/{source}?{CANARY}", body, {**signature, "traceparent": f"00-{trace}-{SENDER}-{flags}", **headers})
    return trace


def draw_tree(spans, parent=SENDER):
    """Returns the names of spans, each with its children."""
    children = [(span.name, draw_tree(spans, span.id)) for span in spans if span.parent == parent]
    return [{name: below} if below else name for name, below in children]


def test_a_trace_leads_from_the_sender_to_each_attempt_and_shows_no_data(folder, config, collector, vendor):
    headers = write_files(folder, {"headers": "authorization=Bearer%20first,x-team=ops"}) / "headers"
    settings = {"traces.headers": f"file:{headers}", "log.format": "json"}
    node = Node(folder, config, build_env(collector.url, OTEL_RESOURCE_ATTRIBUTES="site=test"), settings).start()
    vendor.answer_first(503)
    collector.answer_first(503)
    began = time.time_ns()
    trace = send_traced(node, "a")
    spans = collector.wait_for_outcome(trace)

    outcome = {"process tally": ["decide", "journal append"]}
    process = {"process tally": ["journal load", "decide", "journal append", "server report", {"server report": [outcome]}]}
    assert draw_tree(spans) == [{"POST /hooks/{source}": [{"deliver tally": [process]}]}]
    request, attempts = spans[0], collector.list_spans("server report")
    assert all(began <= span.start <= span.end <= time.time_ns() for span in spans)
    assert request.end >= collector.list_spans("journal append")[0].end
    assert (request.kind, attempts[0].kind) == (2, 3), "server and client"
    assert request.resource.items() >= {"service.name": "syncline", "service.instance.id": "node", "site": "test"}.items()
    keys = ["syncline.attempt", "http.response.status_code", "syncline.outcome"]
    assert [[span.is_error, *map(span.attributes.get, keys)] for span in attempts] == [[True, 1, 503, "busy"], [False, 2, 200, "ok"]]
    assert [sent["traceparent"] for _, _, sent, _ in vendor.requests] == [f"00-{trace}-{span.id}-01" for span in attempts]

    logs = [json.loads(line) for line in node.read_log().splitlines() if line.startswith("{")]
    ended = next(line for line in logs if line["message"] == "effect ended")
    assert (ended["span"]["trace_id"], ended["span"]["span_id"]) == (trace, attempts[1].id)

    # A later message of the flow has a trace of its own, and is exported when the node stops.
    headers.write_text("authorization=Bearer second")
    send_webhook(node, make_message("a", 2))
    assert node.stop() == 0
    later = [span for span in collector.list_spans() if span.trace != trace]
    assert (later[0].name, later[0].parent) == ("POST /hooks/{source}", "")
    assert [link for span in later for link in span.links] == [trace]
    assert {span.attributes["syncline.correlation_id"] for span in collector.list_spans("process tally")} == {"tally/a"}
    assert [collector.requests[at][2]["authorization"] for at in (0, -1)] == ["Bearer first", "Bearer second"]
    assert all(path == "/v1/traces" and CANARY.encode() not in body for _, path, _, body in collector.requests)


def test_only_an_authenticated_sender_decides_what_is_traced(folder, config, collector, vendor):
    node = Node(folder, config, build_env(collector.url), {"traces.ratio": 0}).start()
    with pytest.raises(urllib.error.HTTPError, match="401"):
        send_traced(node, "forged", **{"webhook-signature": "v1,AAAA"})
    send_traced(node, "stranger", source="open")
    unsampled = send_traced(node, "unsampled", flags="00")
    send_webhook(node, make_message("plain", 1))
    sampled = send_traced(node, "sampled")
    wait_for(lambda: len(vendor.requests) == 4, "the calls")
    assert node.stop() == 0
    assert {span.trace for span in collector.list_spans()} == {sampled}
    passed_on = {json.loads(body)["key"]: sent["traceparent"] for _, _, sent, body in vendor.requests}
    assert [passed_on[key] for key in ("stranger", "unsampled", "plain")] == [None, f"00-{unsampled}-{SENDER}-00", None]


def test_a_trace_follows_a_message_to_the_node_that_holds_its_entity(folder, config, collector):
    with Cluster(folder, config, build_env(collector.url)) as cluster:
        for node in cluster.nodes:
            node.start()
        cluster.wait_for_shards()
        keys = iter(range(1000))

        def send_and_find_forwarded():
            spans = collector.wait_for_outcome(send_traced(cluster.a, f"k{next(keys)}"))
            return any(span.name == "forward" and not span.is_error for span in spans) and spans

        spans = {span.id: span for span in wait_for(send_and_find_forwarded, "a forwarded message")}
    path, span = [], next(span for span in spans.values() if span.name == "server report")
    while span:
        path.insert(0, (span.resource["service.instance.id"], span.name))
        span = spans.get(span.parent)
    assert path == [("a", "POST /hooks/{source}"), ("a", "deliver tally"), ("a", "forward"), ("b", "process tally"), ("b", "server report")]


def test_a_collector_that_hangs_costs_spans_and_delays_neither_messages_nor_the_stop(folder, config, collector):
    asked, release = threading.Event(), threading.Event()
    collector.answer = lambda body: asked.set() or release.wait() and 200
    node = Node(folder, config, build_env(collector.url), {"traces.queue_max": 20}).start()
    try:
        send_traced(node, "a")
        wait_for(asked.is_set, "an export")
        for n in range(2, 22):
            send_traced(node, "a", n)
        assert node.metric("syncline_trace_spans_total", outcome="dropped") >= 20 * 5 - 20
        assert node.metric("syncline_trace_spans_total", outcome="exported") == 0
        assert node.stop() == 0
        assert "did not take the last spans in time" in node.read_log()
    finally:
        release.set()


def test_the_receiver_of_the_real_collector_takes_the_spans(folder, config):
    program = shutil.which("otel-tui", path=f"{ROOT}/target/otel-tui/bin:{os.environ['PATH']}")
    if not program:
        pytest.skip("MISSING: otel-tui, which only conda-forge has")
    # It shows what it has received only in a terminal.
    port, terminal = free_port(2), [sys.executable, "-uc", "import pty, sys; pty.spawn(sys.argv[1:])"]
    command = [*terminal, program, "--host", "127.0.0.1", "--http", port, "--grpc", port + 1, "--disable-internal-metrics"]
    screen = {"TERM": "xterm", "COLUMNS": "200", "LINES": "50", "AUTH_TOKEN": CANARY}
    with Server(command, folder / "otel-tui.log", port, screen) as receiver:
        env = build_env(f"http://127.0.0.1:{port}", OTEL_EXPORTER_OTLP_HEADERS=f"authorization=Bearer%20{CANARY}", OTEL_SERVICE_NAME="orders")
        node = Node(folder, config, env).start()
        send_traced(node, "a")
        node.wait_for(lambda: node.metric("syncline_trace_spans_total", outcome="exported") == 10, "all spans")
        receiver.wait_for(lambda: "orders" in receiver.read_log(), "the service on its screen")


def test_prometheus_reads_every_series_and_stores_the_exemplars(folder, config, collector):
    parser, program = require_module("prometheus_client.openmetrics.parser"), find_program("prometheus")
    node = Node(folder, config, build_env(collector.url)).start()
    assert node.metric("syncline_effect_duration_seconds_count", connector="server", operation="report") == 0
    assert node.metric("syncline_http_request_duration_seconds_count", route="/hooks/{source}", status="503") == 0

    port = free_port()
    job = {"job_name": "syncline", "scrape_interval": "1s", "static_configs": [{"targets": [f"127.0.0.1:{node.port}"]}]}
    write_files(folder, {"prometheus.yaml": {"scrape_configs": [job]}})
    options = [f"--config.file={folder}/prometheus.yaml", f"--storage.tsdb.path={folder}/tsdb", f"--web.listen-address=127.0.0.1:{port}"]
    with Server([program, *options, "--enable-feature=exemplar-storage"], folder / "prometheus.log", port) as prometheus:
        trace = send_traced(node, "a")
        spans = {span.id: span.name for span in collector.wait_for_outcome(trace)}

        def list_series(text):
            return {line.rpartition(" ")[0] for line in (line.partition(" # ")[0] for line in text.splitlines()) if line.startswith("syncline_")}

        before, text = node.request("/metrics"), node.request("/metrics", headers={"accept": "application/openmetrics-text"})
        assert list(parser.text_string_to_metric_families(text)), "the strict parser takes it"
        assert list_series(before) <= list_series(text) and "trace_id" not in before

        def find_exemplars(metric):
            url = f"http://127.0.0.1:{port}/api/v1/query_exemplars?query=syncline_{metric}_duration_seconds_bucket"
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as answer:
                labels = [one["labels"] for series in json.load(answer).get("data") or [] for one in series["exemplars"]]
            return {(one["trace_id"], spans[one["span_id"]]) for one in labels}

        for metric, name in [("http_request", "POST /hooks/{source}"), ("message", "process tally"), ("journal", "process tally"), ("effect", "server report")]:
            assert prometheus.wait_for(lambda: find_exemplars(metric), f"exemplars of {metric}") == {(trace, name)}


def test_a_call_grows_older_over_its_retries_and_a_restart_until_it_ends(folder, config, vendor):
    vendor.answer = lambda body: 503
    node = Node(folder, config, build_env("")).start()
    trace = send_traced(node, "old")
    sent_at = time.time()

    def check_age():
        at_least = time.time() - sent_at - 0.01
        assert node.metric("syncline_queue_oldest_seconds", connector="server") >= at_least
        return at_least > 2

    node.wait_for(lambda: len(vendor.requests) >= 2 and check_age(), "retries")
    assert node.metric("syncline_integration_late", kind="connector") == 1
    assert vendor.requests[0][2]["traceparent"] == f"00-{trace}-{SENDER}-01", "without a collector it is passed on unchanged"
    node.restart()
    check_age()

    # More young calls than are read from the head of the queue, where they stand in turn with the old one.
    tried = len(vendor.requests)
    wait_for(lambda: len(vendor.requests) > tried, "a retry after the restart")
    for number in range(60):
        send_webhook(node, make_message(f"young-{number}", 1))
    tried = len(vendor.requests)
    node.wait_for(lambda: check_age() and len(vendor.requests) > tried + 60, "a round of retries")

    vendor.answer = lambda body: 200
    node.wait_for(lambda: node.metric("syncline_queue_oldest_seconds", connector="server") == 0, "the end of all calls")
