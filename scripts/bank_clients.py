"""Clients of the example bank that retry, and the balances that follow from their answers."""

import random
import sys
import threading
import time
import uuid
from collections import Counter
from collections.abc import Callable
from contextlib import closing
from http.client import HTTPConnection, HTTPException
from typing import NamedTuple, Protocol

from kv_harness import HOST, PATIENCE, Port, spawn, wait_until

# Few accounts, so that a commit often has several changes of one.
ACCOUNTS = [f"account{number}" for number in range(20)]
# No client changes this account.
SAVER, SAVINGS = "saver", 1234
KINDS = "deposits", "transfers", "delayed deposits"
# The requests of each kind that must be applied between two faults.
PROGRESS = 3


class Response(NamedTuple):
    status: int
    body: str = ""

    def is_answer(self) -> bool:
        """Returns false if the client has to repeat the request to learn its result."""
        return self.status not in (0, 503)


REFUSED, INTERRUPTED = Response(0, "no connection"), Response(0, "no answer")


class Call:
    """An HTTP request that has been sent. `id` is its idempotency key."""

    def __init__(self, port: Port, method: str, path: str, id: str = "") -> None:
        self.connection = HTTPConnection(HOST, port.number, timeout=PATIENCE)
        self.failure: Response | None = None
        try:
            self.connection.request(method, path, headers={"Idempotency-Key": id} if id else {})
        except OSError as error:
            self.failure = REFUSED if isinstance(error, ConnectionRefusedError) else INTERRUPTED

    def response(self) -> Response:
        with closing(self.connection):
            if self.failure:
                return self.failure
            try:
                reply = self.connection.getresponse()
                return Response(reply.status, reply.read().decode().strip())
            except (OSError, HTTPException):
                return INTERRUPTED


class Service(Protocol):
    """One or more processes of bank."""

    def request(self, method: str, path: str, id: str = "") -> Response: ...

    def check_alive(self) -> None: ...


class Request(NamedTuple):
    kind: str
    path: str
    # The cents that each account gains if the answer is 200.
    changes: dict[str, int]
    id: str


def random_request() -> Request:
    kind, cents = random.choice(KINDS), random.randint(1, 1_000_000)
    account, other = random.choices(ACCOUNTS, k=2)
    path, changes = f"/accounts/{account}/deposit/{cents}", {account: cents}
    if kind == "delayed deposits":
        path += f"?after_ms={random.randrange(1000)}"
    elif kind == "transfers":
        # Some transfers overdraw the account, however long the run is.
        cents <<= random.choice([0, 0, 0, 30])
        path = f"/accounts/{account}/transfer/{other}/{cents}"
        changes = {} if account == other else {account: -cents, other: cents}
    return Request(kind, path, changes, str(uuid.uuid4()))


class Load:
    """Clients that repeat each request until it is answered, and pause for up to `pause` seconds."""

    def __init__(self, bank: Service, clients: int, pause: float = 0) -> None:
        self.bank, self.pause = bank, pause
        self.lock, self.ending = threading.Lock(), threading.Event()
        self.answered: list[tuple[Request, Response]] = []
        self.counts = Counter[str]()
        self.unavailable: list[str] = []
        self.problems: list[str] = []
        # Each client calls its function over and over.
        self.clients: list[Callable[[], None]] = [self.change_balance] * clients
        self.threads: list[threading.Thread] = []

        def save() -> bool:
            bank.check_alive()
            return bank.request("POST", f"/accounts/{SAVER}/deposit/{SAVINGS}", "1").status == 200

        wait_until("bank starts", save)

    def start(self) -> None:
        self.ending.clear()
        self.threads = [spawn(self.run_client, client) for client in self.clients]

    def run_client(self, client: Callable[[], None]) -> None:
        while not self.ending.wait(random.uniform(0, self.pause)):
            client()

    def count(self, what: str) -> None:
        with self.lock:
            self.counts[what] += 1

    def summary(self) -> str:
        return ", ".join(f"{count} {what}" for what, count in sorted(self.counts.items()))

    def change_balance(self) -> None:
        if self.answered and random.random() < 0.1:
            request, first = random.choice(self.answered)
            if (again := self.send("POST", request.path, request.id)) != first:
                self.problems.append(f"{request} got {first}, and its repetition {again}")
            self.count("repeated after their answer")
            return
        request = random_request()
        response = self.send("POST", request.path, request.id)
        self.answered.append((request, response))
        if response.status == 200:
            self.count(request.kind)
        elif response.status == 409 and request.kind == "transfers":
            self.count("overdrawn")
        else:
            self.problems.append(f"{request} got {response}")

    def send(self, method: str, path: str, id: str = "") -> Response:
        while not (response := self.bank.request(method, path, id)).is_answer():
            if response == INTERRUPTED:
                self.count("interrupted")
            elif response != REFUSED:
                self.unavailable.append(response.body)
            time.sleep(0.02)
        return response

    def check_health(self) -> None:
        self.bank.check_alive()
        if self.problems:
            sys.exit("\n".join(self.problems[:10]))

    def wait_until(self, what: str, condition: Callable[[], object]) -> None:
        """Waits for a condition, but ends the script as soon as a client or a process has failed."""

        def is_met() -> object:
            self.check_health()
            return condition()

        wait_until(what, is_met)
        self.check_health()

    def wait_for_more(self, kinds: tuple[str, ...], more: int) -> None:
        goals = {kind: self.counts[kind] + more for kind in kinds}
        self.wait_until(
            "bank applies requests", lambda: all(self.counts[it] >= goals[it] for it in kinds)
        )

    def progress(self) -> None:
        """Waits until requests of each kind are applied, beyond those that were under way."""
        self.wait_for_more(KINDS[:1], self.clients.count(self.change_balance))
        self.wait_for_more(KINDS, PROGRESS)

    def stop(self) -> None:
        """Waits for the open requests, and sends no more until the next `start`."""
        if not all(thread.is_alive() for thread in self.threads):
            sys.exit("a client has failed")
        self.ending.set()
        self.wait_until(
            "all requests are answered", lambda: not any(it.is_alive() for it in self.threads)
        )

    def balances(self) -> dict[str, int]:
        """Returns the balance that each account must reach after `stop`."""
        balances = dict.fromkeys(ACCOUNTS, 0) | {SAVER: SAVINGS}
        for request, response in self.answered:
            if response.status == 200:
                for account, cents in request.changes.items():
                    balances[account] += cents
        return balances


def compare_balances(source: str, found: dict[str, int], expected: dict[str, int]) -> None:
    errors = {it: found.get(it, 0) - expected.get(it, 0) for it in {*found, *expected}}
    if wrong := {account: cents for account, cents in errors.items() if cents}:
        sys.exit(f"{source} balances are wrong by these cents: {wrong}")
