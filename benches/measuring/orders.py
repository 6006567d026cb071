"""Runs single measurements of the part `orders` of scripts/bench. Several programs take turns, and nothing is saved."""

import argparse
import re
from collections.abc import Callable
from pathlib import Path

from . import whole_orders

WORKLOADS: dict[str, Callable[[Path, int], whole_orders.Costs]] = {
    "payments": whole_orders.measure_payments,
    "burst": lambda program, count: whole_orders.measure_payments(program, count, batch=count),
    "changes": whole_orders.measure_changes,
}


def print_row(name: str, run: str, costs: whole_orders.Costs) -> None:
    cells = [name, run, *whole_orders.format_costs(costs), f"{sum(costs['calls'].values()):,}", f"{costs['seconds']:.1f} s"]
    print(f"| {' | '.join(cells)} |", flush=True)


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=lambda name: Path(name).resolve(), nargs="+", help="release builds of syncline")
    kinds = "ORDERS:CUSTOMERS, payments:N, burst:N (the payments all at once) or changes:N"
    parser.add_argument("--runs", nargs="+", default=["500:500", "5000:5000", "5000:1"], metavar="RUN", help=kinds)
    parser.add_argument("--restate", action="store_true", help="also run the orders on Restate")
    arguments = parser.parse_args()
    if not all(re.fullmatch(r"([1-9]\d*|payments|burst|changes):[1-9]\d*", run) for run in arguments.runs):
        parser.error(f"a run is {kinds}")
    return arguments


def main() -> None:
    arguments = parse_arguments()
    simulator = arguments.programs[0]
    print("| program | run | CPU each | written each | peak memory | calls | took |\n" + "| --- " * 7 + "|")
    for run in arguments.runs:
        first, second = run.split(":")
        for program in arguments.programs:
            if first in WORKLOADS:
                costs = WORKLOADS[first](program, int(second))
            else:
                costs = whole_orders.measure_orders(program, int(first), int(second), simulator)
            print_row(program.name, run, costs)
        if arguments.restate and first not in WORKLOADS:
            theirs = whole_orders.measure_restate(simulator, int(first), int(second))
            print_row("Restate", run, theirs)
            whole_orders.check_same_calls(costs, theirs)


if __name__ == "__main__":
    whole_orders.harness.run_main(main)
