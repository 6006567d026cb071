"""Tests of what Syncline does when a vendor changes its messages or answers. Run them with `scripts/systems tests/changes`."""

import sys
from pathlib import Path

import pytest

sys.path[:0] = [str(Path(__file__).parents[1] / "systems" / name) for name in ("described", "ledger")]
pytest.register_assert_rewrite("kit", "firm", "trials", "sync_scenes", "judge_xero", "judge_quickbooks")

from firm import Firm  # noqa: E402


def pytest_configure(config):
    config.addinivalue_line("markers", "long: takes minutes; for the group `changes-all`")


@pytest.fixture
def firm(tmp_path, request):
    """A firm whose node has not started yet. An indirect parameter `three_nodes` gives it a cluster on Redis."""
    with Firm(tmp_path, is_cluster=getattr(request, "param", "") == "three_nodes") as firm:
        yield firm
