"""A small schema registry with the part of Confluent's REST API that its own client needs. No real one is to be had from PyPI or Debian."""

import base64
import json
import threading
import urllib.parse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from .processes import free_port

USER, PASSWORD = "syncline", "registry secret"


class Registry:
    """`with` runs it. While `status` is set, every request gets that. `requests` has the paths of all GETs."""

    def __init__(self):
        self.port = free_port()
        self.url = f"http://127.0.0.1:{self.port}"
        self.schemas, self.subjects, self.requests, self.status = {}, {}, [], None
        # Clients register Protobuf as a descriptor in Base64, and a real registry answers with text: the text for each such descriptor.
        self.texts = {}

    def answer(self, method, path, query, body):
        def describe(subject, version):
            schema_id = self.subjects[subject][version - 1]
            return {"subject": subject, "version": version, "id": schema_id, **show(schema_id)}

        def show(schema_id):
            schema = {key: value for key, value in self.schemas[schema_id].items() if value != "AVRO"}
            return schema if method == "POST" or "format=serialized" in query else schema | {"schema": self.texts.get(schema["schema"], schema["schema"])}

        match method, *map(urllib.parse.unquote, path.strip("/").split("/")):
            case "GET", "schemas", "ids", number:
                return (200, show(int(number))) if int(number) in self.schemas else (404, {"error_code": 40403})
            case "GET", "subjects", subject, "versions", version:
                count = len(self.subjects.get(subject, []))
                version = count if version == "latest" else int(version)
                return (200, describe(subject, version)) if 1 <= version <= count else (404, {"error_code": 40402 if count else 40401})
            case "POST", "subjects", subject, *_:
                schema_id = next((known for known, schema in self.schemas.items() if schema == body), len(self.schemas) + 1)
                self.schemas[schema_id] = body
                versions = self.subjects.setdefault(subject, [])
                versions += [] if schema_id in versions else [schema_id]
                return 200, describe(subject, versions.index(schema_id) + 1)
        return 404, {"error_code": 404}

    def start(self):
        registry = self

        class Handler(BaseHTTPRequestHandler):
            def handle_request(self):
                path, _, query = self.path.partition("?")
                body = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "null")
                registry.requests += [path] if self.command == "GET" else []
                is_known = self.headers.get("authorization") == "Basic " + base64.b64encode(f"{USER}:{PASSWORD}".encode()).decode()
                refusal = registry.status or (None if is_known else 401)
                status, answer = (refusal, {"error_code": refusal}) if refusal else registry.answer(self.command, path, query, body)
                data = json.dumps(answer if status == 200 else answer | {"message": "refused"}).encode()
                self.send_response(status)
                self.send_header("content-type", "application/vnd.schemaregistry.v1+json")
                self.send_header("content-length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_GET = do_POST = handle_request

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", self.port), Handler)
        threading.Thread(target=self.server.serve_forever, args=[0.02], daemon=True).start()

    def stop(self):
        self.server.shutdown()
        self.server.server_close()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.stop()
