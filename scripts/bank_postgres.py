"""Temporary servers of PostgreSQL and PgBouncer, on free ports of the loopback interface."""

import os
import secrets
import shutil
import signal
import socket
import subprocess
import sys
from contextlib import suppress
from functools import cache
from pathlib import Path

from bank_setup import NOBODY
from kv_harness import HOST, PATIENCE, Port, wait_until

# PostgreSQL and PgBouncer refuse to run as root.
USER = NOBODY if os.geteuid() == 0 else None
# The password of all roles. Its last characters have to be encoded in a URL.
SECRET = secrets.token_hex(8)
PASSWORD = f"{SECRET}@/"
# Variables such as PGHOSTADDR would lead a client to another server.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("PG")}
SETTINGS = f"""
listen_addresses = '{HOST}'
unix_socket_directories = ''
shared_buffers = 16MB
dynamic_shared_memory_type = mmap
log_line_prefix = '%m %u '
# SIGKILL leaves the kernel's cache intact, and a slow disk would distort the times.
fsync = off
"""


@cache
def find(program: str) -> str:
    debian = sorted(Path("/usr/lib/postgresql").glob("*/bin"), key=lambda it: -float(it.parent.name))
    path = os.pathsep.join([*map(str, debian), *os.get_exec_path(), "/usr/sbin"])
    return shutil.which(program, path=path) or sys.exit(
        f"{program} is missing; on Debian, install postgresql and pgbouncer"
    )


def attempt(program: str, *arguments: object) -> subprocess.CompletedProcess[str]:
    """Runs a program of PostgreSQL as the user of the servers."""
    return subprocess.run(
        [find(program), *map(str, arguments)],
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        user=USER,
        group=USER,
        cwd="/",
        env=ENVIRONMENT | {"PGPASSWORD": PASSWORD},
        timeout=PATIENCE,
    )


def run(program: str, *arguments: object) -> str:
    result = attempt(program, *arguments)
    if result.returncode:
        sys.exit(f"{program} has failed: {result.stderr}")
    return result.stdout.strip()


def give_to_servers(folder: Path) -> Path:
    if USER is not None:
        os.chown(folder, USER, USER)
    return folder


def url(*ports: Port) -> str:
    hosts = ",".join(port.address for port in ports)
    return f"postgres://bank:{SECRET}%40%2F@{hosts}/postgres?sslmode=disable"


def make_template(data: Path) -> None:
    """Makes a data directory, which is faster to copy than to make again."""
    password = data.with_name("password")
    password.write_text(PASSWORD)
    password.chmod(0o644)
    # SCRAM would take most of the time of each new connection in a debug build.
    login = "--username=postgres", "--auth=password", f"--pwfile={password}"
    run("initdb", "--no-sync", "--wal-segsize=1", "--locale=C", "--encoding=UTF8", *login, data)
    with (data / "postgresql.conf").open("a") as file:
        file.write(SETTINGS)


def state_and_parent(process: int) -> tuple[str, int]:
    try:
        state, parent, *_ = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()
    except (OSError, ValueError):
        return "X", 0
    return state, int(parent)


class Server:
    """A process that listens on a port, and has a log."""

    def __init__(self, folder: Path, name: str) -> None:
        self.log, self.port = folder / f"{name}.log", Port()
        self.process: subprocess.Popen[bytes] | None = None

    def launch(self, program: str, *arguments: object) -> None:
        command = [find(program), *map(str, arguments)]
        with self.log.open("a") as log:
            self.process = subprocess.Popen(
                command, stdout=log, stderr=log, user=USER, group=USER, cwd="/", env=ENVIRONMENT
            )
        wait_until(f"{program} starts", self.is_ready)

    def is_ready(self) -> bool:
        if self.process and self.process.poll() is not None:
            sys.exit(f"{self.log.stem} has exited with status {self.process.returncode}")
        with socket.socket() as probe:
            return probe.connect_ex((HOST, self.port.number)) == 0

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None


class Postgres(Server):
    def __init__(self, folder: Path, name: str) -> None:
        super().__init__(folder, name)
        self.data = folder / name
        self.login = f"--host={HOST}", f"--port={self.port.number}", "--username=postgres"

    def create(self, template: Path) -> None:
        """Starts a new server, on which the role `bank` may create a schema."""
        subprocess.run(["cp", "-a", template, self.data], check=True)
        self.start()
        self.sql(f"CREATE ROLE bank LOGIN PASSWORD '{PASSWORD}'")
        self.sql("GRANT CREATE ON DATABASE postgres TO bank")

    def start(self) -> None:
        self.launch("postgres", "-D", self.data, "-p", self.port.number)

    def is_ready(self) -> bool:
        return super().is_ready() and attempt("pg_isready", *self.login).returncode == 0

    def kill(self) -> None:
        """Sends SIGKILL to all processes of the server."""
        if not self.process or self.process.poll() is not None:
            self.process = None
            return
        # Each child is in a process group of its own. A stopped parent starts and reaps none.
        parent = self.process.pid
        self.process.send_signal(signal.SIGSTOP)
        wait_until("postgres stops", lambda: state_and_parent(parent)[0] in "TZX")
        processes = [int(name) for name in os.listdir("/proc") if name.isdigit()]
        children = [it for it in processes if state_and_parent(it)[1] == parent]
        for child in children:
            os.kill(child, signal.SIGKILL)
        wait_until("postgres dies", lambda: all(state_and_parent(it)[0] in "ZX" for it in children))
        super().kill()
        # The server's segment of shared memory would stay until the machine restarts.
        with suppress(OSError, IndexError):
            segment = (self.data / "postmaster.pid").read_text().splitlines()[6].split()[1]
            subprocess.run(["ipcrm", "-m", segment], check=False)

    def sql(self, statement: str) -> str:
        return run("psql", *self.login, "-XAt", "--command", statement)

    def set(self, setting: str, value: str) -> None:
        self.sql(f"ALTER SYSTEM SET {setting} = '{value}'")
        self.sql("SELECT pg_reload_conf()")

    def back_up(self, data: Path, *options: str) -> None:
        shutil.rmtree(data, ignore_errors=True)
        run("pg_basebackup", *self.login, "--checkpoint=fast", "--no-sync", "-D", data, *options)

    def follow(self, primary: "Postgres") -> None:
        """Starts this server as the synchronous standby of `primary`."""
        primary.back_up(self.data, "--write-recovery-conf")
        self.start()
        primary.set("synchronous_standby_names", "*")
        query = "SELECT 1 FROM pg_stat_replication WHERE sync_state = 'sync'"
        wait_until("the standby is synchronous", lambda: primary.sql(query))


class Bouncer(Server):
    """PgBouncer in transaction mode, with fewer connections to the server than the nodes have."""

    def __init__(self, folder: Path, server: Postgres) -> None:
        super().__init__(folder, "pgbouncer")
        users, self.settings = folder / "users.txt", folder / "pgbouncer.ini"
        users.write_text(f'"bank" "{PASSWORD}"\n')
        lines = [
            "[databases]",
            f"postgres = host={HOST} port={server.port.number}",
            "[pgbouncer]",
            f"listen_addr = {HOST}",
            f"listen_port = {self.port.number}",
            "unix_socket_dir =",
            "auth_type = plain",
            f"auth_file = {users}",
            "pool_mode = transaction",
            "default_pool_size = 3",
            # A client then gets another connection for each transaction.
            "server_round_robin = 1",
            "server_login_retry = 1",
        ]
        self.settings.write_text("\n".join(lines) + "\n")
        for file in users, self.settings:
            file.chmod(0o644)

    def start(self) -> None:
        self.launch("pgbouncer", self.settings)
