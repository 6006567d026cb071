"""A coding agent repairs a process through `syncline mcp`, with the official MCP client."""

import json
import shutil
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import jsonschema
from anyio.from_thread import start_blocking_portal
from kit import run_node

from mcp import Client, StdioServerParameters
from tests.kit.node import PROGRAM

PROCESS = """
process: lead
version: 1
owner: {team: sales, escalate: "#sales"}
initial: new
fields: {phone: text}
messages:
  lead.found: {is: event, starts: true}
effects: {}
states:
  new: {on: {lead.found: {set: {phone: data.phone.trim()}, to: known}}}
  known: {end: completed}
"""


def write_folder(folder: Path) -> Path:
    (folder / "processes").mkdir(parents=True)
    (folder / "processes/lead.yaml").write_text(PROCESS)
    return folder / "processes/lead.yaml"


@contextmanager
def connect(*arguments: object, token: str | None = None) -> Iterator[tuple[dict[str, Any], Callable[..., Any]]]:
    """Yields the tools by name, and a function that calls one. It returns the JSON of a result, and the text of an error."""
    environment = {"SYNCLINE_TOKEN": token} if token else {}
    server = StdioServerParameters(command=str(PROGRAM), args=["mcp", *map(str, arguments)], env=environment)
    with start_blocking_portal() as portal, portal.wrap_async_context_manager(Client(server, read_timeout_seconds=60)) as client:
        tools = {tool.name: tool for tool in portal.call(client.list_tools).tools}

        def call(tool: str, /, **given: Any) -> Any:
            jsonschema.validate(given, tools[tool].input_schema)
            result: Any = portal.call(client.call_tool, tool, given)
            return result.content[0].text if result.is_error else json.loads(result.content[0].text)

        yield tools, call


def test_an_agent_finds_the_fault_keeps_the_case_and_proves_its_fix(tmp_path: Path) -> None:
    process = write_folder(tmp_path / "work")
    running = shutil.copytree(tmp_path / "work", tmp_path / "running")
    with run_node(tmp_path / "node", running, tokens={"coder": {"role": "agent"}}) as node:
        event = {"specversion": "1.0", "id": "1", "source": "/crm", "type": "lead.found", "subject": "lead/L-1"}
        headers = {"content-type": "application/cloudevents+json", "authorization": f"Bearer {node.tokens['admin']}"}
        node.fetch("POST", "/v1/events", event | {"data": {"mobile": " +49 171 5550142"}}, headers).raise_for_status()
        with connect("--node", node.url, "--config-dir", tmp_path / "work", token=node.tokens["coder"]) as (tools, call):
            assert all(tools[name].annotations.read_only_hint for name in ("diagnose", "evaluate", "write_case", "lint", "test"))
            assert call("read_calls", entity="lead/L-1")["items"] == []
            found = call("diagnose", entity="lead/L-1")
            assert (found["source"]["file"], found["source"]["line"]) == ("processes/lead.yaml", 11)
            assert call("evaluate", entity="lead/L-1", expression="data.mobile.trim()")["result"]["value"] == "+49 171 5550142"
            assert "needs the role admin" in call("evaluate", entity="lead/L-1", expression="data", reveal="I want to")

            case = call("write_case", entity="lead/L-1", name="a lead with a mobile")
            assert "5550142" not in case["text"]
            (process.parent / case["file"]).write_text(case["text"])
            assert [failed["name"] for failed in call("test")["failed"]] == ["a lead with a mobile"]
            process.write_text(PROCESS.replace("data.phone", "dta.mobile"))
            assert [problem["line"] for problem in call("lint")["problems"] if problem["severity"] == "error"] == [11]
            assert "nothing was tested" in call("test")
            process.write_text(PROCESS.replace("data.phone", "data.mobile"))
            assert call("test", filter="mobile") == {"passed": 1, "failed": []}
            assert "no case has `--help`" in call("test", filter="--help")
        with connect("--node", node.url, token=node.tokens["coder"]) as (tools, _):
            assert "diagnose" in tools
            assert not {"lint", "test"} & set(tools)


def test_without_a_token_only_the_folder_is_offered(tmp_path: Path) -> None:
    write_folder(tmp_path)
    with connect("--node", "http://127.0.0.1:1", "--config-dir", tmp_path) as (tools, call):
        assert set(tools) == {"lint", "test"}
        assert "error" not in {problem["severity"] for problem in call("lint")["problems"]}
