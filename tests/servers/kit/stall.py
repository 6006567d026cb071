"""Makes a healthy node keep a message in memory for longer than its queue leases it."""

import json

from .integration import OWNER, read_section, write_integration

# An entity lets 64 early messages wait, and has no room for the next until it continues.
COUNT = 65


def write_stall(folder, system, consume):
    """Writes an integration in which `notes/one` takes its messages only after the command `notes.open`."""
    process = {
        "process": "notes", "version": 1, "title": "Notes", "owner": OWNER, "initial": "closed", "fields": {"last": "number"}, "effects": {},
        "messages": {"notes.added": {"is": "event", "starts": True, "out_of_turn": "defer"}, "notes.open": {"is": "command"}, "notes.end": {"is": "command"}},
        "states": {
            "closed": {"waits_for": ["notes.open"], "on": {"notes.open": {"to": "open"}, "notes.added": {"when": "data.n < 0", "to": "open"}}},
            "open": {"waits_for": ["notes.end"], "on": {"notes.added": {"set": {"last": "data.n"}}, "notes.end": {"to": "ended"}}},
            "ended": {"end": "completed"},
        },
    }  # fmt: skip
    send = {"event": "notes.added", "to": {"process": "notes", "key": "'one'"}, "map": {"n": "body.n"}}
    source = {"source": "inbox", "owner": OWNER, "consume": {"connector": "server", **consume}, "messages": {"added": {"send": [send]}}}
    connector = {"connector": "server", "owner": OWNER} | read_section(system.connector())
    return write_integration(folder, {"processes/notes.yaml": process, "sources/inbox.yaml": source, "connectors/server.yaml": connector})


def list_bodies():
    return [json.dumps({"n": n}) for n in range(1, COUNT + 1)]


def wait_until_stalled(node):
    node.wait_for(lambda: node.entity("notes/one") and len(node.timeline("notes/one")) == COUNT - 1, "the early messages")


def release(node):
    node.cli("entity", "send", "notes/one", "notes.open")
    node.wait_for(lambda: len(node.timeline("notes/one")) == COUNT + 1, "the last message")
