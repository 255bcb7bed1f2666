"""Faults of the nodes of the example bank. Each function leaves all nodes in service."""

import random
import re
import signal
import sys
import time

from bank_clients import Call
from bank_stage import Stage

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
