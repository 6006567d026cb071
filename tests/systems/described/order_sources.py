"""What the tests of shops and CRMs share: vendors' files from npm, times, and runs of a poll."""

import os
import re
import subprocess
import tarfile
import tempfile
from datetime import UTC, datetime, timedelta
from pathlib import Path

from kit import Integration, to_json

from tests.kit.node import ROOT
from tests.systems.company import set_key

# The tests replace the start that `init` writes, so that they do not depend on the time of day.
NOW = datetime.now(UTC).replace(microsecond=0)
START = (NOW - timedelta(days=1)).replace(hour=0, minute=0, second=0)
BEFORE_START = START - timedelta(days=30)


def to_text(time, end="Z"):
    return time.strftime("%Y-%m-%dT%H:%M:%S") + end


def read_npm_file(package, path):
    """Returns one file of a pinned package, without installing the package or its dependencies."""
    kept = Path(os.environ.get("SYSTEMS_DIR", ROOT / "target/systems")) / "npm" / package / path
    if not kept.exists():
        with tempfile.TemporaryDirectory() as folder:
            name = subprocess.check_output(["npm", "pack", "--silent", package], cwd=folder, text=True).strip()
            with tarfile.open(Path(folder) / name) as archive:
                content = archive.extractfile(f"package/{path}").read()
        kept.parent.mkdir(parents=True, exist_ok=True)
        kept.write_bytes(content)
    return kept.read_bytes()


def read_types(declarations):
    """Returns the members of each flat object type in TypeScript's declarations, as {type: {member: its type}}."""
    text = re.sub(r"(?s)/\*.*?\*/", "", declarations.decode())
    types = re.findall(r"type ([\w$]+)(?:<[^{;]*>)? = [^{;]*\{([^{}]*)\}", text)
    return {name: dict(re.findall(r"(\w+)\??: ([^;]+);", members)) for name, members in types}


def make_integration(folder, system, url):
    """Returns orders from `system` for an ERP that does not answer."""
    integration = Integration(folder / "integration", f"{system},xero", urls={system: url})
    set_key(integration.folder, "since", START.date().isoformat())
    return integration


def read_pages(integration, connector, operation, cursor, between=lambda: None):
    """Calls the operation of a poll until it has no more, and returns its results. `between` runs after each page."""
    pages = []
    while not pages or pages[-1]["more"]:
        assert len(pages) < 10, "the cursor does not advance"
        pages.append(
            integration.call(connector, operation, {"cursor": {**cursor, "after": pages[-1]["next"] if pages else None}})
        )
        between()
    return pages


def run_cases(integration, source, cases):
    """Runs `syncline test` with a user's own cases of a source, which replace the earlier ones."""
    own = [case | {"name": f"own case: {case['name']}"} for case in cases]
    (integration.folder / "sources").mkdir(exist_ok=True)
    (integration.folder / "sources/own.test.yaml").write_text(to_json({"source": source, "cases": own}))
    output = integration.test("--filter", "own case: ")
    assert re.search(rf"\b{len(cases)} ", output), output


def adapt_source(integration, system, of_order, of_line, **settings):
    """Fills the extra field `centre` of orders and lines with these expressions during a `with`."""
    set_key(integration.folder, "uses", {"order-to-cash": {"extra": {"order": {"centre": "text"}, "line": {"centre": "text"}}}})
    hooks = {"order_extra": {"centre?": of_order}, "line_extra": {"centre?": of_line}}
    return integration.adapt(system, hooks=hooks, settings=settings)


def wait_for_centres(node, key):
    """Returns the extra field of an order, and then that of each line."""
    sale = wait_for_order(node, key)["fields"]["sale"]
    return [one.get("extra", {}).get("centre") for one in (sale, *sale["lines"])]


def wait_for_exception(node, text):
    node.wait_until(lambda: text in to_json(node.list_exceptions()), f"an exception with {text!r}")


def wait_for_order(node, key):
    return node.wait_until(lambda: node.read_entity(f"order/{key}"), f"the order {key}")
