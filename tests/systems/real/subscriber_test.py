"""The test kit of a subscription, with an extra field, against a real Tryton and a real Odoo.

scripts/systems tests/systems/real/subscriber_test.py
"""

import contextlib
import json
import re

import pytest

from tests.systems.company import overlay, set_key

from . import odoo, tryton
from .common import find_ports
from .scenario import HOME, Integration, Refused
from .staff import OdooStaff, TrytonStaff

# By system and kind, a field that the sync does not know.
FIELDS = {
    "tryton": {"customer": "sale_invoice_method", "item": "consumable"},
    "odoo": {"customer": "function", "item": "barcode"},
}
CHOICES = {"created.extra.own": "manual", "changed.extra.own": "order"}


@pytest.fixture(scope="module")
def open_system(tmp_path_factory):
    """Returns a function that starts a system once, and makes a new integration with it."""
    started = {}

    def open_one(name, kind):
        if name not in started:
            erp = {"tryton": tryton, "odoo": odoo}[name].Erp(HOME / name, tmp_path_factory.mktemp(name))
            stack.callback(erp.stop)
            erp.install()
            erp.start(port := find_ports(1))
            {"tryton": TrytonStaff, "odoo": OdooStaff}[name](erp)  # Grants the right to create products.
            started[name] = erp.environment(f"http://127.0.0.1:{port}")
        folder = tmp_path_factory.mktemp(kind) / "config"
        integration = Integration(folder, "odoo,tryton", env=started[name], template=f"{kind}-sync")
        overlay(folder, "connectors", name, limits={"concurrency": 1, "rate": "1000/s"})
        return integration

    with contextlib.ExitStack() as stack:
        yield open_one


@pytest.mark.parametrize("kind", ["customer", "item"])
@pytest.mark.parametrize("name", FIELDS)
def test_the_kit_passes_with_an_extra_field(open_system, name, kind):
    integration, field = open_system(name, kind), FIELDS[name][kind]
    is_flag = field == "consumable"
    set_key(integration.folder, "uses", {f"{kind}-sync": {"extra": {kind: {"own": "bool" if is_flag else "text"}}}})
    hooks = {
        f"{kind}_extra": {"own": f"string(raw.{field}) in ['true', '1']" if is_flag else f"to_text(raw.{field})"},
        f"{kind}_values": {field: f"default(extra.own, {'false' if is_flag else 'null'})"},
    }
    with integration.adapt(name, hooks=hooks, settings={f"{kind}_fields": [field]}):
        integration.lint()
        (role,) = json.loads(integration.verify(name, "--json", **(CHOICES if field == "sale_invoice_method" else {})))["roles"]
    passed = {step["step"] for step in role["passed"]}
    assert {"create", "change name", "change extra", "empty extra", "list", "change archived"} <= passed
    assert role["untried"] == []


EXPRESSIONS, CONNECTOR = "expressions/tryton_customers.yaml", "connectors/tryton/customers.yaml"


@pytest.mark.parametrize(
    ("file", "right", "wrong", "said"),
    [
        (EXPRESSIONS, "'tax_id': default(", "'taxid': default(", "`taxid`: its type has no such member"),
        (EXPRESSIONS, "!is_changed(input, ['tax_id']) ? []", "false ? []", "only the members that `input.changed` lists"),
        (EXPRESSIONS, "value == '' ? tryton_put(own, null)", "value == '' ? []", "step `empty phone`: `phone` is"),
        (EXPRESSIONS, "'city': 'city'", "'city': 'street'", "step `read`: `billing.city` is"),
        (CONNECTOR, "to_marker(input.key)]", "input.key]", "would be applied twice"),
        (CONNECTOR, "['id', '>', int(", "['id', '<', int(", "step `list`: none of its 1 page"),
    ],
)
def test_the_kit_names_a_planted_fault(open_system, file, right, wrong, said):
    integration = open_system("tryton", "customer")
    integration.run_program("eject", "tryton", "--config-dir", integration.folder)
    integration.edit(f"packages/tryton/with/customer-sync/{file}", right, wrong)
    with pytest.raises(Refused, match=re.escape(said)):
        integration.verify("tryton")
