"""A TCP proxy in front of PostgreSQL, which cuts connections in the middle of commits."""

import select
import socket
import threading
import time
from contextlib import suppress
from enum import Enum

from kv_harness import HOST, PATIENCE, Port, spawn

# Only a commit sends the state of a wallet to the server.
STATE = b'{"cents":'


class Cut(Enum):
    BEFORE = "before the server gets the commit"
    HALFWAY = "after half of the commit"
    AFTER = "after the server has answered"
    LATE = "with the commit arriving afterwards"
    SILENT = "with the answer lost and the connection left open"


class Proxy:
    def __init__(self, server: Port) -> None:
        self.server, self.port = server, Port()
        self.lock = threading.Lock()
        # The fate of the next commit. The connection that takes it resets it.
        self.next_cut: Cut | None = None
        self.port.socket.listen()
        spawn(self.accept)

    def close(self) -> None:
        self.port.socket.shutdown(socket.SHUT_RDWR)

    def accept(self) -> None:
        with suppress(OSError):
            while True:
                spawn(self.serve, self.port.socket.accept()[0])

    def serve(self, client: socket.socket) -> None:
        with suppress(OSError), client, socket.create_connection((HOST, self.server.number)) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                source = select.select([client, server], [], [])[0][0]
                if not (data := source.recv(1 << 16)):
                    return
                if source is client and STATE in data and (cut := self.take_cut()):
                    cut_connection(cut, client, server, data)
                    return
                (server if source is client else client).sendall(data)

    def take_cut(self) -> Cut | None:
        with self.lock:
            cut, self.next_cut = self.next_cut, None
            return cut


def cut_connection(cut: Cut, client: socket.socket, server: socket.socket, commit: bytes) -> None:
    """Does the part of a cut that comes before both connections are closed."""
    if cut is Cut.BEFORE:
        return
    if cut is Cut.HALFWAY:
        server.sendall(commit[: len(commit) // 2])
        return
    if cut is Cut.LATE:
        # By the end of the pause, the node has probably repeated the commit and made later ones.
        client.shutdown(socket.SHUT_RDWR)
        time.sleep(0.5)
    server.sendall(commit)
    server.settimeout(PATIENCE)
    answer = b""
    # The message ReadyForQuery, whose last byte is the state of the transaction.
    while not answer[:-1].endswith(b"Z\0\0\0\5") and (data := server.recv(1 << 16)):
        answer += data
    while cut is Cut.SILENT and client.recv(1 << 16):
        pass
