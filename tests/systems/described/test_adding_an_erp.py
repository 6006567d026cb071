"""Runs the files of docs/guides/adding-an-erp.md against the ERP that the page makes up."""

import re
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path

import pytest
import yaml
from kit import Answer, Integration, Refused, Server, money, parse_json

PAGE = Path(__file__).parents[3] / "docs/guides/adding-an-erp.md"
FUNCTIONS, LEDGER = "functions/tally.yaml", "connectors/tally/ledger.yaml"
HASHED = "reference.substring(0, 10) + sha256(reference).substring(0, 20)"
BY_REFERENCE = "any_of: {reference: tally_reference(input.reference)}"


def search_by_target(kind):
    """Returns a search that finds all of the target's bookings of one kind, whatever their reference."""
    return (
        f"any_of: \"input.kind == '{kind}' ? {{'target': input.target_id}} : {{'reference': tally_reference(input.reference)}}\""
    )


class Tally:
    def __init__(self):
        self.rows = {"contacts": [], "documents": []}

    def handle(self, request):
        collection, *rest = request.path.strip("/").split("/")
        rows = self.rows[collection]
        if rest:
            row = rows[int(rest[0])]
            return self.post(row) if request.method == "POST" else {"row": row}
        if request.method == "GET":
            wanted = parse_json(request.query["any_of"]).items()
            return {"rows": [row for row in rows if any(self.fits(row, name, value) for name, value in wanted)]}
        if len(request.json["reference"]) > 30:
            return Answer(422, {"error": "the reference is too long"})
        rows.append(request.json | {"id": str(len(rows)), "changed_at": "2100-01-01T00:00:00Z"})
        return {"row": self.compute(rows[-1]) if collection == "documents" else rows[-1]}

    def fits(self, row, name, value):
        if name == "changed_since":
            return row["changed_at"] >= value
        return row.get(name) in (value if isinstance(value, list) else [value])

    def compute(self, row):
        if "target" in row:
            row["target_number"] = f"T-{row['target']}"
        for line in row["lines"]:
            line["tax"] = (Decimal(line["net"]) * line["tax_rate"] / 100).quantize(Decimal("0.01"), ROUND_HALF_UP)
        tax = sum(line["tax"] for line in row["lines"])
        total = tax + sum(line["net"] for line in row["lines"])
        row.update(
            number=f"T-{row['id']}",
            state="draft",
            tax=tax,
            total=total,
            open=total,
            applied=0,
            credited=0,
        )
        return row

    def post(self, row):
        if row["state"] != "draft":
            return Answer(422, {"error": "it is not a draft"})
        if "target" in row:
            target = self.rows["documents"][int(row["target"])]
            target["open"] -= row["apply"]
            target["credited"] += row["total"] if row["kind"] == "credit_note" else 0
            row.update(applied=row["apply"], open=row["open"] - row["apply"])
        row["state"] = "posted"
        return {"row": row}


@pytest.fixture
def example(tmp_path):
    tally = Tally()
    with Server(tally.handle) as server:
        integration = Integration(
            tmp_path / "config",
            "shopify,xero",
            env={"TALLY_URL": server.url, "TALLY_TOKEN": "secret"},
        )
        for path, text in re.findall(r"(?s)```yaml\n# (\S+)\n(.*?)```", PAGE.read_text()):
            (integration.folder / path).parent.mkdir(parents=True, exist_ok=True)
            (integration.folder / path).write_text(text)
        company = yaml.safe_load((integration.folder / "company.yaml").read_text())
        del company["systems"]["xero"], company["connectors"]["xero"]
        company["roles"]["receivables"] = "tally"
        (integration.folder / "company.yaml").write_text(yaml.safe_dump(company))
        for table in integration.folder.glob("tables/xero*.csv"):
            table.unlink()
        yield integration, tally


def test_the_example_passes_lint_and_verify(example):
    integration, tally = example
    integration.lint()
    integration.verify("tally")
    documents = [(row["kind"], row["state"], row["open"]) for row in tally.rows["documents"]]
    kinds = ("invoice", "invoice", "payment", "payment", "credit_note", "refund", "refund", "credit_note")
    assert documents == [(kind, "posted", 0) for kind in kinds]
    assert len(tally.rows["contacts"]) == 4


def issue_invoice(integration, reference="shop-1"):
    line = {"description": "A lamp", "quantity": 1, "unit_price": money(100), "net": money(100), "tax": money(19), "tax_rate": 19}
    order = {"number": "1", "date": "2027-01-04", "customer": {"name": "Anna"}, "lines": [line]}
    wanted = {"reference": reference, "customer_id": "0", "date": order["date"]}
    return integration.call("tally", "issue_invoice", wanted | {"order": order | {"tax": money(19), "total": money(119)}})


def test_the_example_notices_a_cancelled_invoice(example):
    def poll():
        return integration.call("tally", "list_changed_invoices", {"cursor": {"since": "2000-01-01T00:00:00Z"}})["changes"]

    integration, tally = example
    invoice = issue_invoice(integration)
    [before] = poll()
    tally.rows["documents"][0]["state"] = "cancelled"
    [after] = poll()
    assert after["revision"] != before["revision"]
    read = integration.call("tally", "read_invoice", {"id": invoice["id"]})
    assert (read["cancelled"], read["open"]) == (True, money(0))


def test_the_example_replaces_a_discarded_draft(example):
    integration, tally = example
    issue_invoice(integration)
    tally.rows["documents"][0]["state"] = "discarded"
    assert issue_invoice(integration)["id"] == issue_invoice(integration)["id"] == "1"


def test_the_example_does_not_take_the_payment_of_another_invoice(example):
    integration, tally = example
    first, second = issue_invoice(integration), issue_invoice(integration, "shop-2")
    payment = {"reference": "bank-1", "customer_id": "0", "account": "bank", "date": "2027-01-04", "amount": money(10)}
    integration.call("tally", "book_payment", payment | {"invoice_id": first["id"]})
    with pytest.raises(Refused, match=first["number"]):
        integration.call("tally", "book_payment", payment | {"invoice_id": second["id"]})
    integration.call("tally", "book_payment", payment | {"invoice_id": second["id"], "reference": "bank-2"})
    assert [row["open"] for row in tally.rows["documents"]] == [109, 109, 0, 0]


def test_the_tie_out_names_the_operation_that_the_example_lacks(example):
    integration, _ = example
    with pytest.raises(Refused, match="read_figures"):
        integration.run_program("tie-out", "--config-dir", integration.folder)


@pytest.mark.parametrize(
    ("path", "old", "new", "finding"),
    [
        (
            FUNCTIONS,
            "postal_codes: [row.zip]",
            "postal_codes: [\"'10115'\", \"'80331'\"]",
            "booked on one customer",
        ),
        (
            FUNCTIONS,
            "'tax_rate': default(line.tax_rate, 0)",
            "'tax_rate': 7",
            "the draft T-0 has",
        ),
        (
            LEDGER,
            "row.kind == input.kind",
            "row.kind == 'none'",
            "applied twice",
        ),
        (
            LEDGER,
            "row.kind == input.kind",
            "has(input.total) && row.kind == input.kind",
            "not found by its ref",
        ),
        (FUNCTIONS, HASHED, "reference.substring(0, 30)", "a second order gets the invoice of the first"),
        (FUNCTIONS, "tally_reference(wanted.reference)", "wanted.reference", "too long.*search a hash of it"),
        (FUNCTIONS, " emails: [row.email],", "", "not found by their email address"),
        (FUNCTIONS, '      credited: "money(row.credited, row.currency)"\n', "", "Return `credited`"),
        (FUNCTIONS, "row.state\n      customer_id: row.contact", "row.state", "`customer_id`"),
        (LEDGER, "mark: tally_reference(input.reference), ", "", "found only by the reference"),
        (LEDGER, "row.state in ['posted', 'cancelled']", "row.state == 'open'", "the new invoice is not listed"),
        (
            LEDGER,
            "tally_booking(row, input))",
            "merge(tally_booking(row, input), {'customer_id': input.customer_id}))",
            "the invoice of another customer",
        ),
        (LEDGER, BY_REFERENCE, search_by_target("payment"), "a second payment of the same amount is taken for the first"),
        (LEDGER, BY_REFERENCE, search_by_target("credit_note"), "a second credit note or refund is taken for the first"),
        (LEDGER, BY_REFERENCE, search_by_target("refund"), "a second credit note or refund is taken for the first"),
    ],
)
def test_verify_finds_a_wrong_translation(example, path, old, new, finding):
    integration, _ = example
    integration.edit(path, old, new)
    with pytest.raises(Refused, match=finding):
        integration.verify("tally")


@pytest.mark.parametrize(
    ("old", "new", "mistake"),
    [
        ("no_terms", "no_term", "did you mean `no_terms`"),
        ("role: ledger", "role: leger", "no role `leger`"),
        ("  show_invoice:", "  show:", "it lacks `show_invoice`"),
        (
            "  find_invoices:",
            "  book_payment:",
            "gets `book_payment` from the role `ledger`",
        ),
        (
            "saved: {call: save_sale, with: input}",
            "first: {call: save_sale, with: input}\n      saved: {call: save_sale, with: input}",
            "twice",
        ),
        (
            "{'number': steps.target.number,",
            "{'number': input.target_number,",
            "target_number",
        ),
    ],
)
def test_lint_refuses_a_connector_that_does_not_keep_to_the_role(example, old, new, mistake):
    integration, _ = example
    integration.edit(LEDGER, old, new)
    with pytest.raises(Refused, match=mistake):
        integration.lint()
