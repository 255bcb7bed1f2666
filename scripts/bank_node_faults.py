"""Faults of the nodes of the example bank. Each function leaves all nodes in service."""

import random
import re
import signal
import sys
import time

from bank_clients import Call
from bank_stage import Stage
from kv_harness import spawn

# The default of zctor-cluster, in seconds.
FAILURE_TIMEOUT = 5


def idle(stage: Stage) -> None:
    stage.settle()
    server = stage.server
    server.set("log_statement", "all")
    begun, offset = time.monotonic(), server.log.stat().st_size
    time.sleep(2)
    log, seconds = server.log.read_bytes()[offset:], time.monotonic() - begun
    server.set("log_statement", "none")
    statements = len(re.findall(rb" bank LOG:  (?:execute|statement)", log))
    print(f"  each node sends {statements / seconds / len(stage.fleet.nodes):.1f} statements a second")
    stage.load.start()


def kill(stage: Stage) -> None:
    fleet, node = stage.fleet, random.choice(stage.fleet.owners)
    stage.load.progress()
    begun = time.monotonic()
    node.kill()
    fleet.withdraw(node)
    stage.time_recovery("the killed node's keys answer after", begun, target=2)
    fleet.start(node)
    stage.wait_for_even_shards()


def kill_in_commit(stage: Stage) -> None:
    """Has a commit land after its node's death, so that other nodes repeat calls that were applied."""
    fleet, load, server = stage.fleet, stage.load, stage.server
    node = random.choice(fleet.owners)
    load.stop()
    fleet.withdraw(node)

    def block_commits() -> None:
        server.sql("LOCK zctor.zctor_states IN SHARE MODE; SELECT pg_sleep(0.6)")

    locker = spawn(block_commits)
    locked = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"
    load.wait_until("commits are blocked", lambda: server.sql(locked) or not locker.is_alive())
    callers = [spawn(load.call_once, [load.new_sheet()]) for _ in range(16)]
    time.sleep(0.25)
    node.kill()
    load.wait_until("the calls are answered", lambda: not any(it.is_alive() for it in callers))
    load.start()
    fleet.start(node)
    stage.wait_for_even_shards()


def kill_all(stage: Stage) -> None:
    """Starts the new processes at once, while the rows of the old ones still own all shards."""
    stage.load.progress()
    begun = time.monotonic()
    stage.fleet.kill()
    stage.fleet.start(*stage.fleet.nodes)
    stage.time_recovery("all keys answer after", begun)
    stage.wait_for_even_shards()


def freeze(stage: Stage) -> None:
    fleet, load, node = stage.fleet, stage.load, random.choice(stage.fleet.owners)
    # The node has its meters in memory, and the others then change them.
    load.visit_all_meters(writes=False)
    fleet.withdraw(node)
    begun = time.monotonic()
    node.signal(signal.SIGSTOP)
    stage.time_recovery("the frozen node's keys answer after", begun, target=FAILURE_TIMEOUT + 1)
    # The kernel queues these requests, so the node gets them before it knows that it was replaced.
    visits = [load.plan_visit(meter, writes=random.random() < 0.3) for meter in load.meters]
    calls = [Call(node.port, visit.method, visit.path, visit.id) for visit in visits]
    node.signal(signal.SIGCONT)
    responses = [call.response() for call in calls]
    for visit, response in zip(visits, responses):
        load.make_visit(visit, response)
    load.check_health()
    answers = sum(response.is_answer() for response in responses)
    print(
        f"  the thawed node has answered {answers} of {len(calls)} queued requests, none of them stale"
    )
    fleet.admit(node)
    stage.wait_for_even_shards()


def restart(stage: Stage) -> None:
    fleet, load = stage.fleet, stage.load
    # No call that an earlier fault has delayed may be open.
    load.stop()
    fleet.records.clear()
    load.start()
    for node in fleet.nodes:
        load.progress()
        fleet.terminate(node)
        fleet.start(node)
    stage.wait_for_even_shards()
    load.stop()
    if failed := [it for it in fleet.records if not it.response.is_answer()]:
        sys.exit(f"{len(failed)} calls have failed in a rolling restart, such as {failed[0]}")
    slowest = max(it.seconds for it in fleet.records)
    stage.run.report(f"none of {len(fleet.records)} calls has failed, and the slowest took", slowest, 1)
    load.start()
