"""Sends messages to the source `hook`."""

import base64
import hmac
import json
import selectors
import socket
import time

from .processes import PATIENCE
from .tally import SECRET


def _sign(message):
    body, now = json.dumps({"type": "counted", **message}), int(time.time())
    signature = base64.b64encode(hmac.digest(SECRET, f"{message['id']}.{now}.{body}".encode(), "sha256")).decode()
    return body.encode(), {"webhook-id": message["id"], "webhook-timestamp": str(now), "webhook-signature": f"v1,{signature}"}


def send_webhook(node, message):
    node.request("/hooks/hook", *_sign(message))


def time_webhooks(node, messages, connections=64):
    """Sends messages as fast as the node answers, those of a key in order, and returns the seconds that it took.

    Requests are prepared beforehand and written to bare sockets, so that the sender takes little time from the node.
    """
    lanes, lane_of_key = [[] for _ in range(connections)], {}
    for message in messages:
        body, headers = _sign(message)
        headers |= {"host": "localhost", "content-type": "application/json", "content-length": len(body)}
        head = "POST /hooks/hook HTTP/1.1\r\n" + "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        lanes[lane_of_key.setdefault(message["key"], len(lane_of_key) % connections)].append(f"{head}\r\n".encode() + body)
    began = time.monotonic()
    with selectors.DefaultSelector() as selector:
        for lane in filter(None, lanes):
            lane.reverse()
            connection = socket.create_connection(("127.0.0.1", node.port), PATIENCE)
            connection.sendall(lane[-1])
            selector.register(connection, selectors.EVENT_READ, lane)
        while selector.get_map():
            ready = selector.select(PATIENCE)
            assert ready, "the node does not answer"
            for (connection, _, _, lane), _ in ready:
                status = _read_status(connection)
                assert status < 300 or status in (429, 503), f"a webhook was answered with {status}"
                if status < 300:
                    lane.pop()
                if lane:
                    connection.sendall(lane[-1])
                else:
                    selector.unregister(connection)
                    connection.close()
    return time.monotonic() - began


def _read_status(connection):
    answer = b""
    while True:
        part = connection.recv(65536)
        assert part, "the node has closed a connection"
        answer += part
        head, has_head, body = answer.partition(b"\r\n\r\n")
        if has_head and len(body) >= int(head.partition(b"content-length: ")[2].partition(b"\r")[0] or 0):
            return int(head[9:12])
