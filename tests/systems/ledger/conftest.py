"""Every test of this folder runs on each ERP. Choose some with `-k`, such as `-k "xero or tryton"`."""

import sys
from pathlib import Path

import pytest

sys.path.insert(0, str(Path(__file__).parents[1] / "described"))
pytest.register_assert_rewrite("kit", "shop", "judge_xero", "judge_quickbooks")

from erps import ERPS  # noqa: E402


def pytest_configure(config):
    config.addinivalue_line("markers", "quick: a situation that a released connector got wrong; for the group `ledger`")


@pytest.fixture(scope="session", params=ERPS)
def kind(request):
    """The class of an ERP's adapter."""
    return ERPS[request.param]


@pytest.fixture(scope="session")
def running(kind, tmp_path_factory):
    with kind(tmp_path_factory.mktemp(kind.system)) as erp:
        erp.integration = erp.write_integration()
        yield erp


@pytest.fixture
def erp(running):
    """The session's ERP. Tests share its books, so each has customers and references of its own."""
    yield running
    running.loses_answer = None
    errors, running.server.errors = running.server.errors, []
    assert not errors, errors[0]
