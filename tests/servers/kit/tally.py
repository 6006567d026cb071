"""The process `tally`, which notices lost, doubled and swapped messages, and the checks that read it.

It applies every message at once, whatever its number. A process that let early messages wait, or had a business key,
would repair the very faults that the scenarios look for.
"""

import base64

from .integration import OWNER, read_section, write_integration

SECRET = b"only the tests know this secret."
ENV = {"HOOK_SECRET": "whsec_" + base64.b64encode(SECRET).decode()}


def _define_process(has_output):
    def define_step(old):
        values = {
            "count": f"{old('count')} + dec(1)",
            "total": f"{old('total')} + data.n",
            "squares": f"{old('squares')} + data.n * data.n",
            "jumps": f"{old('jumps')} + (data.n == {old('last')} + dec(1) ? dec(0) : dec(1))",
            "last": "data.n",
        }
        return {"set": values, "to": "counting", **({"call": ["report"]} if has_output else {})}

    report = {"call": "server.report", "with": {"key": "entity.key", "n": "tally.count"}, "failure": "exception"}
    return {
        "process": "tally",
        "version": 1,
        "title": "Tally",
        "owner": OWNER,
        "initial": "new",
        "fields": dict.fromkeys(["count", "total", "squares", "jumps", "last"], "number"),
        "messages": {"tally.counted": {"is": "event", "starts": True}, "tally.close": {"is": "command"}},
        "effects": {"report": report} if has_output else {},
        "states": {
            "new": {"on": {"tally.counted": define_step(lambda field: "dec(0)")}},
            "counting": {
                "waits_for": ["tally.counted", "tally.close"],
                "on": {"tally.counted": define_step(lambda field: f"tally.{field}"), "tally.close": {"to": "closed"}},
            },
            "closed": {"end": "completed"},
        },
    }


def define_messages(body="body"):
    """Returns the section `messages` of a source."""
    send = {"event": "tally.counted", "to": {"process": "tally", "key": f"{body}.key"}, "map": {"n": f"dec({body}.n)"}}
    return {"counted": {"require": {"n must be positive": f"dec({body}.n) > dec(0)"}, "send": [send]}}


def write_tally(folder, system=None, has_output=False):
    """Writes an integration with the process, the webhook source `hook`, and the connector and source of `system`."""
    hook = {"preset": "standard-webhooks", "secrets": [{"id": "current", "ref": "env:HOOK_SECRET"}]}
    files = {
        "processes/tally.yaml": _define_process(has_output),
        "sources/hook.yaml": {"source": "hook", "owner": OWNER, **hook, "messages": define_messages()},
    }
    if system:
        # Short pauses after failures, so that the scenarios do not spend their time waiting.
        calls = {"ordered": system.keeps_order, "retry": {"cap": "1s"}, "breaker": {"failures": 5, "open_for": "1s"}}
        connector = {"connector": "server", "owner": OWNER, **(calls if system.has_output else {})}
        files["connectors/server.yaml"] = connector | read_section(system.connector())
        if system.has_input:
            source = {"source": "inbox", "owner": OWNER, "messages": define_messages(system.body)}
            files["sources/inbox.yaml"] = source | read_section(system.source())
        files |= system.files
    return write_integration(folder, files)


def make_message(key, n, pad=""):
    return {"id": f"{key}.{n}", "key": key, "n": n, "pad": pad}


def read_count(node, key):
    return int(node.fields(f"tally/{key}").get("count", 0))


def check_tallies(node, sent, keeps_order=True):
    """Asserts that each key of `sent` has had the messages 1 to sent[key], each once, and in order."""
    for key, count in sent.items():
        tally = node.wait_for(lambda: [node.fields(f"tally/{key}")], key)[0]
        numbers = range(1, count + 1)
        found = [int(tally.get(field, 0)) for field in ("count", "total", "squares")]
        assert found[0] >= count, f"lost: {key} has {found[0]} of {count} messages"
        assert found[0] == count, f"applied twice: {key} has {found[0]} of {count} messages"
        assert found[1:] == [sum(numbers), sum(n * n for n in numbers)], f"lost and applied twice: {key} has {tally}"
        assert not keeps_order or int(tally["jumps"]) == 0, f"out of order: {key} has {tally}"


def check_output(output, sent, keeps_order=True):
    """Asserts that the reports 1 to sent[key] have arrived in order, each under one id of its own. Returns the number of repeats."""
    ids, owners, arrivals = {}, {}, {key: [] for key in sent}
    for message_id, body in output:
        report = (body["key"], int(body["n"]))
        if report[0] in sent:
            assert message_id, f"no id: {report}"
            assert ids.setdefault(report, message_id) == message_id, f"repeated under another id: {report}"
            assert owners.setdefault(message_id, report) == report, f"one id for two messages: {message_id}"
            arrivals[report[0]].append(report[1])
    for key, numbers in arrivals.items():
        first, expected = list(dict.fromkeys(numbers)), list(range(1, sent[key] + 1))
        assert sorted(first) == expected, f"lost or invented on the way out: {key} {sorted(set(first) ^ set(expected))}"
        assert not keeps_order or first == expected, f"out of order on the way out: {key} {numbers}"
    return sum(map(len, arrivals.values())) - len(ids)
