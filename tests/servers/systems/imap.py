"""The mail server Dovecot, filled and inspected with Python's imaplib. Each message is a mail, with its data in the headers."""

import grp
import imaplib
import os
import pwd

from kit import Server, System, find_program, free_port, make_folder

PASSWORD = "only-the-tests-know-it"

CONFIG = """
base_dir = {home}/run
state_dir = {home}/run
log_path = {home}/log
protocols = imap
listen = 127.0.0.1
ssl = no
auth_mechanisms = plain xoauth2
auth_failure_delay = 0
mail_location = maildir:{home}/%u
mail_fsync = never
first_valid_uid = 1
default_internal_user = {user}
default_internal_group = {group}
default_login_user = {user}
passdb {{
  driver = passwd-file
  args = {home}/users
  default_fields = nodelay=y
}}
userdb {{
  driver = static
  args = uid={user} gid={group} home={home}/%u
}}
service anvil {{
  chroot =
}}
service imap-login {{
  chroot =
  inet_listener imap {{
    port = {port}
  }}
  inet_listener imaps {{
    port = {tls_port}
  }}
}}
"""


class Imap(System):
    name = "imap"
    body = "body.headers"
    size_messages = 20_000
    speed_messages = 10_000

    def __init__(self, folder, more_config=""):
        super().__init__(folder)
        self.port, self.tls_port, self.home = free_port(), free_port(), make_folder(folder / "dovecot", unprivileged=True)
        account = pwd.getpwnam("nobody") if os.geteuid() == 0 else pwd.getpwuid(os.geteuid())
        names = {"user": account.pw_name, "group": grp.getgrgid(account.pw_gid).gr_name}
        (folder / "dovecot.conf").write_text(CONFIG.format(home=self.home, port=self.port, tls_port=self.tls_port, **names) + more_config)
        (self.home / "users").write_text(f"anna:{{PLAIN}}{PASSWORD}\njoerg:{{PLAIN}}Grüße\n", encoding="utf-8")
        command = [find_program("dovecot"), "-F", "-c", folder / "dovecot.conf"]
        self.server = Server(command, folder / "dovecot.log", self.port, unprivileged=True)
        self.env = {"IMAP_PASSWORD": PASSWORD}

    def start(self):
        (self.home / "run/master.pid").unlink(missing_ok=True)
        # Dovecot would wait minutes for the locks of killed processes.
        for lock in self.home.glob("*/**/*.lock"):
            lock.unlink()
        super().start()

    def connect(self):
        client = imaplib.IMAP4("127.0.0.1", self.port, timeout=60)
        client.login("anna", PASSWORD)
        return client

    def append(self, mails, mailbox="INBOX"):
        with self.connect() as client:
            for mail in mails:
                assert client.append(mailbox, None, None, mail)[0] == "OK"

    def search(self, mailbox="INBOX", criteria="ALL"):
        """Returns the numbers of the mails that match; none if there is no such mailbox."""
        with self.connect() as client:
            return client.search(None, criteria)[1][0].split() if client.select(mailbox, readonly=True)[0] == "OK" else []

    def connector(self):
        auth = {"scheme": "basic", "username": "anna", "password": {"ref": "env:IMAP_PASSWORD"}}
        calls = {"retry": {"cap": "1s"}, "breaker": {"failures": 5, "open_for": "1s"}}
        return {"base_url": f"imap://127.0.0.1:{self.port}", "auth": auth, **calls}

    def source(self):
        return "watch: {connector: server, mailbox: INBOX, every: 1s}"

    def send(self, messages):
        text = "From: a@globex.example\r\nMessage-ID: <{id}@globex.example>\r\nKey: {key}\r\nN: {n}\r\n\r\n{pad}\r\n"
        self.append(text.format(**message).encode() for message in messages)

    def count_left(self):
        return len(self.search())
