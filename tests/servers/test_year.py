"""The play of `scripts/year`, shortened, on a Redis Cluster of three primaries and with a bucket as the archive."""

import importlib
import subprocess
import sys
from pathlib import Path
from typing import Any

# They have no type annotations.
kit: Any = importlib.import_module("kit")
buckets: Any = importlib.import_module("systems.buckets")


def test_orders_rest_in_a_bucket_and_return_to_a_redis_cluster(folder: Path) -> None:
    kit.find_program("prometheus")
    # MinIO would refuse the signatures of nodes whose date is moved.
    with buckets.Moto(folder) as s3:
        options = [
            "--orders",
            "200",
            "--days",
            "35",
            "--redis-cluster",
            "--bucket",
            f"{s3.address(s3.port)}/year",
            "--out",
            folder,
        ]
        done = subprocess.run([sys.executable, kit.ROOT / "scripts/year", *options], capture_output=True, text=True)
        assert done.returncode == 0, done.stderr
        print(done.stdout, done.stderr)
        assert s3.list("year/segments/") and s3.list("year/heads/")
