"""Numbered messages that flow through a system while a scenario disturbs it."""

import concurrent.futures
import contextlib
import time

from .processes import PATIENCE, wait_for
from .tally import check_output, check_tallies, make_message, read_count
from .webhooks import send_webhook

KEYS = 6

# Messages for each key in one call of `send`. They are neighbours, so that a reader that works in parallel would swap them.
RUN = 3


class Traffic:
    """Sends messages for the keys `prefix`-0, `prefix`-1 … in the background. `node` must name a running node."""

    def __init__(self, system, node, prefix):
        self.system, self.node = system, node
        self.keys = [f"{prefix}-{number}" for number in range(KEYS)]
        self.count = 0  # for each key
        self._sender = concurrent.futures.ThreadPoolExecutor(1)
        self._batches = []
        self._is_closed = False

    def send(self, batches):
        """Queues `batches` times RUN messages for each key."""
        for _ in range(batches):
            batch = [make_message(key, self.count + 1 + n) for key in self.keys for n in range(RUN)]
            self.count += RUN
            self._batches.append(self._sender.submit(self._deliver, batch))

    def _deliver(self, batch):
        # Only unconfirmed messages are repeated: any other repeat could hide a loss.
        def send_rest():
            if self.system.has_input and not self._is_closed:
                self.system.send(batch)
                return True
            while batch and not self._is_closed:
                send_webhook(self.node, batch[0])
                del batch[0]
            return True

        wait_for(send_rest, "the confirmation of messages", ignore=(Exception,))

    def wait_until_sent(self):
        while self._batches:
            self._batches.pop(0).result()

    def send_and_wait_for_moment(self, chance, batches=6):
        """Queues messages, and returns at a random moment while the node works on them."""
        target = self.count + chance.randint(1, RUN * batches // 2)
        key = chance.choice(self.keys)
        # An entity has a limit on pending calls, which is not what is tested here.
        self.node.wait_for(lambda: len((self.node.entity(f"tally/{key}") or {}).get("pending", [])) < 40, "earlier calls")
        self.send(batches)
        self.node.wait_for(lambda: read_count(self.node, key) >= target, f"message {target} of {key}")
        time.sleep(chance.uniform(0, 0.02))

    def check(self):
        """Waits until everything has arrived and is acknowledged, and asserts that nothing is lost, doubled or swapped."""
        self.wait_until_sent()
        system, sent = self.system, dict.fromkeys(self.keys, self.count)
        wait_for_tallies(self.node, sent)
        wait_until_drained(system)
        check_tallies(self.node, sent, system.keeps_order or not system.has_input)
        if system.has_output:
            _wait_while_growing(self._count_output, KEYS * self.count)
            # Repeats may still be on their way until the node has settled its calls.
            self.node.wait_for(lambda: not any(self.node.entity(f"tally/{key}").get("pending") for key in sent), "all calls")
            check_output(wait_for(lambda: [system.read_output()], ignore=(Exception,))[0], sent, system.keeps_order)

    def _count_output(self):
        return len({(body["key"], body["n"]) for _, body in self.system.read_output() if body["key"] in self.keys})

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._is_closed = True
        self._sender.shutdown(cancel_futures=True)


def _wait_while_growing(measure, target):
    """Returns when `measure()` reaches `target` or has stopped growing. The check that follows says what is missing."""
    best, deadline = 0, time.monotonic() + PATIENCE
    while best < target and time.monotonic() < deadline:
        began = time.monotonic()
        with contextlib.suppress(Exception):
            if (now := measure()) > best:
                best, deadline = now, time.monotonic() + PATIENCE
        if best < target:
            time.sleep(min(0.1 + 3 * (time.monotonic() - began), 1))  # leaves most of the processor to the node


def wait_for_tallies(node, sent):
    for key, count in sent.items():
        _wait_while_growing(lambda: read_count(node, key), count)
        if read_count(node, key) < count:
            return


def wait_until_drained(system):
    if system.has_input:
        wait_for(lambda: system.count_left() in (0, None), "the acknowledgement of all messages", ignore=(Exception,))
