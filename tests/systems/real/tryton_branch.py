"""Adds an American company to a running Tryton, and reads the books of one company. It is called like tryton_clerk.py."""

import datetime
import json
import runpy
import sys
from collections import defaultdict
from decimal import Decimal
from pathlib import Path
from types import SimpleNamespace

from proteus import Model, config

setup, clerk = (
    SimpleNamespace(**runpy.run_path(str(Path(__file__).with_name(name)))) for name in ("tryton_company.py", "tryton_clerk.py")
)


def work_for(company):
    """Makes it the administrator's company, so that Tryton's record rules hide the other one's books."""
    values = {"companies": [("add", [company])], "company": company, "company_filter": "one"}
    clerk.call("res.user", "write", [clerk.find("res.user", login="admin").id], values)
    config.get_config()._context = Model.get("res.user").get_preferences(True, {})


def add_branch(key, password):
    party = setup.create("party.party", name="Example Inc.")
    company = setup.create("company.company", party=party, currency=setup.find("currency.currency", code="USD"))
    work_for(company.id)
    setup.add_accounts(company)
    for rate in (19, 7, 0):
        name, owed = f"USt {rate} %", setup.account("2.2.3")
        accounts = {"invoice_account": owed, "credit_note_account": owed}
        setup.create("account.tax", name=name, description=name, type="percentage", rate=Decimal(rate) / 100, **accounts)
        category = setup.find("product.category", name=name)
        category.account_revenue = setup.account("4.1.1")
        category.save()
    today = datetime.date.today()
    for year in {(today + datetime.timedelta(days=days)).year for days in (-1, 1)}:
        setup.add_fiscal_year(company, year)
    user = {"name": "Syncline US", "login": "syncline_us", "password": password, "company": company.id}
    groups = [setup.find_shipped("res.group", name).id for name in setup.GROUPS]
    clerk.call("res.user", "create", [user | {"groups": [("add", groups)], "companies": [("add", [company.id])]}])
    setup.create("res.user.application", user=setup.find("res.user", login="syncline_us"), application="rest", key=key)


def read_company(company):
    """Returns its ledgers in cents, its posted invoices and credit notes, and the comments of its sales."""
    work_for(company)
    ledgers = defaultdict(int)
    posted = [("company", "=", company), ("move.state", "=", "posted")]
    for line in clerk.read("account.move.line", posted, ["account.code", "debit", "credit"]):
        ledgers[clerk.LEDGERS[line["account."]["code"]]] += int(100 * (line["debit"] - line["credit"]))
    documents = [
        {
            "number": row["number"],
            "order": row["description"],
            "party": row["party."]["id"],
            "email": row["party."]["email"],
            "total": int(100 * row["total_amount"]),
            "state": row["state"],
        }
        for row in clerk.read("account.invoice", posted, ["number", "description", "party.email", "total_amount", "state"])
    ]
    sales = clerk.read("sale.sale", [("company", "=", company)], ["reference", "comment"])
    return {"ledgers": ledgers, "documents": documents, "sales": [[row["reference"], row["comment"] or ""] for row in sales]}


def main():
    request = json.load(sys.stdin)
    task = {"add_branch": add_branch, "read_company": read_company}[request["task"]]
    with config.set_xmlrpc_session(request["url"], "admin", request["password"]):
        json.dump(task(*request["arguments"]), sys.stdout)


if __name__ == "__main__":
    main()
