"""What is special about buckets: objects that are replaced, long lists, names, credentials and redirects."""

import concurrent.futures
import contextlib
import datetime
import http.client
import http.server
import json
import threading

import pytest

from kit import OWNER, ROOT, Node, make_folder, write_files
from kit.tally import ENV, make_message, read_count, write_tally
from systems.buckets import BUCKET, Azurite, Minio, Moto


class Google(Moto):
    """Google's XML API is that of S3 with a bearer token and other names for some headers. `relay` renames them for moto."""

    name = "google"
    auth = {"scheme": "bearer", "token": {"ref": "env:BUCKET_KEY"}}

    def address(self, port):
        return f"gs+http://127.0.0.1:{port}/{BUCKET}"


@pytest.fixture(scope="module", params=[Moto, Google, Minio, Azurite], ids=lambda kind: kind.name)
def bucket(request, module_folder):
    with request.param(make_folder(module_folder / request.param.name)) as running:
        yield running


@contextlib.contextmanager
def relay(bucket, intercept):
    """Passes requests on to the server, and yields its own port. `intercept(request)` may return a status to answer with instead."""

    class Relay(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"
        disable_nagle_algorithm = True

        def answer(self):
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            status, headers, content = intercept(self), [("location", "http://127.0.0.1:1/"), ("content-length", "0")], b""
            if not status:
                sent = {name.replace("x-goog-copy", "x-amz-copy"): value for name, value in self.headers.items()}
                with contextlib.closing(http.client.HTTPConnection("127.0.0.1", bucket.port)) as server:
                    server.request(self.command, self.path, body, sent)
                    answer = server.getresponse()
                    status, headers, content = answer.status, answer.getheaders(), answer.read()
            self.send_response_only(status)
            for name, value in headers:
                self.send_header(*(("content-length", len(content)) if name.lower() == "transfer-encoding" else (name, value)))
            self.end_headers()
            self.wfile.write(content)

        do_GET = do_HEAD = do_PUT = do_DELETE = answer

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Relay) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield server.server_port
        finally:
            server.shutdown()


@contextlib.contextmanager
def watch(bucket, folder, path, intercept=lambda request: None, env=None, files=None, **rules):
    """Runs a node that watches `path` in the bucket."""
    with relay(bucket, intercept) as port:
        config = write_tally(folder)
        connector = {"connector": "server", "owner": OWNER, "base_url": bucket.address(port), "auth": bucket.auth, "retry": {"cap": "200ms"}}
        rules = {"connector": "server", "folder": path, "files": "*.ndjson", "every": "1s", **rules}
        send = {"event": "tally.counted", "to": {"process": "tally", "key": "body.key"}, "map": {"n": "dec(body.n)"}}
        source = {"source": "inbox", "owner": OWNER, "watch": rules, "batch": {"message": "counted"}, "messages": {"counted": {"send": [send]}}}
        files = {"connectors/server.yaml": {}, "sources/inbox.yaml": source, **(files or {})}
        write_files(config, files | {"connectors/server.yaml": connector | files["connectors/server.yaml"]})
        with Node(folder, config, ENV | bucket.env | (env or {})) as node:
            yield node


def write_rows(key, count, pad=0):
    return "".join(json.dumps(make_message(key, n + 1, "x" * pad)) + "\n" for n in range(count)).encode()


def test_an_object_that_is_replaced_is_neither_mixed_nor_deleted_unread(bucket, folder):
    name = "swap/März 1+1 %41&.ndjson"
    # Each is replaced by the next: before its second part is read, and before it is copied to the archive.
    steps = [(lambda request: "bytes=524288-" in request.headers.get("range", ""), "two"), (lambda request: request.command == "PUT", "end")]

    def replace(request):
        if steps and steps[0][0](request):
            bucket.put(name, write_rows(steps.pop(0)[1], 8, 100_000))

    bucket.put(name, write_rows("one", 8, 100_000))
    with watch(bucket, folder, "/swap", replace) as node:
        node.wait_for(lambda: name not in bucket.list("swap/"), "the archive")
        assert [read_count(node, key) for key in ("one", "two", "end")] == [5, 8, 8]
        assert bucket.get(name.replace("/", "/archive/")) == write_rows("end", 8, 100_000)
        assert node.exceptions() == []


# moto does not know Google's condition, and MinIO ignores that of S3.
@pytest.mark.parametrize("kind", [Moto, Azurite])
def test_an_object_that_is_replaced_just_before_its_deletion_is_read(kind, folder):
    with kind(folder) as bucket:
        later = [write_rows("late", 2)]

        def replace(request):
            if request.command == "DELETE" and later:
                bucket.put("late/a.ndjson", later.pop())

        bucket.put("late/a.ndjson", write_rows("early", 1))
        with watch(bucket, folder, "/late", replace, delete=True) as node:
            node.wait_for(lambda: not bucket.list("late/"), "the deletion")
            assert [read_count(node, key) for key in ("early", "late")] == [1, 2]


def test_a_crash_between_copy_and_deletion_loses_and_doubles_nothing(bucket, folder):
    is_copied, is_killed = threading.Event(), threading.Event()

    def refuse_deletion(request):
        if request.command == "DELETE" and not is_killed.is_set():
            is_copied.set()
            return 503

    bucket.put("crash/a.ndjson", write_rows("crash", 3))
    with watch(bucket, folder, "/crash", refuse_deletion) as node:
        node.wait_for(is_copied.is_set, "the copy")
        node.kill()
        is_killed.set()
        node.start().wait_for(lambda: not bucket.list("crash/a.n"), "the deletion")
        assert bucket.get("crash/archive/a.ndjson") == write_rows("crash", 3)
        assert read_count(node, "crash") == 3


def test_a_redirect_is_not_followed(bucket, folder):
    with watch(bucket, folder, "/moved", lambda request: 307) as node:
        assert "redirects are not followed" in json.dumps(node.wait_for(node.exceptions, "the exception"))


@pytest.mark.full
def test_files_and_markers_are_found_beyond_the_first_page(bucket, folder):
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(lambda n: bucket.put(f"long/{n:04}.txt", b"x"), range(999)))
    for name in ("a", "b", "c"):
        bucket.put(f"long/{name}.ndjson", write_rows(name, 1))
    for name in ("a", "c"):
        bucket.put(f"long/{name}.ndjson.ok", b"")
    with watch(bucket, folder, "/long", marker=".ok", delete=True) as node:
        node.wait_for(lambda: not bucket.list("long/c"), "the last file")
        assert [read_count(node, key) for key in "abc"] == [1, 0, 1]
        assert bucket.list("long/a") == []


@pytest.mark.parametrize("kind", [Minio, Azurite])  # moto accepts any
def test_wrong_credentials_are_reported_and_never_shown(kind, folder):
    with kind(folder) as bucket, watch(bucket, folder, "/wrong", env={"BUCKET_KEY": "canary00"}) as node:
        node.wait_for(lambda: "refuses the credentials" in node.request("/v1/entities/poll/inbox"), "the refusal")
        assert "canary" not in node.read_log() + node.request("/v1/entities/poll/inbox")


def test_a_sas_token_replaces_the_key_of_an_account(folder):
    from azure.storage.blob import generate_container_sas

    with Azurite(folder) as bucket:
        expiry = datetime.datetime.now(datetime.UTC) + datetime.timedelta(hours=1)
        token = generate_container_sas("tests", BUCKET, bucket.env["BUCKET_KEY"], permission="racwdl", expiry=expiry)
        bucket.put("sas/a.ndjson", write_rows("sas", 1))
        with watch(bucket, folder, "/sas", env={"BUCKET_KEY": token}) as node:
            node.wait_for(lambda: bucket.list("sas/") == ["sas/archive/a.ndjson"], "the archive")


def test_the_documented_process_writes_a_file_by_count_or_by_time(bucket, folder):
    process = (ROOT / "config/examples/shipments/processes/shipment_file.yaml").read_text()
    process = process.replace(">= 100", ">= 3").replace("15m", "2s").replace("initech.", "server.")
    put = {"put": "/batches/{input.number}.csv", "format": {"kind": "csv", "columns": ["n"]}, "body": "input.rows"}
    send = {"event": "shipment.collected", "to": {"process": "shipment_file", "key": "'initech'"}, "map": {"n": "body.n"}}
    source = {"source": "inbox", "owner": OWNER, "batch": {"message": "row"}, "messages": {"row": {"send": [send]}}}
    source["watch"] = {"connector": "server", "folder": "/collect", "every": "1s"}
    files = {"processes/shipment_file.yaml": process, "sources/inbox.yaml": source, "connectors/server.yaml": {"operations": {"write_shipments": put}}}
    bucket.put("collect/a.ndjson", write_rows("any", 7))
    with watch(bucket, folder, "/collect", files=files) as node:
        node.wait_for(lambda: len(bucket.list("batches/")) == 3, "three files")
    assert [bucket.get(f"batches/{number}.csv").split()[1:] for number in (1, 2, 3)] == [[b"1", b"2", b"3"], [b"4", b"5", b"6"], [b"7"]]
