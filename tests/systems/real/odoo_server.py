"""Installs Debian's Odoo 19 into a folder, and runs it on loopback with a PostgreSQL of its own."""

import json
import os
import shlex
import shutil
import socket
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from tests.kit import node

REQUIREMENTS = Path(__file__).with_name("odoo_requirements.txt")
DATABASE = "erp"


@dataclass(frozen=True)
class Apps:
    """The modules of a database, and the groups of the connector's user: only those that `connectors check` asks for."""

    modules: str
    groups: str
    # Tells the files of this database from those of the others.
    suffix: str = ""


SALES = Apps(
    "sale_management,sale_stock,l10n_de,rpc",
    "sales_team.group_sale_salesman_all_leads account.group_account_invoice stock.group_stock_user base.group_partner_manager",
)
EMPLOYEES = Apps("hr,rpc", "hr.group_hr_manager", "-hr")

# The country decides which chart of accounts the modules load.
SET_COUNTRY = "env.company.country_id = env.ref('base.de'); env.cr.commit()"

ADD_KEYS = """
import json
user = env['res.users'].create({'name': 'Syncline', 'login': 'syncline', 'group_ids': [env.ref(name).id for name in groups]})
users = {'connector': user, 'clerk': env.ref('base.user_admin')}
keys = {role: [one.id, env['res.users.apikeys'].with_user(one).sudo()._generate(None, role, None)] for role, one in users.items()}
env.cr.commit()
print(json.dumps(keys))
"""


def find_postgres() -> Path:
    """Returns the folder of PostgreSQL's programs."""
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"), key=lambda path: float(path.parts[-3]))
    if not found:
        raise RuntimeError("Odoo needs PostgreSQL: apt-get install postgresql")
    return found[-1].parent


class Server:
    def __init__(self, home: Path, work: Path, apps: Apps = SALES) -> None:
        self.home, self.work, self.apps = home, work, apps
        self.prepared, self.keys = home / f"prepared{apps.suffix}", home / f"keys{apps.suffix}.json"
        self.odoo: node.Server | None = None
        self.cluster: Path | None = None
        self.nowhere: socket.socket | None = None

    def install(self) -> None:
        """Unpacks the program, installs its libraries and prepares a database, each unless it is done."""
        find_postgres()
        self.home.mkdir(parents=True, exist_ok=True)
        if not (self.home / "program").exists():
            self._unpack()
        stamp = self.home / "requirements.txt"
        if not stamp.exists() or stamp.read_text() != REQUIREMENTS.read_text():
            subprocess.run([sys.executable, "-m", "venv", "--clear", self.home / "venv"], check=True)
            pip = [f"{self.home}/venv/bin/python", "-m", "pip", "install", "-q", "--no-compile", "--disable-pip-version-check"]
            subprocess.run([*pip, "-r", REQUIREMENTS], check=True)
            shutil.copy(REQUIREMENTS, stamp)
        if not self.keys.exists():
            self._prepare()

    def read_keys(self) -> dict[str, tuple[int, str]]:
        """Returns the id and the API key of the users `connector` and `clerk`."""
        return {role: (user, key) for role, (user, key) in json.loads(self.keys.read_text()).items()}

    def start(self, port: int) -> None:
        self._start_postgres(self.prepared)
        self.odoo = node.Server(self._command("server", f"--http-port={port}"), self.work / "odoo.log", port, self._variables())
        self.odoo.start(timeout=300)

    def stop(self) -> None:
        if self.odoo:
            self.odoo.kill()
        if self.cluster:
            self._stop_postgres()
            shutil.rmtree(self.cluster)
            self.cluster = None
        if self.nowhere:
            self.nowhere.close()
            self.nowhere = None

    @contextmanager
    def hold_transaction(self, statement: str) -> Iterator[None]:
        """Runs a statement in Odoo's shell, and commits it only at the end of the block."""
        gate = self.work / "gate"
        os.mkfifo(gate)
        script = f"{statement}; env.flush_all(); print('held', flush=True); open({str(gate)!r}).read(); env.cr.commit()"
        command, pipe = self._command("shell", "--no-http", "--log-level=error"), subprocess.PIPE
        with subprocess.Popen(command, env=self._variables(), stdin=pipe, stdout=pipe, text=True) as shell:
            assert shell.stdin and shell.stdout
            shell.stdin.write(script)
            shell.stdin.close()
            if "held\n" not in shell.stdout:
                raise RuntimeError(f"{statement} failed in Odoo's shell")
            try:
                yield
            finally:
                gate.write_text("")
                gate.unlink()

    def _unpack(self) -> None:
        """Takes the package from Debian unstable at this machine's mirror, with package lists of its own."""
        ask = ["apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", "Label: Debian"]
        mirrors = subprocess.run(ask, capture_output=True, text=True, check=True).stdout.split()
        if not mirrors:
            raise RuntimeError("apt knows no mirror of Debian: run `apt-get update`, or set ODOO_URL, ODOO_DATABASE and ODOO_KEY")
        with tempfile.TemporaryDirectory(dir=self.home) as name:
            folder = Path(name)
            for part in ("lists/partial", "cache/archives/partial", "parts", "program"):
                (folder / part).mkdir(parents=True)
            keyring = "/usr/share/keyrings/debian-archive-keyring.gpg"
            (folder / "sources.list").write_text(f"deb [signed-by={keyring}] {mirrors[0]} sid main\n")
            places = {"Etc::sourcelist": "sources.list", "Etc::sourceparts": "parts", "State::lists": "lists", "Cache": "cache"}
            apt = ["apt-get", "-qq", *(f"-oDir::{option}={folder / place}" for option, place in places.items())]
            subprocess.run([*apt, "update"], check=True)
            subprocess.run([*apt, "download", "odoo-19"], cwd=folder, check=True)
            unpack = "dpkg-deb --fsys-tarfile odoo-19_*.deb | tar -x -C program"
            unpack += " --exclude '*.po' --exclude ./usr/lib/python3/dist-packages/addons"
            subprocess.run(["bash", "-o", "pipefail", "-c", unpack], cwd=folder, check=True)
            (folder / "program").rename(self.home / "program")

    def _prepare(self) -> None:
        try:
            self._start_postgres(None)
            self._run("server", "-i", "base", "--skip-auto-install", "--stop-after-init")
            self._run("shell", script=SET_COUNTRY)
            self._run("server", "-i", self.apps.modules, "--skip-auto-install", "--stop-after-init")
            keys = self._run("shell", script=f"groups = {self.apps.groups.split()}{ADD_KEYS}").splitlines()[-1]
            self._stop_postgres()
            shutil.rmtree(self.prepared, ignore_errors=True)
            shutil.copytree(f"{self.cluster}/data", self.prepared)
            self.keys.write_text(keys)
        finally:
            self.stop()

    def _run(self, *arguments: str, script: str = "") -> str:
        command = self._command(*arguments, "--no-http")
        done = subprocess.run(command, input=script, env=self._variables(), capture_output=True, text=True)
        if done.returncode != 0:
            raise RuntimeError(f"odoo {' '.join(arguments)} failed:\n{done.stderr[-3000:]}")
        return done.stdout

    def _command(self, *arguments: str) -> list[str]:
        """By default Odoo listens on every interface, and its scheduled jobs call the vendor."""
        database = [f"--db_host={self.cluster}", "--db_user=odoo", f"--database={DATABASE}", "--no-database-list"]
        quiet = ["--http-interface=127.0.0.1", "--max-cron-threads=0", "--smtp=127.0.0.1", f"--smtp-port={self._reserve_port()}"]
        program = [f"{self.home}/venv/bin/python", f"{self.home}/program/usr/bin/odoo"]
        return [*program, *arguments, *database, *quiet, f"--data-dir={self.home}/files"]

    def _variables(self) -> dict[str, str]:
        proxy = f"http://127.0.0.1:{self._reserve_port()}"
        packages = f"{self.home}/program/usr/lib/python3/dist-packages"
        return {"PATH": os.defpath, "HOME": str(self.home), "PYTHONPATH": packages, "http_proxy": proxy, "https_proxy": proxy}

    def _reserve_port(self) -> int:
        """Returns a port that refuses connections. Mail and requests to other servers go there."""
        if not self.nowhere:
            self.nowhere = socket.socket()
            self.nowhere.bind(("127.0.0.1", 0))
        return int(self.nowhere.getsockname()[1])

    def _start_postgres(self, prepared: Path | None) -> None:
        """Starts a cluster on a socket file, in a temporary folder: PostgreSQL does not run as root, whose folders are closed."""
        self.cluster = Path(tempfile.mkdtemp(prefix="odoo-"))
        if prepared:
            shutil.copytree(prepared, self.cluster / "data")
        if os.geteuid() == 0:
            subprocess.run(["chown", "-R", "postgres", self.cluster], check=True)
        if not prepared:
            self._run_postgres("initdb", "--auth=trust", "--encoding=UTF8", "--locale=C.UTF-8", "--username=owner", "--no-sync")
        options = f"-c listen_addresses='' -c fsync=off -k {shlex.quote(str(self.cluster))}"
        self._run_postgres("pg_ctl", "start", "--wait", f"--log={self.cluster}/log", f"--options={options}")
        if not prepared:
            self._run_postgres("createuser", f"--host={self.cluster}", "--username=owner", "--createdb", "odoo")

    def _stop_postgres(self) -> None:
        if Path(f"{self.cluster}/data/postmaster.pid").exists():
            self._run_postgres("pg_ctl", "stop", "--wait", "--mode=fast")

    def _run_postgres(self, program: str, *arguments: str) -> None:
        user = "postgres" if os.geteuid() == 0 else None
        command, variables = [str(find_postgres() / program), *arguments], {"PGDATA": f"{self.cluster}/data", "PATH": os.defpath}
        subprocess.run(command, env=variables, user=user, cwd="/", stdout=subprocess.DEVNULL, check=True)
