"""Two shops and two companies of one Tryton database, with equal numbers of orders, invoices, refunds and bank lines."""

import shutil
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple
from zoneinfo import ZoneInfo

from .common import from_cents, say
from .packages_stage import Stage, place_order
from .sync_scenes import expect
from .tie_out import ask_close
from .vendure import Json
from .vendure_catalog import CARD, TRANSFER

# The shop `vendure` sells for both companies, and the cost centre says for which.
COMPANY = """\
companies:
  de: {main: true, zone: Europe/Berlin, currency: EUR, roles: {receivables: tryton, sales_orders: tryton}}
  us:
    zone: America/New_York
    currency: USD
    roles: {receivables: erp_us, sales_orders: erp_us}
    uses: {order-to-cash: {hooks: {hold_order: "order.total.amount > 1000 ? 'Large order' : null"}}}
systems:
  vendure: {settings: {order_fields: [costCentre]}, hooks: {order_extra: {cost_centre?: raw.customFields.costCentre}}}
  shop_us: {is: vendure, company: us}
  tryton: {hooks: {sales_order_values: {comment?: order.extra.cost_centre}}}
  erp_us: {is: tryton}
uses:
  order-to-cash:
    extra: {order: {cost_centre: text}}
    hooks: {company_of: "default(order.extra.cost_centre, '').startsWith('DE-') ? 'de' : null"}
"""
SHOPS = ("vendure", "shop_us")


class Company(NamedTuple):
    name: str
    tryton_id: int
    suffix: str
    currency: str
    zone: str
    refund: int


COMPANIES = Company("de", 1, "", "EUR", "Europe/Berlin", 1190), Company("us", 2, "_us", "USD", "America/New_York", 2380)


def play(stage: Stage) -> None:
    write_integration(stage)
    german, american = orders = sell_in_both(stage)
    say("an order without a company waits, is given to us, and is held there")
    american.append(place_order(stage.shops[0], "Emil Eiche", ("Lamp", 20), "USD"))
    stage.wait_for({"order_routing/vendure-1003": "unassigned"}, "vendure")
    stage.decide("order_routing/vendure-1003", "Book it there", "--data", "company=us")
    stage.wait_for({"order_us/vendure-1003": "held"})
    stage.decide("order_us/vendure-1003", "Release it")
    stage.shops[0].ship(american[-1])
    stage.wait_for({"order_us/vendure-1003": "paid"}, "vendure")

    say("each shop refunds a part of its order 1001, and each bank has a transfer for 1002")
    for company, shop, own in zip(COMPANIES, stage.shops, orders, strict=True):
        shop.refund(own[0], company.refund)
        transfer(stage, company, own[1])
    stage.wait_for({"order/vendure-1002": "paid", "order_us/shop_us-1002": "paid"}, *SHOPS)
    stage.wait_until("the refunds", lambda: all(is_refunded(stage, company) for company in COMPANIES), *SHOPS)
    stage.wait_until("the last calls", lambda: stage.node.count_calls() == 0)

    books = [stage.erp.read_company(company.tryton_id) for company in COMPANIES]
    for company, own, booked in zip(COMPANIES, orders, books, strict=True):
        compare_books(company, own, booked)
        compare_close(stage, company, own)
    numbers = [[one["number"] for one in booked["documents"][: len(german)]] for booked in books]
    expect("the numbers of the first invoices", numbers[1], numbers[0])
    expect("the cost centres", books[0]["sales"], [["vendure-1001", "DE-7"], ["vendure-1002", "DE-8"]])
    expect("the exceptions", stage.list_troubles(), [])
    say("each company's books and close equal its orders")


def write_integration(stage: Stage) -> None:
    node, folder = stage.node, stage.node.integration
    say("adding a second company to Tryton; syncline init --template order-to-cash --use vendure,tryton")
    second = {"TRYTON_URL": node.env["TRYTON_URL"]} | stage.erp.add_branch() | stage.shops[1].environment()
    node.run("init", "--template", "order-to-cash", "--use", "vendure,tryton", folder)
    lines = [f"{name.replace('TRYTON', 'ERP_US').replace('VENDURE', 'SHOP_US')}={value}\n" for name, value in second.items()]
    (folder / ".env").write_text("".join(lines))
    (folder / "company.yaml").write_text(f"since: {datetime.now(UTC).date() - timedelta(days=1)}\n{COMPANY}")
    stage.erp.configure(folder)
    for table in [*folder.glob("tables/tryton*.csv"), *folder.glob("tables/vendure*.csv")]:
        shutil.copy(table, table.with_name(table.name.replace("tryton", "erp_us").replace("vendure", "shop_us")))
    node.edit("tables/erp_us.csv", r"^company,1", "company,2")
    stage.check_and_start(*SHOPS, "tryton", "erp_us")


def sell_in_both(stage: Stage) -> tuple[list[Json], list[Json]]:
    """Sells once by card and once by transfer in each shop, and returns the orders of each company."""
    say("both shops sell and ship the orders 1001 and 1002")
    german: list[Json] = []
    american: list[Json] = []
    for number, method, state, names, cost_centre in (
        (1001, CARD, "paid", ("Ada Adler", "Boris Birke"), "DE-7"),
        (1002, TRANSFER, "awaiting_payment", ("Carla Chaos", "Ada Adler"), "DE-8"),
    ):
        german.append(place_order(stage.shops[0], names[0], ("Lamp", 1), "EUR", method, cost_centre))
        american.append(place_order(stage.shops[1], names[1], ("Lamp", 2), "USD", method))
        stage.shops[0].ship(german[-1])
        stage.shops[1].ship(american[-1])
        stage.wait_for({f"order/vendure-{number}": state, f"order_us/shop_us-{number}": state}, *SHOPS)
    return german, american


def transfer(stage: Stage, company: Company, order: Json) -> None:
    today, statement = datetime.now(ZoneInfo(company.zone)).date(), stage.node.work / f"statement{company.suffix}.csv"
    line = f"B-2041-7,{today},{from_cents(order['totalWithTax'])},{company.currency},Invoice INV-{today.year}-00002"
    statement.write_text(f"id,date,amount,currency,text\n{line}\n")
    stage.node.tell("batch", statement, "--source", f"bank{company.suffix}")


def is_refunded(stage: Stage, company: Company) -> bool:
    invoice = stage.node.read(f"entities/invoice{company.suffix}/INV-{datetime.now(ZoneInfo(company.zone)).year}-00001")
    return invoice["status"] == "settled" and bool(invoice["fields"]["credited"])


def compare_books(company: Company, orders: list[Json], books: Json) -> None:
    wanted = [(order["customer"]["emailAddress"], order["totalWithTax"], "paid") for order in orders]
    found = [(one["email"], one["total"], one["state"]) for one in books["documents"]]
    expect(f"the documents of {company.name}", found, [*wanted, (wanted[0][0], -company.refund, "paid")])
    gross = sum(order["totalWithTax"] for order in orders) - company.refund
    net, bank = sum(order["total"] for order in orders) - company.refund * 100 // 119, orders[1]["totalWithTax"]
    ledgers = {"receivables": 0, "revenue": -net, "tax": net - gross, "bank": bank, "clearing": gross - bank}
    expect(f"the ledgers of {company.name}", books["ledgers"], ledgers)


def compare_close(stage: Stage, company: Company, orders: list[Json]) -> None:
    """One shop sells for both companies, so the tie-out cannot say that no order is missing."""
    code, close = ask_close(stage.node, "--run", "--company", company.name)

    def are_calls_answered() -> bool:
        nonlocal code, close
        if {item["why"] for item in close["items"]} != {"a call is not answered yet"}:
            return True
        code, close = ask_close(stage.node, "--company", company.name)
        return False

    # A scheduled poll makes invoices read themselves again, and the close rightly lists those calls until they are answered.
    stage.wait_until("the calls that the close lists", are_calls_answered)
    report = close["tie_outs"][0]["report"]
    expect("the exit code and the open items", (code, close["items"]), (1, []))
    expect("the tie-out's findings", [finding["standing"] for finding in report["findings"]], ["not_checked"])
    expect("the tie-out's differences", {Decimal(row["difference"]) for row in report["rows"]}, {0})
    found = {(row["process"], row["currency"]): Decimal(row["total"]) for row in close["totals"]}
    total = from_cents(sum(order["totalWithTax"] for order in orders))
    wanted = {(process + company.suffix, company.currency): total for process in ("order", "invoice", "payment")}
    expect(f"the close of {company.name}", found, wanted)
