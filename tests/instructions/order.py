"""Prints the instructions that a node takes for a whole order of a known customer. Needs valgrind and a C compiler.

    python3 -m tests.instructions.order PROGRAM

The count must not depend on the machine's speed. A node's periodic tasks cost instructions for every second that passes, so
its clock moves only when an order waits for a timer (clock.c). Overlapping orders share flushes and wake-ups by chance, so
each webhook is sent to an idle node.
"""

import re
import signal
import subprocess
import sys
from functools import partial
from pathlib import Path

from benches.measuring import harness
from benches.measuring.whole_orders import Run, build_order, send_in_order

ORDERS = 8
# The first order signs in, connects and creates the customer. The second is the first of a known customer.
WARM_UP_ORDERS = 2
# Renewing leases is no part of an order.
SETTINGS = ["journal.lease.ttl=10m", "journal.lease.give_up=9m", "journal.lease.renew=2m"]


def wait_until_idle(run: Run) -> None:
    """Waits until all threads of the node and the simulated systems sleep, several times in a row. A request would be counted."""
    looks: list[bool] = []

    def is_idle() -> bool:
        threads = [file for one in (run.node, run.sandbox) for file in Path(f"/proc/{one.process.pid}/task").glob("*/stat")]
        looks.append(all(file.read_text().rpartition(")")[2].split()[0] == "S" for file in threads))
        return looks[-5:] == [True] * 5

    run.node.wait_for(is_idle, "the node to be idle", pause_max=0.01)


def play_order(run: Run, number: int) -> None:
    """Takes a paid and shipped order from the shop's webhook until the ERP has delivered it."""

    def has_reached(operation: str) -> bool:
        wait_until_idle(run)
        if run.read_summary()["operations"].get(operation, {}).get("applied", 0) > number:
            return True
        run.node.process.send_signal(signal.SIGUSR2)
        return False

    send_in_order(run.node.port, [build_order(number, 0)])
    run.node.wait_for(partial(has_reached, "accounts.deliver_order"), "the delivery")


def main() -> None:
    program = Path(sys.argv[1]).resolve()
    with harness.Place() as place:
        clock, counts = place.folder / "clock.so", place.folder / "counts"
        subprocess.run(["cc", "-shared", "-fPIC", "-o", clock, Path(__file__).with_name("clock.c")], check=True)
        prefix = ["env", "TOKIO_WORKER_THREADS=1", f"LD_PRELOAD={clock}", "valgrind", "--tool=callgrind", "--instr-atstart=no"]
        run = Run(place, program)
        run.start_node(program, settings=SETTINGS, prefix=[*prefix, f"--callgrind-out-file={counts}"])

        def tell_callgrind(*words: str) -> None:
            subprocess.run(["vgdb", f"--pid={run.node.process.pid}", *words], check=True, capture_output=True)

        place.callback(run.node.kill)  # A graceful stop needs timers.
        for number in range(WARM_UP_ORDERS + ORDERS):
            if number == WARM_UP_ORDERS:
                tell_callgrind("instrumentation", "on")
            play_order(run, number)
        tell_callgrind("dump")
        run.node.check_applied()
        for number in range(WARM_UP_ORDERS + ORDERS):
            order = run.read_entity(f"order/webshop-{number}")
            invoice = run.read_entity(f"invoice/{order['fields']['invoice']}")
            if order["pending"] or invoice["pending"]:
                raise harness.Failure(f"the count is incomplete, because calls still wait: {order} {invoice}")
        (total,) = re.findall(r"^totals: (\d+)", counts.with_suffix(".1").read_text(), re.M)
        print(int(total) // ORDERS)


if __name__ == "__main__":
    harness.run_main(main)
