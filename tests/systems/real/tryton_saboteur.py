"""Changes the books of a running Tryton behind Syncline's back, as a clerk would with its client library proteus.

A posted document cannot be edited, so it is cancelled and issued again. Reads one request as JSON, and prints the result.
"""

import datetime
import json
import sys
from decimal import Decimal

from proteus import Model, Wizard, config

EXPENSES, REVENUE, BANK, CLEARING = "5.1.1", "4.1.1", "1.1.1", "1.1.3"


def find(model, /, **values):
    (record,) = Model.get(model).find([(name, "=", value) for name, value in values.items()])
    return record


def unapply(invoice):
    """Takes the payments off an invoice, and returns their lines."""
    lines = list(invoice.payment_lines)
    for reconciliation in {line.reconciliation.id for line in invoice.lines_to_pay if line.reconciliation}:
        Model.get("account.move.reconciliation")(reconciliation).delete()
    Model.get("account.invoice").write([invoice.id], {"payment_lines": [("remove", [line.id for line in lines])]}, context())
    invoice.reload()
    return lines


def context():
    return config.get_config().context


def copy(invoice, **values):
    defaults = {"reference": invoice.reference, "description": invoice.description, "invoice_date": invoice.invoice_date}
    (new,) = Model.get("account.invoice").duplicate([invoice], defaults | values)
    for tax in list(new.taxes):
        tax.delete()
    new.reload()
    return new


def add_line(invoice, net, rate):
    line = invoice.lines.new(description="By hand", quantity=1 if net > 0 else -1, account=find("account.account", code=REVENUE))
    line.unit_price = abs(net)
    while line.taxes:
        line.taxes.pop()
    line.taxes.append(find("account.tax", name=f"USt {rate} %"))


def post(invoice):
    invoice.click("post")
    return [invoice.number]


def reissue(invoice, edit=lambda new: None, **values):
    """Replaces an invoice, and applies its payments to the new one as far as they fit."""
    payments = unapply(invoice)
    new = copy(invoice, **values)
    invoice.click("cancel")
    edit(new)
    post(new)
    paid = sum(abs(line.amount) for line in payments)
    if new.party == invoice.party and paid <= new.total_amount:
        Model.get("account.invoice").write([new.id], {"payment_lines": [("add", [line.id for line in payments])]}, context())
    return [new.number]


def book(lines, currency=None):
    """Posts a move of (account, amount, party). The amounts are in `currency`, or in the company's."""
    move = Model.get("account.move")(
        journal=find("account.journal", code="CASH"), date=datetime.date.today(), description="By hand"
    )
    is_foreign = currency is not None and currency.code != "EUR"
    for account, amount, party in lines:
        own = round(amount / currency.rate, 2) if is_foreign else amount
        line = move.lines.new(account=account, debit=max(own, Decimal(0)), credit=max(-own, Decimal(0)))
        if party:
            line.party = party
        if is_foreign:
            line.second_currency, line.amount_second_currency = currency, amount
    move.click("post")
    return move


def book_against_expenses(code, amount):
    return [
        book([(find("account.account", code=code), amount, None), (find("account.account", code=EXPENSES), -amount, None)]).number
    ]


def cancel_invoice(invoice, _):
    unapply(invoice)
    invoice.click("cancel")
    return [invoice.number]


def credit_invoice(invoice, _):
    wizard = Wizard("account.invoice.credit", [invoice])
    wizard.form.with_refund = False
    wizard.execute("credit")
    return post(wizard.actions[0][0])


def loose_credit_note(invoice, amount):
    note = Model.get("account.invoice")(type="out", party=invoice.party)
    add_line(note, -amount, 19)
    return post(note)


def unapply_payment(invoice, _):
    return [line.move.number for line in unapply(invoice)]


def write_off(invoice, _):
    amount = invoice.amount_to_pay
    move = book(
        [(find("account.account", code=EXPENSES), amount, None), (invoice.account, -amount, invoice.party)], invoice.currency
    )
    Model.get("account.invoice").write(
        [invoice.id], {"payment_lines": [("add", [line.id for line in move.lines if line.party])]}, context()
    )
    return [move.number]


def move_month(invoice, _):
    return reissue(invoice, accounting_date=datetime.date.today().replace(day=1) - datetime.timedelta(days=1))


def double_invoice(invoice, _):
    return post(copy(invoice))


def raise_amount(invoice, amount):
    return reissue(invoice, lambda new: add_line(new, amount, 19))


def lower_amount(invoice, amount):
    return raise_amount(invoice, -amount)


def other_tax(invoice, _):
    def book_without_tax(new):
        for line in list(new.lines):
            new.lines.remove(line)
        add_line(new, invoice.total_amount, 0)

    return reissue(invoice, book_without_tax)


def other_customer(invoice, _):
    stranger = Model.get("party.party")(name=f"Somebody else than on {invoice.number}")
    stranger.save()
    return reissue(invoice, party=stranger.id, invoice_address=stranger.addresses[0].id)


def delete_payment(invoice, _):
    (line,) = unapply(invoice)
    # The wizard for this asks a question that XML-RPC cannot answer, so the reversal is entered by hand.
    (reversal,) = Model.get("account.move").duplicate([line.move], {"origin": f"account.move,{line.move.id}"})
    for one in reversal.lines:
        debit, credit, foreign = one.credit, one.debit, one.amount_second_currency and -one.amount_second_currency
        Model.get("account.move.line").write(
            [one.id], {"debit": debit, "credit": credit, "amount_second_currency": foreign}, context()
        )
    reversal.click("post")
    return [line.move.number]


def double_payment(invoice, _):
    (line,) = invoice.payment_lines
    (move,) = Model.get("account.move").duplicate([line.move])
    move.click("post")
    return [move.number]


def revenue_entry(_, amount):
    return book_against_expenses(REVENUE, -amount)


def clearing_entry(_, amount):
    return book_against_expenses(CLEARING, amount)


def bank_entry(_, amount):
    return book_against_expenses(BANK, amount)


def extra_delivery(invoice, _):
    origin = next(line.origin for line in invoice.lines if line.product and line.product.code == "LAMP")
    (shipment,) = Model.get("stock.shipment.out").duplicate([origin.moves[0].shipment])
    for move in list(shipment.moves):
        move.delete()
    shipment.reload()
    move = shipment.outgoing_moves.new(
        product=origin.product, quantity=1, origin=origin, unit_price=Decimal(1), currency=invoice.currency
    )
    move.from_location, move.to_location = shipment.warehouse_output, shipment.customer_location
    for step in ("wait", "assign_force", "pick", "pack", "do"):
        shipment.click(step)
    return [shipment.number]


KINDS = [cancel_invoice, credit_invoice, loose_credit_note, unapply_payment, write_off, move_month, double_invoice, raise_amount]
KINDS += [lower_amount, other_tax, other_customer, delete_payment, double_payment, revenue_entry, clearing_entry, bank_entry]
KINDS += [extra_delivery]


def main():
    request = json.load(sys.stdin)
    (changes,), kinds = request["arguments"], {kind.__name__: kind for kind in KINDS}
    with config.set_xmlrpc_session(request["url"], "admin", request["password"]):
        done = [
            kinds[one["kind"]](find("account.invoice", number=one["invoice"]), Decimal(one.get("amount", 0))) for one in changes
        ]
    json.dump([{"documents": documents} for documents in done], sys.stdout)


if __name__ == "__main__":
    main()
