"""A database, nodes and clients, on which faults are caused, and the check of the balances."""

import json
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path

from bank_audits import AuditedLoad
from bank_clients import compare_balances
from bank_nodes import Fleet
from bank_postgres import SECRET, Postgres, give_to_servers, url
from kv_harness import Port, wait_until

GONE_BACK = "the database has gone back"
# Deposits to this account are not checked.
SCRATCH = "scratch"


@dataclass
class Run:
    """The options of the script, and the times that have missed their targets."""

    program: Path
    template: Path
    rounds: int
    pause: float
    misses: list[str] = field(default_factory=list)

    def report(self, what: str, seconds: float, target: float | None = None) -> None:
        line = f"{what}: {seconds:.2f} s" + (f" (target: {target:g} s)" if target else "")
        print(f"  {line}")
        if target and seconds > target:
            self.misses.append(line)


class Stage:
    """Has a new server at first. `under_load` adds the nodes and the clients."""

    fleet: Fleet
    load: AuditedLoad

    def __init__(self, run: Run, folder: Path, cleanup: ExitStack) -> None:
        folder.mkdir()
        folder.chmod(0o755)
        self.run, self.folder, self.cleanup = run, give_to_servers(folder), cleanup
        # The primary. A fail-over replaces it.
        self.server = self.new_server("postgres")
        self.server.create(run.template)
        self.was_restored = False

    def new_server(self, name: str) -> Postgres:
        server = Postgres(self.folder, name)
        self.cleanup.callback(server.kill)
        return server

    @contextmanager
    def under_load(self, *ports: Port, own_cluster: bool = False) -> Iterator[None]:
        """Runs nodes that reach the database at `ports`, and checks the balances afterwards."""
        self.fleet = Fleet(self.run.program, self.folder, url(*ports), own_cluster)
        self.cleanup.callback(self.fleet.kill)
        # The nodes start together, so all of them try to create the tables.
        self.fleet.start(*self.fleet.nodes)
        self.load = AuditedLoad(self.fleet, self.run.pause)
        self.cleanup.callback(self.load.ending.set)
        self.load.start()
        wait_until("the shards are spread evenly", self.fleet.even_shards)
        yield
        self.load.progress()
        expected = self.settle()
        self.check_served(expected)
        for node in self.fleet.nodes:
            self.fleet.terminate(node)
        compare_balances("stored", self.stored(), expected)
        self.check_logs()
        print(f"  {self.load.summary()}")
        print(f"  all {len(expected)} balances are exact")

    def stored(self) -> dict[str, int]:
        query = "SELECT key, state FROM zctor.zctor_states"
        rows = (line.split("|") for line in self.server.sql(query).splitlines())
        return {key: json.loads(state)["cents"] for key, state in rows if key != SCRATCH}

    def settle(self) -> dict[str, int]:
        """Stops the clients, waits for tells and timers, and returns the balances that must result."""
        self.load.stop()

        def is_settled() -> bool:
            time.sleep(0.1)
            return not self.server.sql("SELECT 1 FROM zctor.zctor_messages LIMIT 1")

        self.load.wait_until("all tells and timers are handled", is_settled)
        if dead := self.server.sql("SELECT key, error FROM zctor.zctor_dead_letters"):
            sys.exit(f"the store has dead letters: {dead}")
        return self.load.all_balances(self.stored())

    def ask_all(self, method: str, paths: dict[str, str], id: str = "") -> dict[str, int]:
        """Sends a request for each account until it is answered, and returns the balances."""
        balances: dict[str, int] = {}
        for account, path in paths.items():

            def is_answered(account: str = account, path: str = path) -> bool:
                response = self.fleet.request(method, path, id)
                if response.status == 200:
                    balances[account] = int(response.body)
                elif response.is_answer():
                    sys.exit(f"{method} {path} got {response}")
                return response.is_answer()

            self.load.wait_until(f"{account} answers", is_answered)
        return balances

    def check_served(self, expected: dict[str, int]) -> None:
        served = self.ask_all("GET", {account: f"/accounts/{account}" for account in expected})
        compare_balances("served", served, expected)

    def check_logs(self) -> None:
        for node in self.fleet.nodes:
            if node.times_logged(SECRET) or any(SECRET in it for it in self.load.unavailable):
                sys.exit(f"{node.name} has shown the password")
            if node.times_logged("panicked"):
                sys.exit(f"{node.name} has panicked")
            if node.times_logged(GONE_BACK) and not self.was_restored:
                sys.exit(f"{node.name} says that {GONE_BACK}, but no commit was lost")

    def time_recovery(self, what: str, begun: float, target: float | None = None) -> None:
        """Reports the time from `begun` until keys on all nodes have taken a deposit."""
        self.load.visit_all_meters()
        self.run.report(what, time.monotonic() - begun, target)

    def wait_for_even_shards(self) -> None:
        begun = time.monotonic()
        shards = wait_until("the shards are spread evenly", self.fleet.even_shards)
        self.run.report(f"the nodes have {shards} shards after", time.monotonic() - begun)
