"""The archive as an operator meets it: in a folder and in a bucket, on both stores, with kills, moves and a restore."""

import base64
import hashlib
import importlib
import json
import random
import time
import urllib.error
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

# They have no type annotations.
kit: Any = importlib.import_module("kit")
buckets: Any = importlib.import_module("systems.buckets")

SCANS = """
source: scans
owner: {team: tests, escalate: "#tests"}
preset: basic
secrets: [{id: current, ref: "env:SCANS"}]
format: {kind: json, blobs: [scan]}
messages:
  scanned:
    send:
      - {event: order.invoiced, to: {process: order, key: body.id},
         map: {customer: "'Scan'", total: "'1.00 EUR'", scan: body.scan}}
"""
SOON = {"archive.after": "100ms", "archive.every": "100ms"}
ENV = {"SCANS": "mailroom:only-the-tests-know-it"}


def write_config(folder: Path, more: dict[str, object] | None = None) -> Any:
    order = (kit.ROOT / "benches/archive/processes/order.yaml").read_text()
    return kit.write_integration(folder, {"processes/order.yaml": order, "sources/scans.yaml": SCANS, **(more or {})})


def write_config_for_bucket(folder: Path, s3: Any) -> Any:
    connector = {"connector": "archive", "owner": kit.OWNER, "base_url": f"{s3.address(s3.port)}/years", "auth": s3.auth}
    return write_config(folder, {"connectors/archive.yaml": connector})


def send(node: Any, numbers: range, kind: str = "order.invoiced") -> None:
    events = [
        {"specversion": "1.0", "id": f"{kind}-{n}", "source": "shop", "type": kind, "subject": f"order/SO-{n}"}
        | {"correlationid": f"flow-{n}", "data": {"customer": f"Acme {n}", "total": f"{n}.50 EUR"}}
        for n in numbers
    ]
    node.wait_for(lambda: node.post("/v1/events", events, {"content-type": "application/cloudevents-batch+json"}), "the orders")


def count(node: Any, outcome: str = "archived", process: str = "order") -> float:
    return float(node.metric("syncline_archive_entities_total", outcome=outcome, process=process) or 0)


def search(node: Any, text: str) -> list[str]:
    return sorted(found["id"] for found in node.get(f"/v1/search?q={text}&limit=100")["items"])


def check_orders(node: Any, total: int) -> None:
    """Each order is there once, with one journal entry, also after all were sent again."""
    send(node, range(total))
    names = sorted(f"order/SO-{n}" for n in range(total))
    assert [order["id"] for order in node.entities("order")] == names == search(node, "acme")
    for n in range(total):
        assert node.fields(f"order/SO-{n}")["customer"] == f"Acme {n}" and len(node.timeline(f"order/SO-{n}")) == 1
    for n in range(0, total, 10):
        assert f"order/SO-{n}" in search(node, f"flow-{n}")


def run_offline(node: Any, *arguments: object, check: bool = True) -> Any:
    return kit.run(kit.SYNCLINE, "store", *arguments, *node.command[2:], env=node.env, check=check)


def read_refusal(call: Callable[[], object]) -> str:
    try:
        return f"accepted: {call()}"
    except urllib.error.HTTPError as error:
        return f"{error.code} {error.read().decode()}"


def test_people_see_no_difference_until_the_archive_is_gone(folder: Path) -> None:
    config, archive = write_config(folder), kit.make_folder(folder / "archive")
    plain = kit.Node(folder, config, ENV).start()
    send(plain, range(5))
    send(plain, range(1), "order.refunded")
    plain.cli("exceptions", "resolve", plain.exceptions()[0]["id"], "--reason", "booked by hand")
    login = {"authorization": "Basic " + base64.b64encode(ENV["SCANS"].encode()).decode()}
    plain.post("/hooks/scans", {"id": "S-1", "type": "scanned", "scan": base64.b64encode(b"an invoice").decode()}, login)
    file = f"/v1/entities/order/S-1/files/{plain.fields('order/S-1')['scan']['blob']}"
    plain.cli("audit", "export", "--heads", "--to", folder / "heads.zip")

    def read_all(node: Any) -> list[object]:
        paths = [file, "/v1/entities/order/SO-0", "/v1/entities/order/SO-0/timeline", "/v1/search?q=acme", "/v1/activity"]
        return [*map(node.request, [*paths, "/figures.csv", "/close/sums.csv"]), node.get("/v1/close")["digest"]]

    before = read_all(plain)
    assert before[0] == "an invoice" and "booked by hand" in str(before[4])
    plain.stop()
    node = kit.Node(folder, config, ENV, {"archive.folder": archive, **SOON}).start()
    node.wait_for(lambda: count(node) == 6 and count(node, process="blob") == 1, "the archive")
    assert read_all(node.restart()) == before and "Acme 3" in node.request("/entities/order/SO-3")
    node.cli("audit", "check", folder / "heads.zip")
    node.cli("audit", "export", "order/SO-0", "--to", folder / "order.zip")
    node.stop()
    assert "in an archive" in kit.run(*plain.command, env=ENV, check=False).stderr

    archive.rename(folder / "away")
    node.start()
    refund = {"specversion": "1.0", "id": "r", "source": "shop", "type": "order.refunded", "subject": "order/SO-3", "data": {}}
    calls: list[Callable[[], object]] = [
        lambda: node.get("/v1/entities/order/SO-3"),
        lambda: node.get("/v1/search?q=acme"),
        lambda: node.get("/v1/close"),
        lambda: node.post("/v1/events", refund, {"content-type": "application/cloudevents+json"}),
    ]
    for refusal in map(read_refusal, calls):
        assert refusal.startswith("503") and "create or mount it" in refusal
    assert "mount" in node.cli("store", "status", check=False).stdout
    send(node, range(5, 6))
    assert "archiving fails" in node.wait_for(node.exceptions, "the exception")[0]["summary"]
    assert node.is_ready() and node.metric("syncline_archive_failures_total", operation="write") > 0
    assert "Acme 5" in node.request("/entities/order/SO-5")
    (folder / "away").rename(archive)
    node.wait_for(lambda: not node.exceptions(), "the end of the exception")
    calls[-1]()
    assert count(node, "returned") == 1 and node.exceptions()[0]["id"].startswith("order/SO-3#")
    send(node, range(4, 5), "order.credited")
    assert node.restart().fields("order/SO-4")["credited"] == node.fields("order/SO-4")["total"]
    assert [order["id"] for order in node.entities("order") if not order["ended"]] == ["order/SO-4"]
    node.cli("store", "backup", folder / "backup.redb")


def test_kills_while_archiving_and_moving_lose_nothing(folder: Path, chance: random.Random) -> None:
    config, total = write_config(folder), 0
    redis = kit.Cluster(folder, config).redis.start()
    settings = {"archive.folder": kit.make_folder(folder / "archive"), "journal.redis.urls": [f"redis://127.0.0.1:{redis.port}"]}
    for store, other in [("embedded", "redis"), ("redis", "embedded")]:
        node = kit.Node(folder, config, ENV, {**settings, **SOON, "journal.store": store}).start()
        for _ in range(2):
            heads = len(list(folder.glob("archive/heads/*")))
            send(node, range(total, total := total + 10))
            # Stubs are written just after a head.
            deadline = time.monotonic() + 10
            while len(list(folder.glob("archive/heads/*"))) == heads and time.monotonic() < deadline:
                time.sleep(0.001)
            time.sleep(chance.uniform(0, 0.02))
            node.restart()
        check_orders(node, total)
        node.cli("store", "backup", folder / f"{store}.redb")
        node.stop()
        # Each attempt is killed later than the one before, until one ends by itself.
        move, seconds = (
            kit.Server([kit.SYNCLINE, "store", "move", "--to", other, *node.command[2:]], folder / f"{other}.out"),
            0.03,
        )
        while is_running_after(move.start(), seconds):
            move.kill()
            seconds *= chance.uniform(1.2, 1.8)
        assert "moved to" in move.read_log() or "has data" in move.read_log()

    node = kit.Node(folder, config, ENV, settings).start()
    check_orders(node, total)
    figures = node.request("/figures.csv")
    node.stop()
    assert json.loads(run_offline(node, "verify-archive", "--store", node.data, "--json").stdout)["entities"] >= total
    run_offline(node, "restore", folder / "embedded.redb")
    # The backup has only the first half. The rest comes from the archive.
    assert len(node.start().entities("order")) == total and node.request("/figures.csv") == figures
    check_orders(node, total)
    assert "unreadable override" not in node.read_log()


def is_running_after(server: Any, seconds: float) -> bool:
    time.sleep(seconds)
    return server.process.poll() is None


def test_a_cluster_archives_in_a_bucket(folder: Path) -> None:
    key = folder / "key.pem"
    kit.run("openssl", "genpkey", "-algorithm", "ed25519", "-out", key)
    with buckets.Moto(kit.make_folder(folder / "s3")) as s3:
        config = write_config_for_bucket(folder, s3)
        settings = {**SOON, "archive.every": "1s", "archive.connector": "archive", "audit.key": f"file:{key}"}
        with kit.Cluster(folder, config, ENV | s3.env, settings) as cluster:
            a, b = cluster.a.start(), cluster.b.start()
            cluster.wait_for_shards()
            send(a, range(30))
            a.wait_for(lambda: count(a) + count(b) == 30, "the archive")
            assert count(a) and count(b)
            a.stop()
            cluster.wait_for_shards()
            check_orders(b, 30)
            send(b, range(30), "order.credited")
            assert count(b, "returned") == 30
            run_offline(b, "verify-archive")
            segment = json.loads(s3.get("years/heads/0000000001").splitlines()[0])["entities"]["name"]
            s3.put(f"years/{segment}", s3.get(f"years/{segment}")[::-1])
            failed = run_offline(b, "verify-archive", check=False)
            assert failed.returncode == 1 and segment in failed.stdout


def test_every_write_to_a_bucket_has_the_checksum_that_a_locked_one_demands(folder: Path) -> None:
    """S3's refusal asks for `Content-MD5` or an `x-amz-checksum-` header: https://github.com/apache/arrow-rs/issues/3725

    The requests are read, because MinIO's lock demands no checksum, and moto's does not know that header.
    """
    s3, recording = buckets.Moto(kit.make_folder(folder / "s3")), folder / "requests.jsonl"
    s3.server.env |= {"MOTO_ENABLE_RECORDING": "1", "MOTO_RECORDER_FILEPATH": str(recording)}
    with s3:
        config = write_config_for_bucket(folder, s3)
        node = kit.Node(folder, config, ENV | s3.env, {**SOON, "archive.connector": "archive"}).start()
        send(node, range(3))
        node.wait_for(lambda: count(node) == 3, "the archive")
        node.stop()
        requests = map(json.loads, recording.read_text().splitlines())
        writes = [one for one in requests if one["method"] == "PUT" and "/years/" in one["url"]]
        assert any("/heads/" in one["url"] for one in writes) and any("/segments/" in one["url"] for one in writes)
        for write in writes:
            digest = hashlib.sha256(base64.b64decode(write["body"])).digest()
            assert write["headers"].get("X-Amz-Checksum-Sha256") == base64.b64encode(digest).decode(), write["url"]


def test_the_archive_grows_and_verifies_in_a_bucket_under_compliance_lock(folder: Path) -> None:
    class Locked(buckets.Minio):
        def prepare(self) -> None:
            lock = {"ObjectLockEnabled": "Enabled", "Rule": {"DefaultRetention": {"Mode": "COMPLIANCE", "Days": 1}}}
            self.client.create_bucket(Bucket=buckets.BUCKET, ObjectLockEnabledForBucket=True)
            self.client.put_object_lock_configuration(Bucket=buckets.BUCKET, ObjectLockConfiguration=lock)

    with Locked(kit.make_folder(folder / "s3")) as s3:
        node = kit.Node(folder, write_config_for_bucket(folder, s3), ENV | s3.env, {**SOON, "archive.connector": "archive"})
        for total in (10, 20):
            send(node.start(), range(total - 10, total))
            node.wait_for(lambda: count(node) == 10, "the archive")
            check_orders(node, total)
            node.stop()
        assert json.loads(run_offline(node, "verify-archive", "--json").stdout)["entities"] == 20
        # A locked bucket does not refuse a change or a deletion: it adds a version or a marker.
        found = s3.client.list_object_versions(Bucket=buckets.BUCKET)
        assert all(one["IsLatest"] for one in found["Versions"]) and "DeleteMarkers" not in found
        for one in found["Versions"]:
            with pytest.raises(s3.client.exceptions.ClientError, match="WORM"):
                s3.client.delete_object(Bucket=buckets.BUCKET, Key=one["Key"], VersionId=one["VersionId"])
