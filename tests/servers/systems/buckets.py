"""Buckets: S3 by moto and by MinIO, and Azure by Azurite.

moto checks no signatures and forgets everything when it is killed. Neither of the other two is in Debian or PyPI.
"""

import base64
import itertools
import json
import sys

from kit import Server, System, find_program, free_port, make_folder, require_module

BUCKET = "acme"


class Bucket(System):
    """Files of rows in, one object for each report out. A subclass has `put`, `get`, `list`, `address` and `auth`."""

    has_output = True

    def __init__(self, folder):
        super().__init__(folder)
        self.port, self.numbers, self.reports = free_port(), itertools.count(), {}

    def connector(self):
        report = {"put": "/out/{input.key}.{input.n}.json", "body": {"key": "input.key", "n": "input.n"}}
        calls = {"retry": {"cap": "1s"}, "breaker": {"failures": 5, "open_for": "1s"}}
        return {"base_url": self.address(self.port), "auth": self.auth, **calls, "operations": {"report": report}}

    def source(self):
        return """
            watch: {connector: server, folder: /in, files: "*.ndjson", every: 1s}
            batch: {message: counted}
        """

    def write(self, lines):
        self.put(f"in/{next(self.numbers):08}.ndjson", "".join(f"{line}\n" for line in lines).encode())

    def send(self, messages):
        self.write(map(json.dumps, messages))

    def send_poison(self):
        self.write(["{not JSON"])
        return 1 + super().send_poison()

    def count_left(self):
        return len(self.list("in/0"))

    def read_output(self):
        # The times of objects are too coarse to show an order, so only loss and content are checked.
        self.reports |= {name: json.loads(self.get(name)) for name in self.list("out/") if name not in self.reports}
        return sorted(self.reports.items(), key=lambda report: int(report[1]["n"]))


class Moto(Bucket):
    name = "s3"
    has_output = False  # an object for each report takes moto too long; test_buckets.py writes some
    keeps_data = False
    auth = {"scheme": "aws_sigv4", "access_key": {"ref": "env:KEY_ID"}, "secret_key": {"ref": "env:BUCKET_KEY"}, "region": "us-east-1", "service": "s3"}

    def __init__(self, folder):
        super().__init__(folder)
        self.env = {"KEY_ID": "tests", "BUCKET_KEY": "only-the-tests-know-it"}
        self.server = self.create_server()
        keys = {"aws_access_key_id": self.env["KEY_ID"], "aws_secret_access_key": self.env["BUCKET_KEY"]}
        self.client = require_module("boto3").client("s3", endpoint_url=f"http://127.0.0.1:{self.port}", region_name="us-east-1", **keys)

    def create_server(self):
        require_module("moto")
        return Server([sys.executable, "-m", "moto.server", "-p", self.port], self.folder / "moto.log", self.port)

    def prepare(self):
        self.client.create_bucket(Bucket=BUCKET)

    def address(self, port):
        return f"s3+http://127.0.0.1:{port}/{BUCKET}"

    def put(self, name, content):
        self.client.put_object(Bucket=BUCKET, Key=name, Body=content)

    def get(self, name):
        return self.client.get_object(Bucket=BUCKET, Key=name)["Body"].read()

    def list(self, prefix):
        pages = self.client.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=prefix)
        return [found["Key"] for page in pages for found in page.get("Contents", [])]


class Minio(Moto):
    name = "minio"
    has_output = True
    keeps_data = True

    def create_server(self):
        env = {"MINIO_ROOT_USER": self.env["KEY_ID"], "MINIO_ROOT_PASSWORD": self.env["BUCKET_KEY"], "MINIO_BROWSER": "off", "MINIO_UPDATE": "off"}
        options = ["--address", f"127.0.0.1:{self.port}", "--certs-dir", self.folder / "certs", make_folder(self.folder / "objects")]
        return Server([find_program("minio"), "server", *options], self.folder / "minio.log", self.port, env)

    def start(self):
        super().start()
        self.server.wait_for(self.client.list_buckets, "its data", ignore=(Exception,))


class Azurite(Bucket):
    name = "azure"
    keeps_data = False
    auth = {"scheme": "basic", "username": "tests", "password": {"ref": "env:BUCKET_KEY"}}

    def __init__(self, folder):
        super().__init__(folder)
        self.env = {"BUCKET_KEY": base64.b64encode(b"only the tests know it").decode()}
        options = ["--blobPort", self.port, "--inMemoryPersistence", "--skipApiVersionCheck", "--disableTelemetry", "--silent"]
        env = {"AZURITE_ACCOUNTS": f"tests:{self.env['BUCKET_KEY']}"}
        self.server = Server([find_program("azurite-blob"), *options], folder / "azurite.log", self.port, env)
        key = {"account_name": "tests", "account_key": self.env["BUCKET_KEY"]}
        self.client = require_module("azure.storage.blob").ContainerClient(f"http://127.0.0.1:{self.port}/tests", BUCKET, key)

    def prepare(self):
        self.client.create_container()

    def address(self, port):
        return f"azure+http://127.0.0.1:{port}/tests/{BUCKET}"

    def put(self, name, content):
        self.client.upload_blob(name, content, overwrite=True)

    def get(self, name):
        return self.client.download_blob(name).readall()

    def list(self, prefix):
        return list(self.client.list_blob_names(name_starts_with=prefix))
