"""A node does not depend on its log."""

import pytest

from kit import Node
from kit.tally import ENV, check_tallies, make_message, write_tally
from kit.webhooks import send_webhook


@pytest.mark.parametrize("log_format", ["pretty", "json"])
def test_a_node_works_while_its_log_cannot_be_written(folder, log_format):
    node = Node(folder, write_tally(folder), ENV, {"log.format": log_format})
    node.command = ["sh", "-c", 'exec "$@" 2>/dev/full', "sh", *node.command]
    send_webhook(node.start(), make_message("full", 1))
    check_tallies(node, {"full": 1})
    assert node.stop() == 0
