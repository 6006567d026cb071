"""The company with a CRM that checks its key, and that can misbehave."""

import json
import shutil
from collections.abc import Callable
from pathlib import Path

from company import HERE, Handler, Json
from customers import Customers

from tests.kit.node import wait_until

KEY = "old-key-4f9c1d7e2b"
# A status, headers and a body; or nothing, to cut the connection.
Reply = tuple[int, dict[str, str], object] | None


class Vendor(Customers):
    def setUp(self) -> None:
        super().setUp()
        self.config = Path(shutil.copytree(HERE / "config", self.folder / "config"))
        self.settings["node.config_dir"] = str(self.config)
        self.edit("connectors/crm.yaml", "auth: {scheme: none}", 'auth: {scheme: bearer, token: {ref: "env:CRM_KEY"}}')
        self.write_key(KEY)
        self.key, self.refusal = KEY, 403
        # Each changes the next answer on its path.
        self.troubles: dict[str, list[Callable[[Json], Reply]]] = {}
        self.headers: dict[str, str] = {}
        test = self

        class Guard(Handler):
            def do_POST(self) -> None:
                body = json.loads(self.rfile.read(int(self.headers["content-length"])))
                if reply := test.reply(self.path, self.headers["authorization"], body):
                    self.send_response(reply[0])
                    for name, value in reply[1].items():
                        self.send_header(name, value)
                    self.end_headers()
                    self.wfile.write(json.dumps(reply[2]).encode())

        self.crm.RequestHandlerClass = Guard

    def reply(self, path: str, authorization: str, body: Json) -> Reply:
        if authorization != f"Bearer {self.key}":
            return self.refusal, {}, {"message": f"no access for {authorization}"}
        if troubles := self.troubles.get(path):
            return troubles.pop(0)(body)
        if path == "/booked":
            return 200, {}, {"found": [one for one in self.crm.booked if one["label"] == body["label"]]}
        return 200, self.headers, self.crm.answer(path, body)

    def edit(self, file: str, old: str, new: str) -> None:
        text = (self.config / file).read_text()
        assert old in text, old
        (self.config / file).write_text(text.replace(old, new))

    def write_key(self, key: str) -> None:
        (self.config / ".env").write_text(f"CRM_KEY={key}\n")

    def start_cluster(self) -> None:
        self.start_redis()
        self.settings["journal.store"] = "redis"
        for name in "ab":
            self.start(name)
        wait_until(lambda: [one["shards"] > 100 for one in self.ask("cluster")["holders"]] == [True, True])

    def read_system(self, node: str = "a") -> Json:
        return dict(next(one for one in self.ask("connectors", node=node)["items"] if one["name"] == "crm"))

    def list_summaries(self) -> list[str]:
        return [one["summary"] for one in self.ask("exceptions")["items"]]

    def open_page(self, path: str, form: str | None = None, who: str = "otto") -> str:
        """Opens a page or posts a form, as a browser without scripts does."""
        node = self.nodes["a"]
        headers = {"content-type": "application/x-www-form-urlencoded", "authorization": "", "origin": node.url}
        signed_in = node.fetch("POST", "/login", f"token={self.tokens[who]}".encode(), headers, follows_redirects=False)
        headers["cookie"] = signed_in.headers["set-cookie"].split(";")[0]
        method, body = ("GET", None) if form is None else ("POST", form.encode())
        return node.fetch(method, path, body, headers).raise_for_status().text
