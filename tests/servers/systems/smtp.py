"""The mail server aiosmtpd, which stores each mail in a Maildir before it answers."""

import email
import re
import sys

from kit import Server, System, free_port, require_module


class Smtp(System):
    name = "smtp"
    has_input = False
    has_output = True

    def __init__(self, folder):
        super().__init__(folder)
        require_module("aiosmtpd")
        self.port, self.mails = free_port(), folder / "mails"
        command = [sys.executable, "-m", "aiosmtpd", "-n", "-l", f"127.0.0.1:{self.port}", "-c", "aiosmtpd.handlers.Mailbox", self.mails]
        self.server = Server(command, folder / "aiosmtpd.log", self.port)

    def connector(self):
        mail = {"from": "'syncline@acme.example'", "to": "'anna@acme.example'", "subject": "input.key", "text": "{{ input.n }}"}
        return {"base_url": f"smtp://127.0.0.1:{self.port}", "auth": {"scheme": "none"}, "operations": {"report": {"mail": mail}}}

    def read_output(self):
        # A name begins with the seconds and microseconds of arrival: 1700000000.M1234P…
        paths = sorted((self.mails / "new").iterdir(), key=lambda path: [int(part) for part in re.findall(r"\d+", path.name)[:2]])
        mails = (email.message_from_bytes(path.read_bytes()) for path in paths)
        return [(mail["Message-ID"], {"key": mail["Subject"], "n": int(mail.get_payload(decode=True))}) for mail in mails]
