"""A folder of the node's machine: files of rows in, one file for each report out."""

import itertools
import json

from kit import System, make_folder


class Folder(System):
    name = "folder"
    has_output = True

    def __init__(self, folder):
        super().__init__(folder)
        self.root = folder / "files"
        self.inbox, self.outbox = make_folder(self.root / "in"), make_folder(self.root / "out")
        self.numbers = itertools.count()

    def connector(self):
        report = {"put": "/out/{input.key}.{input.n}.json", "body": {"key": "input.key", "n": "input.n"}}
        return {"base_url": f"file://{self.root}", "auth": {"scheme": "none"}, "operations": {"report": report}}

    def source(self):
        return """
            watch: {connector: server, folder: /in, files: "*.ndjson", every: 1s, marker: .done}
            batch: {message: counted}
        """

    def write(self, lines):
        path = self.inbox / f"{next(self.numbers):08}.ndjson"
        path.write_text("".join(f"{line}\n" for line in lines))
        path.with_suffix(".ndjson.done").touch()

    def send(self, messages):
        self.write(map(json.dumps, messages))

    def send_poison(self):
        self.write(["{not JSON"])
        return 1 + super().send_poison()

    def count_left(self):
        return len(list(self.inbox.glob("*.ndjson")))

    def read_output(self):
        # The clock of files is coarse, so files of the same moment count as being in order.
        files = [(path.stat().st_mtime_ns, path.name, json.loads(path.read_text())) for path in self.outbox.glob("[!.]*.json")]
        return [(name, body) for _, name, body in sorted(files, key=lambda file: (file[0], int(file[2]["n"])))]
