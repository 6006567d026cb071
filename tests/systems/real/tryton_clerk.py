"""Does a clerk's work in a running Tryton with its client library proteus. Reads one request as JSON, and prints the result."""

import datetime
import json
import sys
from collections import defaultdict
from decimal import Decimal

from proteus import Model, Wizard, config

LEDGERS = {"1.2.1": "receivables", "4.1.1": "revenue", "4.1.2": "revenue", "2.2.3": "tax", "1.1.1": "bank", "1.1.3": "clearing"}
LEDGERS |= {"1.1.9": "wallet", "5.2.2": "fees"}


def find(model, /, **values):
    (record,) = Model.get(model).find([(name, "=", value) for name, value in values.items()])
    return record


def read(model, domain, fields, **context):
    return Model.get(model)._proxy.search_read(domain, 0, None, [("id", "ASC")], fields, config.get_config().context | context)


def add_products(products):
    context = config.get_config().context
    unit, company = find("product.uom", name="Unit").id, find("company.company")
    categories = {row["name"]: row["id"] for row in read("product.category", [], ["name"])}
    templates = [
        {
            "name": product["name"],
            "code": product["sku"],
            "type": "service" if product["stock"] is None else "goods",
            "salable": True,
            "default_uom": unit,
            "sale_uom": unit,
            "account_category": categories[f"USt {int(Decimal(str(product['tax_rate'])))} %"],
            "products": [("create", [{}])],
        }
        for product in products
    ]
    Model.get("product.template").create(templates, context)
    ids = {row["code"]: row["id"] for row in read("product.product", [], ["code"])}
    counted = [{"product": ids[product["sku"]], "quantity": product["stock"]} for product in products if product["stock"]]
    if counted:
        inventory = {
            "company": company.id,
            "location": find("stock.location", code="STO").id,
            "date": datetime.date.today() - datetime.timedelta(days=30),
            "empty_quantity": "keep",
            "lines": [("create", counted)],
        }
        inventories = Model.get("stock.inventory")
        inventories._proxy.confirm(inventories.create([inventory], context), context)


def add_markets(taxes):
    """Adds taxes with these names and rates, and the account of a second payment provider."""
    context = config.get_config().context
    Model.get("account.account").copy([find("account.account", code="1.1.3").id], {"code": "1.1.9"}, context)
    for name, rate in taxes:
        values = {"name": name, "description": name, "rate": Decimal(rate) / 100}
        Model.get("account.tax").copy([find("account.tax", name="USt 19 %").id], values, context)


def add_customer(name, email):
    party = Model.get("party.party")(name=name)
    party.contact_mechanisms.new(type="email", value=email)
    party.save()


def pay(number, amount):
    wizard = Wizard("account.invoice.pay", [find("account.invoice", number=number)])
    wizard.form.payment_method = find("account.invoice.payment.method", name="Bank")
    wizard.form.amount = Decimal(amount)
    wizard.execute("choice")
    if wizard.state != "end":
        wizard.form.type = "partial"
        wizard.execute("pay")


def credit(number):
    wizard = Wizard("account.invoice.credit", [find("account.invoice", number=number)])
    wizard.form.with_refund = True
    wizard.execute("credit")


def cancel(number):
    find("account.invoice", number=number).click("cancel")


def ship(reference, tracking, quantities):
    (shipment,) = (one for one in find("sale.sale", reference=reference).shipments if one.state == "waiting")
    shipment.reference = tracking
    for move in list(shipment.inventory_moves):
        if move.product.code in quantities:
            move.quantity = quantities[move.product.code]
        else:
            shipment.inventory_moves.remove(move)
    for button in ("assign_force", "pick", "pack", "do"):
        shipment.click(button)


def take_back(reference, quantities):
    """Makes a return of the sale, as its button does, and receives the goods."""
    sale = find("sale.sale", reference=reference)
    wizard = Wizard("sale.return_sale", [sale])
    wizard.execute("return_")
    back = find("sale.sale", origin=f"sale.sale,{sale.id}")
    for line in list(back.lines):
        if line.product and line.product.code in quantities:
            price, line.quantity = line.unit_price, -quantities[line.product.code]
            line.unit_price = price
        else:
            back.lines.remove(line)
    for button in ("quote", "confirm"):
        back.click(button)
    (shipment,) = back.shipment_returns
    for button in ("receive", "do"):
        shipment.click(button)


def call(model, method, *arguments):
    return getattr(Model.get(model)._proxy, method)(*arguments, config.get_config().context)


def read_ledgers():
    ledgers, postings = {name: defaultdict(Decimal) for name in LEDGERS.values()}, []
    domain = [("move.state", "=", "posted"), ("account.code", "in", list(LEDGERS)), ("move.journal.code", "!=", "EXC")]
    fields = ["account.code", "debit", "credit", "amount_second_currency", "second_currency.code", "date", "tax_lines.tax.name"]
    for line in read("account.move.line", domain, fields):
        name = LEDGERS[line["account."]["code"]]
        foreign = line["second_currency."]
        amount = line["amount_second_currency"] if foreign else line["debit"] - line["credit"]
        amount, currency = -amount if name in ("revenue", "tax") else amount, foreign["code"] if foreign else "EUR"
        ledgers[name][currency] += amount
        tax = line["tax_lines."][0]["tax."]["name"] if line["tax_lines."] else None
        postings.append({"account": name, "tax": tax, "date": line["date"], "currency": currency, "amount": amount})
    sums = {name: {currency: f"{sums[currency]:.2f}" for currency in ("EUR", "USD")} for name, sums in ledgers.items()}
    return sums | {"postings": postings}


def read_books():
    fields = [
        "number",
        "description",
        "currency.code",
        "total_amount",
        "tax_amount",
        "amount_to_pay",
        "state",
        "cancel_move.origin",
    ]
    posted = read("account.invoice", [("type", "=", "out"), ("move.state", "=", "posted")], fields)
    invoices = [
        {
            "number": row["number"],
            "order": row["description"],
            "currency": row["currency."]["code"],
            "total": f"{row['total_amount']:.2f}",
            "tax": f"{row['tax_amount']:.2f}",
            "open": f"{row['amount_to_pay']:.2f}",
            # Tryton also calls an invoice cancelled that a credit note has settled in full.
            "cancelled": row["state"] == "cancelled" and not row["cancel_move."]["origin"].startswith("account.invoice,"),
        }
        for row in posted
        if row["total_amount"] >= 0
    ]
    unfinished = {
        "account.invoice": ["draft", "validated"],
        "account.move": ["draft"],
        "sale.sale": ["draft", "quotation"],
        "stock.shipment.out": ["draft", "assigned", "picked", "packed"],
        "stock.shipment.out.return": ["draft", "received"],
    }
    storage = [find("stock.location", code="STO").id]
    goods = read(
        "product.product", [("type", "=", "goods")], ["code", "quantity"], locations=storage, stock_date_end=datetime.date.today()
    )
    customers = read("party.party", [("id", "!=", find("company.company").party.id)], ["email"], active_test=False)
    return read_ledgers() | {
        "stock": {row["code"]: int(row["quantity"]) for row in goods},
        "invoices": invoices,
        "credit_notes": len(posted) - len(invoices),
        "sales_orders": len(read("sale.sale", [], ["id"])),
        "drafts": sum(len(read(model, [("state", "in", states)], ["id"])) for model, states in unfinished.items()),
        "customers": [row["email"] or "" for row in customers],
    }


def main():
    request = json.load(sys.stdin)
    known = (add_products, add_markets, add_customer, pay, credit, cancel, ship, take_back, call, read_books)
    tasks = {task.__name__: task for task in known}
    with config.set_xmlrpc_session(request["url"], "admin", request["password"]):
        json.dump(tasks[request["task"]](*request["arguments"]), sys.stdout, default=str)


if __name__ == "__main__":
    main()
