"""Runs the files of docs/guides/adding-an-erp.md against the ERP that the page makes up."""

import re
from decimal import ROUND_HALF_UP, Decimal
from pathlib import Path

import pytest
import yaml
from kit import Integration, Refused, Server, parse_json

PAGE = Path(__file__).parents[3] / "docs/guides/adding-an-erp.md"


class Tally:
    def __init__(self):
        self.rows = {"contacts": [], "documents": []}

    def handle(self, request):
        collection, *rest = request.path.strip("/").split("/")
        rows = self.rows[collection]
        if rest:
            row = rows[int(rest[0])]
            return self.post(row) if request.method == "POST" else row
        if request.method == "GET":
            wanted = parse_json(request.query["any_of"]).items()
            return [row for row in rows if any(self.fits(row, name, value) for name, value in wanted)]
        rows.append(request.json | {"id": str(len(rows)), "changed_at": "2100-01-01T00:00:00Z"})
        return self.compute(rows[-1]) if collection == "documents" else rows[-1]

    def fits(self, row, name, value):
        if name == "changed_since":
            return row["changed_at"] >= value
        return row[name] in (value if isinstance(value, list) else [value])

    def compute(self, row):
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
        )
        return row

    def post(self, row):
        if row["state"] == "draft" and "target" in row:
            self.rows["documents"][int(row["target"])]["open"] -= row["apply"]
            row.update(applied=row["apply"], open=row["open"] - row["apply"])
        row["state"] = "posted"
        return row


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
        integration.run_program("add", "--config-dir", integration.folder)
        yield integration, tally


def test_the_example_passes_lint_and_verify(example):
    integration, tally = example
    integration.lint()
    integration.verify("tally")
    documents = [(row["kind"], row["state"], row["open"]) for row in tally.rows["documents"]]
    assert documents == [(kind, "posted", 0) for kind in ("invoice", "payment", "credit_note", "refund")]
    assert len(tally.rows["contacts"]) == 3


@pytest.mark.parametrize(
    ("path", "old", "new", "finding"),
    [
        (
            "functions/tally.yaml",
            "postal_codes: [row.zip]",
            "postal_codes: [\"'10115'\", \"'80331'\"]",
            "booked on one customer",
        ),
        (
            "functions/tally.yaml",
            "'tax_rate': default(line.tax_rate, 0)",
            "'tax_rate': 7",
            "the draft T-0 has",
        ),
        (
            "connectors/tally/ledger.yaml",
            "row.kind == input.kind",
            "row.kind == 'none'",
            "applied twice",
        ),
        (
            "connectors/tally/ledger.yaml",
            "row.kind == input.kind",
            "has(input.total) && row.kind == input.kind",
            "not found by its ref",
        ),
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
    integration.edit("connectors/tally/ledger.yaml", old, new)
    with pytest.raises(Refused, match=mistake):
        integration.lint()
