"""Changes a record after `syncline migrate` has read it, and before the request to move it arrives."""

import json
import subprocess
import tempfile
import threading
import unittest
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from tests.kit.node import ENVIRONMENT, PROGRAM, Node

PROCESS = """
process: parcel
version: 1
title: Parcel
owner: {team: post, escalate: post-desk}
initial: received
fields: {}
messages:
  parcel.send: {is: command, starts: true}
  parcel.sort: {is: command}
  parcel.drop: {is: command}
effects: {}
states:
  received: {on: {parcel.send: {to: moving}}}
  moving: {on: {parcel.sort: {to: sorted}, parcel.drop: {to: dropped}}, after: {10d: {to: dropped}}}
  sorted: {after: {10d: {to: dropped}}}
  dropped: {end: cancelled}
"""


class Relay(BaseHTTPRequestHandler):
    """Passes requests on to the node. Before the first with a body, it does what happens meanwhile."""

    def do_GET(self):
        self.pass_on(None)

    def do_POST(self):
        while self.server.meanwhile:
            self.server.meanwhile.pop()()
        self.pass_on(json.loads(self.rfile.read(int(self.headers["content-length"]))))

    def pass_on(self, body):
        answer = self.server.node.fetch(self.command, self.path, body)
        self.send_response_only(answer.status)
        self.end_headers()
        self.wfile.write(answer.text.encode())


class Migration(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("processes/parcel.yaml", PROCESS)
        self.node = self.enterContext(Node(self.folder))
        self.tell("send")
        self.write("processes/parcel.v2.yaml", PROCESS.replace("version: 1", "version: 2"))
        self.write("migrations/parcel.1-2.yaml", "{process: parcel, from: 1, to: 2, same: [received, moving, sorted]}")
        self.node.restart()

    def write(self, name, text):
        (file := self.folder / "config" / name).parent.mkdir(parents=True, exist_ok=True)
        file.write_text(text)

    def tell(self, command):
        body = {"entity": "parcel/A", "command": f"parcel.{command}"}
        self.node.fetch("POST", "/v1/commands", body, {"idempotency-key": command}).raise_for_status()

    def migrate(self, *meanwhile, options="--apply --reason test"):
        """Returns the exit code, what has moved, the number that need no move, and why others stay."""
        relay = self.enterContext(ThreadingHTTPServer(("127.0.0.1", 0), Relay))
        relay.node, relay.meanwhile = self.node, list(meanwhile)
        threading.Thread(target=relay.serve_forever).start()
        self.addCleanup(relay.shutdown)
        words = f"migrate parcel.1-2 --json --node http://127.0.0.1:{relay.server_port} {options}".split()
        done = subprocess.run([PROGRAM, *words], cwd=self.folder, env=ENVIRONMENT, stdout=subprocess.PIPE, timeout=120)
        report = json.loads(done.stdout)
        return done.returncode, report["moved"], report["elsewhere"], list(report["stay"])

    def test_a_record_that_ends_does_not_stay_behind(self):
        self.assertEqual(self.migrate(lambda: self.tell("drop")), (0, {}, 1, []))

    def test_a_record_that_ends_does_not_fail_a_dry_run(self):
        self.assertEqual(self.migrate(lambda: self.tell("drop"), options=""), (0, {}, 1, []))

    def test_a_record_that_a_second_run_moves_does_not_stay_behind(self):
        self.assertEqual(self.migrate(self.migrate), (0, {}, 1, []))

    def test_a_record_that_goes_on_is_moved_from_its_new_state(self):
        self.assertEqual(self.migrate(lambda: self.tell("sort")), (0, {"sorted → sorted": 1}, 0, []))
