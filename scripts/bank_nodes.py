"""Processes of the example bank on one PostgreSQL store, behind a load balancer."""

import random
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from typing import NamedTuple

from bank_clients import REFUSED, Call, Response
from bank_postgres import ENVIRONMENT
from kv_harness import PATIENCE, Port, wait_until

SHARDS = 256


class Node:
    """The processes of bank on one port, one after the other."""

    def __init__(self, name: str, folder: Path, command: list[str]) -> None:
        self.name, self.log = name, folder / f"{name}.log"
        self.port, self.inspector, self.link = Port(), Port(), Port()
        self.command = [*command, f"--listen={self.port.address}"]
        self.command.append(f"--inspect={self.inspector.address}")
        self.process: subprocess.Popen[bytes] | None = None

    def start(self) -> None:
        with self.log.open("a") as log:
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log, env=ENVIRONMENT)

    def signal(self, number: int) -> None:
        if self.process:
            self.process.send_signal(number)

    def check_alive(self) -> None:
        if self.process and self.process.poll() is not None:
            sys.exit(f"{self.name} has exited with status {self.process.returncode}")

    def is_ready(self) -> bool:
        self.check_alive()
        return Call(self.port, "GET", "/healthz").response().status == 200

    def has_read_all_requests(self) -> bool:
        """Returns false while the kernel has connections or bytes that the node has not taken."""
        sockets = map(str.split, Path("/proc/net/tcp").read_text().splitlines()[1:])
        queues = [it[4] for it in sockets if it[1].endswith(f":{self.port.number:04X}")]
        return all(queue.endswith(":00000000") for queue in queues)

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()
        self.process = None

    def terminate(self) -> None:
        assert self.process
        self.signal(signal.SIGTERM)
        if status := self.process.wait(PATIENCE):
            sys.exit(f"{self.name} has exited with status {status} on SIGTERM")
        self.process = None

    def shards(self) -> int:
        metrics = Call(self.inspector, "GET", "/metrics").response().body
        return sum(map(int, re.findall(r"^zctor_durable_shards\{.*\} (\d+)$", metrics, re.MULTILINE)))

    def times_logged(self, text: str) -> int:
        return self.log.read_text().count(text)


class Record(NamedTuple):
    seconds: float
    request: str
    response: Response


class Fleet:
    """Three nodes that run wallets. A request goes to any node that is in service."""

    def __init__(self, program: Path, folder: Path, url: str, own_cluster: bool) -> None:
        command = [str(program), f"--store={url}"]
        self.owners = [Node(f"bank-{number}", folder, command) for number in range(3)]
        self.nodes = list(self.owners)
        if own_cluster:
            self.nodes.append(Node("caller", folder, [*command, "--caller-only"]))
            for node in self.nodes:
                node.command += [f"--node={node.name}", f"--link={node.link.address}"]
        # Held while a request is sent, so that a node gets none after it has been withdrawn.
        self.lock = threading.Lock()
        self.in_service: list[Node] = []
        self.records: list[Record] = []

    def start(self, *nodes: Node) -> None:
        for node in nodes:
            node.start()
        for node in nodes:
            self.admit(node)

    def admit(self, node: Node) -> None:
        wait_until(f"{node.name} is ready", node.is_ready)
        with self.lock:
            self.in_service.append(node)

    def withdraw(self, node: Node) -> None:
        with self.lock:
            self.in_service.remove(node)

    def terminate(self, node: Node) -> None:
        """Stops a node as Kubernetes does: the last requests arrive, and may be open at SIGTERM."""
        self.withdraw(node)
        wait_until(f"{node.name} has read its requests", node.has_read_all_requests)
        node.terminate()

    def kill(self) -> None:
        with self.lock:
            self.in_service.clear()
        for node in self.nodes:
            node.kill()

    def check_alive(self) -> None:
        for node in self.nodes:
            node.check_alive()

    def request(self, method: str, path: str, id: str = "") -> Response:
        with self.lock:
            if not self.in_service:
                return REFUSED
            node, begun = random.choice(self.in_service), time.monotonic()
            call = Call(node.port, method, path, id)
        response = call.response()
        request = f"{method} {path} on {node.name}"
        self.records.append(Record(time.monotonic() - begun, request, response))
        return response

    def even_shards(self) -> list[int] | None:
        """Returns the shards of each node, if all shards have an owner and are spread evenly."""
        self.check_alive()
        shards = [node.shards() for node in self.nodes]
        owned = shards[: len(self.owners)]
        if sum(shards) == sum(owned) == SHARDS and max(owned) - min(owned) <= 1:
            return shards
        # A scrape takes more processor time than many requests.
        time.sleep(0.2)
        return None
