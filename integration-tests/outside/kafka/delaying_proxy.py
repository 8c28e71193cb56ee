"""A proxy for the Kafka ports of the brokers, which can delay an EndTxn request."""

import socket
import threading
from collections.abc import Callable
from contextlib import suppress

from cluster import PORTS, TIMEOUT_SECONDS

HOST = "127.0.0.1"
BROKER_PORTS = {port + 7: port + 5 for port in PORTS}
END_TXN = (26).to_bytes(2)


def spawn(target: Callable[..., None], *arguments: object) -> None:
    threading.Thread(target=target, args=arguments, daemon=True).start()


def frame(source: socket.socket) -> bytes:
    """Returns a request or response with its size; nothing if the connection is closed."""
    size = source.recv(4, socket.MSG_WAITALL)
    return size and size + source.recv(int.from_bytes(size), socket.MSG_WAITALL)


class DelayingProxy:
    def __init__(self) -> None:
        self.bootstrap = ",".join(f"{HOST}:{port}" for port in BROKER_PORTS)
        self.is_delaying = False
        self.delayed: list[tuple[socket.socket, bytes, threading.Event]] = []
        for port, target in BROKER_PORTS.items():
            spawn(self.accept, socket.create_server((HOST, port)), target)

    def delay_next(self) -> None:
        """Keeps the next EndTxn and disconnects its client, which then repeats it."""
        self.is_delaying = True

    def deliver(self) -> None:
        """Sends the request on its original connection, and waits until the broker responds or disconnects."""
        broker, request, ended = self.delayed.pop()
        assert not ended.is_set(), "the connection ended before the delayed request was sent"
        broker.sendall(request)
        assert ended.wait(TIMEOUT_SECONDS)

    def accept(self, server: socket.socket, target: int) -> None:
        while True:
            client, _ = server.accept()
            connection = client, socket.create_connection((HOST, target)), threading.Event()
            spawn(self.requests, *connection)
            spawn(self.responses, *connection)

    def requests(self, client: socket.socket, broker: socket.socket, ended: threading.Event) -> None:
        with suppress(OSError):
            while request := frame(client):
                if self.is_delaying and request[4:6] == END_TXN:
                    self.is_delaying = False
                    self.delayed.append((broker, request, ended))
                    client.shutdown(socket.SHUT_RDWR)
                    return
                broker.sendall(request)

    def responses(self, client: socket.socket, broker: socket.socket, ended: threading.Event) -> None:
        with suppress(OSError):
            while response := frame(broker):
                for port, target in BROKER_PORTS.items():
                    response = response.replace(HOST.encode() + target.to_bytes(4), HOST.encode() + port.to_bytes(4))
                client.sendall(response)
            client.shutdown(socket.SHUT_RDWR)
        ended.set()
