"""Imports a bank statement into a node that runs the shipped packages."""

import time
import unittest

from tests.kit.node import wait_until

from .site import Site

# A table, what its proposal asks, a person's answer, and the signed lines that follow.
DOUBTFUL = [
    (
        "Transaction Date,Transaction Description,Debit Amount,Credit Amount\n2026-12-14,Paper,35.00,\n2026-12-15,INV-1,,20.00",
        "In which currency",
        "currency=EUR",
        ["-35.00 EUR", "20.00 EUR"],
    ),
    (
        "Direction,Created on,Source fee amount,Source name,Source amount (after fees),Reference\n"
        "OUT,2026-12-16,0.06,Us,35.00,Paper\nIN,2026-12-17,0.50,Globex Ltd,20.00,INV-2",
        "Which column has the amount",
        "E=amount currency=EUR",
        ["-35.00 EUR", "20.00 EUR"],
    ),
    (
        "Datum,Empfänger,Verwendungszweck,Betrag (EUR),Betrag (Fremdwährung),Fremdwährung\n"
        "2026-12-18,Globex Ltd,INV-2,20.00,22.10,USD",
        "Which rows are money in",
        "signs=credit",
        ["20.00 EUR"],
    ),
]


def answer(site, table, choices="", *more):
    """Runs the importer with `choices`, which have spaces between them."""
    (site.folder / "table.csv").write_text(table)
    return site.report("import table.csv", *(f"--set={choice}" for choice in choices.split()), *more)


def choose(report, label):
    """Returns the choices of an answer to the only question of an import that has stored nothing."""
    assert report["stage"] == "checked", report
    [question] = report["questions"]
    [choices] = (one["choices"] for one in question["answers"] if one["label"] == label)
    return [f"--set={key}={value}" for key, value in choices.items()]


def import_table(site, table, *more):
    (site.folder / "bank.csv").write_text(table)
    return site.report("statement import bank.csv", *more)


def wait_for_layout(site, table, name):
    def read():
        return site.nodes["a"].fetch("POST", "/v1/statements?preview=yes", table.encode()).raise_for_status().json["read_as"]

    wait_until(lambda: read() == f"the layout `{name}`", f"the layout {name} to be in force")


def list_amounts(report):
    return sorted(line["amount"] for line in report["lines"])


def bill(site, number):
    site.send(site.place_order(number, "Acme GmbH", is_paid=False))
    return wait_until(lambda: site.ask(f"entities/order/webshop-{number}")["fields"].get("invoice"))


class Statement(unittest.TestCase):
    def test_a_statement_says_what_became_of_each_line_also_the_second_time(self):
        with Site("embedded") as site:
            site.open()
            invoice = bill(site, 0)
            day = time.strftime("%d.%m.%y")
            rows = [f"1,{day},238.00,EUR,Acme GmbH,{invoice},COMPLETED", f"2,{day},9.00,EUR,Acme GmbH,{invoice},REVERTED"]
            rows.append(f"3,{day},#REF!,EUR,Acme GmbH,{invoice},COMPLETED")
            (site.folder / "bank.csv").write_text("\n".join(["id,date,amount,currency,name,text,State", *rows]))
            first, again = (site.report("statement import bank.csv", codes=(1,)) for _ in range(2))
            self.assertEqual([(one["booked"], one["known"], one["refused"]) for one in (first, again)], [(1, 0, 1), (0, 1, 1)])

    def test_a_doubt_about_a_layout_is_a_question_and_its_lines_are_shown_before_it_is_saved(self):
        with Site("embedded") as site:
            site.open()
            node = site.nodes["a"]
            for number, (table, question, choices, amounts) in enumerate(DOUBTFUL):
                report = import_table(site, table)
                self.assertEqual((report["refused"], len(report["lines"])), (1, 1))
                unchanged = node.fetch("POST", "/v1/edits", {"do": "layout", "name": "bank", "layout": report["proposal"]})
                self.assertIn(question, unchanged.json["detail"])
                printed = site.run("statement import bank.csv", codes=(1,)).stdout
                self.assertIn(question, printed)
                self.assertLessEqual(max(map(len, printed.splitlines())), 80)
                (site.folder / "pasted.yaml").write_text(printed[printed.index("bank: ") :])
                site.run("statement import bank.csv --layout pasted.yaml", codes=(2,))

                unanswered = answer(site, table, f"account=bank_{number}", "--yes")
                self.assertEqual((unanswered["stage"], len(unanswered["questions"])), ("checked", 1))
                self.assertEqual(list_amounts(answer(site, table, choices)), amounts)
                self.assertEqual(answer(site, table, choices, "--yes")["questions"][0]["key"], "account")
                self.assertEqual(len(site.ask("edits")["items"]), number)
                imported = answer(site, table, f"{choices} account=bank_{number}", "--yes")
                self.assertEqual((imported["stage"], list_amounts(imported)), ("imported", amounts))
                wait_for_layout(site, table, f"bank_{number}")
                again = import_table(site, table)
                self.assertEqual((list_amounts(again), again["under_way"], again["refused"]), (amounts, 0, 0))

            invoice = bill(site, 0)
            ordinary = f"id,date,amount,currency,name,text\n1,{time.strftime('%F')},238.00,EUR,Acme GmbH,{invoice}"
            self.assertEqual(import_table(site, ordinary)["booked"], 1)

    def test_an_answer_on_a_day_of_receipts_makes_no_later_debit_a_receipt(self):
        with Site("embedded") as site:
            site.open()
            head = "Date,Name,Message,Amount,Currency,Tapahtuma\n"
            receipt, debit = "2026-12-28,Aino,INV-4,119.00,EUR,Pano\n", "2026-12-29,Posti Oy,Parcels,45.10,EUR,Otto\n"
            self.assertEqual(answer(site, head + receipt, "signs=credit account=first", "--yes")["stage"], "imported")
            wait_for_layout(site, head + receipt, "first")

            [refusal] = import_table(site, head + debit)["lines"]
            self.assertIn("`Tapahtuma` (Otto) may give the direction", refusal["why"])
            [question] = answer(site, head + receipt + debit, "", "--yes")["questions"]
            [right] = (one["choices"] for one in question["answers"] if one["label"].startswith("“Pano” is money in"))
            choices = " ".join(f"{key}={value}" for key, value in right.items())
            both = answer(site, head + receipt + debit, choices, "--yes")
            self.assertEqual((list_amounts(both), both["counts"]["known"]), (["-45.10 EUR", "119.00 EUR"], 1))
            wait_for_layout(site, head + debit, "first_2")

    def test_our_refund_pays_no_invoice_also_if_a_saved_layout_ignores_its_direction(self):
        with Site("embedded") as site:
            site.open()
            invoices, day = [bill(site, 0), bill(site, 1)], time.strftime("%F")
            head = "Date,Beneficiary,Details,Amount,Currency,D/K\n"
            table = f"{head}{day},Acme GmbH,Refund {invoices[0]},238.00,EUR,D\n{day},Acme GmbH,{invoices[1]},238.00,EUR,K"
            (site.folder / "bank.csv").write_text(table)
            printed = site.run("statement import bank.csv", codes=(1,)).stdout
            self.assertRegex(printed, rf"-238.00 EUR  Acme GmbH  Refund {invoices[0]}\n")
            self.assertIn("Money in: 238.00 EUR in 1 line\nMoney out: -238.00 EUR in 1 line", printed)

            columns = {"date": "Date", "amount": "Amount", "currency": "Currency", "text": "Details"}
            edit = {"do": "layout", "name": "old", "layout": {"columns": columns}}
            wait_until(lambda: site.ask("edits", edit)["status"] == "deployed")
            wait_for_layout(site, f"{head}{day},Acme GmbH,Thanks,5.00,EUR,K", "old")
            [refusal] = import_table(site, table)["lines"]
            self.assertIn("`D/K` (D, K) may mark money out", refusal["why"])

            self.assertIn("would misread this one", answer(site, table)["notes"][0])
            self.assertEqual(list_amounts(answer(site, table, "", "--yes")), ["-238.00 EUR", "238.00 EUR"])
            wait_for_layout(site, table, "old_2")
            wait_until(lambda: site.ask(f"entities/invoice/{invoices[1]}")["status"] == "settled", "the invoice to be paid")

            # The invoice that the refund names is still open.
            ordinary = f"{head}{day},Acme GmbH,{invoices[0]},200.00,EUR,K"
            self.assertEqual(import_table(site, ordinary)["booked"], 1)

    def test_lines_are_not_booked_again_under_another_name_of_their_account(self):
        with Site("embedded") as site:
            site.open()
            invoice, iban = bill(site, 0), "FR1420041010050500013M02606"
            table = f"Date;Text;Debit EUR;Credit EUR\n{time.strftime('%F')};{invoice};;10,00\n"
            self.assertEqual(answer(site, table, "account=Paris", "--yes")["stage"], "imported")
            wait_for_layout(site, table, "paris")

            # The file names the account, and then a person does.
            for text, choices in [(f"Account;{iban}\n\n{table}", ""), (table, f"layout=new account={iban}")]:
                asked = answer(site, text, choices, "--yes")
                self.assertEqual([one["label"] for one in asked["questions"][0]["answers"] if one["is_likely"]], ["It is Paris"])
                same = answer(site, text, choices, *choose(asked, "It is Paris"), "--yes")
                self.assertEqual((same["counts"], same["accounts"][0]["account"]), ({"known": 1}, "Paris"))
            wait_for_layout(site, table, "paris_2")

            asked = answer(site, f"Account;{iban}\n\n{table}", "", "--yes")
            other = answer(site, f"Account;{iban}\n\n{table}", "", *choose(asked, "It is another account"), "--yes")
            self.assertEqual((other["stage"], other["accounts"][0]["account"]), ("imported", iban))
            self.assertNotIn("known", other["counts"])

    def test_a_table_of_a_shared_layout_or_with_days_in_the_future_is_a_question(self):
        with Site("embedded") as site:
            site.open()
            ibans, head = ["DE89370400440532013000", "DE02100100100006820101"], "Date;Text;Debit EUR;Credit EUR\n"
            for number, iban in enumerate(ibans):
                table = f"Account;{iban}\n\n{head}2026-12-1{number};Rent;35,00;\n"
                self.assertEqual(answer(site, table, "", "--yes")["stage"], "imported")
                wait_for_layout(site, table, ibans[0].lower())

            bare = f"{head}2026-12-14;Fee;5,00;\n"
            second = answer(site, bare, "", *choose(answer(site, bare, "", "--yes"), ibans[1]), "--yes")
            self.assertEqual((second["stage"], second["accounts"][0]["account"]), ("imported", ibans[1]))

            ahead = f"Account;{ibans[0]}\n\n{head}{time.strftime('%F', time.gmtime(time.time() + 7 * 86400))};Rent;35,00;\n"
            confirmed = choose(answer(site, ahead, "", "--yes"), "The days are right")
            self.assertEqual(answer(site, ahead, "", *confirmed, "--yes")["stage"], "imported")
