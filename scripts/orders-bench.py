#!/usr/bin/env python3
"""Measures whole orders, from the CRM's webhook to the invoice, in the shipped integration with its connectors' rates lifted.

The simulated systems run in a process of their own; the figures are the node's. Several programs take turns.
"""

import argparse
import base64
import hmac
import http.client
import json
import re
import shutil
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from importlib import import_module
from pathlib import Path
from typing import Any

harness: Any = import_module("harness")  # It has no types.

CONFIG = Path(__file__).resolve().parent.parent / "config"
SENDERS = 16
PATIENCE_SECONDS = 1800


def write_config(to: Path, sandbox_url: str) -> None:
    shutil.copytree(CONFIG, to)
    for file in to.glob("connectors/*.yaml"):
        text = re.sub(r"rate: \d+/s, burst: \d+", "rate: 10000/s, burst: 1000", file.read_text())
        address = r'^base_url: .*"http://127.0.0.1:7272(/\w+)".*'
        text, count = re.subn(address, rf"base_url: {sandbox_url}\1", text, flags=re.M)
        if count != 1:
            raise harness.Failure(f"{file.name} does not call the simulated systems")
        file.write_text(text)


def send_orders(port: int, numbers: range, customers: int) -> None:
    """Sends the orders one after the other, and repeats one that is refused for now."""
    message = json.loads((CONFIG / "examples/opportunity.confirmed.json").read_text())
    with closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as connection:

        def is_accepted() -> bool:
            name, body, now = message["data"]["Id"], json.dumps(message), str(int(time.time()))
            signature = base64.b64encode(hmac.digest(harness.KEY, f"{name}.{now}.{body}".encode(), "sha256")).decode()
            headers = {"webhook-id": name, "webhook-timestamp": now, "webhook-signature": f"v1,{signature}"}
            connection.request("POST", "/hooks/crm", body, headers | {"content-type": "application/json"})
            answer = connection.getresponse()
            text = answer.read().decode()
            if answer.status not in (200, 429, 503):
                raise harness.Failure(f"an order is answered with {answer.status}: {text}")
            return answer.status == 200

        for number in numbers:
            message["data"] |= {"Id": f"OPP-{number}", "OrderNumber__c": f"SO-{number}", "AccountId": f"ACC-{number % customers}"}
            harness.wait_until(is_accepted, "an order is accepted")


def wait_for_invoices(node: Any, orders: int) -> None:
    """Asks seldom, because the answers count as the node's work."""
    for _ in range(PATIENCE_SECONDS):
        time.sleep(1)
        node.check_applied()
        invoices = node.read_metric("syncline_process_begun_total", '"invoice"')
        if invoices >= orders and node.read_metric("syncline_queue_depth") == 0:
            return
    raise harness.Failure(f"only {invoices:.0f} of {orders} orders have an invoice")


def measure(program: Path, orders: int, customers: int) -> str:
    """Returns the cells of one row."""
    secrets = dict.fromkeys(("SYNCLINE_CRM_SECRET", "SYNCLINE_WAREHOUSE_SECRET"), harness.SECRET)
    with harness.Place() as place, ThreadPoolExecutor(SENDERS) as senders:
        port, sandbox_port = harness.find_port(), harness.find_port()
        command = [program, "sandbox", "--listen", f"127.0.0.1:{sandbox_port}", "--target", f"http://127.0.0.1:{port}"]
        sandbox = harness.Server(place, sandbox_port, command, secrets).wait_until_ready()
        write_config(place.folder / "config", sandbox.build_url())
        node = harness.Node(place, program, config=place.folder / "config", variables=secrets, port=port).wait_until_ready()
        cpu, written = node.read_cpu(), node.read_number("io", "write_bytes")
        list(senders.map(lambda first: send_orders(port, range(first, orders, SENDERS), customers), range(SENDERS)))
        wait_for_invoices(node, orders)
        cpu, written = node.read_cpu() - cpu, node.read_number("io", "write_bytes") - written
        return f"{cpu * 1000 / orders:.1f} ms | {written / 1000 / orders:,.0f} KB | {node.read_memory('VmHWM') >> 20} MiB"


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("programs", type=Path, nargs="+", help="release builds of syncline")
    parser.add_argument("--runs", nargs="+", default=["500:500", "5000:5000", "5000:1"], metavar="ORDERS:CUSTOMERS")
    arguments = parser.parse_args()
    print("| program | orders | customers | CPU an order | written an order | peak memory |\n" + "| --- " * 6 + "|")
    for run in arguments.runs:
        orders, customers = map(int, run.split(":"))
        for program in arguments.programs:
            cells = measure(program.resolve(), orders, customers)
            print(f"| {program.name} | {orders:,} | {customers:,} | {cells} |", flush=True)


if __name__ == "__main__":
    main()
