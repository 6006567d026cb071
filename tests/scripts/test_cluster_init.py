"""Runs what `syncline cluster init` and `cluster add` write and print, with a real Redis and a real Prometheus."""

import json
import re
import shlex
import shutil
import signal
import ssl
import subprocess
import tempfile
import tomllib
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from tests.kit.node import ENVIRONMENT, PATIENCE, PROGRAM, ROOT, Server, find_port, wait_until

PASSWORD = "a \"b\" \\n #c 'ü'"
VARIABLES = ENVIRONMENT | {
    "REDIS_PASSWORD": PASSWORD,
    "DESK_URL": "http://127.0.0.1:1",
    "WEBSITE_SECRET": "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
}
# A busy machine must not cost a node its shards.
PATIENT = {
    "SYNCLINE_JOURNAL__LEASE__TTL": "12s",
    "SYNCLINE_JOURNAL__LEASE__GIVE_UP": "10s",
    "SYNCLINE_JOURNAL__REDIS__RESPONSE_TIMEOUT": "4s",
    "SYNCLINE_CLUSTER__PLACEMENT__WARM_UP_STEP": "200ms",
}
REMOTE = "--nodes a=192.0.2.1,b=192.0.2.2 --redis redis://192.0.2.9"


class Folder(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.cluster = self.folder / "cluster"

    def run_program(self, *command, code=0):
        done = subprocess.run(command, cwd=self.folder, env=VARIABLES, capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual(done.returncode, code, done.stdout + done.stderr)
        return done.stdout + done.stderr

    def cli(self, words, code=0):
        return self.run_program(PROGRAM, "cluster", *shlex.split(words), code=code)

    def read_settings(self, node):
        return tomllib.loads((self.cluster / node / "syncline.toml").read_text())


class Files(Folder):
    """Nothing is started here: the addresses are not this machine's."""

    def test_several_machines_get_only_an_archive_that_is_named(self):
        for flags, archive in {
            "": None,
            "--archive /mnt/a": {"folder": "/mnt/a", "rest": "1d"},
            "--shared /mnt/a": {"folder": "/mnt/a/archive", "rest": "1d"},
            "--archive-connector bucket": {"connector": "bucket", "rest": "1d"},
        }.items():
            said = self.cli(f"init cluster {REMOTE} {flags}")
            self.assertEqual([self.read_settings(node).get("archive") for node in "ab"], [archive, archive])
            self.assertEqual("Resting is off" in said, archive is None)
            self.assertLessEqual(max(map(len, said.splitlines())), 80)
            shutil.rmtree(self.cluster)

    def test_wrong_flags_are_refused_with_the_fix_and_write_nothing(self):
        for flags, fix in {
            f"{REMOTE} --redis-password hunter2": "env:NAME",
            f"{REMOTE} --redis-password env:MISSING": "not set",
            f"{REMOTE} --redis redis://:hunter2@192.0.2.8": "--redis-password",
            f"{REMOTE} --redis redis://192.0.2.9:6379": "given twice",
            f"{REMOTE} --redis 192.0.2.8": "redis://HOST:PORT",
            f"{REMOTE} --redis-certificates": "rediss://",
            f"{REMOTE} --redis-memory 0GiB": "at least",
            f"{REMOTE} --archive here": "absolute path",
            f"{REMOTE} --name Acme": "--name",
            "--redis redis://localhost --nodes a=192.0.2.1:8443": "--port",
            "--redis redis://localhost --nodes a=192.0.2": "neither a host name nor",
            "--redis redis://localhost --nodes a=192.0.2.1,b=localhost": "a machine of its own",
            "--redis redis://localhost --nodes a=localhost,a=localhost": "already a node",
            "--redis redis://localhost --nodes redis=localhost": "another name",
            "--redis redis://localhost --nodes 2 --port 65535": "lower --port",
            "--redis redis://localhost --nodes 2 --port 6378": "port 6379, which is Redis'",
            "--redis redis://localhost --nodes 27": "1 to 26",
        }.items():
            with self.subTest(flags):
                said = " ".join(self.cli(f"init cluster {flags}", code=2).split())
                self.assertIn(fix, said)
                self.assertNotIn("hunter2", said)
                self.assertFalse(self.cluster.exists())
        self.cli(f"init cluster {REMOTE}")
        self.assertIn("exists", self.cli(f"init cluster {REMOTE}", code=2))

    def test_an_added_node_does_not_get_the_port_of_redis(self):
        self.cli("init cluster --redis redis://localhost --nodes 2 --port 6377")
        self.assertIn("port 6379, which is Redis'", " ".join(self.cli("add cluster c", code=2).split()))
        self.cli("add cluster c --port 6380")

    def test_a_node_is_added_to_the_folder_of_the_last_release(self):
        shutil.copytree(ROOT / "tests/fixtures/cluster-0.4", self.cluster)
        with (self.cluster / "a/syncline.toml").open("a") as file:
            file.write('cluster.zone = "rack-1"\n[limits]\nresidents_max = 777\n')
        self.assertIn("`cluster.zone`", self.cli("add cluster d=192.0.2.4"))
        expected = self.read_settings("a")
        del expected["cluster"]["zone"]
        expected["node"]["name"] = "d"
        expected["http"]["listen"], expected["cluster"]["listen"] = "192.0.2.4:7171", "192.0.2.4:7946"
        self.assertEqual(self.read_settings("d"), expected)
        a, d = ({file.name: file.read_bytes() for file in (self.cluster / node).iterdir()} for node in "ad")
        self.assertEqual({name for name in a | d if a[name] != d[name]}, {"cert.pem", "key.pem", "syncline.toml"})
        verify = "openssl verify -CAfile cluster/a/ca.pem -verify_hostname d.acme -verify_ip 192.0.2.4 cluster/d/cert.pem"
        self.run_program(*verify.split())
        scrape = self.cluster / "prometheus/prometheus.yml"
        self.run_program("promtool", "check", "config", "--syntax-only", scrape)
        self.assertEqual(re.findall(r"192.0.2.(\d):7171/v1/cluster/targets", scrape.read_text()), ["1", "2", "4"])
        self.assertNotIn("static_configs", scrape.read_text())

        self.assertIn("already a node", self.cli("add cluster d=192.0.2.5", code=2))
        self.assertIn("NAME=HOST", self.cli("add cluster e", code=2))
        self.assertIn("cluster init", self.cli("add elsewhere e", code=2))
        shutil.copy(self.cluster / "a/key.pem", self.cluster / "ca-key.pem")
        self.assertIn("is not the key", self.cli("add cluster e=192.0.2.5", code=2))
        self.assertFalse((self.cluster / "e").exists())


class Running(Folder):
    def setUp(self):
        super().setUp()
        shutil.copytree(ROOT / "config/examples/start", self.folder / "config")
        self.port, self.servers = find_port(4), {}

    def init(self, flags):
        return self.cli(f"init cluster --port {self.port} --cluster-port {find_port(4)} {flags}")

    def start(self, said, program):
        """Starts the servers of `program` as the printed steps say, each under the name of its folder."""
        for line in re.findall(rf"(?m)^  ({program} .*)", said):
            command = [PROGRAM if word == "syncline" else word for word in shlex.split(line)]
            name = Path(command[-1]).parent.name
            self.servers[name] = Server(command, self.folder / f"{name}.log", env=VARIABLES | PATIENT, cwd=self.folder)
            self.enterContext(self.servers[name])
            if program == "redis-server":
                self.servers[name].wait_for(lambda name=name: "Ready to accept" in self.servers[name].read_log())

    def ask(self, path, node=0, token=None):
        trust = ssl.create_default_context(cafile=self.cluster / "prometheus/ca.pem")
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=trust))
        opener.addheaders = [("authorization", f"Bearer {token or (self.cluster / 'prometheus/token').read_text()}")]
        with opener.open(f"https://127.0.0.1:{self.port + node}{path}", timeout=PATIENCE) as answer:
            return json.load(answer)

    def wait_for_holders(self, names):
        def is_settled():
            status = self.ask("/v1/cluster")
            return not status["free"] and sorted(holder["node"] for holder in status["holders"]) == list(names)

        self.servers["a"].wait_for(is_settled, f"the shards are on {names}")
        self.assertNotIn("mismatches", self.ask("/v1/cluster"))

    def start_prometheus(self):
        file, port = self.cluster / "prometheus/prometheus.yml", find_port()
        file.write_text(file.read_text().replace("scrape_interval: 15s", "scrape_interval: 2s, evaluation_interval: 2s"))
        command = ["prometheus", f"--config.file={file}", "--storage.tsdb.path=data", f"--web.listen-address=127.0.0.1:{port}"]
        self.prometheus = Server(command, self.folder / "prometheus.log", port, cwd=self.folder, ready_path="/-/ready")
        self.enterContext(self.prometheus)

    def wait_for_prometheus(self, up, down="", alerts=()):
        """Waits for exactly these targets, and these alerts about nodes and shards, be they pending or firing."""

        def read():
            targets = self.prometheus.fetch("GET", "/api/v1/targets").json["data"]["activeTargets"]
            raised = {one["labels"]["alertname"] for one in self.prometheus.fetch("GET", "/api/v1/alerts").json["data"]["alerts"]}
            health = sorted((one["discoveredLabels"]["__meta_syncline_node"], one["health"]) for one in targets)
            return health, {name for name in raised if re.search("Node|Shards", name)}

        expected = sorted([(name, "up") for name in up] + [(name, "down") for name in down]), set(alerts)
        wait_until(lambda: read() == expected, lambda: f"{read()} is not {expected}")

    def test_prometheus_follows_a_cluster_that_grows_shrinks_and_loses_a_node(self):
        said = self.init(f"--nodes 3 --redis redis://127.0.0.1:{find_port()} --redis-password env:REDIS_PASSWORD")
        self.assertEqual([path for path in self.cluster.rglob("*") if path.stat().st_mode & 0o077], [])
        self.assertEqual(self.read_settings("b")["archive"], {"folder": str(self.cluster / "archive"), "rest": "1d"})
        self.start(said, "redis-server")
        self.start(said, "syncline run")
        self.start_prometheus()
        self.wait_for_holders("abc")
        self.assertNotRegex(self.servers["a"].read_log(), "maxmemory|aof-load|appendfsync")
        self.wait_for_prometheus("abc")
        with self.assertRaisesRegex(urllib.error.HTTPError, "401"):
            self.ask("/v1/cluster/targets", token="wrong")

        self.start(self.cli("add cluster d"), "syncline run")
        self.wait_for_holders("abcd")
        self.wait_for_prometheus("abcd")

        self.servers["d"].kill()
        self.wait_for_prometheus("abc", down="d", alerts=["SynclineNodeDown"])
        # A node that starts later has never seen the dead one.
        self.servers["b"].stop()
        self.servers["b"].start()
        self.wait_for_holders("abc")
        self.servers["redis"].process.send_signal(signal.SIGSTOP)
        self.assertIn(
            {"targets": [f"127.0.0.1:{self.port + 3}"], "labels": {"__meta_syncline_node": "d"}},
            self.ask("/v1/cluster/targets", 1),
        )
        self.servers["redis"].process.send_signal(signal.SIGCONT)
        exports = "; ".join(re.findall(r"export .*", said))
        self.run_program("sh", "-c", f"{exports}; {PROGRAM} cluster forget d --reason gone")
        self.wait_for_prometheus("abc")

        # Prometheus asks this node too, and keeps its last answer.
        self.servers["c"].stop()
        self.wait_for_prometheus("ab")

    def test_three_primaries_with_names_tls_and_a_password_serve_an_encrypted_cluster(self):
        primaries = " ".join(f"--redis rediss://localhost:{find_port()}" for _ in range(3))
        (self.folder / "password").write_text(PASSWORD + "\n")
        flags = "--redis-cluster --redis-certificates --redis-password file:password --redis-memory 64MiB --shared shared"
        said = self.init(f"--nodes a=localhost,b=localhost {primaries} {flags}")
        self.run_program("sh", "-c", re.search("mkdir .*", said)[0])
        self.start(said, "redis-server")
        self.run_program("sh", "-c", re.search(r"(?s)REDISCLI_AUTH.*?\n\n", said)[0])
        self.start(said, "syncline run")
        self.start(self.cli("add cluster c=localhost"), "syncline run")
        self.wait_for_holders("abc")
        exports = "; ".join(re.findall(r"export .*", said))
        self.assertIn("https://localhost:", exports)
        self.run_program("sh", "-c", f"{exports}; {PROGRAM} cluster status --ready")

    def test_further_servers_are_replicas_of_the_first(self):
        servers = " ".join(f"--redis redis://127.0.0.1:{find_port()}" for _ in range(2))
        said = self.init(f"--nodes 1 {servers} --redis-password env:REDIS_PASSWORD")
        self.start(said, "redis-server")
        self.start(said, "syncline run")
        self.wait_for_holders("a")
        self.servers["redis-2"].wait_for(lambda: "REPLICA sync: Finished with success" in self.servers["redis-2"].read_log())
