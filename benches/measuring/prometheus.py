"""Starts a Prometheus that scrapes nodes, and reads its series."""

import json
import shutil
import time
from collections.abc import Sequence
from importlib import import_module
from typing import Any
from urllib.parse import urlencode

harness: Any = import_module("benches.measuring.harness")  # It has no types.


class Prometheus:
    """A Prometheus that has begun to scrape each node every two seconds."""

    def __init__(self, place: Any, nodes: Sequence[Any]) -> None:
        if not shutil.which("prometheus"):
            raise harness.Failure("Prometheus is missing; `scripts/tools prometheus` installs it")
        jobs = [
            {
                "job_name": f"node-{node.port}",
                "authorization": {"credentials_file": str(node.data / "token")},
                "static_configs": [{"targets": [f"127.0.0.1:{node.port}"]}],
            }
            for node in nodes
        ]
        file, port = place.folder / "prometheus.yml", harness.find_port()
        file.write_text(json.dumps({"global": {"scrape_interval": "2s"}, "scrape_configs": jobs}))
        command = ["prometheus", f"--config.file={file}", f"--web.listen-address=127.0.0.1:{port}", "--storage.tsdb.path=series"]
        self.server = harness.Server(place, port, command, ready_path="/-/ready").wait_until_ready()
        self.server.wait_for(lambda: self.read_series("sum(up)", time.time(), 1) == [len(nodes)], "a scrape of each node")

    def read_series(self, query: str, start: float, seconds: int) -> list[float | None]:
        """Returns the query's value at the end of each second after the Unix time `start`, or None where it has none."""
        first = round(start) + 1
        arguments = urlencode({"query": query, "start": first, "end": first + seconds, "step": 1})
        results = json.loads(self.server.ask(f"/api/v1/query_range?{arguments}"))["data"]["result"]
        values = {at: float(value) for result in results for at, value in result["values"]}
        return [values.get(first + n) for n in range(seconds)]
