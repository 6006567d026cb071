"""Runs the first sync of two played systems that are full, and kills it twice.
Prints the figures, and exits with 1 if a record is doubled or wrongly linked, or if a goal is missed.
  SIZE=50000       customers in each system; 80 % are in both, with typing errors, doubles and shared addresses
  SEED=1
  PLAN_ONLY=1      stop after the plan
  SYNCLINE=FILE    measure this program instead of building it
From 50,000 customers on, a run with a tenth of them comes first, and the goals for time, memory and requests apply.
A smaller run goes on to review, enter and delete customers, and adds a third system.
"""

import collections
import csv
import http.server
import importlib
import io
import json
import os
import random
import shutil
import statistics
import subprocess
import threading
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any

Record = dict[str, Any]
harness: Any = importlib.import_module("benches.measuring.harness")  # It has no type annotations.
SIZE, SEED = int(os.environ.get("SIZE", "50000")), int(os.environ.get("SEED", "1"))
FIELDS = ("key", "name", "email", "phone", "tax_id", "postal_code")
TRADES = ["Bau", "Logistik", "Medical", "Trading", "Consulting", "Foods", "Systems", "Textil", "Motors", "Design"]
PAGE = 500


class PlayedSystem(http.server.ThreadingHTTPServer):
    """Keeps customers, and would create one twice. A customer's phone number says who it really is; no rule reads it."""

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), Handler)
        self.records: dict[str, Record] = {}
        self.by_key: dict[str, Record] = {}
        self.changes: list[str] = []
        self.lock = threading.RLock()
        self.last_id = self.writes = self.write_requests = self.created = 0
        self.invoiced_at: dict[str, float] = {}
        self.listed_max: int | None = None
        self.after_creation: Callable[[], object] = lambda: None
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, request: object, client_address: object) -> None:
        """A killed node leaves broken connections."""

    def add(self, values: Record, is_polled: bool = True) -> Record:
        with self.lock:
            self.last_id += 1
            record: Record = {"id": str(self.last_id), **{field: values.get(field) for field in FIELDS}}
            self.records[record["id"]] = self.by_key[record["key"]] = record
            self.changes += [record["id"]] * is_polled
            return record

    def count(self) -> collections.Counter[str]:
        with self.lock:
            return collections.Counter(record["phone"] for record in self.records.values())

    def answer(self, path: str, body: Record) -> Record | None:
        """Answers a single call or a batch."""
        with self.lock:
            self.write_requests += path in ("/create", "/update")
        answers = [self.answer_call(path, call) for call in body.get("items", [body])]
        if path == "/create":
            self.after_creation()
        return {"items": answers} if "items" in body else answers[0]

    def answer_call(self, path: str, body: Record) -> Record | None:
        with self.lock:
            if path == "/invoice":
                self.invoiced_at.setdefault(body["number"], time.monotonic())
                return {}
            if path == "/create":
                self.writes, self.created = self.writes + 1, self.created + 1
                return self.add(body)
            if path == "/update":
                self.writes += 1
                self.records[body["id"]].update({field: body[field] for field in body.get("changed", FIELDS)})
                self.changes.append(body["id"])
                return self.records[body["id"]]
            if path in ("/read", "/find"):
                return {"record": self.records.get(body["id"]) if path == "/read" else self.by_key.get(body["key"])}
            start = body["cursor"]
            if path == "/changes":
                ids = self.changes[start : start + PAGE]
                records = [self.records[one] for one in ids if one in self.records]
                return {"records": records, "next": start + len(ids), "more": len(ids) == PAGE}
            if self.listed_max == 0:
                return None
            end = min(start + PAGE, self.listed_max or self.last_id)
            records = [self.records[str(one)] for one in range(start + 1, end + 1) if str(one) in self.records]
            return {"records": records, "next": end if end == start + PAGE else None}


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: PlayedSystem

    def do_POST(self) -> None:
        answer = self.server.answer(self.path, json.loads(self.rfile.read(int(self.headers["content-length"]))))
        body = json.dumps(answer or {}).encode()
        self.send_response(400 if answer is None else 200)
        self.send_header("content-type", "application/json")
        self.send_header("content-length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        """Logs nothing."""


def invent_customer(chance: random.Random, number: int, size: int) -> Record:
    def invent_word() -> str:
        return "".join(chance.choice("bdfghklmnprstvwz") + chance.choice("aeiou") for _ in range(chance.randint(2, 4)))

    words = [invent_word().title(), invent_word().title(), chance.choice(TRADES), chance.choice(["GmbH", "Ltd.", "AG"])]
    email = f"info@{words[0]}{number}.example".lower()
    return {
        "name": " ".join(words),
        "email": f"office@accountant{chance.randrange(size // 500 + 1)}.example" if chance.random() < 0.01 else email,
        "phone": f"+49 30 {number}",
        "tax_id": f"DE{100_000_000 + number}",
        "postal_code": str(chance.randrange(10_000, 99_999)),
    }


def enter(chance: random.Random, customer: Record) -> Record:
    """Returns a customer as somebody has typed it."""
    record, name = dict(customer), customer["name"]
    if chance.random() < 0.4:
        record["tax_id"] = chance.choice([None, None, None, "n/a"])
    if chance.random() < 0.3:
        record["email"] = None
    if chance.random() < 0.02:
        at = chance.randrange(1, 4)
        record["name"] = name[:at] + chance.choice(["", "x", name[at] * 2]) + name[at + 1 :]
    elif chance.random() < 0.1:
        record["name"] = chance.choice([name.upper(), name.rpartition(" ")[0]])
    return record


def fill(crm: PlayedSystem, erp: PlayedSystem, size: int) -> None:
    chance, shared = random.Random(SEED), size * 8 // 10
    customers = [invent_customer(chance, number, size) for number in range(2 * size - shared)]
    for system, own in ((crm, customers[:size]), (erp, customers[:shared] + customers[size:])):
        own += chance.sample(own, max(1, size // 250))
        chance.shuffle(own)
        for customer in own:
            system.add(enter(chance, customer), is_polled=False)


def check(holds: object, what: str) -> None:
    if not holds:
        raise harness.Failure(f"not true (SIZE={SIZE} SEED={SEED}): {what}")


class Trial:
    """A node between two played systems."""

    def __init__(self, place: Any, program: Path, size: int) -> None:
        self.program, self.folder, self.size = program, place.folder, size
        self.seconds: dict[str, float] = {}
        self.crm, self.erp = PlayedSystem(), PlayedSystem()
        self.systems = {"crm": self.crm, "erp": self.erp}
        fill(self.crm, self.erp, size)
        config = shutil.copytree(harness.ROOT / "benches/first-sync", place.folder / "config")
        self.add_files("erp")
        urls = {f"SYNCLINE_{name}_URL": f"http://127.0.0.1:{one.server_port}" for name, one in self.systems.items()}
        self.node = harness.Node(place, program, ["log.level=warn"], config, urls).wait_until_ready()

    def add_files(self, system: str) -> None:
        for folder in (self.folder / "config/connectors", self.folder / "config/sources"):
            (folder / f"{system}.yaml").write_text((folder / "crm.yaml").read_text().replace("crm", system))

    def begin(self, *words: str) -> subprocess.Popen[str]:
        token = (self.node.data / "token").read_text().strip()
        variables = {**os.environ, "SYNCLINE_NODE": self.node.build_url(), "SYNCLINE_TOKEN": token}
        return subprocess.Popen([self.program, *words], env=variables, stdout=subprocess.PIPE, text=True)

    def run(self, *words: str, code: int = 0) -> str:
        command = self.begin(*words)
        output = command.communicate()[0]
        check(command.returncode == code, f"`{' '.join(words)}` ends with {code}: {output}")
        return output

    def ask(self, path: str) -> Any:
        return json.loads(self.node.ask(path))

    def wait_until(self, condition: Callable[[Record], object], what: str) -> None:
        def holds() -> object:
            time.sleep(0.05 + self.size / 50_000)
            return condition(self.ask("/v1/sync/customer"))

        harness.wait_until(holds, what, 60 + self.size // 100)

    def plan(self) -> list[Record]:
        """Returns the rows of the plan."""
        self.crm.changes += list(self.crm.records)[:20]
        gone = self.crm.add({"name": "Vanished Ventures", "phone": "gone"})
        self.wait_until(lambda sync: sync["status"] == "wanted" and sync["waiting"] == 21, "polled records wait")
        with self.crm.lock:
            del self.crm.records[gone["id"]]
        began, cpu = time.monotonic(), self.node.read_cpu()
        plan = json.loads(self.run("sync", "plan", "customer", "-o", "json"))["plan"]
        seconds, cpu = time.monotonic() - began, self.node.read_cpu() - cpu
        memory = self.node.read_memory("VmHWM") >> 20
        rows: list[Record] = self.ask("/v1/sync/customer/rows")["items"]
        links = [row["records"] for row in rows if row["action"] == "link"]
        wrong = [records for records in links if len({record["values"]["phone"] for record in records}) > 1]
        reviewed = sum(len(row["records"]) for row in rows if row["action"] == "review")
        share = reviewed / (len(self.crm.records) + len(self.erp.records))
        self.seconds["plan"] = seconds
        print(f"plan of 2 x {self.size}: {seconds:.1f} s, {cpu:.1f} s of CPU, {memory} MiB")
        print(f"{plan['link']} links, {len(wrong)} wrong; {share:.2%} of the records left for review", flush=True)
        check(self.crm.writes + self.erp.writes == 0, "nothing is written before the start")
        check(not wrong, f"no link is wrong: {wrong[:1]}")
        rows_of = collections.Counter(phone for row in rows for phone in {one["values"]["phone"] for one in row["records"]})
        check(max(rows_of.values()) == 1, f"no customer is in two rows, which would double it: {rows_of.most_common(5)}")
        check(0 < share < 0.03 or self.size < 1000 and 0 < share < 0.1, "few records are left for review")
        check(self.size != 50_000 or seconds < 60 and memory < 500, "the plan takes under a minute and 500 MiB")
        return rows

    def time_invoice(self) -> float:
        """Returns the seconds from starting the command to the invoice's arrival in the system."""
        number, began = f"INV-{len(self.crm.invoiced_at)}", time.monotonic()
        self.run("command", f"invoice/{number}", "invoice.issue")
        harness.wait_until(lambda: number in self.crm.invoiced_at, "the invoice arrives")
        return self.crm.invoiced_at[number] - began

    def start(self, rows: list[Record]) -> None:
        """Kills command and node while rows are sent, and the node again between a creation and its answer."""
        before = {name: system.count() for name, system in self.systems.items()}
        planned = {part["system"]: part["create"] for part in self.ask("/v1/sync/customer")["plan"]["systems"]}
        halfway, restarted = threading.Event(), threading.Event()

        def withhold_answer() -> None:
            if self.erp.created >= planned["erp"] * 3 // 4:
                halfway.set()
                restarted.wait()

        idle = statistics.median(self.time_invoice() for _ in range(3))
        delays: list[float] = []

        def invoice_until_halfway(_: Record) -> bool:
            delays.append(self.time_invoice())
            return halfway.is_set()

        self.erp.after_creation = withhold_answer
        began, command = time.monotonic(), self.begin("sync", "start", "customer", "--keep", "erp")
        self.wait_until(lambda sync: sync["sent"] >= len(rows) // 1000 * 500 and sync["status"] != "planned", "it runs")
        command.kill()
        command.communicate()
        self.node.restart()
        self.wait_until(invoice_until_halfway, "most records are created")
        self.node.kill()
        restarted.set()
        self.node.restart()
        self.run("sync", "start", "customer")
        self.wait_until(lambda sync: sync["waiting"] == 0, "no polled record waits")
        self.seconds["start"] = time.monotonic() - began
        undecided = {one["values"]["phone"] for row in rows if row["action"] == "review" for one in row["records"]}
        everybody = set(before["crm"]) | set(before["erp"])
        for name, system in self.systems.items():
            wanted = {phone: before[name][phone] or int(phone not in undecided) for phone in everybody}
            found = system.count()
            odd = [phone for phone, count in wanted.items() if found[phone] != count]
            check(not odd, f"{name} has each customer once, and nothing new of the undecided: {odd[:5]}")
            check(system.created == planned[name], f"{name} got the planned records")
        created = sum(planned.values())
        print(f"start with two kills: {self.seconds['start']:.0f} s, {created} created, none twice")
        self.report_requests(idle, delays)
        holds = self.list_holds("xref")
        check(["Vanished" in one["summary"] for one in holds] == [True], f"a customer deleted before the plan waits: {holds}")
        self.run("exceptions", "decide", holds[0]["id"], "Do not sync it", "--reason", "deleted")

    def report_requests(self, idle: float, delays: list[float]) -> None:
        writes = self.crm.writes + self.erp.writes
        requests = 1000 * (self.crm.write_requests + self.erp.write_requests) / writes
        print(f"{writes} records written, with {requests:.1f} requests for 1,000; {self.node.read_memory('VmHWM') >> 20} MiB")
        median = statistics.median(delays)
        print(f"{len(delays)} urgent invoices: median {median:.2f} s, at most {max(delays):.2f} s; idle {idle:.2f} s", flush=True)
        check(self.size < 50_000 or requests <= 30, "1,000 records take at most 30 write requests")
        check(self.size < 50_000 or median < 1, "an urgent invoice leaves within a second")

    def review(self) -> None:
        """Decides after the start, in a file as a German Excel saves it."""
        lines = list(csv.DictReader(io.StringIO(self.run("sync", "review", "customer", "-o", "csv"))))
        groups = collections.defaultdict(list)
        for line in lines:
            groups[line["row"].partition("-")[0], line["phone"].lstrip("'")].append(line)
        for number, same in enumerate(groups.values(), 1):
            firsts = list({line["system"]: line for line in same}.values())
            for line in same:
                line["decision"] = "Skip" if line not in firsts else f"link {number}" if firsts[1:] else "separate"
        with (self.folder / "review.csv").open("w", encoding="utf-8-sig", newline="") as file:
            writer = csv.DictWriter(file, list(lines[0]), delimiter=";")
            writer.writeheader()
            writer.writerows(reversed(lines))
        before = {name: system.count() for name, system in self.systems.items()}
        self.run("sync", "decide", "customer", str(self.folder / "review.csv"))
        self.run("sync", "start", "customer")
        for name, system in self.systems.items():
            found = system.count()
            check(all(found[phone] == (before[name][phone] or 1) for _, phone in groups), f"{name} follows the review")

    def list_holds(self, kind: str) -> list[Record]:
        return [one for one in self.ask(f"/v1/exceptions?kind={kind}")["items"] if one["class"] == "hold"]

    def find_ids(self, system: str, record: Record) -> Any:
        entity = json.loads(self.node.ask(f"/v1/entities/xref/{system}:customer:{record['id']}", True) or "{}")
        linked = entity.get("fields", {}).get("entity")
        return self.ask(f"/v1/entities/{linked}")["fields"]["ids"] if linked else {}

    def enter_customers(self) -> None:
        """The same customer in both systems at once; an echo before its creation is answered; a similar name."""
        both = {"name": "Quillon Marine", "email": "info@quillon.example", "phone": "both"}
        ours, theirs = self.crm.add(both), self.erp.add(both)
        self.wait_until(lambda _: self.find_ids("crm", ours).get("erp") == theirs["id"], "the two are linked")

        def answer_after_echo() -> None:
            echo = self.erp.records[str(self.erp.last_id)]
            echo.update(key=None, name="YARROW OPT")
            echoed.wait(20)

        echoed = threading.Event()
        self.erp.after_creation = answer_after_echo
        new = self.crm.add({"name": "Yarrow Optics", "phone": "echo"})
        self.wait_until(lambda sync: self.erp.count()["echo"] and sync["waiting"] == 1, "the echo waits")
        polls = self.ask("/v1/entities/poll/crm")["seq"]
        self.wait_until(lambda _: self.ask("/v1/entities/poll/crm")["seq"] >= polls + 4, "the other system is polled")
        echoed.set()
        self.wait_until(lambda sync: "erp" in self.find_ids("crm", new) and sync["waiting"] == 0, "the echo is linked")
        self.erp.after_creation = lambda: None

        pair = self.crm.add({"name": "Oxcombe Joinery", "phone": "pair"})
        other = self.erp.add({"name": "Oxcombe Joinrey", "phone": "pair"})
        self.wait_until(lambda _: len(self.list_holds("xref")) == 2, "similar names wait for a person")
        self.run("exceptions", "decide", self.list_holds("xref")[0]["id"], "Same: link them", "--reason", "one firm")
        self.wait_until(lambda _: self.find_ids("crm", pair).get("erp") == other["id"], "the pair is linked")
        self.wait_until(lambda sync: sync["waiting"] + sync["doubtful"] == 0, "nothing waits")
        for name, system in self.systems.items():
            check([system.count()[phone] for phone in ("both", "echo", "pair")] == [1] * 3, f"{name} has each once")

    def add_system(self) -> None:
        """A third system that has some customers gets nothing before its plan, and then each of the others."""
        shop = PlayedSystem()
        known = [record for record in self.crm.records.values() if record["phone"] in ("both", "echo")]
        for record in known:
            shop.add(record)
        self.add_files("shop")
        self.node.env["SYNCLINE_shop_URL"] = f"http://127.0.0.1:{shop.server_port}"
        self.node.restart()
        known[0]["postal_code"] = "edited"
        self.crm.changes.append(known[0]["id"])
        self.wait_until(lambda _: any(one["postal_code"] == "edited" for one in self.erp.records.values()), "it travels")
        self.run("sync", "plan", "customer")
        check(shop.writes == 0, "a new subscriber gets nothing before its first sync")
        self.run("sync", "start", "customer")
        undecided = self.ask("/v1/sync/customer/review")["items"]
        wanted = set(self.crm.count()) - {one["values"]["phone"] for row in undecided for one in row["records"]}
        check(shop.count() == dict.fromkeys(wanted | {"both", "echo"}, 1), "the new subscriber has each customer once")

    def delete_customer(self) -> None:
        def compare(code: int) -> Record:
            output = self.run("sync", "compare", "customer", "--system", "erp", "-o", "json", code=code)
            comparison: Record = json.loads(output)["comparisons"][0]
            return comparison

        def list_deleted() -> list[Record]:
            exceptions = self.ask("/v1/exceptions?kind=customer")["items"]
            return [one for one in exceptions if "deleted" in one["summary"]]

        del self.erp.records[next(id for id, record in self.erp.records.items() if record["phone"] == "both")]
        for listed_max, status in ((0, "incomplete"), (self.size // 2, "suspicious")):
            self.erp.listed_max = listed_max
            check(compare(1)["status"] == status and not list_deleted(), f"a list that is {status} deletes nothing")
        self.erp.listed_max = None
        unpolled = next(record for record in self.erp.records.values() if record["phone"] == "pair")
        unpolled["postal_code"] = "unpolled"
        check(compare(0)["missing"] == 1, "one id is missing")
        self.wait_until(
            lambda _: any(one["postal_code"] == "unpolled" for one in self.crm.records.values()), "an unpolled edit travels"
        )
        self.wait_until(lambda _: len(list_deleted()) == 1, "a person is asked about the deleted customer")


def sync(place: Any, program: Path, size: int) -> Trial:
    trial = Trial(place, program, size)
    rows = trial.plan()
    if "PLAN_ONLY" not in os.environ:
        trial.start(rows)
    return trial


def compare_sizes(program: Path) -> None:
    with harness.Place() as place:
        tenth = sync(place, program, SIZE // 10).seconds
    with harness.Place() as place:
        whole = sync(place, program, SIZE).seconds
    ratios = {step: whole[step] / seconds for step, seconds in tenth.items()}
    for step, ratio in ratios.items():
        print(f"{step}: ten times the records take {ratio:.1f} times as long")
    check(max(ratios.values()) <= 12, "ten times the records take at most twelve times as long")


def main() -> None:
    if "SYNCLINE" not in os.environ:
        harness.build_production("syncline")
    program = Path(os.environ.get("SYNCLINE", harness.ROOT / "target/production/syncline")).resolve()
    if SIZE >= 50_000:
        return compare_sizes(program)
    with harness.Place() as place:
        trial = sync(place, program, SIZE)
        if "PLAN_ONLY" not in os.environ:
            trial.review()
            trial.enter_customers()
            trial.add_system()
            trial.delete_customer()
            print("review, new records, a new system and deletions: as expected")


if __name__ == "__main__":
    harness.run_main(main, __doc__)
