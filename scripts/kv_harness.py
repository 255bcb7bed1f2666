"""Processes of the example kv, clients that load them, and the checks of their history.

kv-with-faults, test-upgrade and time-rolling-updates import it.
"""

import json
import random
import re
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
from collections import Counter
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from functools import partial
from http.client import HTTPConnection, HTTPException
from itertools import count
from pathlib import Path
from typing import NamedTuple, TypeVar

T = TypeVar("T")
ROOT = Path(__file__).resolve().parent.parent
HOST = "127.0.0.1"
# The seconds that one step may take on a busy machine.
PATIENCE = 180
# The writes that each healthy node must acknowledge in a step, and its least length in seconds.
WRITES, STEP = 10, 0.7
# Keys change after so many operations: the check is exponential in a key's unknown outcomes.
PER_KEY = 200


def wait_until(what: str, condition: Callable[[], T | None]) -> T:
    deadline = time.monotonic() + PATIENCE
    while not (result := condition()):
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting until {what}")
        time.sleep(0.02)
    return result


def spawn(work: Callable[..., None], *arguments: object) -> threading.Thread:
    thread = threading.Thread(target=work, args=arguments, daemon=True)
    thread.start()
    return thread


class Port:
    """A port that stays reserved while its node is dead, and on which the node can listen."""

    def __init__(self) -> None:
        self.socket = socket.socket()
        self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self.socket.bind((HOST, 0))
        self.number: int = self.socket.getsockname()[1]
        self.address = f"{HOST}:{self.number}"


class Response(NamedTuple):
    status: int
    version: int = 0
    body: str = ""


NOT_APPLIED, UNKNOWN = Response(503), Response(504)


class Node:
    """A process of kv, which the others reach only through its proxy port."""

    def __init__(self, name: str) -> None:
        self.name = name
        self.proxy, self.listen, self.http = Port(), Port(), Port()
        self.process: subprocess.Popen[bytes] | None = None
        self.connected = threading.Event()
        self.connected.set()
        self.write_times: list[float] = []

    def start(self, command: list[str], folder: Path) -> None:
        ports = [f"--listen={self.listen.address}", f"--http={self.http.number}"]
        command = [*command, self.name, f"--data={folder}", *ports]
        with (folder / f"{self.name}.log").open("a") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def signal(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def check_alive(self) -> None:
        if self.process and self.process.poll() is not None:
            sys.exit(f"{self.name} has ended with status {self.process.returncode}")

    def request(self, method: str, path: str, body: str = "") -> Response:
        connection = HTTPConnection(HOST, self.http.number, timeout=PATIENCE)
        try:
            connection.request(method, path, body or None)
            reply = connection.getresponse()
            version = int(reply.getheader("version", "0"))
            response = Response(reply.status, version, reply.read().decode())
            return {503: NOT_APPLIED, 504: UNKNOWN}.get(reply.status, response)
        except ConnectionRefusedError:
            return NOT_APPLIED
        except (OSError, HTTPException):
            return UNKNOWN
        finally:
            connection.close()

    def read(self, key: str) -> Response | None:
        response = self.request("GET", f"/keys/{key}")
        return response if response.status in (200, 404) else None

    def status(self) -> dict[str, str]:
        return dict(re.findall(r"(\w+): (\w+),", self.request("GET", "/status").body))


def kill(nodes: list[Node]) -> None:
    for node in nodes:
        node.signal(signal.SIGKILL)
    for node in nodes:
        if node.process:
            node.process.wait()
        node.process = None


class Load:
    """Clients on each node, and their records."""

    def __init__(self, nodes: list[Node]) -> None:
        self.history: list[str] = []
        self.appends: dict[str, Response] = {}
        self.watched: list[Response] = []
        self.tokens = count()
        self.ending = threading.Event()
        clients = self.write, self.write, self.read, self.append
        self.clients = [spawn(client, node) for node in nodes for client in clients]
        self.watchers = [spawn(self.watch, node) for node in nodes]

    def goes_on(self) -> bool:
        return not self.ending.wait(random.uniform(0, 0.02))

    def record(
        self, node: Node, method: str, key: str, expected: str = "", body: str = ""
    ) -> Response:
        fields = [time.monotonic_ns(), method, key, expected, body]
        response = node.request(method, f"/keys/{key}{expected and '?if='}{expected}", body)
        if response == NOT_APPLIED or (response == UNKNOWN and method == "GET"):
            return response
        if response != UNKNOWN:
            fields += [time.monotonic_ns(), *response]
        if response.status == 204:
            node.write_times.append(time.monotonic())
        self.history.append("\t".join(map(str, fields)))
        return response

    def key(self) -> str:
        return f"key{len(self.history) // PER_KEY}"

    def write(self, node: Node) -> None:
        seen = 0
        while self.goes_on():
            method = random.choice(["PUT", "PUT", "POST", "DELETE"])
            body = "" if method == "DELETE" else f"{next(self.tokens)},"
            expected = random.choice(["", str(seen + random.randrange(4))])
            seen = self.record(node, method, self.key(), expected, body).version

    def read(self, node: Node) -> None:
        while self.goes_on():
            self.record(node, "GET", self.key())

    def append(self, node: Node) -> None:
        while self.goes_on():
            token = str(next(self.tokens))
            self.appends[token] = node.request("POST", "/keys/journal", f"{token} ")
            if self.appends[token].status == 204:
                node.write_times.append(time.monotonic())

    def watch(self, node: Node) -> None:
        seen = 0
        while not self.ending.wait(0.02):
            if response := node.read(f"journal?after={seen}"):
                assert response.version > seen, "a watch has returned an old version"
                seen = response.version
                self.watched.append(response)

    def end(self) -> None:
        if not all(it.is_alive() for it in self.clients + self.watchers):
            sys.exit("a client has failed")
        self.ending.set()
        for client in self.clients:
            client.join()


class LoadedGroup:
    """Three nodes under load."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.nodes = [Node(name) for name in "abc"]
        self.load = Load(self.nodes)

    def leader(self) -> Node | None:
        views = [(node.status(), node) for node in self.nodes]
        terms = {int(it["term"]): node for it, node in views if it.get("role") == "Leader"}
        return terms[max(terms)] if terms else None

    def progress(self, nodes: list[Node]) -> None:
        goals = {node: len(node.write_times) + WRITES for node in nodes}
        time.sleep(STEP)

        def is_done() -> bool:
            for node in self.nodes:
                node.check_alive()
            return all(len(node.write_times) >= goal for node, goal in goals.items())

        wait_until(f"{[it.name for it in nodes]} acknowledge writes", is_done)

    @contextmanager
    def running(self) -> Iterator[None]:
        """Kills the nodes at the end. After a failure it prints their logs and keeps the folder."""
        # The nodes would outlive the script.
        signal.signal(signal.SIGTERM, lambda *_: sys.exit("terminated"))
        try:
            yield
        except SystemExit:
            for log in sorted(self.folder.glob("*.log")):
                lines = log.read_text().splitlines()[-15:]
                print(f"--- {log}", *lines, sep="\n", file=sys.stderr)
            for node in self.nodes:
                node.signal(signal.SIGCONT)
                print(node.name, len(node.write_times), "writes", node.status(), file=sys.stderr)
            raise
        finally:
            kill(self.nodes)
        shutil.rmtree(self.folder)


def check_journal(nodes: list[Node], load: Load) -> None:
    watched = list(load.watched)

    def agreed() -> Response | None:
        latest = nodes[0].read("journal")
        return latest if all(it.read("journal?stale") == latest for it in nodes) else None

    journal = wait_until("all replicas have the same journal", agreed).body
    tokens = journal.split()
    places = {token: place for place, token in enumerate(tokens, 1)}
    acknowledged = {token: it.version for token, it in load.appends.items() if it.status == 204}
    problems = {
        "lost": [it for it in acknowledged if it not in places],
        "doubled": [it for it, times in Counter(tokens).items() if times > 1],
        "moved": [it for it, place in acknowledged.items() if places.get(it, place) != place],
        "applied though refused": [
            it for it in tokens if load.appends[it].status not in (204, 504)
        ],
    }
    counts = (f"{len(found)} {name}" for name, found in problems.items())
    print(f"{len(acknowledged)} appends acknowledged", *counts, sep=", ")
    if any(problems.values()):
        sys.exit(str(problems))
    if not acknowledged or not watched:
        sys.exit("no append or no watch has succeeded")
    for _, version, body in watched:
        if not journal.startswith(body) or body.count(" ") != version:
            sys.exit(f"a watch saw a version {version} that is not in the journal")
    print(f"{len(watched)} watches agree with the journal")


def check_history(program: str, node: Node, load: Load, folder: Path) -> None:

    def is_read(key: str) -> bool:
        return load.record(node, "GET", key).status < 500

    # Last reads, for which the writes to earlier keys must have survived all later faults.
    for key in {line.split("\t")[2] for line in load.history}:
        wait_until(f"{key} is read", partial(is_read, key))
    history = "\n".join(load.history)
    (folder / "history").write_text(history)
    check = partial(subprocess.run, [program, "check"], text=True, timeout=PATIENCE)
    if check(input=history).returncode != 0:
        sys.exit("the history has failed its check")
    now = time.monotonic_ns()
    stale = f"{history}\n{now}\tGET\tkey0\t\t\t{now}\t404\t0\t"
    if "not linearizable" not in check(input=stale, capture_output=True).stderr:
        sys.exit("the check has missed a stale read that was added to the history")


def build(example: str, packages: list[str], workspace: Path = ROOT) -> str:
    """Builds an example, and returns its path."""
    command = ["cargo", "build", "-q", *packages, "--example", example]
    command.append("--message-format=json-render-diagnostics")
    messages = map(json.loads, subprocess.check_output(command, cwd=workspace).splitlines())
    return str(next(it["executable"] for it in messages if it.get("executable")))
