"""Views, limited tokens and the access tokens of a certified OpenID provider, on running nodes."""

import base64
import json
import re
import secrets
import shutil
import subprocess
import tempfile
import threading
import urllib.error
import urllib.request
from collections.abc import Iterator, Mapping
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlencode

import pytest
from kit import Node, find_address, run, run_node

from tests.kit.node import ENVIRONMENT, OPENER, PROGRAM, ROOT, Server, wait_until

ORDER = """
process: order
version: 1
owner: {team: orders, escalate: orders}
initial: new
fields: {customer: {type: text, search: true}, parcels: {type: list, search: true}, iban: {type: text, mask: true}, note: text}
messages: {order.place: {is: command, starts: true}, order.cancel: {is: command}}
effects: {}
states:
  new:
    on:
      order.place: {set: {customer: data.customer, parcels?: data.parcels, iban?: data.iban, note?: data.note}, to: placed}
  placed: {waits_for: [order.cancel], on: {order.cancel: {to: cancelled}}}
  cancelled: {end: cancelled}
"""
STATUS = """
view: status
version: 1
process: order
related: {bill: entity.key}
fields:
  number: {type: text, value: entity.key}
  state: {type: text, value: entity.status}
  text?: {type: text, value: order.note}
  account?: {type: text, value: order.iban}
  open?: {type: money, value: bill.open}
"""
FILES = {
    "processes/order.yaml": ORDER,
    "processes/bill.yaml": """
process: bill
version: 1
owner: {team: finance, escalate: finance}
initial: new
fields: {open: money, customer: {type: text, search: true}}
messages: {bill.issue: {is: command, starts: true}}
effects: {}
states:
  new: {on: {bill.issue: {set: {open: data.open, customer: "'Acme Tools'"}, to: issued}}}
  issued: {end: completed}
""",
    "connectors/depot.yaml": """
connector: depot
owner: {team: logistics, escalate: logistics}
base_url: DEPOT
auth: {scheme: none}
limits: {rate: 8/h, burst: 8}
operations:
  get_stock: {method: GET, path: "/{input.sku}", outcomes: [{when: status == 200, is: ok, result: body}]}
  get_both:
    steps:
      main: {call: get_stock, with: {sku: input.sku}}
      spare: {when: "default(input.spares, false)", call: get_stock, with: {sku: "input.sku + '-S'"}}
    result: {count: "steps.main.count + (steps.spare == null ? 0 : steps.spare.count)", iban: steps.main.iban}
""",
    "views/status.yaml": STATUS,
    "views/status.2.yaml": """
view: status
version: 2
process: order
find_by: [parcels]
fields: {second: {type: text, value: "order.parcels[1]"}}
""",
    "views/stock.yaml": """
view: stock
version: 1
call: depot.get_both
input: {sku: text, spares?: bool}
found: result.count > 0
fields: {available: {type: number, value: result.count}, account: {type: text, value: result.iban}}
""",
    "views/dashboard.json": "[a file that is not ours",
    "rights/rights.yaml": """
rights:
  - {name: partners see no bills, actions: [see], processes: [bill], only: "!('partner' in who.groups)"}
  - {name: nor cancelled orders, actions: [see], processes: [order], only: "!('partner' in who.groups) || state != 'cancelled'"}
  - {name: guests see nothing, actions: [see], only: "!('guest' in who.groups)"}
""",
}
TOKENS: dict[str, dict[str, object]] = {
    "portal": {"role": "admin", "views": ["status/1"], "commands": ["order.cancel"]},
    "partner": {"role": "operator", "views": ["status", "stock"], "commands": ["order.cancel"], "groups": ["partner"]},
    "guest": {"role": "viewer", "groups": ["guest"]},
    "slow": {"role": "viewer", "rate": "3/h"},
}
IBAN = "DE89370400440532013000"
KEYS = {"KEYS": base64.b64encode(secrets.token_bytes(32)).decode()}
AUDIENCE = "urn:acme:syncline"


class Depot(BaseHTTPRequestHandler):
    """Answers a SKU that is a number with that status."""

    def do_GET(self) -> None:
        self.send_response(int(self.path[1:]) if self.path[1:].isdigit() else 200)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(json.dumps({"count": 0 if self.path == "/none" else 7, "iban": IBAN, "cost": "internal"}).encode())


@pytest.fixture(scope="module")
def files(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Path]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Depot) as depot:
        threading.Thread(target=depot.serve_forever, daemon=True).start()
        folder = tmp_path_factory.mktemp("files")
        for name, text in FILES.items():
            (folder / name).parent.mkdir(exist_ok=True)
            (folder / name).write_text(text.replace("DEPOT", f"http://127.0.0.1:{depot.server_port}"))
        yield folder
        depot.shutdown()


@pytest.fixture(scope="module")
def node(tmp_path_factory: pytest.TempPathFactory, files: Path) -> Iterator[Node]:
    with run_node(tmp_path_factory.mktemp("node"), files, tokens=TOKENS) as running:
        wait_for_index(running)
        yield running


def wait_for_index(node: Node) -> None:
    wait_until(lambda: get_status(node, "/v1/views/status/1?q=x", "admin") == 200, "the search index")


def get_status(node: Node, path: str, who: str) -> int:
    return node.request("GET", path, who=who).status


def send(node: Node, entity: str, command: str, who: str = "admin", **data: object) -> int:
    return node.request("POST", "/v1/commands", {"entity": entity, "command": command, "data": data}, who).status


def find(node: Node, who: str = "portal", **query: object) -> list[dict[str, Any]]:
    """Returns the items of all pages."""
    page = node.call("GET", f"/v1/views/status/1?{urlencode(query)}", who=who)
    assert "next" not in page or page["next"] == page["items"][-1]["number"]
    return [*page["items"], *(find(node, who, **query | {"after": page["next"]}) if "next" in page else [])]


@contextmanager
def run_server(command: list[str], folder: Path, ready: str) -> Iterator[None]:
    """Runs a server, which has started once it prints `ready`."""
    with tempfile.NamedTemporaryFile(suffix=".log") as log, Server(command, Path(log.name), cwd=folder) as server:
        server.wait_for(lambda: ready in server.read_log(), ready)
        yield


def test_an_order_is_found_by_whole_keys_and_shown_within_masks_and_rights(node: Node) -> None:
    send(node, "order/A-1", "order.place", customer="Acme Tools", parcels=["P 1", "Ü/2&"], iban=IBAN, note=f"from {IBAN}")
    send(node, "bill/A-1", "bill.issue", open="90071992547409.90 EUR")
    shown = {"number": "A-1", "state": "placed", "account": "•••• 3000", "text": "from •••• 3000"}
    for text in ("A-1", " acme TOOLS ", "ü/2&"):
        assert find(node, "partner", q=text) == [shown]
    for text in ("A", "Acme", "Tools Acme", "P-1", IBAN, "*", "@eu:A-1", "\0", "x" * 5000):
        assert find(node, q=text) == [], text
    assert find(node, q="A-1", by="customer") == find(node, "guest", q="A-1") == []
    assert b'"open":{"amount":90071992547409.90,"currency":"EUR"}' in node.request("GET", "/v1/views/status/1?q=A-1").body
    assert node.call("GET", "/v1/views/status/2?q=P+1", who="partner") == {"items": [{"second": "Ü/2&"}]}
    assert node.call("GET", "/v1/views/status/2?q=A-1") == {"items": []}


def test_a_wrong_request_or_a_failing_field_is_named(node: Node) -> None:
    send(node, "order/B-1", "order.place", customer="Bolt", parcels=["only"])
    for path, status, words in [
        ("status/1", 400, "customer, key, parcels"),
        ("status/1?q=a&by=iban", 400, "`by`"),
        ("status/1?q=a&limit=0", 400, "`limit`"),
        ("status/1?number=a", 400, "`number`"),
        ("status/3?q=a", 404, "status/1, status/2"),
        ("status/v1?q=a", 404, "a name and a number"),
        ("status/2?q=only", 500, "`second`"),
        ("stock/1", 400, "`sku`"),
        ("stock/1?sku=a&spares=yes", 400, "`spares`"),
    ]:
        answer = node.request("GET", f"/v1/views/{path}")
        assert (answer.status, words in answer.json["detail"]) == (status, True), answer.body


@pytest.mark.parametrize("settings", ["", 'privacy = {key = "env:KEYS", keys_dir = "keys"}'], ids=["plain", "encrypted"])
def test_pages_have_each_visible_match_once(tmp_path: Path, files: Path, settings: str) -> None:
    keys = [f"{letter}{number}" for letter in "CZ" for number in range(50)]
    with run_node(tmp_path, files, settings, TOKENS, KEYS) as node, ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda key: send(node, f"order/{key}", "order.place", customer="Many", parcels=["many", "manyx"]), keys))
        send(node, "order/Many", "order.place", customer="Other")
        send(node, "order/C1", "order.cancel")
        for limit in (7, 100):
            assert [item["number"] for item in find(node, "partner", q="Many", limit=limit)] == sorted({*keys, "Many"} - {"C1"})


def test_an_offered_operation_shows_only_its_fields_and_keeps_the_connectors_rate(node: Node) -> None:
    assert node.call("GET", "/v1/views/stock/1?sku=A&spares=true", who="partner") == {"available": 14, "account": "•••• 3000"}
    assert get_status(node, "/v1/views/stock/1?sku=A", "guest") == 403
    answers = [node.request("GET", f"/v1/views/stock/1?sku={sku}") for sku in (404, 422, 500, "none", "A", "A", "A")]
    assert [answer.status for answer in answers] == [404, 409, 503, 404, 200, 200, 503]
    assert int(answers[-1].headers["retry-after"]) > 0
    assert not any(b"internal" in answer.body for answer in answers)


def test_a_limited_token_gets_no_more_than_a_stranger_on_any_other_route(node: Node) -> None:
    code = "".join(file.read_text() for crate in ("console", "ingress", "node") for file in (ROOT / "src" / crate).rglob("*.rs"))
    routes = set(re.findall(r'\.route\(\s*"(/[^"]*)"', code))
    assert {"/metrics", "/v1/events", "/v1/batches/{source}", "/exceptions"} < routes
    assert len(routes) > 100
    routes |= set(node.call("GET", "/v1/openapi.json")["paths"]) - {"/v1/views/status/1"}
    assert {path for path in node.call("GET", "/v1/openapi.json", who="portal")["paths"] if "command" not in path} == {
        "/v1/views/status/1"
    }
    send(node, "order/1", "order.place", customer="Any")
    body = {"entity": "order/1", "command": "order.place"}
    for route in sorted(routes - {"/v1/openapi.json"}):
        path = re.sub(r"\{.*?\}", "1", re.sub(r"\{(kind|process)\}", "order", route))
        for method, sent in (("GET", None), ("POST", body), ("PUT", body), ("DELETE", None)):
            stranger, portal = (node.request(method, path, sent, who).status for who in (None, "portal"))
            is_api = route.startswith(("/v1/", "/metrics")) and stranger != 405
            assert portal == (403 if is_api else stranger), f"{method} {route}"


def test_a_limited_token_sends_only_its_commands_and_gets_no_session(node: Node) -> None:
    send(node, "order/D-1", "order.place", customer="Dent")
    assert [send(node, entity, "order.cancel", "portal") for entity in ("bill/D-1", "xref/a:order:1", "order/D-1")] == [
        403,
        403,
        200,
    ]
    assert find(node, q="D-1")[0]["state"] == "cancelled"
    assert get_status(node, "/v1/views/status/2?q=a", "portal") == 403
    for who in ("portal", "slow"):
        with pytest.raises(urllib.error.HTTPError) as refusal:
            OPENER.open(f"{node.url}/login", urlencode({"token": node.tokens[who]}).encode())
        assert b"only for the API" in refusal.value.read()
        assert "set-cookie" not in refusal.value.headers


def test_a_command_does_not_tell_a_hidden_order_from_a_missing_one(node: Node) -> None:
    send(node, "order/E-1", "order.place", customer="Else")
    assert send(node, "order/E-1", "order.cancel", "partner") == 200
    hidden, missing = (
        node.request("POST", "/v1/commands", {"entity": f"order/E-{n}", "command": "order.cancel"}, "partner") for n in "12"
    )
    assert (hidden.status, hidden.body.replace(b"E-1", b"E-2")) == (403, missing.body)


def test_a_rate_counts_each_request_once(node: Node) -> None:
    answers = [
        node.request("GET", path, who="slow") for path in ("/v1/exceptions", "/metrics", "/v1/views/status/1?q=a", "/v1/board")
    ]
    assert [answer.status for answer in answers] == [200, 200, 200, 429]
    assert 1100 < int(answers[-1].headers["retry-after"]) <= 1200


def test_a_policy_stops_a_breaking_view_and_one_view_covers_two_process_versions(tmp_path: Path, files: Path) -> None:
    old = Path(shutil.copytree(files, tmp_path / "old"))
    (old / "rights/policy.yaml").write_text("deployments: [{name: callers first, compatible: true}]")
    new = Path(shutil.copytree(old, tmp_path / "new"))
    (new / "processes/order.2.yaml").write_text(ORDER.replace("version: 1", "version: 2").replace("note", "remark"))
    view = STATUS.replace("order.note", '"coalesce(order.remark, order.note)"')
    with run_node(tmp_path, old, tokens=TOKENS) as node:
        send(node, "order/1", "order.place", customer="Both", note="old")
        apply = [str(PROGRAM), "config", "apply", str(new), "--yes", "--reason=remarks", f"--node={node.url}"]
        token = {"SYNCLINE_TOKEN": node.tokens["admin"]}
        (new / "processes/order.yaml").unlink()
        renamed = STATUS.replace("order.note", "order.remark")
        for text, words in [
            (renamed.replace("text?", "remark?"), "`fields.text` is removed"),
            (renamed, "`text` would lose its value for 1 of the stored records, e.g. order/1"),
            (renamed.replace("open?", "open"), "`open` would fail for 1 of the stored records"),
        ]:
            (new / "views/status.yaml").write_text(text)
            refused = subprocess.run(apply, env=ENVIRONMENT | token, capture_output=True, text=True, timeout=60)
            assert refused.returncode != 0
            assert words in " ".join((refused.stdout + refused.stderr).split())
        (new / "processes/order.yaml").write_text(ORDER)
        (new / "views/status.yaml").write_text(view)
        run(*apply, env=token)
        wait_until(lambda: send(node, "order/2", "order.place", customer="Both", remark="new") == 200, "the new version")
        assert [item["text"] for item in find(node, q="Both")] == ["old", "new"]


def test_each_node_of_a_cluster_shows_all_orders_and_they_share_the_connectors_rate(tmp_path: Path, files: Path) -> None:
    store, peers = find_address(), [find_address(), find_address()]
    redis = [
        "redis-server",
        "--bind",
        "127.0.0.1",
        "--port",
        store.split(":")[1],
        "--appendonly",
        "yes",
        "--appendfsync",
        "always",
    ]
    common = (
        f'journal = {{store = "redis", redis.urls = ["redis://{store}"]}}\ncluster.seeds = {peers}\ncluster.keys = "env:KEYS"\n'
    )
    with run_server(redis, tmp_path, "Ready to accept"), ExitStack() as stack:
        nodes = [
            stack.enter_context(
                run_node(tmp_path / name, files, f'{common}cluster.listen = "{peer}"\nnode.name = "{name}"', TOKENS, KEYS)
            )
            for name, peer in zip("ab", peers, strict=True)
        ]
        numbers = [str(number) for number in range(10, 30)]
        for number in numbers:
            wait_until(partial(is_placed, nodes[0], number), "an order")
        for node in nodes:
            wait_for_index(node)
            assert [item["number"] for item in find(node, q="All", limit=7)] == numbers
        assert [get_status(nodes[turn // 5], "/v1/views/stock/1?sku=A", "partner") for turn in range(9)] == [200] * 8 + [503]


def is_placed(node: Node, number: str) -> bool:
    return send(node, f"order/{number}", "order.place", customer="All") in (200, 409)


def fetch_token(issuer: str, client: str, audience: str = AUDIENCE, headers: Mapping[str, str] | None = None) -> str:
    form = {"grant_type": "client_credentials", "client_id": client, "client_secret": "only for tests", "resource": audience}
    with OPENER.open(urllib.request.Request(f"{issuer}/token", urlencode(form).encode(), dict(headers or {}))) as answer:
        return str(json.load(answer)["access_token"])


def test_programs_sign_in_with_a_certified_provider_across_an_outage_and_new_keys(tmp_path: Path, files: Path) -> None:
    scripts = Path(shutil.copytree(ROOT / "tests/oidc", ROOT / "target/oidc", dirs_exist_ok=True))
    if not (scripts / "node_modules/oidc-provider").exists():
        run("npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund", folder=scripts)
    issuer, view = f"http://{find_address()}", "/v1/views/status/1?q=1&by=key"
    provider = ["node", "programs.mjs", issuer.rsplit(":", 1)[1]]
    settings = f"""[auth.programs]
        issuer = "{issuer}"
        audience = "{AUDIENCE}"
        clients = [
            {{name = "shop", subject = "portal-app", role = "operator", views = ["status"], commands = ["order.place"]}},
            {{name = "reports", subject = "report-app", role = "viewer", rate = "2/h"}},
        ]"""
    with run_node(tmp_path, files, settings) as node:
        with run_server([*provider, "RS256"], scripts, issuer):
            node.tokens |= {name: fetch_token(issuer, f"{name}-app") for name in ("portal", "report", "unlisted")}
            node.tokens["foreign"] = fetch_token(issuer, "portal-app", "urn:acme:other")
            node.tokens["expired"] = fetch_token(issuer, "portal-app", headers={"expired": "yes"})
            assert send(node, "order/1", "order.place", "portal", customer="Acme") == 200
        assert b"api:shop" in node.request("GET", "/v1/entities/order/1/timeline", who="report").body
        assert send(node, "order/1", "order.cancel", "report") == get_status(node, "/v1/exceptions", "portal") == 403
        for who, status, words in [
            ("portal", 200, b"placed"),
            ("report", 429, b"2/h"),
            ("unlisted", 403, b"unlisted-app"),
            ("foreign", 401, b"audience"),
            ("expired", 401, b"expired"),
        ]:
            answer = node.request("GET", view, who=who)
            assert (answer.status, words in answer.body) == (status, True), answer.body
        with run_server([*provider, "ES256"], scripts, issuer):
            node.tokens["renewed"] = fetch_token(issuer, "portal-app")
            wait_until(lambda: get_status(node, view, "renewed") == 200, "the new key", 10)
            assert get_status(node, view, "portal") == 401
    assert node.tokens["portal"] not in node.read_log()
