"""What is special about mailboxes: attachments, identity, mails that cannot be read, numbering, encryption and tokens."""

import email
import email.policy
import random
import re
import shutil
from email.message import EmailMessage

import pytest

from kit import OWNER, ROOT, Node, find_program, make_folder, run, write_files
from kit.tally import ENV, define_messages, read_count, write_tally
from systems.imap import PASSWORD, Imap
from systems.smtp import Smtp


@pytest.fixture
def imap(folder):
    with Imap(folder) as running:
        yield running


def write_mail(key, n=1, sender="anna@globex.example", dmarc="pass", files=None):
    mail = EmailMessage(email.policy.SMTP)
    mail["Authentication-Results"] = f"mx.acme.example; dmarc={dmarc} header.from={sender.split('@')[1]}"
    mail["From"], mail["Subject"], mail["Message-ID"], mail["Key"], mail["N"] = sender, "Grüße", "<same@globex.example>", key, str(n)
    mail.set_content(f"Number {n} of {key}")
    for name, (kind, content) in (files or {}).items():
        mail.add_attachment(content, *kind.split("/"), filename=name)
    return mail.as_bytes()


def start_node(imap, folder, rules=None, source=None, connector=None, env=None):
    watch = {"connector": "server", "mailbox": "INBOX", "every": "1s", **(rules or {})}
    files = {
        "connectors/server.yaml": {"connector": "server", "owner": OWNER, **imap.connector(), **(connector or {})},
        "sources/inbox.yaml": {"source": "inbox", "owner": OWNER, "watch": watch, "messages": define_messages(imap.body), **(source or {})},
    }
    return Node(folder, write_files(write_tally(folder), files), ENV | imap.env | (env or {})).start()


def test_the_example_stores_the_pdf_of_a_mail_and_sends_it_on_by_reference(imap, folder):
    example, pdf = ROOT / "config/examples/files", random.Random(1).randbytes(1_500_000)
    config = shutil.copytree(example, folder / "config")
    connector = config / "connectors/mailbox.yaml"
    connector.write_text(connector.read_text().replace("username: invoices", "username: anna"))
    imap.append([(example / "invoice.eml").read_bytes(), write_mail("any", files={"März.pdf": ("application/pdf", pdf)})])
    with Smtp(make_folder(folder / "smtp")) as smtp:
        servers = {"MAILBOX_SERVER": f"imap://127.0.0.1:{imap.port}", "MAIL_SERVER": f"smtp://127.0.0.1:{smtp.port}"}
        node = Node(folder, config, servers | {"MAILBOX_PASSWORD": PASSWORD}).start()
        node.wait_for(lambda: len(list((smtp.mails / "new").iterdir())) == 2, "two mails")
    mails = [email.message_from_bytes(path.read_bytes(), policy=email.policy.default) for path in (smtp.mails / "new").iterdir()]
    files = {file.get_filename(): file for mail in mails for file in mail.iter_attachments()}
    assert {name: file.get_content_type() for name, file in files.items()} == dict.fromkeys(["4711.pdf", "März.pdf"], "application/pdf")
    assert files["März.pdf"].get_content() == pdf
    node.wait_for(lambda: len(imap.search("Archive", "UNSEEN")) == 2, "the archive")


def test_only_the_same_mail_is_a_duplicate_and_an_unreadable_one_stops_nobody(imap, folder):
    large = write_mail("large", files={"a.bin": ("application/zip", bytes(900_000))})
    cut = write_mail("cut", files={"a.bin": ("application/zip", bytes(900))})[:-100]
    imap.append([write_mail("a"), large, b"no mail at all", cut, b"Received: by mx2\r\n" + write_mail("a"), write_mail("a", 2)])
    node = start_node(imap, folder, {"archive": "Erledigt.März"}, {"body_max": "1 MiB"})
    node.wait_for(lambda: len(imap.search("Erledigt.M&AOQ-rz")) == 3, "the archive")
    assert read_count(node, "a") == 2
    # A further run finds the three again.
    imap.append([write_mail("a", 3)])
    node.wait_for(lambda: read_count(node, "a") == 3 and len(imap.search()) == 3, "the next run")
    reasons = [exception["summary"] for exception in node.exceptions()]
    assert sorted(part for reason in reasons for part in ("longer than", "no mail", "damaged") if part in reason) == ["damaged", "longer than", "no mail"]
    shown = [node.fields(exception["entity"])["content"]["mail"]["subject"] for exception in node.exceptions()]
    assert sorted(shown) == ["", "Grüße", "Grüße"]


def test_small_mails_are_taken_together_and_keep_their_order(imap, folder):
    imap.append([write_mail("a", n) if n else b"no mail at all" for n in (1, 2, 0, 3, 4, 5, 0)])
    node = start_node(imap, folder, {"every": "1h", "delete": True})
    node.wait_for(lambda: node.fields("poll/inbox").get("done_at") and len(imap.search()) == 2, "the deletion")
    assert [int(node.fields("tally/a")[name]) for name in ("count", "jumps")] == [5, 0]
    assert int(node.fields("poll/inbox")["page"]) == 2


def test_a_mailbox_that_is_numbered_anew_loses_no_mail(imap, folder):
    def create(mails):
        with imap.connect() as client:
            client.delete("In")
            client.create("In")
        imap.append(mails, "In")

    # The node stops while it is about to move mail 1, which is stored.
    create([write_mail("a")])
    node = start_node(imap, folder, {"mailbox": "In", "archive": "Not/allowed"})
    node.wait_for(lambda: "cannot be moved" in node.request("/v1/entities/poll/inbox"), "the stored mail")
    node.kill()
    create([write_mail("b"), write_mail("a")])
    node = start_node(imap, folder, {"mailbox": "In", "delete": True})
    node.wait_for(lambda: not imap.search("In"), "the deletion")
    assert [read_count(node, key) for key in "ab"] == [1, 1]


def test_attachments_of_known_senders_are_read_as_rows(imap, folder):
    def write(key, **options):
        return write_mail(key, files={"Stock.CSV": ("text/csv", f"key,n\n{key},1\n{key},2\n".encode()), "logo.png": ("image/png", b"x")}, **options)

    imap.append([write("stranger", sender="eve@evil.example"), write("forged", dmarc="fail"), write_mail("empty"), write("good")])
    rules = {"files": "*.csv", "senders": ["*@globex.example"], "flag": "Imported"}
    node = start_node(imap, folder, rules, {"batch": {"message": "counted"}, "messages": define_messages()})
    node.wait_for(lambda: imap.search(criteria="KEYWORD Imported") == [b"4"], "the flag")
    assert [read_count(node, key) for key in ("stranger", "forged", "good")] == [0, 0, 2]
    node.wait_for(lambda: len(node.exceptions()) == 3, "the exceptions")


def test_an_attached_row_cannot_refer_to_a_stored_file(imap, folder):
    row = b'{"key": "a", "n": 1, "file": {"blob": "%s", "size": 3}}\n' % (b"a" * 64)
    imap.append([write_mail("any", files={"rows.ndjson": ("application/x-ndjson", row)})])
    messages = define_messages()
    messages["counted"]["send"][0]["map"]["file"] = "body.file"
    node = start_node(imap, folder, {"files": "*.ndjson"}, {"batch": {"message": "counted"}, "messages": messages})
    node.wait_for(lambda: node.exceptions() or read_count(node, "a"), "the row")
    assert ["did not bring" in exception["summary"] for exception in node.exceptions()] == [True]


def test_an_attached_document_is_read_in_its_own_encoding_and_a_server_needs_no_move(folder):
    document = '<?xml version="1.0" encoding="ISO-8859-1"?><r><key>ä</key></r>'.encode("latin-1")
    mail = write_mail("any", files={"r.xml": ("text/xml", document)})
    messages = define_messages("{'key': body.r.key == 'ä' ? headers['x-mail-authenticated'] : 'wrong', 'n': '1'}")
    with Imap(folder, "imap_capability = IMAP4rev1 UIDPLUS\n") as imap:
        imap.append([mail])
        node = start_node(imap, folder, {"files": "*.xml"}, {"format": "xml", "messages": messages})
        node.wait_for(lambda: imap.search("Archive") and not imap.search(), "the archive")
        assert node.exceptions() == []
        assert read_count(node, "true") == 1


def test_tls_is_checked_and_a_token_signs_in(folder):
    def create_certificate(name, *options):
        files = ["-keyout", folder / f"{name}.key", "-out", folder / f"{name}.pem", "-subj", f"/CN={name}"]
        run(find_program("openssl"), "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", *files, *options)
        (folder / f"{name}.key").chmod(0o644)

    create_certificate("authority")
    extensions = ["-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    create_certificate("server", "-CA", folder / "authority.pem", "-CAkey", folder / "authority.key", *extensions)
    trust = {"SSL_CERT_FILE": str(folder / "authority.pem"), "OTHER_PASSWORD": "Grüße"}
    with Imap(folder, f"ssl = yes\nssl_cert = <{folder}/server.pem\nssl_key = <{folder}/server.key\n") as imap:
        imap.append([write_mail("a")])
        node = start_node(imap, folder)
        node.wait_for(lambda: "invalid peer certificate" in node.request("/v1/entities/poll/inbox"), "the refusal of the certificate")
        node.kill()
        # Dovecot takes the password as a token.
        connector = {"base_url": f"imaps://127.0.0.1:{imap.tls_port}", "auth": {"scheme": "bearer", "token": {"ref": "env:IMAP_PASSWORD"}}}
        node = start_node(imap, folder, {"user": "anna", "flag": "seen"}, connector=connector, env=trust)
        node.wait_for(lambda: imap.search(criteria="SEEN"), "the flag")
        node.kill()
        auth = {"scheme": "basic", "username": "joerg", "password": {"ref": "env:OTHER_PASSWORD"}}
        node = start_node(imap, folder, connector={"auth": auth}, env=trust)
        for sign_in in ("user=<anna>, method=XOAUTH2, .* TLS", "user=<joerg>, method=PLAIN, .* TLS"):
            node.wait_for(lambda: re.search(f"Login: {sign_in}", (imap.home / "log").read_text()), sign_in)
