"""Plays one scene again and again from the same store, each time with another change in the documents of one system.

The first trial changes nothing, and says what the other systems must get. In the others, nothing else may be written, and if
something is not written, an exception or `drift` must name the member.
"""

import contextlib
import os
import random
import re
import shutil
import time
from collections import Counter, defaultdict
from dataclasses import replace

from alterations import Alteration, keep, retype
from kit import Answer, Integration, Node, Server, parse_json, to_json
from order_sources import START

from tests.kit.node import PATIENCE
from tests.systems.company import overlay
from tests.systems.real.scenario import BUSY

SEED = os.environ.get("CHANGE_SEED", "1")
# The number of members for each kind of change, and a pattern for the changes to choose from, such as `phone dropped`.
CHANGES, PATTERN = int(os.environ.get("CHANGES", 1)), os.environ.get("CHANGE", "")
# A trial in which something is held ends when nothing has been written for so many seconds.
QUIET = 2
SIGN_IN = re.compile(r"token(s/bearer|\.do)?$|/auth$|^/$")


def flatten(value, path=""):
    """Yields the path and the value of each leaf."""
    if isinstance(value, dict | list) and value:
        for name, member in value.items() if isinstance(value, dict) else enumerate(value):
            yield from flatten(member, f"{path}.{name}" if path else str(name))
    else:
        yield path, to_json(value)


class Scene(contextlib.ExitStack):
    """The traffic of one system. A subclass starts the systems, and says what happens in them."""

    def __init__(self, folder, package):
        super().__init__()
        self.folder, self.package, self.alteration = folder, package, keep
        # The values of each member that the system has sent.
        self.members = defaultdict(list)

    def open(self):
        """Starts the systems, and returns the integration."""
        raise NotImplementedError

    def learn(self):
        """Plays the ordinary traffic, from which the node learns."""
        raise NotImplementedError

    def prepare(self):
        """Runs once, after the node's store was saved."""

    def reset(self):
        """Takes the systems back to where a trial begins."""

    def play(self):
        raise NotImplementedError

    def list_written(self):
        """Returns what the trial has written so far, as facts that are the same in each unchanged trial."""
        raise NotImplementedError

    def sign_in(self):
        """Does what a person must do before the node can call the system."""

    def alter(self, document):
        """Returns a document of the system as it is sent in this trial."""
        if self.alteration is keep:
            self.note_members(document)
        return self.alteration(document)

    def note_members(self, value):
        for name, member in value.items() if isinstance(value, dict) else ():
            self.members[name].append(member)
        for member in value.values() if isinstance(value, dict) else value if isinstance(value, list) else ():
            self.note_members(member)

    def wrap(self, handle):
        """Returns a handler whose successful answers are altered."""

        def answer(request):
            if self.alteration is not keep and request.body.startswith(b"{"):
                restored = self.alteration.restore(request.json)
                request = request if restored == request.json else replace(request, body=to_json(restored).encode())
            given = handle(request)
            given = given if isinstance(given, Answer) else Answer(200, given)
            given.headers.pop("date", None)  # The server writes its own.
            is_text = isinstance(given.body, bytes)
            if given.status >= 300 or SIGN_IN.search(request.path) or (is_text and not given.body.startswith((b"{", b"["))):
                return given
            body = parse_json(given.body if is_text else to_json(given.body))
            return Answer(given.status, self.alter(body), given.headers)

        return answer

    def serve(self, handle):
        """Serves a system that is not altered, and returns its address."""
        return self.enter_context(Server(handle)).url

    def write_integration(self, company, urls, env):
        """Returns an integration with these keys of company.yaml, and these addresses of its connectors."""
        folder = self.folder / "integration"
        folder.mkdir(exist_ok=True)
        company = {"since": START.date().isoformat()} | company
        (folder / "company.yaml").write_text("".join(f"{key}: {to_json(value)}\n" for key, value in company.items()))
        Integration(folder, None).run_program("add", "--config-dir", folder)
        integration = Integration(folder, None, urls, env)
        overlay(folder, "connectors", self.package, breaker={"failures": 1000})
        return integration

    def poll_rarely(self, integration, *sources):
        for source in sources:
            overlay(integration.folder, "sources", source, poll={"every": "1h"})

    def poll(self, *sources):
        for source in sources:
            self.node.poll(source)

    def is_calling(self):
        return any(one["waiting"] or one["in_flight"] for one in self.node.request("GET", "/v1/connectors").body["items"])

    def wait_for_rest(self):
        def list_latest():
            return self.node.request("GET", "/v1/records?limit=20").body["items"]

        def is_at_rest():
            before = list_latest()
            time.sleep(0.5)
            return not self.is_calling() and list_latest() == before and not any(one["status"] in BUSY for one in before)

        self.node.wait_until(is_at_rest, "the node to be at rest", 600)

    def list_reports(self):
        """Returns what a person can read: the exceptions, and the rows of `drift`."""
        drift = self.node.request("GET", "/v1/drift").body["items"]
        return [one["summary"] for one in self.node.list_exceptions()] + [f"drift: {one['said']}" for one in drift]

    def read_files(self):
        """Returns the text of the system's files that are in use, without their comments and cases."""
        packages = self.node.integration.packages
        files = [*(packages / self.package).rglob("*.*"), *(packages / "commerce").rglob("*.yaml")]
        unused = [part for part in (packages / self.package).glob("with/*") if not (packages / part.name).exists()]
        files = [one for one in files if one.is_file() and ".test." not in one.name and not set(one.parents) & set(unused)]
        return re.sub(r"(?m)^\s*#.*", "", "".join(one.read_text() for one in files))

    def list_alterations(self):
        """Returns changes of each kind, to members that the system has sent and that its files name."""
        text, draw = self.read_files(), random.Random(f"{SEED} {self.folder.name}")
        is_named = {name: re.search(rf"[.'\"]{re.escape(name)}(?![\w-])", text) for name in sorted(self.members)}
        read = {name: self.members[name] for name, found in is_named.items() if found}

        # The texts that expressions name, and the keys of tables.
        literals = set(re.findall(r"(?m)(?<=')[A-Za-z]\w*(?=')|^[A-Za-z]\w*(?=,)", text))

        # An id is data, even where a fake's looks like a word.
        ids = [one for name, values in self.members.items() if name.lower() == "id" for one in values]

        def is_choice(value):
            return isinstance(value, str) and value in literals and value not in ids

        choices = sorted({(name, value) for name, values in read.items() for value in values if is_choice(value)})
        kinds = [
            [Alteration("renamed", name, draw.choice([f"{name}_new", "successor"])) for name in read],
            [Alteration("nested", name, "moved") for name in read],
            [Alteration("dropped", name) for name in read],
            [
                Alteration("retyped", name, is_flag=all(isinstance(one, bool | None) for one in values))
                for name, values in read.items()
                if any(retype(one) != one for one in values)
            ],
            [
                draw.choice([Alteration("revalued", name, "novel", old), Alteration("respelt", name, old=old)])
                for name, old in choices
            ],
        ]
        kinds = [[one for one in kind if re.search(PATTERN, str(one))] for kind in kinds]
        return [one for kind in kinds for one in draw.sample(kind, min(CHANGES, len(kind)))]

    def restore_node(self):
        self.node.kill()
        shutil.rmtree(self.node.data)
        shutil.copytree(self.folder / "learnt", self.node.data)

    def begin_trial(self, alteration):
        self.restore_node()
        self.reset()
        self.alteration = alteration
        self.node.start()
        self.play()

    def judge(self, alteration, expected):
        """Returns `same`, `named`, `stopped`, or what is wrong."""
        self.begin_trial(alteration)
        name, started_at = re.compile(rf"(?<![\w-]){re.escape(alteration.member)}(?![\w-])"), time.monotonic()
        written, written_at = None, started_at
        while True:
            before, written, reports = written, Counter(self.list_written()), self.list_reports()
            written_at = written_at if written == before else time.monotonic()
            quiet = time.monotonic() - written_at
            # A package may block a record because of an unknown value, and say so.
            is_unknown = alteration.kind == "revalued"
            if is_unknown and any(f'"{alteration.to}"' in report for report in reports):
                return "stopped"
            if (wrong := written - expected) and (quiet > QUIET or not is_unknown):
                lacking = expected - written
                return f"WRONG: it wrote {list(wrong)[:3]}, and not {list(lacking)[:3]}; {reports[:2]}"
            if written == expected and quiet > QUIET / 4 and not self.is_calling():
                return "same"
            if quiet > QUIET and any(name.search(report) for report in reports):
                return "named"
            if quiet > QUIET * (1 if is_unknown else 5) and self.node.list_exceptions():
                return "stopped"
            # A call whose answer is unclear is reported only after two minutes.
            if quiet > (PATIENCE * 1.25 if self.is_calling() and not reports else PATIENCE / 4):
                return f"UNNAMED: it did not write {list(expected - written)[:2]}; {reports[:2]}"
            time.sleep(0.25)

    def run(self):
        """Returns the verdict on each change."""
        self.node = self.enter_context(Node(self.open(), name="node"))
        self.sign_in()
        self.wait_for_rest()
        self.learn()
        self.wait_for_rest()
        assert self.list_reports() == []
        assert self.node.stop() == 0
        shutil.copytree(self.node.data, self.folder / "learnt")
        self.prepare()
        self.members.clear()
        self.begin_trial(keep)
        self.wait_for_rest()
        expected = Counter(self.list_written())
        assert self.list_reports() == []
        assert expected, "the unchanged trial has written nothing"
        verdicts = {}
        for alteration in self.list_alterations():
            verdicts[str(alteration)] = self.judge(alteration, expected)
            print(f"{self.folder.name}: {alteration}: {verdicts[str(alteration)]}", flush=True)
        self.node.kill()
        return verdicts
