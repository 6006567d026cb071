"""The example for Pub/Sub against Google's emulator, behind a gate that signs a service account in as Google does."""

import http.client
import http.server
import json
import threading
import time
import urllib.parse

import pytest

from kit import ROOT, Node, free_port, require_module, stall
from kit.tally import ENV, check_tallies, make_message, write_tally
from kit.traffic import wait_for_tallies
from systems.pubsub import PROJECT, PubSub

ACCOUNT = "syncline@tests.iam.gserviceaccount.com"


class Gate(http.server.BaseHTTPRequestHandler):
    """Issues tokens at /token, and passes other calls to the emulator if they have the newest one."""

    def do_POST(self):
        gate, body = self.server, self.rfile.read(int(self.headers["content-length"]))
        if self.path == "/token":
            form = dict(urllib.parse.parse_qsl(body.decode()))
            claims = gate.jwt.decode(form["assertion"], gate.public_key, audience=f"{gate.url}/token")
            assert (claims["iss"], claims["scope"]) == (ACCOUNT, "https://www.googleapis.com/auth/pubsub")
            gate.token += 1
            return self.answer(200, json.dumps({"access_token": f"t{gate.token}", "expires_in": 3599, "token_type": "Bearer"}).encode())
        if self.headers["authorization"] != f"Bearer t{gate.token}":
            return self.answer(401, b'{"error": {"code": 401, "status": "UNAUTHENTICATED"}}')
        emulator = http.client.HTTPConnection("127.0.0.1", gate.emulator_port)
        emulator.request("POST", self.path, body, {"content-type": "application/json"})
        answer = emulator.getresponse()
        gate.calls.append((self.path.rpartition(":")[2], answer.status))
        return self.answer(answer.status, answer.read())

    def answer(self, status, body):
        self.send_response(status)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


@pytest.fixture(scope="module")
def pubsub(module_folder):
    with PubSub(module_folder) as pubsub:
        # The emulator cannot seek a subscription with ordering. Pulls of a closed reader stay open behind the gate, and lease messages.
        pubsub.create_topic("orders", retain_acked_messages=True, enable_message_ordering=False, ack_deadline_seconds=2)
        pubsub.create_topic("picking")
        yield pubsub


@pytest.fixture(scope="module")
def gate(pubsub):
    rsa, pem = (require_module(f"cryptography.hazmat.primitives.{name}") for name in ("asymmetric.rsa", "serialization"))
    key = rsa.generate_private_key(65537, 2048)
    with http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Gate) as gate:
        gate.private_key = key.private_bytes(pem.Encoding.PEM, pem.PrivateFormat.PKCS8, pem.NoEncryption()).decode()
        gate.public_key = key.public_key().public_bytes(pem.Encoding.PEM, pem.PublicFormat.SubjectPublicKeyInfo)
        gate.jwt, gate.token, gate.calls, gate.emulator_port = require_module("google.auth.jwt"), 0, [], pubsub.port
        gate.url, gate.handle_error = f"http://127.0.0.1:{gate.server_port}", lambda *_: None
        threading.Thread(target=gate.serve_forever, args=[0.05], daemon=True).start()
        yield gate
        gate.shutdown()


@pytest.fixture(scope="module")
def node(gate, module_folder):
    env = {"GOOGLE_CLIENT_EMAIL": ACCOUNT, "GOOGLE_PRIVATE_KEY": gate.private_key, "GOOGLE_TOKEN_URL": f"{gate.url}/token"}
    with Node(module_folder, ROOT / "config/examples/pubsub", env | {"PUBSUB_URL": f"{gate.url}/v1/{PROJECT}"}) as node:
        yield node


def place_order(pubsub, node, key):
    pubsub.publish("orders", [{"data": json.dumps({"number": key, "customer": "Zoë", "total": "49.90"}).encode()}])
    node.wait_for(lambda: (node.entity(f"order/{key}") or {}).get("status") == "done", key)


def test_an_order_leads_to_a_message_with_key_and_attributes(pubsub, node):
    place_order(pubsub, node, "WEB-1")
    [message] = pubsub.take_messages("picking")
    assert (json.loads(message.data), message.ordering_key) == ({"order": "WEB-1"}, "WEB-1")
    assert message.attributes["type"] == "picking.requested" and message.attributes["message-id"].startswith("order:WEB-1:")


def test_a_token_that_is_refused_is_renewed_without_a_failure(pubsub, gate, node):
    gate.token += 1
    place_order(pubsub, node, "WEB-2")
    node.wait_for(lambda: gate.calls.count(("acknowledge", 200)) >= 2, "the acknowledgement")
    assert "cannot be read" not in node.read_log()


def test_a_rewind_brings_known_messages_again_as_duplicates(pubsub, gate, node):
    place_order(pubsub, node, "WEB-3")
    assert "has no offsets" in node.cli("source", "rewind", "webshop", "--to", "7", check=False).stderr
    before = len(gate.calls)
    node.cli("source", "rewind", "webshop", "--to", "start")

    def is_read_again():
        calls = gate.calls[before:]
        return ("seek", 200) in calls and ("acknowledge", 200) in calls[calls.index(("seek", 200)) :]

    node.wait_for(is_read_again, "the messages")
    assert len(node.timeline("order/WEB-3")) == 2


def test_a_rewind_to_a_time_ahead_skips_nothing(pubsub, gate, node):
    before = len(gate.calls)
    node.cli("source", "rewind", "webshop", "--to", "2999-01-01")
    node.wait_for(lambda: "not rewound" in node.read_log(), "the warning")
    assert "seek" not in [method for method, _ in gate.calls[before:]]


def test_messages_of_one_key_keep_their_order_with_several_calls_at_once(pubsub, folder):
    pubsub.create_topic("tallies", ack_deadline_seconds=600)
    sent = {f"key-{number}": 120 for number in range(4)}
    pubsub.send([make_message(key, n + 1) for key in sent for n in range(sent[key])], "tallies")
    config = write_tally(folder, pubsub)
    source = config / "sources/inbox.yaml"
    source.write_text(source.read_text().replace("subscription: inbox", "subscription: tallies"))
    node = Node(folder, config, ENV).start()
    wait_for_tallies(node, sent)
    check_tallies(node, sent)


@pytest.mark.full
def test_a_deadline_is_extended_until_the_message_is_stored(pubsub, folder):
    pubsub.create_topic("notes", ack_deadline_seconds=10)
    pubsub.publish("notes", [{"data": body.encode()} for body in stall.list_bodies()])
    node = Node(folder, stall.write_stall(folder, pubsub, {"subscription": "notes", "prefetch": 65})).start()
    stall.wait_until_stalled(node)
    time.sleep(12)
    with node.freeze():
        assert pubsub.take_messages("notes") == []
    stall.release(node)
