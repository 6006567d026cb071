"""Links a file of employees with a played directory that is full, and dismisses two of them meanwhile.
Prints the figures, and exits with 1 if an account is wrongly linked, or if a goal is missed.
  SIZE=10000       employees; the directory has 4 % more accounts
  SYNCLINE=FILE    measure this program instead of building it
"""

import http.server
import importlib
import json
import os
import re
import subprocess
import threading
import time
import urllib.parse
from pathlib import Path
from typing import Any

Record = dict[str, Any]
harness: Any = importlib.import_module("benches.measuring.harness")  # It has no type annotations.
SIZE = int(os.environ.get("SIZE", "10000"))
SECONDS_MAX, MIB_MAX, DISMISSAL_SECONDS_MAX = 60, 300, 5
HEAD = "id,name,email,first_day,last_day,locked\n"


class PlayedDirectory(http.server.ThreadingHTTPServer):
    """Finds users by their user name alone, and creates none."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.users: list[Record] = [
            {"id": str(number), "userName": f"s{number}@example.test", "displayName": f"Staff {number}", "active": True}
            for number in range(SIZE * 104 // 100)
        ]
        self.by_name = {user["userName"]: user for user in self.users}
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def count_linked(self) -> int:
        return sum(user.get("externalId") == f"syncline-W{user['id']}" for user in self.users)

    def answer(self, path: str, query: dict[str, str], operations: list[Record]) -> Record:
        if path != "/Users":
            user = self.users[int(path.rpartition("/")[2])]
            user.update({operation["path"]: operation["value"] for operation in operations})
            return user
        if "filter" in query:
            found = [self.by_name[name] for name in re.findall(r'userName eq "(.*?)"', query["filter"])]
            return {"totalResults": len(found), "Resources": found}
        first = int(query["startIndex"]) - 1
        return {"totalResults": len(self.users), "Resources": self.users[first : first + int(query["count"])]}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: PlayedDirectory

    def do_GET(self) -> None:
        url, sent = urllib.parse.urlsplit(self.path), self.rfile.read(int(self.headers.get("content-length", 0)))
        operations = json.loads(sent)["Operations"] if sent else []
        body = json.dumps(self.server.answer(url.path, dict(urllib.parse.parse_qsl(url.query)), operations)).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\ncontent-type: application/json\r\ncontent-length: %d\r\n\r\n%s" % (len(body), body))

    do_PATCH = do_GET


def write_row(number: int, locked: str = "") -> str:
    return f"W{number},Staff {number},s{number}@example.test,2020-01-01,,{locked}\n"


def main() -> int:
    if not os.environ.get("SYNCLINE"):
        harness.build_production("syncline")
    program = Path(os.environ.get("SYNCLINE") or harness.ROOT / "target/production/syncline").resolve()
    directory = PlayedDirectory()
    with harness.Place() as place:
        config = place.folder / "config"
        subprocess.run([program, "init", "--template", "employee", "--use", "scim", config], check=True, capture_output=True)
        with (config / "company.yaml").open("a") as company:
            company.write("connectors: {scim: {allow_private: true, limits: {concurrency: 32, rate: null, burst: null}}}\n")
        variables = {"SCIM_URL": f"http://127.0.0.1:{directory.server_port}", "SCIM_TOKEN": "played"}
        node = harness.Node(place, program, config=config, variables=variables).wait_until_ready()

        def start(*arguments: str | Path) -> "subprocess.Popen[bytes]":
            command = [program, *arguments, "--node", node.url, "--token", f"file:{node.data / 'token'}"]
            return subprocess.Popen(command, stdout=subprocess.DEVNULL)

        def load(name: str, rows: str) -> "subprocess.Popen[bytes]":
            (place.folder / name).write_text(HEAD + rows)
            return start("batch", place.folder / name, "--source", "employees")

        def time_dismissal(number: int, command: "subprocess.Popen[bytes]") -> float:
            sent = time.monotonic()
            harness.wait_until(lambda: not directory.users[number]["active"], "the account is off", 600)
            command.wait()
            return time.monotonic() - sent

        began, loading = time.monotonic(), load("all.csv", "".join(map(write_row, range(SIZE))))
        harness.wait_until(lambda: directory.count_linked() >= SIZE // 10, "a tenth is linked", 600, 0.2)
        first, second, *_ = (int(user["id"]) for user in directory.users if "externalId" in user)
        lock = start("entity", "send", f"employee/W{first}", "employee.lock", "--data", '{"reason": "Dismissed"}')
        by_person, by_hr = time_dismissal(first, lock), time_dismissal(second, load("one.csv", write_row(second, "yes")))
        linked_then = directory.count_linked()
        harness.wait_until(lambda: directory.count_linked() == SIZE, "all are linked", 1800, 0.2)
        seconds, mib, cpu = time.monotonic() - began, node.read_memory("VmHWM") / harness.MIB, node.read_cpu()
        node.check_applied()
        is_right = loading.wait() == 0 and sum(not user["active"] for user in directory.users) == 2
    print(f"{SIZE:,} employees linked in {seconds:.0f} s, with {cpu:.0f} s of CPU and {mib:.0f} MiB")
    print(f"dismissals, before {linked_then:,} were linked: {by_person:.1f} s by a person, {by_hr:.1f} s by a row of HR")
    return int(not is_right or seconds > SECONDS_MAX or mib > MIB_MAX or max(by_person, by_hr) > DISMISSAL_SECONDS_MAX)


if __name__ == "__main__":
    harness.run_main(main, __doc__)
