"""A proxy in front of the ERP that cuts off answers to writes after the ERP has applied them."""

import http.client
import json
import random
import re
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

READS = re.compile("read|search|get|login|version|authenticate|check|has_|on_change|today")
# Headers that belong to one connection.
OWN_HEADERS = {"connection", "keep-alive", "transfer-encoding", "content-length"}


def name_write(verb: str, path: str, body: bytes) -> str | None:
    """Returns the model and method of a call that may change something; None for a read."""
    name = f"{verb} {re.sub('/[0-9]+(?=/|$)', '', path.partition('?')[0])}"
    try:
        call = json.loads(body)
    except ValueError:
        call = None
    if isinstance(call, dict) and "query" in call:  # GraphQL
        mutation = re.match(r"mutation.*?done: (\w+)", call["query"])
        return mutation[1] if mutation else None
    if isinstance(call, dict) and "method" in call and "params" in call:
        name = call["method"]
        if isinstance(call["params"], dict) and "args" in call["params"]:  # Odoo's JSON-RPC
            name = ".".join(map(str, call["params"]["args"][3:5])) or call["params"]["method"]
    return None if verb == "GET" or READS.search(re.split("[./]", name.rstrip("/"))[-1]) else name


class Proxy(ThreadingHTTPServer):
    """While `share` is above zero, cuts the first answer to each kind of write, and that share of the others."""

    request_queue_size = 64

    def __init__(self, port: int, erp_port: int, seed: int) -> None:
        super().__init__(("127.0.0.1", port), Handler)
        self.url = f"http://127.0.0.1:{port}"
        self.erp_port = erp_port
        self.share = 0.0
        self.requests = self.writes = 0
        self.cuts: list[str] = []
        self.chance = random.Random(seed)
        self.lock = threading.Lock()
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def should_cut(self, write: str | None) -> bool:
        with self.lock:
            self.requests += 1
            if write is None or not self.share:
                return False
            self.writes += 1
            if write in self.cuts and self.chance.random() >= self.share:
                return False
            self.cuts.append(write)
            return True

    def stop(self) -> None:
        self.shutdown()
        self.server_close()


class Handler(BaseHTTPRequestHandler):
    server: Proxy

    def forward(self) -> None:
        erp = http.client.HTTPConnection("127.0.0.1", self.server.erp_port, timeout=600)
        try:
            body = self.rfile.read(int(self.headers.get("content-length", 0)))
            erp.request(self.command, self.path, body, {k: v for k, v in self.headers.items() if k.lower() not in OWN_HEADERS})
            answer = erp.getresponse()
            content = answer.read()
            if answer.status < 300 and self.server.should_cut(name_write(self.command, self.path, body)):
                return
            self.send_response_only(answer.status)
            for name, value in answer.getheaders():
                if name.lower() not in OWN_HEADERS:
                    self.send_header(name, value)
            self.send_header("content-length", str(len(content)))
            self.send_header("connection", "close")
            self.end_headers()
            self.wfile.write(content)
        except (OSError, http.client.HTTPException):
            return  # One side was killed, and the other sees its connection end.
        finally:
            erp.close()

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = forward
