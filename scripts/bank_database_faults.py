"""Faults of the PostgreSQL server under the example bank."""

import shutil
import sys
import time
import uuid
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from threading import Event

from bank_clients import compare_balances
from bank_postgres import Postgres, attempt, run
from bank_proxy import Cut, Proxy
from bank_setup import full
from bank_stage import GONE_BACK, SCRATCH, Stage
from kv_harness import spawn, wait_until


def crash(stage: Stage, outage: float) -> None:
    stage.load.progress()
    stage.server.kill()
    time.sleep(outage)
    stage.server.start()
    stage.time_recovery(
        f"it was away for {outage:g} s, and then all keys answer after", time.monotonic()
    )


def cut_commits(stage: Stage, proxy: Proxy, cuts: list[Cut], times: int) -> None:
    for cut in cuts:
        begun = time.monotonic()
        for _ in range(times):
            proxy.next_cut = cut
            stage.load.wait_until("a commit is cut", lambda: proxy.next_cut is None)
        stage.time_recovery(f"{times} cut {cut.value}, and all keys answer after", begun)


def fail_over(stage: Stage, standby: Postgres) -> None:
    """Promotes the standby while the primary has commits that the standby lacks."""
    primary, load = stage.server, stage.load
    load.progress()
    standby.kill()
    waiting = "FROM pg_stat_activity WHERE usename = 'bank' AND wait_event = 'SyncRep'"
    # A commit that is cancelled succeeds with a warning, and one that is terminated is visible to
    # the next connection. A node must acknowledge neither, because the fail-over loses both.
    for function in "pg_cancel_backend", "pg_terminate_backend":
        query = f"SELECT {function}(pid) {waiting}"
        load.wait_until("commits wait for the standby", partial(primary.sql, query))
        time.sleep(0.3)
    primary.kill()
    standby.start()
    # The new primary has no standby yet.
    standby.set("synchronous_standby_names", "")
    standby.sql("SELECT pg_promote()")
    stage.server = standby
    stage.time_recovery("after the promotion, all keys answer after", time.monotonic())


@contextmanager
def going_back(stage: Stage) -> Iterator[dict[str, int]]:
    """Yields the balances. The caller backs them up, calls `move_on`, and restores the backup."""
    fleet, ending = stage.fleet, Event()
    saved = stage.settle()
    warnings = {node: node.times_logged(GONE_BACK) for node in fleet.nodes}

    def keep_writing() -> None:
        while not ending.wait(0.02):
            fleet.request("POST", f"/accounts/{SCRATCH}/deposit/1")

    writer = spawn(keep_writing)
    try:
        yield saved
        begun = time.monotonic()
        stage.check_served(saved)
    finally:
        ending.set()
    writer.join()
    stage.run.report(
        f"all {len(saved)} balances are those of the backup, read in", time.monotonic() - begun
    )
    for node, before in warnings.items():
        what = f"{node.name} says that {GONE_BACK}"
        stage.load.wait_until(what, lambda: node.times_logged(GONE_BACK) > before)
    print(f"  each node has said that {GONE_BACK}")
    stage.was_restored = True
    # The clients go on from the backup's balances, so the last check finds a state that came back.
    stage.load.start()


def move_on(stage: Stage, saved: dict[str, int]) -> None:
    """Changes every account, so that each state in memory differs from the backup."""
    paths = {account: f"/accounts/{account}/deposit/7" for account in saved}
    changed = stage.ask_all("POST", paths, str(uuid.uuid4()))
    compare_balances("changed", changed, {account: cents + 7 for account, cents in saved.items()})


def restore_files(stage: Stage) -> None:
    """Replaces the data directory, so the nodes lose their connections."""
    server, backup = stage.server, stage.folder / "backup"
    with going_back(stage) as saved:
        server.back_up(backup)
        move_on(stage, saved)
        server.kill()
        shutil.rmtree(server.data)
        backup.rename(server.data)
        server.start()


def restore_dump(stage: Stage) -> None:
    """Replaces the tables, while the connections of the nodes stay open."""
    server, dump = stage.server, stage.folder / "dump"
    with going_back(stage) as saved:
        run(
            "pg_dump", *server.login, "--format=custom", "--schema=zctor", "--no-sync", f"--file={dump}"
        )
        move_on(stage, saved)

        def is_restored() -> bool:
            options = "--dbname=postgres", "--clean", "--single-transaction"
            result = attempt("pg_restore", *server.login, *options, dump)
            # A node's commit may lock the tables in another order.
            if result.returncode and "deadlock" not in result.stderr:
                sys.exit(f"pg_restore has failed: {result.stderr}")
            return result.returncode == 0

        wait_until("the dump is restored", is_restored)


def fill_disk(stage: Stage, disk: Path) -> None:
    """Fills the disk of the tables. On a full disk of the write-ahead log, PostgreSQL would crash."""
    cause, load, nodes = "No space left on device", stage.load, stage.fleet.nodes
    failures = stage.server.log.read_text().count(cause)
    with full(disk):
        load.wait_until("writes fail", lambda: stage.server.log.read_text().count(cause) > failures)
        load.wait_until("a node logs the cause", lambda: any(it.times_logged(cause) for it in nodes))
        time.sleep(1)
    stage.time_recovery("with space again, all keys answer after", time.monotonic())
    lines = (line for node in nodes for line in node.log.read_text().splitlines())
    print(f"  {next(line for line in lines if cause in line)}")
