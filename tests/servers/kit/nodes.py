"""A Syncline node, and two of them on a Redis of their own."""

import base64
import json
import os
import re
import urllib.error
import urllib.request
from pathlib import Path

from tests.kit import node as base

from .processes import Server, find_program, free_port, make_folder, run

SYNCLINE = base.PROGRAM


class Node(base.Node, Server):
    """A node that runs the integration in `config`. `settings` are like {"log.level": "debug"}.

    Requests raise OSError if there is no answer or it is an error, so `wait_for` repeats them.
    """

    def __init__(self, folder, config, env=None, settings=None, name="node"):
        settings = {"node.name": name, "node.config_dir": config, "auth.open": True, **(settings or {})}
        super().__init__(folder, settings, name=name, env={"NO_COLOR": "1", **(env or {})})
        self.config = config
        make_folder(self.data)

    def request(self, path, body=None, headers=None):
        """Returns the text of the answer. With a body (bytes, or a value for JSON), the request is a POST."""
        return self.fetch("GET" if body is None else "POST", path, body, headers, timeout=30).raise_for_status().text

    def get(self, path):
        return json.loads(self.request(path))

    def post(self, path, body, headers=None):
        return json.loads(self.request(path, body, headers) or "null")

    def list_items(self, path, cursor="after"):
        """Returns the items of all pages of a list."""
        page = self.get(path)
        items = page["items"]
        while page.get("next") is not None:
            page = self.get(f"{path}{'&' if '?' in path else '?'}{cursor}={urllib.request.quote(str(page['next']))}")
            items += page["items"]
        return items

    def entity(self, name):
        """Returns an entity such as `order/SO-1`, or None if there is none."""
        try:
            return self.get(f"/v1/entities/{name}")
        except urllib.error.HTTPError as error:
            if error.code != 404:
                raise
        return None

    def fields(self, name):
        """Returns the data of an entity; empty if there is none."""
        return (self.entity(name) or {}).get("fields", {})

    def entities(self, kind):
        return self.list_items(f"/v1/entities/{kind}")

    def timeline(self, name):
        return self.list_items(f"/v1/entities/{name}/timeline", cursor="from")

    def exceptions(self):
        return self.list_items("/v1/exceptions")

    def cli(self, *arguments, check=True):
        """Runs a command of `syncline` against this node."""
        env = {**self.env, "SYNCLINE_NODE": self.url, "SYNCLINE_CONFIG_DIR": str(self.config)}
        return run(SYNCLINE, *arguments, env=env, check=check)

    def measure_memory_mib(self):
        return int(re.search(r"VmRSS:\s*(\d+)", Path(f"/proc/{self.process.pid}/status").read_text())[1]) / 1024


class Cluster:
    """The nodes `a` and `b` on a private Redis. `with` starts Redis only, and kills all three at the end."""

    def __init__(self, folder, config, env=None, settings=None):
        port, gossip = free_port(), {"a": free_port(), "b": free_port()}
        options = ["--bind", "127.0.0.1", "--save", "", "--appendonly", "yes", "--appendfsync", "always", "--maxmemory", "2gb"]
        command = [find_program("redis-server"), "--port", port, "--dir", make_folder(folder / "redis"), *options]
        self.redis = Server(command, folder / "redis.log", port)
        env = {"GOSSIP_KEYS": base64.b64encode(os.urandom(32)).decode(), **(env or {})}
        shared = {
            "journal.store": "redis",
            "journal.redis.urls": [f"redis://127.0.0.1:{port}"],
            "cluster.seeds": [f"127.0.0.1:{port}" for port in gossip.values()],
            "cluster.keys": "env:GOSSIP_KEYS",
            "cluster.linger": "100ms",
            "cluster.placement.settle": "300ms",
            "cluster.placement.warm_up_step": "200ms",
            "cluster.placement.moves_max": 64,
            **(settings or {}),
        }
        self.a, self.b = self.nodes = [
            Node(folder, config, env, {**shared, "cluster.listen": f"127.0.0.1:{port}"}, name) for name, port in gossip.items()
        ]

    def wait_for_shards(self):
        """Waits until all 256 shards are held, and each running node has some."""
        running = [node for node in self.nodes if node.process]

        def are_shared():
            owned = [node.metric("syncline_shards_owned") or 0 for node in running]
            return sum(owned) == 256 and min(owned) >= 64

        running[0].wait_for(are_shared, "the shards")

    def __enter__(self):
        self.redis.start()
        return self

    def __exit__(self, *_):
        for server in [*self.nodes, self.redis]:
            server.kill()
