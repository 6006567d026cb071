"""Imports a bank statement into a node that runs the shipped packages."""

import time
import unittest

from tests.kit.node import wait_until

from .site import Site


class Statement(unittest.TestCase):
    def test_a_statement_says_what_became_of_each_line_also_the_second_time(self):
        with Site("embedded") as site:
            site.open()
            site.send(site.place_order(0, "Acme GmbH", is_paid=False))
            invoice = wait_until(lambda: site.ask("entities/order/webshop-0")["fields"].get("invoice"))
            day = time.strftime("%d.%m.%y")
            rows = [f"1,{day},238.00,EUR,Acme GmbH,{invoice},COMPLETED", f"2,{day},9.00,EUR,Acme GmbH,{invoice},REVERTED"]
            rows.append(f"3,{day},#REF!,EUR,Acme GmbH,{invoice},COMPLETED")
            (site.folder / "bank.csv").write_text("\n".join(["id,date,amount,currency,name,text,State", *rows]))
            first, again = (site.report("statement import bank.csv", codes=(1,)) for _ in range(2))
            self.assertEqual([(one["booked"], one["known"], one["refused"]) for one in (first, again)], [(1, 0, 1), (0, 1, 1)])
