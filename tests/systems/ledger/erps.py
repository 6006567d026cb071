"""An adapter for each ERP: it starts the ERP, and reads its books without our connector.

Odoo and Tryton are the real programs. The fakes of Xero, QuickBooks and NetSuite prove nothing about their vendors.
To add an ERP, write a subclass of `Erp`, and name it in `ERPS`.
"""

import base64
import contextlib
import hmac
import http.client
import json
import os
import re
import shutil
import tarfile
import time
import urllib.request
from collections import Counter, defaultdict
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from unittest import mock

import fake_netsuite
import fake_quickbooks
import fake_xero
import yaml
from kit import Answer, Integration, Refused, Server, parse_json, to_json

from tests.kit import node as base
from tests.systems.company import add_rows, overlay, set_key
from tests.systems.real import odoo, tryton
from tests.systems.real.proxy import OWN_HEADERS, name_write

HOME = Path(os.environ.get("SYSTEMS_DIR", base.ROOT / "target/systems"))
RELEASE = base.ROOT / "tests/releases/fd0b1c2e/init.tar.xz"
SKU = "WIDGET"


@dataclass
class Document:
    """A record of the books. Debits are positive, on the accounts receivables, sales, tax, bank, clearing, fees and disputes."""

    kind: str  # invoice, credit_note, or other for payments and all the rest
    postings: dict  # empty for a draft
    open: Decimal | None = None
    customer: str | None = None  # its id
    number: str | None = None  # of an invoice or a credit note
    details: object = None  # all else that a bookkeeper sees, but for ids, numbers and times

    def __post_init__(self):
        self.postings = {account: amount for account, amount in sorted(self.postings.items()) if amount}


def add_up(postings):
    """Returns the sum of each account that is not zero, from pairs of account and amount."""
    sums = Counter()
    for account, amount in postings:
        sums[account] += amount
    return {account: amount for account, amount in sums.items() if amount}


def leave_out(value, names):
    """Returns a record without the members whose names match this pattern, at any depth, and with the others sorted."""
    if isinstance(value, dict):
        return {name: leave_out(value[name], names) for name in sorted(value) if not re.fullmatch(names, name)}
    return [leave_out(member, names) for member in value] if isinstance(value, list) else value


def forward(request, port):
    """Passes a request on to a server on loopback."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=300)) as server:
        headers = {name: value for name, value in request.headers.items() if name not in OWN_HEADERS}
        server.request(request.method, request.target, request.body, headers)
        answer = server.getresponse()
        headers = {name.lower(): value for name, value in answer.getheaders() if name.lower() not in OWN_HEADERS}
        return Answer(answer.status, answer.read(), headers)


class Erp(contextlib.ExitStack):
    """An ERP with empty books during a `with`. The connector reaches it through `server`, which can lose answers."""

    system: str
    # The folder that `init` of release 0.4 wrote for it.
    released: str
    # Whether `update` replaces that folder's connector. It leaves a user's own package as it is.
    is_pinned = True
    # The most requests for a paid and shipped order of a known customer.
    requests_max: int
    country, currency, rate = "DE", "EUR", 19
    tax_ids = ("DE136695976", "DE811907980", "DE129273398")
    shop = "shop"
    # How many histories of orders test_histories.py plays.
    histories = 10
    # Options of the commands that call it without a node.
    options = ()
    # After a restore, a call that the backup has waits this long for a request that may still be under way.
    timeout = "5s"
    has_drafts = False
    # The limits that its connector declares.
    declares = ()
    # Whether the connector can delete a document that the ERP has posted with other amounts.
    can_discard = False
    # The optional operations of `receivables` that book something.
    optional = ("issue_credit_note", "book_payout", "book_adjustment", "debit_invoice")
    # The value of the row for disputes in its table.
    disputes = "Disputes"
    # The rows of its table that `add_accounts` fills, each with its value.
    further_rows = {}
    # Dollars for one unit of its currency, if it has dollars.
    dollar = None

    def __init__(self, folder):
        super().__init__()
        self.folder, self.env = folder, {}
        self.writes = self.lost = 0
        self.changes_amounts = False
        # Gets the number of a write, and says whether its answer is lost after the ERP has carried it out.
        self.loses_answer = None

    def __enter__(self):
        with contextlib.ExitStack() as undo:
            undo.push(self)
            self.server = self.enter_context(Server(self.serve))
            self.start()
            undo.pop_all()
        return self

    def serve(self, request):
        answer = self.handle(request)
        if self.is_write(request):
            self.writes += 1
            if self.loses_answer and self.loses_answer(self.writes):
                self.lost += 1
                self.forget_keys()
                return Server.CUT
        return answer

    def is_write(self, request):
        """Returns False only for a request that is known to change nothing."""
        name = name_write(request.method, request.path, request.body)
        return name and not re.search(r"(token|bearer|suiteql|/(find|list|show)_\w+)$", name)

    def write_integration(self, is_released=False):
        """Returns an integration with this ERP alone, of today's packages or those of the release."""
        folder = self.folder / "integration"
        if is_released:
            with tarfile.open(RELEASE) as archive:
                members = [one for one in archive if Path(one.name).parts[:1] == (self.released,)]
                archive.extractall(self.folder, members, filter="data")
            # Equal files of the archive are hard links, so the edit of a table would change its package too.
            shutil.copytree(self.folder / self.released, folder)
        integration = self.open_integration(folder, is_released)
        # Lost answers must not stop the connector, and no schedule may add requests.
        overlay(folder, "connectors", self.system, breaker={"failures": 1000}, timeout=self.timeout)
        overlay(folder, "sources", "erp", poll={"every": "1h"})
        set_key(folder, "tie_out", {"at": "never"})
        for table in folder.glob(f"tables/{self.system}.csv"):
            table.write_text(re.sub(r"(?m)^(disputes\w*),", rf"\1,{self.disputes}", table.read_text()))
        return integration

    def add_accounts(self, folder):
        """Adds the accounts adyen, exchange, gift_cards and bad_debts, as far as the connector has rows for them."""
        if self.further_rows:
            table = folder / f"tables/{self.system}.csv"
            table.write_text(re.sub(rf"(?m)^({'|'.join(self.further_rows)}),.*\n", "", table.read_text()))
            add_rows(folder, self.system, [(name, value, "") for name, value in self.further_rows.items()])

    def open_integration(self, folder, is_released):
        if is_released:
            self.remove_other_systems(folder)
        return Integration(folder, None if is_released else self.package, {self.system: self.server.url}, self.env)

    @property
    def package(self):
        return self.system

    def remove_other_systems(self, folder):
        company, lock = yaml.safe_load((folder / "company.yaml").read_text()), folder / "syncline.lock"
        for other in company["systems"].keys() - {self.system}:
            shutil.rmtree(folder / ".packages" / other)
            lock.write_text(re.sub(rf"(?m)^  {other}:.*\n", "", lock.read_text()))
        set_key(folder, "systems", {self.system: company["systems"][self.system]})
        set_key(folder, "roles", {role: name if name == self.system else "none" for role, name in company["roles"].items()})

    def call(self, operation, **data):
        """Calls an operation with a new idempotency key, as a node does after a restore. `Refused` has the reason alone."""
        try:
            return self.integration.call(self.system, operation, data, *self.options)
        except Refused as refusal:
            if not str(refusal).startswith("{"):
                raise AssertionError(f"{operation} was not called: {refusal}") from None
            output, _ = json.JSONDecoder().raw_decode(str(refusal))
            raise Refused(output["error"]["message"] if "error" in output else output["answer"]["detail"]) from None

    def read_documents(self):
        """Returns every `Document` by its id."""
        with self.server.lock:
            return dict(self.list_documents())

    def read_balances(self):
        return add_up(posting for document in self.read_documents().values() for posting in document.postings.items())

    def start(self):
        raise NotImplementedError

    def handle(self, request):
        raise NotImplementedError

    def list_documents(self):
        raise NotImplementedError

    def list_customers(self):
        """Returns the name of each customer by its id."""
        raise NotImplementedError

    def forget_keys(self):
        """Lets the ERP's idempotency keys expire."""

    def sign_in(self, node):
        """Does what a person must do before a node can call the ERP."""

    def deliver(self, node, message_id, report):
        """Hands a shop's report of an order to a node."""
        node.send(f"order/{self.shop}-{report['order']['number']}", "order.reported", report, message_id)

    @contextlib.contextmanager
    def change_amounts(self):
        """Makes the ERP book other amounts for a sale of 100.00 with 25.00 of tax, during a `with`."""
        self.changes_amounts = True
        try:
            yield
        finally:
            self.changes_amounts = False


class Fake(Erp):
    def handle(self, request):
        self.fake.allows_override = self.fake.honours_override = not self.changes_amounts
        return self.fake.handle(request)


class British(Fake):
    country, currency, rate = "GB", "GBP", 20
    tax_ids = ("GB123456782", "GB987654353", "GB555666727")

    def forget_keys(self):
        self.fake.answers.clear()


class Xero(British):
    system, released, requests_max, has_drafts = "xero", "order-to-cash+woocommerce+xero", 5, True
    declares, disputes = ("no_terms", "no_negative_payments"), "620"
    further_rows = {"clearing_card": "092", "clearing_adyen": "093", "exchange": "497", "gift_card_account": "835"}

    def start(self):
        self.fake = fake_xero.Xero()

    def add_accounts(self, folder):
        super().add_accounts(folder)
        self.enter_context(mock.patch.dict(fake_xero.ACCOUNTS, {"093": "adyen", "835": "gift_cards"}))
        for code, kind, group in (("093", "BANK", "ASSET"), ("835", "CURRLIAB", "LIABILITY")):
            self.fake.add("Accounts", {"Code": code, "Type": kind, "Class": group, "Status": "ACTIVE", "CurrencyCode": "GBP"})
        # By itself, the fake takes payments on two accounts only.
        prepare = self.fake.prepare_payment
        self.fake.prepare_payment = lambda one: prepare(one | {"Account": {"Code": "090"}}) | {"Account": one["Account"]}

    def list_customers(self):
        return {row["ContactID"]: row["Name"] for row in self.fake.rows["Contacts"]}

    def list_documents(self):
        kinds = {"Invoices": "invoice", "CreditNotes": "credit_note"}
        for kind in fake_xero.BOOKINGS:
            for row in self.fake.rows[kind]:
                details = leave_out(row, r"\w+ID|\w+Number|UpdatedDateUTC")
                rest, customer = row.get("AmountDue", row.get("RemainingCredit")), row.get("Contact", {}).get("ContactID")
                postings = add_up(self.fake.list_debits(kind, row))
                yield (
                    row[kind[:-1] + "ID"],
                    Document(kinds.get(kind, "other"), postings, rest, customer, row.get(kind[:-1] + "Number"), details),
                )


class QuickBooks(British):
    system, released, requests_max = "quickbooks", "order-to-cash+salesforce+quickbooks+avalara", 5
    options, can_discard = ("--access-token", "env:TOKEN"), True
    declares = ("no_terms", "no_liabilities", "no_gift_cards", "no_negative_payments", "searches_by_customer")
    further_rows = {"clearing_card": "Payment provider", "clearing_adyen": "Adyen", "exchange": "Exchange"}

    def start(self):
        self.fake, self.env = fake_quickbooks.QuickBooks(), {"TOKEN": "token"}

    def add_accounts(self, folder):
        super().add_accounts(folder)
        for name, kind, group in (("Adyen", "Bank", "Asset"), ("Exchange", "Expense", "Expense")):
            self.fake.add(
                "Account", {"Id": name.lower(), "FullyQualifiedName": name, "AccountType": kind, "Classification": group}
            )

    def sign_in(self, node):
        node.connect(self.system)

    def list_customers(self):
        return {row["Id"]: row["DisplayName"] for row in self.fake.rows["Customer"]}

    def list_documents(self):
        kinds = {"Invoice": "invoice", "CreditMemo": "credit_note"}
        for kind in (*kinds, "Payment", "Purchase", "JournalEntry"):
            for row in self.fake.rows[kind]:
                details = leave_out(row, r"Id|TxnId|DocNumber|PaymentRefNum|SyncToken|MetaData|CustomerRef|EntityRef|BillAddr")
                customer = row.get("CustomerRef", row.get("EntityRef", {})).get("value")
                postings, number = add_up(self.list_debits(kind, row)), row["DocNumber"] if kind in kinds else None
                yield row["Id"], Document(kinds.get(kind, "other"), postings, row.get("Balance"), customer, number, details)

    def list_debits(self, kind, row):
        if kind in ("Invoice", "CreditMemo"):
            sign, total, tax = 1 if kind == "Invoice" else -1, row["TotalAmt"], row["TxnTaxDetail"]["TotalTax"]
            return [("receivables", sign * total), ("sales", sign * (tax - total)), ("tax", -sign * tax)]
        if kind == "Payment":
            return [(row.get("DepositToAccountRef", {}).get("value"), row["TotalAmt"]), ("receivables", -row["TotalAmt"])]
        if kind == "Purchase":
            account = row["Line"][0]["AccountBasedExpenseLineDetail"]["AccountRef"]["value"]
            return [(account, row["TotalAmt"]), (row["AccountRef"]["value"], -row["TotalAmt"])]
        lines = [(line["JournalEntryLineDetail"], line["Amount"]) for line in row["Line"]]
        return [(one["AccountRef"]["value"], amount if one["PostingType"] == "Debit" else -amount) for one, amount in lines]


class NetSuite(Fake):
    system, released, requests_max, optional = "netsuite", "order-to-cash+netsuite", 28, (*Erp.optional, "book_return")
    declares = ()
    accounts = {"1": "bank", "2": "clearing", "3": "fees", "4": "receivables", "5": "sales", "6": "tax", "7": "disputes"}
    accounts |= {"8": "adyen", "9": "exchange", "10": "gift_cards"}
    further_rows = {"clearing_card": "Payment Clearing", "clearing_adyen": "Adyen", "exchange": "Exchange"}
    further_rows |= {"gift_card_account": "Gift Cards"}

    def start(self):
        self.fake, self.env = fake_netsuite.NetSuite(), fake_netsuite.ENV

    def add_accounts(self, folder):
        super().add_accounts(folder)
        self.enter_context(mock.patch.dict(fake_netsuite.ACCOUNT_TYPES, {"8": "Bank", "9": "Expense", "10": "OthCurrLiab"}))
        self.fake.accounts |= {"8": "Adyen", "9": "Exchange", "10": "Gift Cards"}
        self.fake.items["10"], self.fake.income_accounts["10"] = "Gift Card", "10"

    def list_customers(self):
        return {record["id"]: record["companyName"] for record in self.fake.list("customer")}

    def list_documents(self):
        for record in (record for record in self.fake.records.values() if record["type"] in fake_netsuite.TYPES):
            kind = {"invoice": "invoice", "creditMemo": "credit_note"}.get(record["type"], "other")
            postings = add_up((self.accounts[account], debit) for account, debit in self.fake.list_debits(record))
            rest, customer = record.get("amountRemaining", record.get("unapplied")), record.get("entity", {}).get("id")
            details = leave_out(record, r"tranId|changed|entity|customer|doc|createdFrom|taxDetailsReference")
            # An external id ends with a digest of the reference, which may have an invoice's number.
            details |= {"id": None, "externalId": record.get("externalId", "")[:-16]}
            yield record["id"], Document(kind, postings, rest, customer, record["tranId"], details)


class Simulated(Erp):
    """The ERP of `syncline sandbox`, with the template `sandbox`."""

    system, released, requests_max, optional = "accounts", "sandbox", 5, ()
    secret = base64.b64encode(b"a key for the tests of the books").decode()
    shop, is_pinned = "webshop", False

    def start(self):
        port = base.find_port()
        command = [base.PROGRAM, "sandbox", "--listen", f"127.0.0.1:{port}"]
        self.sandbox = self.enter_context(base.Server(command, self.folder / "sandbox.log", port))
        self.env = {"SYNCLINE_NOTICE_KEY": self.secret}
        for name in ("accounts", "office", "webshop", "chat"):
            self.env[f"SYNCLINE_{name.upper()}_URL"] = f"{self.server.url if name == self.system else self.sandbox.url}/{name}"
            self.env[f"SYNCLINE_{name.upper()}_SECRET"] = f"whsec_{self.secret}"

    def open_integration(self, folder, is_released):
        integration = Integration(folder, None if is_released else "", env=self.env, template="sandbox")
        overlay(folder, "connectors", self.system, limits={"rate": "10000/s"})
        return integration

    def deliver(self, node, message_id, report):
        """Sends the simulated shop's webhook."""
        body, now = to_json({"type": "order.changed", "timestamp": report["changed_at"], "data": report}), int(time.time())
        signature = base64.b64encode(hmac.digest(base64.b64decode(self.secret), f"{message_id}.{now}.{body}".encode(), "sha256"))
        headers = {"webhook-id": message_id, "webhook-timestamp": str(now), "webhook-signature": f"v1,{signature.decode()}"}
        answer = node.request("POST", "/hooks/webshop", body.encode(), headers)
        assert answer.status < 300, answer.body

    def handle(self, request):
        # It books what it gets, so the amounts are changed on their way.
        if self.changes_amounts and self.is_write(request):
            request.body = re.sub(rb"\b(1?)25(\.0+)?\b", rb"\g<1>19.00", request.body)
        return forward(request, self.sandbox.port)

    def ask(self, operation, **data):
        answer = self.sandbox.fetch("POST", f"/accounts/v1/{operation}", data, {"authorization": "Bearer sandbox-secret"})
        return answer.raise_for_status().json["result"]

    def list_customers(self):
        """It lists no customers, so these are the ones that have an invoice."""
        return {one.customer: one.details["customer"]["name"] for _, one in self.list_documents() if one.kind == "invoice"}

    def list_documents(self):
        cursor, names = {}, {"receivable": "receivables", "revenue": "sales"}
        while cursor is not None:
            page = self.ask("read_figures", **{"from": "2000-01-01", "until": "2999-01-01", "cursor": cursor})
            assert page["next"] != cursor, "the same page would be read for ever"
            cursor = page["next"]
            for entry in page["entries"]:
                lines = [(names.get(one["account"], one["account"]), Decimal(one["amount"].split()[0])) for one in entry["lines"]]
                document = Document(
                    entry["kind"], add_up(lines), number=entry["number"], details=leave_out(entry, "id|number|settles|corrects")
                )
                if document.kind != "other":
                    found = self.ask("read_invoice", id=entry["id"])
                    document.open, document.customer = Decimal(found["open"].split()[0]), str(found["customer_id"])
                yield entry["id"], document


class Real(Erp):
    has_drafts, histories, timeout = True, 6, "30s"
    optional = (*Erp.optional, "book_return")

    def start(self):
        self.program, self.port = self.program_class(HOME / self.system, self.folder), base.find_port()
        self.program.install()
        self.callback(self.program.stop)
        self.program.start(self.port)
        self.program.add_products([{"sku": SKU, "name": "Widget", "stock": 1000, "tax_rate": self.rate}])
        self.env = self.program.environment(self.server.url)

    def open_integration(self, folder, is_released):
        integration = super().open_integration(folder, is_released)
        self.program.configure(folder)
        return integration

    def handle(self, request):
        return forward(request, self.port)


class Odoo(Real):
    system, released, requests_max, program_class = "odoo", "order-to-cash+shopify+odoo+stripe", 15, odoo.Erp
    disputes, dollar = "1590", Decimal(odoo.USD_PER_EUR)
    further_rows = {"clearing_journal_card": "CLR", "clearing_journal_adyen": "WAL", "exchange_account": "2150"}
    further_rows |= {"write_off_account": "2400", "gift_card_account": "1796X", "gift_card_journal": "GIFT"}

    # `change_amounts` needs nothing: it accepts no tax that differs from its own by more than rounding.

    def add_accounts(self, folder):
        super().add_accounts(folder)
        call = self.program.call
        account = call("account.account", "create", {"code": "1796X", "name": "Gift cards", "account_type": "liability_current"})
        journal = call("account.journal", "create", {"code": "GIFT", "name": "Gift cards", "type": "bank"})
        methods = call("account.payment.method.line", "search", [["journal_id", "=", journal]])
        call("account.payment.method.line", "write", methods, {"payment_account_id": account})

    def list_customers(self):
        rows = self.program.search("res.partner", [["parent_id", "=", False], ["active", "in", [True, False]]], "name")
        return {str(row["id"]): row["name"] for row in rows}

    def name_accounts(self):
        kinds = {"asset_receivable": "receivables", "income": "sales"}
        codes = {"1776": "tax", "4970": "fees", self.disputes: "disputes", "2150": "exchange", "2400": "bad_debts"}
        codes |= {"1796X": "gift_cards"}
        rows = self.program.search("account.account", [], "code", "account_type")
        names = {row["id"]: kinds.get(row["account_type"]) or codes.get(row["code"], row["code"]) for row in rows}
        journals = {"BNK1": "bank", "CLR": "clearing", "WAL": "adyen"}
        return names | {self.program.find_journal(code)["default_account_id"][0]: name for code, name in journals.items()}

    def list_documents(self):
        search, lines = self.program.search, defaultdict(list)
        self.accounts = getattr(self, "accounts", None) or self.name_accounts()
        members = ("account_id", "balance", "amount_residual", "quantity", "product_id", "tax_ids", "date_maturity")
        for line in search("account.move.line", [], "move_id", *members):
            lines[line["move_id"][0]].append(line)
        members = ("move_type", "state", "date", "journal_id", "invoice_origin", "payment_state")
        for move in search("account.move", [], "name", "commercial_partner_id", "amount_residual", *members):
            kind = {"out_invoice": "invoice", "out_refund": "credit_note"}.get(move["move_type"], "other")
            posted = lines[move["id"]] if move["state"] == "posted" else []
            postings = add_up((self.accounts[line["account_id"][0]], odoo.to_decimal(line["balance"])) for line in posted)
            rest = None if kind == "other" else odoo.to_decimal(move["amount_residual"])
            details = {name: move[name] for name in members} | {"lines": leave_out(lines[move["id"]], "id|move_id")}
            customer = str(move["commercial_partner_id"][0]) if move["commercial_partner_id"] else None
            yield str(move["id"]), Document(kind, postings, rest, customer, move["name"] or None, details)
        for payment in search("account.payment", [], "state", "amount", "payment_reference"):
            yield f"payment {payment['id']}", Document("other", {}, details=leave_out(payment, "id"))
        for sale in search("sale.order", [], "origin", "state", "amount_total", "delivery_status"):
            yield f"sale {sale['id']}", Document("other", {}, details=leave_out(sale, "id"))


class Odoo16(Odoo):
    """The connector for Odoo 16 to 18, against the API that Odoo 19 still has."""

    package, released, program_class = "odoo16", "order-to-cash+hubspot+odoo16+smtp", odoo.Erp16
    requests_max = 22


class Tryton(Real):
    system, released, requests_max, program_class = "tryton", "order-to-cash+vendure+tryton", 23, tryton.Erp
    accounts = {"1.2.1": "receivables", "4.1.1": "sales", "4.1.2": "sales", "2.2.3": "tax"}
    accounts |= {"1.1.1": "bank", "1.1.3": "clearing", "5.2.2": "fees", "1.1.4": "disputes"}
    accounts |= {"1.1.2": "adyen", "6.2.1": "exchange", "4.3.3": "bad_debts", "2.3.3": "gift_cards"}
    disputes, dollar = "1.1.4", Decimal("1.08")
    further_rows = {"clearing_account_card": "1.1.3", "clearing_account_adyen": "1.1.2", "exchange_account": "6.2.1"}
    further_rows |= {"write_off_account": "4.3.3", "gift_card_account": "2.3.3"}
    headers = {}

    def start(self):
        super().start()
        password = (self.program.home / "password").read_text()
        user, session = self.ask("common.db.login", "admin", {"password": password})[:2]
        self.headers = {"authorization": "Session " + base64.b64encode(f"admin:{user}:{session}".encode()).decode()}

    def add_accounts(self, folder):
        """Also lets the connector's user undo a reconciliation, which a returned transfer needs."""
        super().add_accounts(folder)
        [group] = self.ask("model.res.group.search", [["name", "=", "Accounting Administration"]], {})
        for model, name, value in (
            ("res.user", "login", "syncline"),
            ("ir.action.wizard", "wiz_name", "account.move.reconcile_lines"),
        ):
            found = self.ask(f"model.{model}.search", [[name, "=", value]], {})
            self.ask(f"model.{model}.write", found, {"groups": [["add", [group]]]}, {})

    def handle(self, request):
        # It takes any tax, so the price is changed on its way.
        if self.changes_amounts and self.is_write(request):
            request.body = re.sub(rb'("unit_price":[^}]*?")100\b', rb"\g<1>90", request.body)
        return super().handle(request)

    def ask(self, method, *parameters):
        """Calls Tryton as its administrator. The clerk's library would start a program for each call."""
        body = to_json({"id": 1, "method": method, "params": parameters}).encode()
        url = f"http://127.0.0.1:{self.port}/{tryton.DATABASE}/rpc/"
        with base.OPENER.open(urllib.request.Request(url, body, {"content-type": "application/json", **self.headers})) as answer:
            answer = parse_json(answer.read())
        assert "result" in answer, answer
        return answer["result"]

    def search(self, model, *members):
        def read(value):
            return Decimal(value["decimal"]) if isinstance(value, dict) and "decimal" in value else value

        rows = self.ask(f"model.{model}.search_read", [], 0, None, [["id", "ASC"]], members, {"company": 1, "active_test": False})
        return [{name: read(value) for name, value in row.items()} for row in rows]

    def list_customers(self):
        return {str(row["id"]): row["name"] for row in self.search("party.party", "name")}

    def list_documents(self):
        lines, moves = defaultdict(list), {}
        for line in self.search("account.move.line", "move", "account.code", "debit", "credit", "reconciliation"):
            lines[line["move"]].append((line["account."]["code"], line["debit"] - line["credit"], bool(line["reconciliation"])))
        for move in self.search("account.move", "state", "date", "description"):
            posted = lines[move["id"]] if move["state"] == "posted" else []
            postings = add_up((self.accounts.get(code, code), debit) for code, debit, _ in posted)
            moves[move["id"]] = Document("other", postings, details=leave_out(move, "id") | {"lines": sorted(lines[move["id"]])})
        members = ("reference", "description", "state", "invoice_date", "lines.quantity", "lines.amount", "lines.product.code")
        for row in self.search("account.invoice", "move", "party", "number", "total_amount", "amount_to_pay", *members):
            kind = "invoice" if row["total_amount"] >= 0 else "credit_note"
            postings = moves.pop(row["move"]).postings if row["move"] else {}
            details = leave_out(row, "id|move|party|number")
            yield str(row["id"]), Document(kind, postings, abs(row["amount_to_pay"]), str(row["party"]), row["number"], details)
        yield from ((f"move {key}", move) for key, move in moves.items())
        for sale in self.search("sale.sale", "reference", "state", "total_amount", "invoice_state", "shipment_state"):
            yield f"sale {sale['id']}", Document("other", {}, details=leave_out(sale, "id"))


ERPS = {
    "xero": Xero,
    "quickbooks": QuickBooks,
    "netsuite": NetSuite,
    "simulated": Simulated,
    "tryton": Tryton,
    "odoo19": Odoo,
    "odoo16": Odoo16,
}
