"""Tests the Helm chart with Helm, with the Kubernetes schemas, and by starting the program as its pods would be started.

No Kubernetes runs here: `Pod` fills the volumes and the environment in its place. `scripts/test full tools` runs these tests.
"""

import base64
import json
import os
import re
import secrets
import shutil
import socket
import ssl
import subprocess
import tempfile
import time
import unittest
import urllib.request
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CHART = ROOT / "deploy/helm/syncline"
PROGRAM = Path(os.environ.get("SYNCLINE", ROOT / "target/debug/syncline")).resolve()
PATH = os.pathsep.join([str(ROOT / "target/tools/bin"), str(ROOT / "target/linters/bin"), os.environ["PATH"]])

SINGLE = {
    "image": {"repository": "registry.example/syncline", "tag": "1"},
    "tls": {"secretName": "certificate"},
    "tokens": [
        {"name": "ops", "role": "admin", "secret": {"name": "access", "key": "ops"}},
        {"name": "anna", "role": "viewer", "groups": ["audit"], "secret": {"name": "access", "key": "anna"}},
        {"name": "bot", "role": "agent", "rate": "10/s", "secret": {"name": "access", "key": "bot"}},
    ],
    "envFrom": [{"secretRef": {"name": "systems"}}],
}
CLUSTER = SINGLE | {
    "store": "redis",
    "replicas": 2,
    "redis": {"urls": ["rediss://redis.example:6379"]},
    "cluster": {"name": "acme", "keys": {"name": "access", "key": "gossip"}},
}
EVERYTHING = CLUSTER | {
    "tls": {"issuer": {"name": "authority", "kind": "ClusterIssuer"}},
    "integration": {"files": {"tables/acme/units.csv": "code,name\nKG,kilo\n"}},
    "ingress": {"enabled": True, "host": "hooks.acme.example", "className": "nginx", "tlsSecretName": "public"},
    "metrics": {"annotations": True},
    "persistence": {"storageClass": "fast"},
    "env": [{"name": "ERP_URL", "value": "https://erp.example"}],
    "extraVolumes": [{"name": "erp", "secret": {"secretName": "erp"}}],
    "extraVolumeMounts": [{"name": "erp", "mountPath": "/run/secrets/erp"}],
    "imagePullSecrets": [{"name": "registry"}],
    "serviceAccountName": "syncline",
    "podLabels": {"team": "integration"},
    "nodeSelector": {"pool": "business"},
    "tolerations": [{"key": "business", "operator": "Exists"}],
}


def find_tool(name):
    found = shutil.which(name, path=PATH)
    assert found, f"{name} is missing: run `scripts/test full tools`"
    return found


def call(tool, *arguments, **options):
    return subprocess.run([find_tool(tool), *map(str, arguments)], capture_output=True, text=True, timeout=120, **options)


def run(tool, *arguments, **options):
    done = call(tool, *arguments, **options)
    assert done.returncode == 0, f"{tool} {arguments}:\n{done.stdout}{done.stderr}"
    return done.stdout


def render(values, *flags):
    return run("helm", "template", "syncline", CHART, "--values=-", *flags, input=json.dumps(values))


def parse(manifests):
    """Returns the objects by kind and name. Python has no YAML, but the validator's environment does."""
    python = Path(find_tool("kubernetes-validate")).resolve().with_name("python")
    convert = "import json, sys, yaml; json.dump(list(yaml.safe_load_all(sys.stdin)), sys.stdout)"
    return {(one["kind"], one["metadata"]["name"]): one for one in json.loads(run(python, "-c", convert, input=manifests)) if one}


def find_free_port():
    with socket.create_server(("127.0.0.1", 0)) as server:
        return server.getsockname()[1]


class Manifests(unittest.TestCase):
    def test_helm_finds_nothing_to_complain_about(self):
        for values in (SINGLE, CLUSTER, EVERYTHING):
            run("helm", "lint", "--strict", CHART, "--values=-", input=json.dumps(values))

    def test_every_object_fits_the_schemas_of_the_oldest_and_a_new_kubernetes(self):
        manifests = render(SINGLE) + render(EVERYTHING)
        with tempfile.NamedTemporaryFile("w", suffix=".yaml") as file:
            Path(file.name).write_text(manifests)
            report = run("kubernetes-validate", "--strict", "-k", "1.25", "-k", "1.37", file.name)
        kinds = re.findall(r"^kind: (\w+)", manifests, re.MULTILINE)
        self.assertEqual(set(kinds), {"StatefulSet", "Service", "PodDisruptionBudget", "ConfigMap", "Ingress"})
        # An object without a schema is only a warning.
        self.assertEqual(report.count(" passed for resource "), 2 * len(kinds), report)

    def test_wrong_values_are_refused_with_the_fix(self):
        for values, fixes in [
            ({}, ["set image.repository", "set tls.secretName", "tokens: a node needs one"]),
            (SINGLE | {"replicas": 3}, ["set replicas=1, or store=redis"]),
            (SINGLE | {"redis": CLUSTER["redis"]}, ["set store=redis, or remove redis.urls"]),
            (SINGLE | {"store": "redis", "tls": {}}, ["a cluster needs a Redis", "set cluster.keys.name", "set tls.secretName"]),
            (CLUSTER | {"redis": {"urls": ["redis://me:secret@redis.example"]}}, ["use redis.password"]),
            (SINGLE | {"tls": SINGLE["tls"] | EVERYTHING["tls"]}, ["remove one"]),
            (SINGLE | {"ingress": {"enabled": True}}, ["an Ingress needs a host"]),
            (SINGLE | {"integration": {"files": {"tables/a.csv": "a" * (2**20 + 1)}}}, ["into the image"]),
            (SINGLE | {"settings": {"journal": {"store": "redis"}}}, ["settings.journal.store: the chart sets this"]),
            (SINGLE | {"settings": {"archive": {"folders": "a"}}}, ["folders"]),
            (SINGLE | {"replicaCount": 3}, ["replicaCount"]),
            (CLUSTER | {"cluster": {"keys": {"name": "access"}}}, ["cluster", "key"]),
        ]:
            with self.subTest(fixes[0]):
                done = call("helm", "template", "syncline", CHART, "--values=-", input=json.dumps(values))
                self.assertEqual((done.returncode, [fix for fix in fixes if fix not in done.stderr]), (1, []), done.stderr)

    def test_the_schema_of_the_settings_is_the_programs(self):
        own = json.loads((CHART / "values.schema.json").read_text())["properties"]["settings"]
        self.assertEqual(own, json.loads(run(PROGRAM, "schema", "--settings")), "copy it from `syncline schema --settings`")

    def test_services_and_the_budget_select_the_pods(self):
        objects = parse(render(EVERYTHING))
        labels = objects["StatefulSet", "syncline"]["spec"]["template"]["metadata"]["labels"]
        selectors = [objects["Service", name]["spec"]["selector"] for name in ("syncline", "syncline-nodes")]
        selectors += [
            objects[kind, "syncline"]["spec"]["selector"]["matchLabels"] for kind in ("StatefulSet", "PodDisruptionBudget")
        ]
        self.assertEqual([selector | EVERYTHING["podLabels"] for selector in selectors], [labels] * 4)

    def test_a_changed_integration_restarts_the_pods(self):
        changed = EVERYTHING | {"integration": {"files": {"tables/acme/units.csv": "code,name\nKG,kg\n"}}}
        only = "--show-only=templates/statefulset.yaml"
        self.assertNotEqual(render(EVERYTHING, only), render(changed, only))


class Pod:
    """A pod of the StatefulSet, as a process. Its files are below `folder`, and `addresses` replaces hosts and ports."""

    def __init__(self, objects, stored, name, folder, addresses):
        spec = objects["StatefulSet", "syncline"]["spec"]["template"]["spec"]
        self.container, self.folder = spec["containers"][0], folder
        mounts = {mount["name"]: folder / mount["mountPath"].lstrip("/") for mount in self.container["volumeMounts"]}
        mounts["data"].mkdir(parents=True)
        for volume in spec["volumes"]:
            self.mount(mounts[volume["name"]], self.read_volume(volume, objects, stored))

        image = re.search(r"^ENV (.*)", (ROOT / "deploy/Dockerfile").read_text(), re.MULTILINE)[1]
        variables = dict(pair.split("=") for pair in image.split())
        for source in self.container["envFrom"]:
            variables |= stored[source["secretRef"]["name"]]
        fields = {"metadata.name": name, "status.podIP": "127.0.0.1"}
        for entry in self.container["env"]:
            text = entry["value"] if "value" in entry else fields[entry["valueFrom"]["fieldRef"]["fieldPath"]]
            variables[entry["name"]] = re.sub(r"\$\$|\$\((\w+)\)", lambda found: variables[found[1]] if found[1] else "$", text)

        self.environment = {}
        for variable, text in variables.items():
            text = re.sub(r"/(run|etc|var)/", lambda found: f"{folder}{found[0]}", text).replace("0.0.0.0", "127.0.0.1")
            for there, here in addresses.items():
                text = text.replace(there, here)
            self.environment[variable] = text
        self.ports = {port["name"]: addresses.get(f":{port['containerPort']}") for port in self.container["ports"]}
        self.trust = ssl.create_default_context(cadata=stored["certificate"]["ca.crt"])

    @staticmethod
    def read_volume(volume, objects, stored):
        if "secret" in volume:
            return stored[volume["secret"]["secretName"]]
        if "configMap" in volume:
            data = objects["ConfigMap", volume["configMap"]["name"]]["data"]
            return {item["path"]: data[item["key"]] for item in volume["configMap"]["items"]}
        sources = [source["secret"] for source in volume["projected"]["sources"]]
        return {item["path"]: stored[source["name"]][item["key"]] for source in sources for item in source["items"]}

    @staticmethod
    def mount(place, files):
        """Lays the files out as the kubelet does: in a hidden folder, with links to it."""
        for path, text in files.items():
            (place / "..data" / path).parent.mkdir(parents=True, exist_ok=True)
            (place / "..data" / path).write_text(text)
        for entry in (place / "..data").iterdir():
            (place / entry.name).symlink_to(f"..data/{entry.name}")

    def get(self, path, port="https", token=None):
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=self.trust))
        opener.addheaders = [("Authorization", f"Bearer {token}")] if token else []
        try:
            with opener.open(f"https://localhost{self.ports[port]}{path}", timeout=10) as answer:
                return answer.read().decode()
        except OSError:
            return None

    def passes_probes(self):
        probes = [self.container[f"{kind}Probe"]["httpGet"] for kind in ("startup", "liveness", "readiness")]
        return all(probe["scheme"] == "HTTPS" and self.get(probe["path"], probe["port"]) is not None for probe in probes)

    def execute(self, *arguments):
        return run(PROGRAM, *arguments, env=self.environment, cwd=self.folder)


class Nodes(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.integration = self.folder / "config"
        run(PROGRAM, "init", self.integration)
        # The connector's system is a port of ours that refuses connections.
        desk = self.enterContext(socket.socket())
        desk.bind(("127.0.0.1", 0))
        key = base64.b64encode(secrets.token_bytes(32)).decode()
        self.stored = {
            "certificate": self.make_certificate(),
            "access": {name: secrets.token_hex(32) for name in ("ops", "anna", "bot", "redis")} | {"gossip": key},
            "systems": {"WEBSITE_SECRET": f"whsec_{key}", "DESK_URL": f"http://127.0.0.1:{desk.getsockname()[1]}"},
        }

    def make_certificate(self):
        """Returns a Secret as values.yaml describes it for `tls.secretName`."""
        new = ["req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-days", "2"]
        authority = ["-subj", "/CN=authority", "-keyout", "ca.key", "-out", "ca.crt", "-addext", "keyUsage=keyCertSign"]
        run("openssl", *new, *authority, cwd=self.folder)
        node = ["-subj", "/CN=syncline", "-keyout", "tls.key", "-out", "tls.crt", "-CA", "ca.crt", "-CAkey", "ca.key"]
        node += ["-addext", "subjectAltName=DNS:syncline-0.acme,DNS:syncline-1.acme,DNS:localhost"]
        node += ["-addext", "extendedKeyUsage=serverAuth,clientAuth", "-addext", "basicConstraints=CA:FALSE"]
        run("openssl", *new, *node, cwd=self.folder)
        return {name: (self.folder / name).read_text() for name in ("ca.crt", "tls.crt", "tls.key")}

    def start(self, tool, *arguments, **options):
        with (self.folder / "log").open("a") as log:
            process = subprocess.Popen([find_tool(tool), *map(str, arguments)], stdout=log, stderr=log, **options)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process

    def start_pod(self, pod):
        process = self.start(PROGRAM, *pod.container["args"], env=pod.environment, cwd=pod.folder)
        self.wait_until(lambda: process.poll() is not None or pod.passes_probes())
        self.assertIsNone(process.poll(), (self.folder / "log").read_text())
        return process

    def wait_until(self, is_done):
        deadline = time.monotonic() + 90
        while not is_done():
            self.assertLess(time.monotonic(), deadline, (self.folder / "log").read_text())
            time.sleep(0.1)

    def send_request(self, pod):
        body = self.integration / "request.json"
        pod.execute("webhook", "send", "--config-dir", self.integration, "--source", "website", "--body", body)

    def test_one_node_runs_the_integration_of_the_image_and_keeps_its_data_on_the_volume(self):
        settings = {"limits": {"residents_max": 2_000_000}, "http": {"search_ids_for": ["anna"]}, "auth": {"open": False}}
        settings["archive"] = {"folder": "archive", "processes": [{"name": "request", "after": "30d"}]}
        objects = parse(render(SINGLE | {"settings": settings}))
        pod = Pod(objects, self.stored, "syncline-0", self.folder / "pod", {":7171": f":{find_free_port()}"})
        shutil.copytree(self.integration, pod.folder / "etc/syncline/integration")
        process = self.start_pod(pod)
        self.send_request(pod)
        self.assertIsNone(pod.get("/metrics"))
        self.assertIn("syncline_shards_owned", pod.get("/metrics", token=self.stored["access"]["anna"]))
        process.kill()
        process.wait()
        self.assertEqual(
            [str(path.parent.parent) for path in pod.folder.rglob("journal.redb")], [f"{pod.folder}/var/lib/syncline"]
        )
        self.start_pod(pod)
        self.assertIn("request/R-1", pod.execute("entity", "get", "request/R-1"))

    def test_two_nodes_run_the_integration_of_the_config_map_as_one_cluster(self):
        port = find_free_port()
        durable = ["--appendonly", "yes", "--appendfsync", "always", "--aof-load-truncated", "no"]
        private = ["--bind", "127.0.0.1", "--port", 0, "--tls-port", port, "--requirepass", self.stored["access"]["redis"]]
        private += ["--tls-cert-file", "tls.crt", "--tls-key-file", "tls.key", "--tls-auth-clients", "no"]
        self.start("redis-server", *durable, *private, cwd=self.folder)

        redis = {"password": {"name": "access", "key": "redis"}, "ca": {"name": "certificate", "key": "ca.crt"}}
        # The command that values.yaml gives for a directory.
        listing = re.search(r"helm upgrade … (.*)", (CHART / "values.yaml").read_text())[1]
        flags = run("bash", "-c", f"printf '%s\\n' {listing}", cwd=self.folder).replace("=config/", f"={self.integration}/")
        objects = parse(render(CLUSTER | {"redis": CLUSTER["redis"] | redis}, *flags.splitlines()))

        service = objects["StatefulSet", "syncline"]["spec"]["serviceName"]
        self.assertEqual(objects["Service", service]["spec"]["clusterIP"], "None")
        ports = {f"syncline-{number}": find_free_port() for number in range(2)}
        hosts = {f"{name}.{service}:7946": f"127.0.0.1:{port}" for name, port in ports.items()}
        hosts["redis.example:6379"] = f"localhost:{port}"
        pods = []
        for name, port in ports.items():
            addresses = hosts | {":7946": f":{port}", ":7171": f":{find_free_port()}"}
            pods.append(Pod(objects, self.stored, name, self.folder / name, addresses))
            self.start_pod(pods[-1])

        def holds_shards(pod):
            return re.search(
                r"^syncline_shards_owned [1-9]", pod.get("/metrics", token=self.stored["access"]["ops"]), re.MULTILINE
            )

        self.wait_until(lambda: all(map(holds_shards, pods)))
        self.send_request(pods[0])
        for pod in pods:
            self.assertIn("request/R-1", pod.execute("entity", "get", "request/R-1"))
