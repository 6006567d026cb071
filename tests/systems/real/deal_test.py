"""Quotations of a real Odoo CRM become orders of a real Tryton, whose staff ships them. A real Roundup is the desk.

scripts/systems tests/systems/real/deal_test.py
"""

import datetime
from decimal import Decimal

import pytest

from .deal_stage import TODAY, open_site
from .scenario import Refused


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with open_site(tmp_path_factory.mktemp("deals")) as site:
        yield site


def test_two_deals_of_a_new_account_get_one_customer_whose_id_is_in_the_crm(site):
    company = site.crm.add_company("Nordwerk")
    deals = [site.crm.win(company, 1), site.crm.win(company, 2)]
    with site.trouble():
        site.node.run_program("source", "poll", "odoo_crm")
    [account] = site.crm.search("res.partner", [["id", "=", company]], "name", "ref")
    [party] = site.search("party.party", [["name", "=", account["name"]]], "id")
    assert account["ref"] == str(party["id"])
    sales = site.search("sale.sale", [["party", "=", party["id"]]], "number", "reference")
    numbers = {sale["reference"]: sale["number"] for sale in sales}
    for count, deal in enumerate(deals, 1):
        note = f"Sales order {numbers[f'odoo_crm-{deal}']}. To ship: {count} × PUMP."
        assert site.crm.read_notes(deal) == site.desk.read_messages(f"odoo_crm-{deal}") == [note]
    assert len(sales) == 2


@pytest.mark.parametrize("is_taxed", [True, False])
def test_each_shipment_gets_an_invoice_and_crm_and_desk_show_each_step(site, is_taxed):
    deal = site.crm.win(site.crm.add_company("Acme"), 10, is_taxed=is_taxed)
    site.poll("odoo_crm")
    site.erp.ship(f"odoo_crm-{deal}", "P-1", {"PUMP": 6})
    with site.trouble():
        site.node.run_program("source", "poll", "deliveries")
    site.ship(deal, 4)
    invoices = site.list_invoices(deal)
    assert [(Decimal(row["untaxed_amount"]), Decimal(row["tax_amount"])) for row in invoices] == [(600, 114), (400, 76)]
    for row in invoices:
        site.erp.pay(row["number"], str(Decimal(row["untaxed_amount"]) + Decimal(row["tax_amount"])))
    site.poll("erp")
    notes, first = site.desk.read_messages(f"odoo_crm-{deal}"), invoices[0]["number"]
    assert notes == site.crm.read_notes(deal)
    assert notes[1].endswith(f"Shipped: 6 × PUMP. To ship: 4 × PUMP. Invoice {first} is open."), notes
    assert notes[-1].endswith(f"Shipped: 10 × PUMP. Invoice {first} is paid. Invoice {invoices[1]['number']} is paid."), notes
    assert not any(one["is_open"] for one in site.desk.read_issues() if one["title"].endswith(f"-{deal}]"))
    assert site.search("sale.sale", [["reference", "=", f"odoo_crm-{deal}"]], "state")[0]["state"] == "done"
    assert site.list_questions() == {}


def test_a_deal_over_the_limit_is_held_until_its_customer_pays(site):
    company = site.crm.add_company("Limited")
    first = site.crm.win(company, 68)
    site.poll("odoo_crm")
    site.ship(first, 68)
    second = site.crm.win(company, 20)
    site.poll("odoo_crm")
    assert site.read(second)["status"] == "held"
    assert site.crm.read_notes(second)[-1].startswith("On hold: 2380.00 EUR do not fit the credit limit of 10000.00 EUR")
    site.erp.pay(site.list_invoices(first)[0]["number"], "1000.00")
    site.decide(f"order/odoo_crm-{second}", "Check again")
    assert site.crm.read_notes(second)[-1].endswith("To ship: 20 × PUMP.")


def test_a_parent_pays_for_its_branch_on_the_terms_of_the_deal(site):
    terms = site.crm.call("account.payment.term", "create", {"name": "Net 45"})
    parent = site.crm.add_company("Holding", "Hamburg", property_payment_term_id=terms)
    branch = site.crm.add_company("Branch", "Rostock", parent_id=parent, type="other")
    deal = site.crm.win(branch, 1, partner_invoice_id=parent, payment_term_id=terms)
    site.poll("odoo_crm")
    assert "Tryton has no payment terms named Net 45" in site.list_questions()[f"order/odoo_crm-{deal}"]
    line = {"type": "remainder", "relativedeltas": [["create", [{"days": 45}]]]}
    site.erp.call("account.invoice.payment_term", "create", [{"name": "Net 45", "lines": [["create", [line]]]}])
    site.decide(f"order/odoo_crm-{deal}", "Try again")
    site.ship(deal, 1)
    [invoice] = site.list_invoices(deal)
    assert (invoice["party."]["name"].split()[0], invoice["payment_term."]["name"]) == ("Holding", "Net 45")
    [sale] = site.search("sale.sale", [["reference", "=", f"odoo_crm-{deal}"]], "shipment_address.city")
    assert sale["shipment_address."]["city"] == "Rostock"


def test_a_person_decides_about_an_edit_and_the_rest_that_is_taken_off_reserves_nothing(site):
    deal = site.crm.win(site.crm.add_company("Acme"), 10)
    site.poll("odoo_crm")
    site.ship(deal, 6)
    site.crm.change(deal, 6)
    site.poll("odoo_crm")
    waiting = [["sale.reference", "=", f"odoo_crm-{deal}"], ["state", "not in", ["done", "cancelled"]], ["quantity", ">", 0]]
    assert "changed after the warehouse got it" in site.list_questions()[f"order/odoo_crm-{deal}"]
    assert site.search("stock.move", waiting, "id") != []
    site.decide(f"order/odoo_crm-{deal}", "Release it")
    assert (site.list_nets(deal), site.search("stock.move", waiting, "id"), site.list_questions()) == ([600], [], {})
    assert site.read(deal)["status"] == "awaiting_payment"


def test_goods_are_credited_once_the_warehouse_has_them_back(site):
    deal = site.crm.win(site.crm.add_company("Acme"), 10)
    site.poll("odoo_crm")
    site.ship(deal, 10)
    before = site.erp.read_books()
    site.erp.take_back(f"odoo_crm-{deal}", {"PUMP": 2})
    site.poll("deliveries", "odoo_crm", "deliveries")
    after = site.erp.read_books()
    assert Decimal(before["revenue"]["EUR"]) - Decimal(after["revenue"]["EUR"]) == 200
    assert (after["stock"]["PUMP"] - before["stock"]["PUMP"], site.list_questions()) == (2, {})
    assert "Returned: 2 × PUMP." in site.desk.read_messages(f"odoo_crm-{deal}")[-1]


@pytest.fixture(scope="module")
def hose(site):
    """A product with another revenue account than the pump."""
    site.erp.add_products([{"sku": "HOSE", "name": "Hose", "stock": 100, "tax_rate": 19}])
    site.crm.add_product("HOSE")
    [account], [tax] = (
        site.search("account.account", [["code", "=", "4.1.2"]]),
        site.search("account.tax", [["name", "=", "USt 19 %"]]),
    )
    values = {"name": "Hoses", "accounting": True, "account_revenue": account["id"], "customer_taxes": [["add", [tax["id"]]]]}
    [category] = site.erp.call("product.category", "create", [values])
    [product] = site.search("product.product", [["code", "=", "HOSE"]], "template")
    site.erp.call("product.template", "write", [product["template"]], {"account_category": category})


@pytest.mark.parametrize("change", ["return", "cut"])
def test_credit_notes_leave_each_revenue_account_right(site, hose, change):
    def read_revenue():
        domain = [["invoice.party.name", "like", f"Accounts {change} %"], ["invoice.state", "in", ["posted", "paid"]]]
        lines = site.search("account.invoice.line", domain, "account.code", "amount")
        return [sum(Decimal(one["amount"]) for one in lines if one["account."]["code"] == code) for code in ("4.1.1", "4.1.2")]

    def release():
        site.poll("odoo_crm")
        site.decide(f"order/odoo_crm-{deal}", "Release it")

    deal = site.crm.win(site.crm.add_company(f"Accounts {change}"), 3)
    site.crm.add_line(deal, "HOSE", 4)
    site.poll("odoo_crm")
    site.ship(deal, 2)
    site.erp.ship(f"odoo_crm-{deal}", "P-2", {"PUMP": 1, "HOSE": 4})
    site.poll("deliveries")
    assert site.list_nets(deal) == [200, 500]
    if change == "cut":
        domain = [["order_id", "=", deal], ["product_id", "=", site.crm.products["HOSE"]]]
        site.crm.call("sale.order.line", "write", site.crm.call("sale.order.line", "search", domain), {"price_unit": 90})
        release()
    else:
        site.erp.take_back(f"odoo_crm-{deal}", {"PUMP": 2})
        site.poll("deliveries")
    assert (read_revenue(), site.list_questions()) == ([300, 360] if change == "cut" else [100, 400], {})
    site.crm.call("sale.order", "action_cancel", [deal])
    with pytest.raises(Refused, match="come back"):
        release()
    site.decide(f"order/odoo_crm-{deal}", "They do not come back")
    assert (read_revenue(), site.list_questions()) == ([0, 0], {})


def test_the_crm_learns_of_goods_that_are_short_and_a_cancellation_frees_them(site):
    deal = site.crm.win(site.crm.add_company("Acme"), 5, "VALVE")
    site.poll("odoo_crm")
    assert site.crm.read_notes(deal)[-1].endswith("The stock lacks 2 × VALVE for all open orders.")
    site.crm.call("sale.order", "action_cancel", [deal])
    site.crm.call("sale.order", "action_draft", [deal])
    site.poll("odoo_crm")
    assert (site.read(deal)["status"], site.crm.read_notes(deal)[-1]) == ("withdrawn", "Cancelled.")


def test_the_tie_out_finds_a_planted_credit_note(site, tmp_path):
    deal = site.crm.win(site.crm.add_company("Acme"), 3)
    site.poll("odoo_crm")
    site.ship(deal, 3)
    [number] = (row["number"] for row in site.list_invoices(deal))
    site.erp.credit(number)
    with pytest.raises(Refused, match=r"1 credit in the ledger without a source, 357.00 EUR \(open\)"):
        site.integration.run_program("tie-out", "--config-dir", site.integration.folder, "--to", tmp_path)


def test_a_deal_from_before_the_go_live_is_left_alone_until_it_is_cancelled(site):
    company = site.crm.add_company("Altwerk")
    deal = site.crm.win(company, 2)
    site.crm.call("sale.order", "write", [deal], {"date_order": f"{TODAY - datetime.timedelta(days=9)} 12:00:00"})
    [sale] = site.crm.search("sale.order", [["id", "=", deal]], "name", "partner_id")
    customer, net = {"name": sale["partner_id"][1], "company": True}, {"net": "200.00 EUR", "tax": "38.00 EUR", "tax_rate": 19}
    party = site.integration.call("tryton", "ensure_customer", {"reference": "old", "customer": customer, "currency": "EUR"})
    line = {"sku": "PUMP", "description": "Pump", "quantity": 2, "unit_price": "100.00 EUR"} | net
    order = {"number": sale["name"], "date": str(TODAY), "customer": customer, "lines": [line]}
    invoice = {"reference": sale["name"], "customer_id": party["id"], "date": str(TODAY)}
    site.integration.call("tryton", "issue_invoice", invoice | {"order": order | {"tax": net["tax"], "total": "238.00 EUR"}})
    site.poll("odoo_crm")
    assert site.read(deal) is None
    before = site.erp.read_books()
    site.crm.call("sale.order", "action_cancel", [deal])
    site.poll("odoo_crm")
    after = site.erp.read_books()
    assert [Decimal(before[name]["EUR"]) - Decimal(after[name]["EUR"]) for name in ("revenue", "receivables")] == [200, 238]
