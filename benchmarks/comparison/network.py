"""Delays the requests of the load generator or of the brokers, in a relay for each port of the brokers. Needs no privileges."""

import socket
import threading
import time
from collections.abc import Callable
from contextlib import suppress
from queue import Queue

from .clusters import PORTS, preload_library

PORT_SHIFT = 10_000
# The first ports on which only brokers connect: Millrace's cluster, Raft and payload ports, and Kafka's controller port.
PEER_PORTS = (17271, 17371, 17471, 19192)
CHUNK_BYTES = 256 << 10
MAX_CHUNKS = 1024


def delay_network(millis: float, builds: int) -> dict[str, str]:
    """Starts the relays, which end with this process. Returns the environment of a client that uses them."""
    for port in (first + 10 * build + broker for first in (*PORTS.values(), *PEER_PORTS) for build in range(builds) for broker in range(3)):
        _spawn(_accept, socket.create_server(("127.0.0.1", port + PORT_SHIFT)), port, millis / 1000)
    return {"LD_PRELOAD": preload_library("redirect", f"PORT_SHIFT={PORT_SHIFT}")}


def _spawn(task: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=task, args=arguments, daemon=True).start()


def _accept(server: socket.socket, port: int, seconds: float) -> None:
    while True:
        _spawn(_relay, server.accept()[0], port, seconds)


def _relay(client: socket.socket, port: int, seconds: float) -> None:
    with suppress(OSError), client, socket.create_connection(("127.0.0.1", port)) as broker:
        for each in (client, broker):
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        requests: Queue[tuple[float, bytes]] = Queue(MAX_CHUNKS)
        _spawn(_receive, client, requests, seconds)
        _spawn(_send_when_due, requests, broker)
        while response := broker.recv(CHUNK_BYTES):
            client.sendall(response)
        client.shutdown(socket.SHUT_RDWR)


def _receive(client: socket.socket, requests: Queue[tuple[float, bytes]], seconds: float) -> None:
    with suppress(OSError):
        while chunk := client.recv(CHUNK_BYTES):
            requests.put((time.monotonic() + seconds, chunk))
    requests.put((0, b""))


def _send_when_due(requests: Queue[tuple[float, bytes]], broker: socket.socket) -> None:
    with suppress(OSError):
        for due, chunk in iter(requests.get, (0, b"")):
            time.sleep(max(0, due - time.monotonic()))
            broker.sendall(chunk)
        broker.shutdown(socket.SHUT_RDWR)
