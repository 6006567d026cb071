"""Describes what a program offers as facts, each a name with its values, and finds those that another program has lost."""

import json
import re
import tomllib
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import Any

from tests.releases.driver import TOKEN, Answer, Site

Facts = dict[str, list[str]]

TYPES = {dict: "object", list: "list", str: "text", bool: "boolean", int: "integer", float: "number", type(None): "null"}
# What the parameters of routes are filled with.
PARAMETERS = {"kind": "order", "key": "SO-HELD", "process": "order", "source": "crm", "name": "bank"}


def describe_command(site: Site, command: str) -> Facts:
    """Returns a command's subcommands, arguments, required parts and flags, from its help. Empty if there is no such command."""
    answer = site.run(*command.split()[1:], "--help")
    if answer.status != 0:
        return {}
    sections = dict(re.findall(r"^(\w[\w ]*):\n(.*?)(?=^\S|\Z)", answer.text, re.M | re.S))
    # The first page lists its commands under several headings.
    headings = takewhile(lambda heading: heading not in ("Arguments", "Options"), sections)
    commands = "".join(sections[heading] for heading in headings)
    usage = re.findall(r"^Usage: .*(?:\n +[-<].*)?", answer.text, re.M)[0]
    facts = {
        "subcommands": [name for name in re.findall(r"^  (\S+)", commands, re.M) if name != "help"],
        "required flags": re.findall(r" (--[\w-]+)", usage),
    }
    for position, (bracket, text) in enumerate(split_entries(r"^  ([<\[])", sections.get("Arguments", "")), 1):
        repeats = ["repeats"] if re.match(r"\S+\.\.\.", text) else []
        facts[f"argument {position}"] = ["optional"] * (bracket == "[") + repeats + list_annotations(text)
    facts["required arguments"] = [name for name, values in facts.items() if "argument " in name and "optional" not in values]
    options = "".join(text for heading, text in sections.items() if heading != "Examples" and re.match(r" +-", text))
    for head, text in split_entries(r"^ {2,6}((?:-\w, )?--[\w-]+)", options):
        *short, name = head.split(", ")
        facts[name] = [*short, "takes a value" if text.startswith(" <") else "stands alone", *list_annotations(text)]
    return facts


def split_entries(head: str, section: str) -> Iterator[tuple[str, str]]:
    parts = re.split(head, section, flags=re.M)
    return zip(parts[1::2], parts[2::2], strict=True)


def list_annotations(text: str) -> list[str]:
    """Returns the environment variable and the allowed values in the help of one flag or argument."""
    line = " ".join(text.split())
    values = [value for listed in re.findall(r"\[possible values: (.*?)]", line) for value in listed.split(", ")]
    values += re.findall(r"^ +- ([\w-]+)(?::|$)", text.partition("Possible values:")[2], re.M)
    return [f"env {name}" for name in re.findall(r"\[env: (\w+)", line)] + [f"value {value}" for value in values]


def describe_settings(site: Site) -> Facts:
    """Returns each setting with its type, including those that have no default and are shown as a comment."""
    text = site.run("run", "--print-defaults").text
    facts = describe_value(tomllib.loads(text))
    for section, body in split_entries(r"^\[([\w.]+)]$", text):
        for key, example in re.findall(r"^# (\w+) = (.*)$", body, re.M):
            facts.setdefault(f".{section}.{key}", ["list" if example.startswith("[") else TYPES[type(parse_toml(example))]])
    return {name[1:]: types for name, types in facts.items() if types != ["object"]}


def parse_toml(value: str) -> Any:
    return tomllib.loads(f"value = {value}")["value"]


def describe_metrics(site: Site) -> Facts:
    """Returns each metric with its type and the names of its labels."""
    text = site.request("GET", "/metrics").text
    facts = {}
    for name, kind in re.findall(r"^# TYPE (\S+) (\S+)", text, re.M):
        samples = "".join(re.findall(rf"^{name}(?:_bucket|_sum|_count)?({{.*}})", text, re.M))
        facts[name] = [kind, *sorted({f"label {label}" for label in re.findall(r'[{,](\w+)="', samples)})]
    return facts


def describe_routes(site: Site, routes: Iterable[str]) -> Facts:
    """Returns how each route answers a request without a body: its status and media type, and whether it needs a token."""
    form = {"content-type": "application/x-www-form-urlencoded"}
    facts = {}
    for route in routes:
        method, path = route.split()
        path = re.sub(r"{(\w+)}", lambda name: PARAMETERS.get(name[1], "1"), path)
        headers = {}
        if not path.startswith(("/v1/", "/hooks/")):
            headers = form | {"cookie": site.request("POST", "/login", f"token={TOKEN}&to=/", form).cookie}
        answer = site.request(method, path, None, headers)
        facts[route] = [f"status {answer.status}", *filter(None, [answer.media_type])]
        if method == "GET" and site.request(method, path, None, {"authorization": ""}).status == 200:
            facts[route].append("needs no token")
    return facts


def describe_answer(answer: Answer) -> Facts:
    """Returns the status or exit code, and each path of the JSON in the answer with its types."""
    try:
        values = [answer.parse()]
    except ValueError:
        lines = answer.text.splitlines() or answer.errors.splitlines()[-1:]
        values = [json.loads(line) for line in lines if line.startswith("{")]
    fields = {name[2:] or ".": types for name, types in describe_value(values).items() if name}
    return {"status": [str(answer.status)], **fields}


def describe_value(value: object) -> Facts:
    found: dict[str, set[str]] = {}

    def visit(path: str, value: object) -> None:
        found.setdefault(path, set()).add(TYPES[type(value)])
        if isinstance(value, dict):
            for key, item in value.items():
                visit(f"{path}.{key}", item)
        elif isinstance(value, list):
            for item in value:
                visit(f"{path}[]", item)

    visit("", value)
    return {path: sorted(types) for path, types in found.items()}


def list_lost(recorded: Facts, now: Facts) -> list[str]:
    """Returns the facts that are gone or have lost a value."""
    return [
        f"{name} was {values} and is {now.get(name, 'missing')}"
        for name, values in recorded.items()
        if name not in now or set(values) - set(now[name])
    ]


def list_retyped(recorded: Facts, now: Facts) -> list[str]:
    """Returns the paths that are gone or have a type that they did not have. A path that was only `null` may have any."""
    changed = {
        path: types for path, types in recorded.items() if path not in now or (types != ["null"] and set(now[path]) - set(types))
    }
    outermost = [path for path in changed if not any(path.startswith((f"{other}.", f"{other}[")) for other in changed)]
    return [f"{path} was {changed[path]} and is {now.get(path, 'missing')}" for path in outermost]


def list_differences(recorded: object, now: object, path: str) -> list[str]:
    """Returns where `now` differs from `recorded`, apart from additional fields and the wording of a timeline's changes."""
    if path.endswith(".changes") and isinstance(recorded, list) and isinstance(now, list):
        # These sentences are written for people when they are read. Each record's `prev` hash vouches for what is stored.
        recorded, now, path = len(recorded), len(now), f"the length of {path}"
    if isinstance(recorded, dict) and isinstance(now, dict):
        pairs = [(item, now.get(key, "(missing)"), f"{path}.{key}") for key, item in recorded.items()]
    elif isinstance(recorded, list) and isinstance(now, list) and len(recorded) == len(now):
        pairs = [(item, now[index], f"{path}[{index}]") for index, item in enumerate(recorded)]
    else:
        return [] if recorded == now else [f"{path} was {recorded!r:.300} and is {now!r:.300}"]
    return [difference for pair in pairs for difference in list_differences(*pair)]
