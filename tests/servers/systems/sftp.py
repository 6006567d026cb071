"""The files of systems/folder.py behind OpenSSH's server. The tests read and write them on the server's disk, as a partner would."""

import getpass
import os
from pathlib import Path

from kit import Server, find_program, free_port, run

from .folder import Folder


class Sftp(Folder):
    name = "sftp"

    def __init__(self, folder):
        super().__init__(folder)
        sshd, self.port = find_program("sshd"), free_port()
        for key in ("host", "user"):
            run(find_program("ssh-keygen"), "-q", "-t", "ed25519", "-N", "", "-f", folder / key)
        if os.geteuid() == 0:
            Path("/run/sshd").mkdir(exist_ok=True)
        options = [
            f"ListenAddress 127.0.0.1:{self.port}",
            f"HostKey {folder}/host",
            f"AuthorizedKeysFile {folder}/user.pub",
            "PidFile none",
            "StrictModes no",
            "UsePAM no",
            "Subsystem sftp internal-sftp",
        ]
        (folder / "sshd.conf").write_text("\n".join(options))
        self.server = Server([sshd, "-D", "-e", "-f", folder / "sshd.conf"], folder / "sshd.log", self.port)

    def connector(self):
        host_key = " ".join((self.folder / "host.pub").read_text().split()[:2])
        auth = {"scheme": "ssh", "username": getpass.getuser(), "key": {"ref": f"file:{self.folder}/user"}, "host_key": host_key}
        return super().connector() | {"base_url": f"sftp://127.0.0.1:{self.port}{self.root}", "auth": auth}
