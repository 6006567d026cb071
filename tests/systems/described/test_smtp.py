"""A mail server as `mail`. Python's own parser reads the mail; the server here proves nothing about any provider's."""

import email
import email.policy
import socketserver
import threading

import pytest
from kit import Integration, Refused


class Session(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 test\r\n")
        for line in self.rfile:
            answer = {b"EHLO": b"250-test\r\n250 AUTH PLAIN", b"AUTH": b"235 ok", b"QUIT": b"221 bye"}.get(line[:4], b"250 ok")
            if line.startswith(b"RCPT"):
                self.server.recipients.append(line.decode().strip())
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                text = b"".join(iter(self.rfile.readline, b".\r\n"))
                self.server.mails.append(email.message_from_bytes(text, policy=email.policy.default))
            self.wfile.write(answer + b"\r\n")


@pytest.fixture
def server():
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), Session) as server:
        server.mails, server.recipients, server.daemon_threads = [], [], True
        threading.Thread(target=server.serve_forever, args=(0.05,), daemon=True).start()
        yield server
        server.shutdown()


def test_a_customer_gets_the_text_as_it_is_once_the_sender_is_set(tmp_path, server):
    url = f"http://127.0.0.1:{server.server_address[1]}"
    integration = Integration(tmp_path / "integration", "salesforce,netsuite,smtp", {"smtp": url})
    data = {
        "to": "anna@customer.example",
        "subject": "Rechnung über 952.00 EUR",
        "text": "Pay at https://pay.example/?a=1&b=<2> {{ x }}",
    }
    with pytest.raises(Refused, match="still the example"):
        integration.check("smtp")
    with pytest.raises(Refused, match="still has the example"):
        integration.call("smtp", "write_customer", data)
    integration.edit("tables/smtp.csv", "billing@example.com", "billing@acme.example")
    integration.check("smtp")
    integration.call("smtp", "write_customer", data)
    (mail,) = server.mails
    assert server.recipients == ["RCPT TO:<anna@customer.example>"]
    assert (mail["from"], mail["subject"]) == ("Billing <billing@acme.example>", data["subject"])
    assert mail.get_content().strip() == data["text"]
    integration.verify("smtp", to="me@acme.example")
    assert server.mails[-1]["to"] == "me@acme.example"
