"""Processes a queue until it is interrupted. It survives a change of leader, also in the middle of a message."""

import argparse
import itertools
import os
import queue
import sys
import threading
import time
import uuid
from collections.abc import Callable

import grpc
from millrace.v1 import admin_pb2, admin_pb2_grpc, queue_pb2, queue_pb2_grpc

# Only the number of messages limits this worker, so it grants more bytes than any message has.
CREDIT = queue_pb2.WorkRequest(credit={"messages": 1, "bytes": 1 << 30})
# Messages can exceed gRPC's default of 4 MiB.
OPTIONS = [("grpc.max_receive_message_length", -1)]


class Worker:
    """Keeps a stream to every broker, because each delivers only the messages of the partitions that it leads."""

    def __init__(self, name: str, handle: Callable[[queue_pb2.QueueMessage], None]) -> None:
        self.name = name
        self.handle = handle
        self.session = uuid.uuid4().bytes
        self.outboxes: dict[str, queue.SimpleQueue] = {}  # by broker
        self.in_hand: dict[tuple, queue_pb2.QueueMessage] = {}  # by partition and offset
        self.unheard: dict[int, threading.Event] = {}  # settlements that no broker has acted on, by id
        self.settlements = 0
        self.lock = threading.Lock()

    def connect(self, broker: str) -> None:
        if broker not in self.outboxes:
            self.outboxes[broker] = queue.SimpleQueue()
            threading.Thread(target=self.listen, args=(broker,), daemon=True).start()

    def listen(self, broker: str) -> None:
        """Reads what a broker sends. A broken stream is opened again with the same session, which keeps the leases."""
        while True:
            outbox = self.outboxes[broker] = queue.SimpleQueue()
            outbox.put(queue_pb2.WorkRequest(hello={"queue": self.name, "session_id": self.session}))
            outbox.put(CREDIT)
            try:
                with grpc.insecure_channel(broker, OPTIONS) as channel:
                    for response in queue_pb2_grpc.QueueServiceStub(channel).Work(iter(outbox.get, None)):
                        for message in response.deliveries.messages:
                            threading.Thread(target=self.work, args=(broker, message), daemon=True).start()
                        heard = self.unheard.get(response.settled.id)
                        # Only the leader's answer is final. The other brokers answer with a retryable error.
                        if heard and not response.settled.results[0].error.retryable:
                            heard.set()
            except grpc.RpcError as error:
                print(f"{broker}: {error.details()}", file=sys.stderr)
            outbox.put(None)
            time.sleep(1)

    def work(self, broker: str, message: queue_pb2.QueueMessage) -> None:
        place = (message.partition, message.offset)
        self.in_hand[place] = message
        try:
            self.handle(message)
            outcome = {"settle_as": queue_pb2.ACK}
        except Exception as error:  # The queue retries the message after a pause.
            outcome = {"settle_as": queue_pb2.RETRY, "reason": str(error)}
        self.in_hand.pop(place, None)
        self.settle(message, outcome)
        self.outboxes[broker].put(CREDIT)

    def settle(self, message: queue_pb2.QueueMessage, outcome: dict) -> None:
        """Sends the result of a message until the leader of its partition has answered."""
        with self.lock:
            self.settlements += 1
            number = self.settlements
        heard = self.unheard[number] = threading.Event()
        while not heard.is_set():
            self.tell(message, outcome, number)
            heard.wait(1)
        del self.unheard[number]

    def tell(self, message: queue_pb2.QueueMessage, outcome: dict, number: int = 0) -> None:
        """Sends a settlement to every broker. Only the leader of the partition applies it."""
        lease = {"partition": message.partition, "offset": message.offset, "attempt": message.attempt}
        request = queue_pb2.WorkRequest(settle={"id": number, "settlements": [lease | outcome]})
        for outbox in list(self.outboxes.values()):
            outbox.put(request)

    def run(self, bootstrap: list[str]) -> None:
        """Sends a ping every second, and extends the leases of the messages that are being processed."""
        for second in range(sys.maxsize):
            if second % 10 == 0:
                for broker in brokers([*bootstrap, *self.outboxes]):
                    self.connect(broker)
            for outbox in list(self.outboxes.values()):
                outbox.put(queue_pb2.WorkRequest(ping={"number": second + 1}))
            for message in list(self.in_hand.values()):
                self.tell(message, {"settle_as": queue_pb2.EXTEND})
            time.sleep(1)


def brokers(known: list[str]) -> list[str]:
    """Returns the addresses of all brokers, from the first one that answers."""
    for broker in known:
        with grpc.insecure_channel(broker) as channel:
            try:
                request = admin_pb2.DescribeClusterRequest()
                cluster = admin_pb2_grpc.AdminServiceStub(channel).DescribeCluster(request, timeout=3)
                return [f"{one.endpoint.host}:{one.endpoint.port}" for one in cluster.brokers if one.state != "removed"]
            except grpc.RpcError as error:
                print(f"{broker}: {error.details()}", file=sys.stderr)
    return []


def create(name: str, topic: str, bootstrap: list[str]) -> None:
    """Creates the queue unless it exists. A new queue starts at the beginning of the topic."""
    request = queue_pb2.CreateQueueRequest(queue=name, topic=topic, from_start=True)
    for broker in itertools.cycle(bootstrap):
        with grpc.insecure_channel(broker) as channel:
            try:
                queue_pb2_grpc.QueueServiceStub(channel).CreateQueue(request, timeout=30)
                return
            except grpc.RpcError as error:
                if error.code() == grpc.StatusCode.ALREADY_EXISTS:
                    return
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    sys.exit(f"{error.code().name}: {error.details()}")
                print(f"retrying after an error of {broker}: {error.details()}", file=sys.stderr)
        time.sleep(1)


def send(message: queue_pb2.QueueMessage) -> None:
    """Processes one message, which may take any time. If it raises an exception, the queue retries the message."""
    print(f"sent {message.value.decode()}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("queue")
    parser.add_argument("topic")
    parser.add_argument("brokers", nargs="?", default=os.environ.get("MILLRACE_BOOTSTRAP", "localhost:7070"))
    arguments = parser.parse_args()

    bootstrap = arguments.brokers.split(",")
    try:
        create(arguments.queue, arguments.topic, bootstrap)
        Worker(arguments.queue, send).run(bootstrap)
    except KeyboardInterrupt:
        sys.exit(130)


if __name__ == "__main__":
    main()
