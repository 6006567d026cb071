"""What SFTP has beyond the shared scenarios."""

import os
import signal

from kit import Node
from kit.tally import ENV, make_message, write_tally
from kit.webhooks import send_webhook
from systems.sftp import Sftp


class ImpatientSftp(Sftp):
    name = None
    has_input = False

    def connector(self):
        return super().connector() | {"timeout": "3s"}


def test_a_connection_that_hangs_is_replaced(folder):
    with ImpatientSftp(folder) as system:
        node = Node(folder, write_tally(folder, system, has_output=True), ENV).start()

        def report(n):
            send_webhook(node, make_message("a", n))
            node.wait_for(lambda: len(system.read_output()) == n and not node.entity("tally/a").get("pending"), f"report {n}")

        report(1)
        with system.server.freeze():
            os.kill(system.server.process.pid, signal.SIGCONT)  # only the process that takes new connections
            report(2)
