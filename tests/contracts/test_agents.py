"""The official MCP client talks to `syncline mcp`, and people decide about what it proposes."""

import json
import re
import shutil
import subprocess
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import jsonschema
import pytest
from anyio.from_thread import BlockingPortal, start_blocking_portal
from kit import Node, run_node

from mcp import Client, StdioServerParameters
from tests.kit.node import ENVIRONMENT, PROGRAM, Answer, find_port, wait_until

CREDITS = Path(__file__).parent / "credits"
IBAN = "DE89370400440532013000"
TOKENS: dict[str, dict[str, object]] = {
    "assistant": {"role": "agent"},
    "other": {"role": "agent"},
    "anna": {"role": "operator"},
    "boris": {"role": "operator", "groups": ["board"]},
}
RIGHTS = """
rights:
  - {name: private customers, actions: [see], processes: [credit], only: "who.role != 'agent' || record.customer != 'Private'"}
  - {name: people write notes, processes: [credit], when: "what == 'credit.note'", only: "who.role != 'agent'"}
  - {name: the board pays, processes: [credit], when: "what == 'Pay out'", only: "who.role == 'agent' || 'board' in who.groups"}
  - name: large credits
    processes: [credit]
    actions: [retry, correct]
    when: record.limit >= 10000
    second_person: {who: "'board' in who.groups"}
"""


@dataclass
class Agent:
    node: Node
    portal: BlockingPortal
    client: Client
    tools: dict[str, Any]

    def send(self, tool: str, arguments: dict[str, Any], is_error: bool) -> str:
        result: Any = self.portal.call(self.client.call_tool, tool, arguments)
        text: str = result.content[0].text
        assert result.is_error == is_error, text
        assert IBAN not in text
        return text

    def call(self, tool: str, **arguments: Any) -> Any:
        jsonschema.validate(arguments, self.tools[tool].input_schema)
        return json.loads(self.send(tool, arguments, False), parse_float=str)

    def fail(self, tool: str, **arguments: Any) -> str:
        return self.send(tool, arguments, True)

    def read_exception(self, entity: str) -> dict[str, Any]:
        """Returns the arguments that every proposal about the record's exception has."""
        wait = self.call("explain_wait", entity=entity)
        return {"exception": wait["exceptions"][0]["id"], "seen": wait["seq"], "reason": "the contract says so"}


def start(folder: Path, integration: Path = CREDITS) -> AbstractContextManager[Node]:
    port = find_port()
    return run_node(folder, integration, tokens=TOKENS, env={"BANK_URL": f"http://127.0.0.1:{port}"}, port=port)


@contextmanager
def connect(node: Node, mode: Any = "auto") -> Iterator[Agent]:
    environment = {"SYNCLINE_TOKEN": node.tokens["assistant"]}
    server = StdioServerParameters(command=str(PROGRAM), args=["mcp", "--node", node.url], env=environment)
    session = Client(server, mode=mode, read_timeout_seconds=60)
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(session) as client:
        yield Agent(node, portal, client, {tool.name: tool for tool in portal.call(client.list_tools).tools})


@pytest.fixture(scope="module")
def agent(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Agent]:
    """An agent at a node without rights and people."""
    with start(tmp_path_factory.mktemp("plain")) as node, connect(node) as connected:
        yield connected


@pytest.fixture(scope="module")
def ruled(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Agent]:
    """An agent under `RIGHTS`, whose client speaks the older protocol with a handshake."""
    folder = tmp_path_factory.mktemp("ruled")
    files = shutil.copytree(CREDITS, folder / "config")
    for name, text in [("rights", RIGHTS), ("people", "people: {anna: [other], boris: []}")]:
        (files / name).mkdir()
        (files / name / f"{name}.yaml").write_text(text)
    with start(folder, files) as node, connect(node, "legacy") as connected:
        yield connected


def send(node: Node, entity: str, command: str, **data: object) -> None:
    node.call("POST", "/v1/commands", {"entity": entity, "command": command, "data": data}, "anna")


def ask(node: Node, key: str, customer: str = "Acme", limit: int = 900) -> str:
    send(node, f"credit/{key}", "credit.ask", customer=customer, limit=limit)
    return f"credit/{key}"


def approve(node: Node, proposal: dict[str, Any], who: str = "anna") -> Answer:
    return node.request("POST", "/v1/approvals/approve", {"id": proposal["id"], "hash": proposal["hash"]}, who)


def test_an_agent_proposes_a_correction_that_a_person_approves(agent: Agent) -> None:
    ask(agent.node, "2026/7 ä", "Globex")
    entity = agent.call("search", q="Globex")["items"][0]["id"]
    wait = agent.call("explain_wait", entity=entity)
    assert "The team risk must decide" in wait["reasons"][0]
    assert wait["commands"] == ["credit.note"]
    correction = agent.read_exception(entity) | {"set": {"limit": 750.25}}
    proposal = agent.call("propose_correction", **correction)
    assert (proposal["status"], proposal["owner"]) == ("waiting", "risk")
    assert proposal["changes"][0] == {"field": "limit", "old": 900, "new": "750.25"}
    assert agent.call("propose_correction", **correction)["id"] == proposal["id"]
    assert agent.call("read_record", entity=entity)["seq"] == wait["seq"]

    assert [approve(agent.node, proposal, who).status for who in ("assistant", "other", "viewer", "anna", "boris")] == [
        403,
        403,
        403,
        200,
        409,
    ]
    assert agent.call("read_proposal", id=proposal["id"])["status"] == "done"
    assert agent.call("read_record", entity=entity)["fields"]["limit"] == "750.25"
    last = json.dumps(agent.call("read_history", entity=entity)["items"][-1])
    assert "assistant" in last
    assert "anna" in last
    message, timer = agent.call("explain_wait", entity=entity)["reasons"]
    assert "`credit.repaid`" in message
    assert "is due at" in timer


def test_a_proposal_is_bound_to_all_that_the_agent_saw(agent: Agent) -> None:
    entity = ask(agent.node, "bound")
    seen = agent.read_exception(entity)
    agent.node.call("POST", "/v1/exceptions/triage", {"id": seen["exception"], "comment": "no change"})
    proposal = agent.call("propose_correction", **seen)
    send(agent.node, entity, "credit.note", note="insolvent")  # a field that the retry does not read
    assert "read it again" in agent.fail("propose_correction", **seen)
    assert "changed since it was proposed: note" in approve(agent.node, proposal).json["detail"]
    assert agent.node.request("POST", "/v1/approvals/withdraw", {"id": proposal["id"]}, "other").status == 403
    assert agent.call("withdraw_proposal", id=proposal["id"])["status"] == "withdrawn"


def test_commands_decisions_and_resolutions_wait_too(agent: Agent) -> None:
    node, entity = agent.node, "credit/new"
    schema = agent.tools["propose_command"].input_schema
    assert schema["properties"]["command"]["enum"] == ["credit.ask", "credit.close", "credit.note", "credit.waive"]
    limit = "12345678901234567.89"
    proposal = agent.call(
        "propose_command", entity=entity, seen=0, reason="r", command="credit.ask", data={"customer": "A", "limit": limit}
    )
    assert {"field": "(input).customer", "old": None, "new": "A"} in proposal["changes"]
    assert "there is no" in agent.fail("read_record", entity=entity)
    assert approve(node, proposal).json["status"] == "done"
    assert agent.call("read_record", entity=entity)["fields"]["limit"] == limit

    node.call("POST", "/v1/connectors/bank/pause", {"reason": "holiday"})
    assert (
        approve(node, agent.call("propose_decision", choice="Pay out", **agent.read_exception(entity))).json["status"] == "done"
    )
    assert re.search("The bank is paused.*holiday", agent.call("explain_wait", entity=entity)["reasons"][0])
    node.call("POST", "/v1/connectors/bank/resume", {"reason": "back"})
    wait_until(lambda: agent.call("list_exceptions", state="paying", limit=1)["items"], "the call to fail")
    assert approve(node, agent.call("propose_resolution", result={}, **agent.read_exception(entity))).json["status"] == "done"
    assert entity in json.dumps(agent.call("list_records", process="credit", state="open"))


def test_a_masked_value_stays_masked_in_the_text_that_a_proposal_replaces(agent: Agent) -> None:
    entity = ask(agent.node, "masked")
    send(agent.node, entity, "credit.note", note=f"pay to {IBAN}")
    proposal = agent.call("propose_command", entity=entity, seen=2, reason="r", command="credit.note", data={"note": "none"})
    assert "pay to" in json.dumps(agent.call("read_record", entity=f"approval/{proposal['id']}"))


def test_a_masked_value_is_neither_lost_nor_shown_when_it_is_replaced(agent: Agent) -> None:
    node, entity, other = agent.node, ask(agent.node, "replaced"), "DE75512108001245126199"
    command = {"entity": entity, "command": "credit.note"}
    for path, body in [
        ("commands", command | {"data": {"note": "n", "account": "•••• 3000"}}),
        ("exceptions/retry", {"id": agent.read_exception(entity)["exception"], "reason": "r", "set": {"iban": "•••• 3000"}}),
    ]:
        assert "send the whole value" in node.request("POST", f"/v1/{path}", body).json["detail"]
    assert node.request("POST", "/v1/commands", command | {"data": {"account": other}}).status == 409
    assert other not in json.dumps([agent.call("read_history", entity=entity), node.call("GET", "/v1/activity")])
    assert "could not check" in agent.fail("propose_command", seen=4, reason="r", data={"note": "n", "account": other}, **command)

    send(node, entity, "credit.note", note=f"was {IBAN}", account=other)
    fields = agent.call("read_record", entity=entity)["fields"]
    assert (fields["note"], fields["iban"]) == ("was •••• 3000", "•••• 6199")
    assert IBAN[2:] not in json.dumps(agent.call("read_history", entity=entity))


def test_a_wrong_proposal_is_explained_and_asks_nobody(agent: Agent) -> None:
    entity, before = ask(agent.node, "wrong"), agent.call("list_proposals")
    seen = agent.read_exception(entity)
    command = {"entity": entity, "seen": 1, "reason": "r"}
    for tool, arguments, why in [
        ("propose_correction", seen | {"set": {"limit": "many"}}, "limit"),
        ("propose_correction", seen | {"set": {"limit": 1234567890123456.78}}, "send it as text"),
        ("propose_correction", seen | {"set": {"iban": "•••• 3000"}}, "is masked"),
        ("propose_correction", seen | {"set": {"iban": IBAN}}, "could not check"),
        ("propose_correction", seen | {"sett": {}}, "unknown field `sett`"),
        ("propose_correction", seen | {"reason": " "}, "must say why"),
        ("propose_correction", seen | {"seen": 9}, "read it again"),
        ("propose_correction", seen | {"exception": f"{entity}#99"}, "no open exception"),
        ("propose_decision", seen | {"choice": "Guess"}, "`Open`, `Pay out`"),
        ("propose_resolution", seen | {"to": "open", "cancel": True}, "choose one"),
        ("propose_command", command | {"command": "credit.note"}, "note"),
        ("propose_command", command | {"command": "credit.close"}, "would not take"),
        ("propose_command", command | {"command": "credit.repaid"}, "is an event"),
        ("propose_command", command | {"command": "credit.close", "seen": 0}, "read it again"),
        ("propose_command", command | {"command": "deployment.end", "entity": "deployment/integration"}, "part of the program"),
        ("read_record", {"entity": "wrong"}, "such as"),
        ("read_record", {"entity": "credit/.."}, "not a name"),
    ]:
        assert why in agent.fail(tool, **arguments), arguments
    assert agent.call("list_proposals") == before


def test_every_other_route_that_changes_anything_refuses_an_agent(agent: Agent) -> None:
    paths = agent.node.call("GET", "/v1/openapi.json")["paths"]
    routes = [(method.upper(), path) for path in paths for method in paths[path] if method != "get" and path.startswith("/v1/")]
    admitted = {
        path
        for method, path in routes
        if agent.node.request(method, re.sub("{.*?}", "credit", path), {}, "assistant").status != 403
    }
    proposals = {f"/v1/proposals/{kind}" for kind in ("correction", "decision", "resolution", "command")}
    assert len(routes) > 30
    assert admitted == proposals | {"/v1/approvals/withdraw", "/v1/eval", "/v1/may", "/v1/audit/export", "/v1/audit/check"}


def test_rights_bind_the_agent_and_its_approver(ruled: Agent) -> None:
    hidden, entity = ask(ruled.node, "hidden", "Private"), ask(ruled.node, "shown")
    assert ruled.call("search", q="Private")["items"] == []
    assert "there is no" in ruled.fail("explain_wait", entity=hidden)
    note = {"seen": 1, "reason": "r", "command": "credit.note", "data": {"note": "n"}}
    assert "there is no" in ruled.fail("propose_command", entity=hidden, **note)
    assert "people write notes" in ruled.fail("propose_command", entity=entity, **note)
    assert ruled.call("explain_wait", entity=entity)["commands"] == []
    seen = ruled.read_exception(entity)
    assert "would count as a person" in ruled.node.request("POST", "/v1/proposals/correction", seen, "other").json["detail"]
    proposal = ruled.call("propose_decision", choice="Pay out", **seen)
    assert "the board pays" in approve(ruled.node, proposal).json["detail"]
    assert "not on the list" in approve(ruled.node, proposal, "admin").json["detail"]
    assert approve(ruled.node, proposal, "boris").json["status"] == "done"


def test_an_agent_is_not_one_of_two_people(ruled: Agent) -> None:
    node, entity = ruled.node, ask(ruled.node, "large", limit=20000)
    proposal = ruled.call("propose_correction", set={"limit": 15000}, **ruled.read_exception(entity))
    with ThreadPoolExecutor() as pool:
        [taken] = [answer.json for answer in pool.map(lambda _: approve(node, proposal), range(4)) if answer.status == 200]
    assert (taken["status"], taken["by"], taken["rule"]) == ("waiting", "anna", "large credits")
    assert taken["id"] in ruled.call("read_proposal", id=proposal["id"])["decided_reason"]
    assert approve(node, taken).status == 403
    assert ruled.call("read_record", entity=entity)["fields"]["limit"] == 20000
    assert approve(node, taken, "boris").json["status"] == "done"
    assert ruled.call("read_record", entity=entity)["fields"]["limit"] == 15000
    seen = ruled.call("read_record", entity=entity)["seq"]
    assert "needs a second person" in ruled.fail("propose_command", entity=entity, seen=seen, reason="r", command="credit.waive")


def test_a_proposal_outlasts_a_crash(tmp_path: Path) -> None:
    with start(tmp_path) as node, connect(node) as first:
        proposal = first.call("propose_correction", **first.read_exception(ask(node, "crash")))
    with start(tmp_path) as node:
        assert approve(node, proposal).json["status"] == "done"


def test_the_server_never_takes_the_token_of_the_node(agent: Agent) -> None:
    ended = subprocess.run([PROGRAM, "mcp", "--node", agent.node.url], env=ENVIRONMENT, input="", capture_output=True, text=True)
    assert (ended.returncode, ended.stdout) == (2, "")
    assert "a token of its own" in ended.stderr
