"""The interface between the scenarios and a server."""

import importlib
import pkgutil

from .processes import ROOT


class System:
    """A server that Syncline reads from, writes to, or both. A subclass with a `name` in systems/ gets all scenarios.

    One instance serves several scenarios, one after the other, and not always with the same store.
    A message is a dict: {"id": "kills-3.17", "key": "kills-3", "n": 17, "pad": "…"}. `n` counts the messages of a key from 1.
    """

    name = None
    has_input = True  # False: the scenarios send webhooks, and only the way out is tested
    has_output = False  # True: the connector has the operation `report`, and `read_output` works
    keeps_data = True  # False: it forgets when killed, so the scenarios suspend it for a moment instead
    keeps_order = True  # False: it promises no order within a key, in either direction
    rebalances_in_quick = False  # True: the quick run includes the rebalance, which takes about 10 s
    size_messages = 1_000_000  # fewer if the test server is too slow for a million
    speed_messages = 100_000
    body = "body"  # the expression for the message in a mapping, e.g. "body.after"

    def __init__(self, folder):
        """Chooses ports and writes files into `folder`, which exists and is its own."""
        self.folder = folder
        self.server = None  # a `Server`, if there is one
        self.env = {}  # variables for nodes, e.g. secrets
        self.settings = {}  # settings for nodes
        self.files = {}  # further files of the integration, e.g. schemas

    def start(self):
        """Starts the server, also after `kill`, and returns when it works."""
        if self.server:
            self.server.start()

    def prepare(self):
        """Creates queues, topics or tables. Called once, after the first start."""

    def kill(self):
        """Kills the server as `kill -9` does."""
        if self.server:
            self.server.kill()

    def close(self):
        """Closes clients. Called once, before the last `kill`."""

    def connector(self):
        """Returns the connector `server` (dict or YAML) without `connector` and `owner`.

        With `has_output`, the operation `report` sends `input.key` and `input.n`. `ordered` follows `keeps_order`.
        """
        raise NotImplementedError

    def source(self):
        """Returns the source `inbox` (dict or YAML) without `source` and `owner`, e.g. {"consume": {"connector": "server", …}}.

        Its only type of message is `counted`. The mapping is added, unless the result has `messages`.
        """
        raise NotImplementedError

    def send(self, messages):
        """Sends a list of messages in order, with somebody else's client, and returns when the server has confirmed all.

        If it raises, it is called again with the same list, and should connect anew.
        It runs in another thread than `kill` and `start`, and at the same time.
        """
        raise NotImplementedError

    def send_bulk(self, messages):
        """Like `send`, for up to 10,000 messages while nothing is killed."""
        self.send(messages)

    def send_poison(self):
        """Sends messages that belong in quarantine, and returns their number. Override it to add unreadable bytes."""
        self.send([{"id": "poison", "key": "poison", "n": -1, "pad": ""}])
        return 1

    def count_left(self):
        """Returns how many messages (or files) are not acknowledged, committed or archived; None if the server cannot know."""
        return None

    def read_output(self):
        """Returns everything that Syncline has sent so far, in order of arrival and with repeats: [(id, {"key": …, "n": …})].

        `id` is what a receiver would deduplicate by.
        """
        raise NotImplementedError

    def __enter__(self):
        self.start()
        self.prepare()
        return self

    def __exit__(self, *_):
        try:
            self.close()
        finally:
            self.kill()


def find_systems():
    """Returns the systems of all modules in systems/, by name."""
    found = {}
    for module in pkgutil.iter_modules([str(ROOT / "tests/servers/systems")]):
        for value in vars(importlib.import_module(f"systems.{module.name}")).values():
            if isinstance(value, type) and issubclass(value, System) and vars(value).get("name"):
                found[value.name] = value
    return dict(sorted(found.items()))
