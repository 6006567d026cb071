#!/usr/bin/env python3
"""Records what a released program offers into tests/releases/COMMIT/, for the tests that hold later programs to it."""

import argparse
import io
import json
import lzma
import os
import re
import shutil
import subprocess
import sys
import tarfile
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import timedelta
from functools import partial
from pathlib import Path
from typing import Any

ROOT = Path(__file__).resolve().parent.parent
sys.path.insert(0, str(ROOT))

from tests.kit.node import Failure, find_port, wait_until  # noqa: E402
from tests.releases import orders, scenario, surface  # noqa: E402
from tests.releases.driver import SOON, START, STORE_SETTINGS, Site  # noqa: E402
from tests.releases.surface import Facts  # noqa: E402

# Some answers and metrics are computed in the background, and nothing says when they are complete.
SETTLE_SECONDS = 12
SIZE_MAX = 2 << 20
STORES = ("stopped", "killed", "redis", "archived", "encrypted")
# The values of `init --use`. Each system of a template must occur.
MIXES = {
    "order-to-cash": [
        "netsuite",
        "shopify,odoo,stripe",
        "vendure,tryton",
        "woocommerce,xero",
        "hubspot,odoo16,smtp",
        "salesforce,quickbooks,avalara",
    ],
    "customer-sync": [
        "odoo,hubspot,shopify,stripe,xero",
        "netsuite,salesforce,tryton,vendure",
        "odoo16,business_central,quickbooks,woocommerce,mollie",
    ],
    "item-sync": [
        "odoo,hubspot,shopify,stripe,xero",
        "netsuite,salesforce,tryton,vendure",
        "odoo16,business_central,quickbooks,woocommerce",
    ],
}
# Runs in the release's own tests/systems/described.
SERVE_ERP = "import fake_netsuite, kit; kit.Server(fake_netsuite.NetSuite().handle).server.serve_forever()"


def run_git(*arguments: str) -> bytes:
    return subprocess.run(["git", "-C", ROOT, *arguments], check=True, stdout=subprocess.PIPE).stdout


def list_routes(commit: str) -> list[str]:
    """Returns the node's routes as `METHOD PATH`, from the commit's source: a running node does not list them."""
    files = run_git("grep", "-l", r"\.route(", commit, "--", "src", ":!*sandbox*", ":!*tests*").decode().split()
    routes = set()
    for file in files:
        for path, handlers in re.findall(r'\.route\(\s*"(/[^"]*)",\s*([^\n]*?)(?=\.route\(|\n)', run_git("show", file).decode()):
            for method in re.findall(r"(?:^|\)\.)(get|post|put|patch|delete|any)\(", handlers):
                routes.add(f"{'POST' if method == 'any' else method.upper()} {path}")
    return sorted(routes)


def pack(folder: Path, entries: list[str], file: Path) -> None:
    """Writes an archive that says nothing about this machine. Equal files of integrations are stored once, as hard links."""
    found = [path for entry in entries for path in (folder / entry, *sorted((folder / entry).rglob("*")))]
    first_names: dict[bytes, str] = {}
    with tarfile.open(file, "w:xz", preset=9) as archive:
        for path in found:
            member = tarfile.TarInfo(str(path.relative_to(folder)))
            member.mode, member.mtime = path.stat().st_mode & 0o777, int(START.timestamp())
            content = b"" if path.is_dir() else path.read_bytes()
            if any(trace.encode() in content for trace in ("/syncline-release-", str(ROOT))):
                raise Failure(f"{member.name} in {file.name} has a path of this machine")
            if path.is_dir():
                member.type = tarfile.DIRTYPE
            elif file.name == "init.tar.xz" and first_names.setdefault(content, member.name) != member.name:
                member.type, member.linkname = tarfile.LNKTYPE, first_names[content]
            else:
                member.size = len(content)
            archive.addfile(member, io.BytesIO(content))


def record_init(program: Path, release: Path) -> dict[str, list[str]]:
    """Writes `init.tar.xz`. Returns the name of each folder in it, with the arguments of the `init` that wrote it."""
    with Site(program, release) as site:
        folders: dict[str, list[str]] = {"plain": []}
        for listed in site.require("--output", "json", "init", "--template").parse():
            template = listed["template"]
            mixes = MIXES.get(template, [])
            place = "config" if template == "order-to-cash" else f"config/templates/{template}"
            shipped = {each.name for each in site.folder.glob(f"{place}/systems/*/")}
            if missing := shipped - set(",".join(mixes).split(",")):
                raise Failure(f"no mix of {template} has {', '.join(sorted(missing))}; add to MIXES")
            mixed = {"+".join([template, *mix.split(",")]): ["--template", template, "--use", mix] for mix in mixes}
            folders |= mixed or {template: ["--template", template]}
        for name, arguments in folders.items():
            site.require("init", name, *arguments)
        pack(site.folder, list(folders), release / "init.tar.xz")
        return folders


def record_orders(program: Path, release: Path) -> None:
    """Writes `orders.tar.xz`: a store with running orders of the template, and how the release itself finishes them."""
    with Site(program, release) as site:
        orders.install(site)
        subprocess.run(["tar", "-x"], input=run_git("archive", release.name, "tests"), cwd=site.folder, check=True)
        port = site.systems.sandbox_port = find_port()
        environment = site.bare_environment | {
            "PYTHONPATH": os.pathsep.join(["tests/systems/described", ".", *sys.path]),
            "SYSTEMS_PORTS": f"{port}-{port}",
            # The ERP's changes look a week old, so a poll finds none, whenever it comes.
            "CLOCK_OFFSET": str(site.offset - int(timedelta(weeks=1).total_seconds())),
        }
        site.start("erp", [sys.executable, "-c", SERVE_ERP], environment, port)
        site.start_node()
        orders.begin(site)
        recorded = {"contents": scenario.read_contents(site, orders.KINDS)}
        site.stop("node")
        shutil.copytree(site.folder / "data", site.folder / "kept/data")
        site.systems.exchanges.clear()
        site.set_clock(SOON)
        site.start_node()
        orders.finish(site)
        ending = {"exchanges": site.systems.exchanges, "totals": orders.read_totals(site)}
        (site.folder / "kept/orders.json").write_text(json.dumps(recorded | ending, indent=1))
        pack(site.folder / "kept", ["orders.json", "data"], release / "orders.tar.xz")


def describe_commands(site: Site, command: str = "syncline") -> dict[str, Facts]:
    commands = {command: surface.describe_command(site, command)}
    for name in commands[command]["subcommands"]:
        commands |= describe_commands(site, f"{command} {name}")
    return commands


def record_answers(site: Site, questions: list[str]) -> dict[str, Facts]:
    """Returns the fields of each answer, without the questions that the release does not understand."""
    answers = {}
    for question in questions:
        answer = scenario.ask(site, question)
        facts = surface.describe_answer(answer)
        has_json = answer.text != "" and len(facts) > 1
        if (has_json and answer.status < 300) or question in scenario.REFUSALS:
            answers[question] = facts
        else:
            print(f"left out: {question}: {answer.status} {(answer.text or answer.errors)[:160]!r}", file=sys.stderr)
    return answers


def record_surface(program: Path, release: Path, routes: list[str]) -> dict[str, Any]:
    """Returns what the program offers, and writes `systems.json.xz` with the answers that its calls got."""
    with Site(program, release) as site:
        site.start_sandbox()
        site.start_node()
        scenario.fill_node(site)
        calls = sorted(set(site.systems.calls))
        scenario.write_inputs(site)
        answers = record_answers(site, scenario.CHANGES + scenario.REFUSALS)
        time.sleep(SETTLE_SECONDS)
        recorded = {
            "commands": describe_commands(site),
            "settings": surface.describe_settings(site),
            "calls": calls,
            "answers": answers | record_answers(site, scenario.READS),
            "metrics": surface.describe_metrics(site),
            "routes": surface.describe_routes(site, routes),
        }
        # The stores hold a waiting call, which needs an answer too.
        scenario.resume_calls(site)
        scenario.wait_for_state(site, "order/SO-WAITING", "fulfilment")
        (release / "systems.json.xz").write_bytes(lzma.compress(json.dumps(site.systems.exchanges).encode()))
        return recorded


def record_backup(site: Site) -> None:
    """Writes `backup.tar.xz` and `evidence.tar.xz` from a running node."""
    site.require("store", "backup", "backup.redb")
    pack(site.folder, ["contents.json", "backup.redb"], site.release / "backup.tar.xz")
    site.require("audit", "export", "order/SO-SHIPPED", "--to", "order.zip")
    site.require("audit", "export", "--heads", "--to", "heads.zip")
    (site.folder / "public.pem").write_text(site.get("/v1/audit/key")["public_key"])
    pack(site.folder, ["order.zip", "heads.zip", "public.pem"], site.release / "evidence.tar.xz")


def record_store(program: Path, release: Path, name: str) -> list[str]:
    """Writes an archive with the store's files and what the release answered about them. Returns the calls that were made."""
    with Site(program, release) as site:
        site.start_sandbox()
        if name == "redis":
            site.start_redis()
        if folder := {"archived": "data/archive", "encrypted": "data/keys"}.get(name):
            (site.folder / folder).mkdir(parents=True)
        at_once = ["archive.after=1s", "archive.every=1s"] if name == "archived" else []
        site.start_node(*STORE_SETTINGS.get(name, ()), *at_once)
        if name == "encrypted":
            scenario.erase_customer(site)
        scenario.fill_node(site)
        scenario.fill_large_list(site)
        if name == "archived":
            archived = r'syncline_archive_entities_total{(?=.*"archived")(?=.*"order").*} [1-9]'
            wait_until(lambda: re.search(archived, site.request("GET", "/metrics").text), "no order is archived")
        time.sleep(SETTLE_SECONDS)
        (site.folder / "contents.json").write_text(json.dumps(scenario.read_contents(site), indent=1))
        if name == "stopped":
            record_backup(site)
        if name == "killed":
            site.kill("node")
        else:
            site.stop("node")
        if name == "redis":
            site.stop("redis")
        store = "redis/appendonlydir" if name == "redis" else "data"
        pack(site.folder, ["contents.json", store], release / f"{name}.tar.xz")
        return site.systems.calls


def record_cluster(program: Path, release: Path) -> dict[str, Any]:
    """Returns the answers and metrics of a cluster that has just started on the recorded Redis."""
    with Site(program, release, SOON) as site:
        site.unpack(release / "redis.tar.xz")
        site.replay_systems(release)
        site.start_redis()
        site.start_node()
        time.sleep(SETTLE_SECONDS)
        return {"answers": record_answers(site, scenario.CLUSTER_QUESTIONS), "metrics": surface.describe_metrics(site)}


def render_json(value: object, indent: str = "") -> str:
    """Returns JSON with one line for each fact."""
    if isinstance(value, dict) and value:
        lines = [f"{indent} {json.dumps(key)}: {render_json(item, indent + ' ')}" for key, item in value.items()]
        return "{\n" + ",\n".join(lines) + f"\n{indent}}}"
    line = json.dumps(value)
    return line if len(line) < 400 else json.dumps(value, indent=indent + " ")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("commit", help="the released commit, which also names the folder")
    parser.add_argument("program", type=Path, help="the program built from that commit")
    arguments = parser.parse_args()
    program, release = arguments.program.resolve(), ROOT / "tests/releases" / arguments.commit

    config = run_git("archive", arguments.commit, "config")
    release.mkdir(exist_ok=True)
    (release / "config.tar.xz").write_bytes(lzma.compress(config))
    folders = record_init(program, release)
    with ThreadPoolExecutor() as pool:
        running_orders = pool.submit(record_orders, program, release)
        stores = pool.map(partial(record_store, program, release), STORES)
        recorded = record_surface(program, release, list_routes(arguments.commit)) | {"init": folders}
        running_orders.result()
    for calls in stores:
        # A call that differs between two runs of the release contains a time, a signature or a serial number.
        recorded["calls"] = [call for call in recorded["calls"] if call in calls]
    recorded["cluster"] = record_cluster(program, release)
    (release / "surface.json").write_text(render_json(recorded) + "\n")

    size = sum(file.stat().st_size for file in release.iterdir())
    if size > SIZE_MAX:
        raise Failure(f"{release} takes {size} bytes; keep it under {SIZE_MAX}, since every clone carries it")
    print(f"recorded {release.relative_to(ROOT)}: {size // 1024} KiB")


if __name__ == "__main__":
    try:
        main()
    except (Failure, subprocess.CalledProcessError) as error:
        sys.exit(str(error))
