"""Works on a queue, until it is interrupted. Survives a change of leader, also in the middle of a message.

python3 worker.py emails orders localhost:7070
"""

import queue
import sys
import threading
import time
import uuid
from collections.abc import Callable

import grpc
from millrace.v1 import admin_pb2, admin_pb2_grpc, queue_pb2, queue_pb2_grpc


class Worker:
    """Keeps a stream to every broker, which hands out messages of the partitions that it leads, here one at a time."""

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
            outbox.put(queue_pb2.WorkRequest(credit={"messages": 1, "bytes": 1 << 20}))
            try:
                with grpc.insecure_channel(broker) as channel:
                    for response in queue_pb2_grpc.QueueServiceStub(channel).Work(iter(outbox.get, None)):
                        for message in response.deliveries.messages:
                            threading.Thread(target=self.work, args=(broker, message), daemon=True).start()
                        heard = self.unheard.get(response.settled.id)
                        # Settled, or the lease is over. Brokers that do not lead the partition answer `retryable`.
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
        except Exception as error:  # The queue has it tried again after a pause.
            outcome = {"settle_as": queue_pb2.RETRY, "reason": str(error)}
        self.in_hand.pop(place, None)
        self.settle(message, outcome)
        self.outboxes[broker].put(queue_pb2.WorkRequest(credit={"messages": 1, "bytes": len(message.value) + 1}))

    def settle(self, message: queue_pb2.QueueMessage, outcome: dict) -> None:
        """Says how a message ended, until the broker that leads its partition has heard it."""
        with self.lock:
            self.settlements += 1
            number = self.settlements
        heard = self.unheard[number] = threading.Event()
        while not heard.is_set():
            self.tell(message, outcome, number)
            heard.wait(1)
        del self.unheard[number]

    def tell(self, message: queue_pb2.QueueMessage, outcome: dict, number: int = 0) -> None:
        """Tells every broker: the one that leads the partition acts on it."""
        lease = {"partition": message.partition, "offset": message.offset, "attempt": message.attempt}
        request = queue_pb2.WorkRequest(settle={"id": number, "settlements": [lease | outcome]})
        for outbox in list(self.outboxes.values()):
            outbox.put(request)

    def run(self, bootstrap: str) -> None:
        """Shows every second that the worker lives, and extends the leases of what it has in hand."""
        for second in range(sys.maxsize):
            if second % 10 == 0:
                for broker in brokers([bootstrap, *self.outboxes]):
                    self.connect(broker)
            for outbox in list(self.outboxes.values()):
                outbox.put(queue_pb2.WorkRequest(ping={"number": second + 1}))
            for message in list(self.in_hand.values()):
                self.tell(message, {"settle_as": queue_pb2.EXTEND})
            time.sleep(1)


def brokers(known: list[str]) -> list[str]:
    """All brokers of the cluster, from the first that answers."""
    for broker in known:
        with grpc.insecure_channel(broker) as channel:
            try:
                request = admin_pb2.DescribeClusterRequest()
                cluster = admin_pb2_grpc.AdminServiceStub(channel).DescribeCluster(request, timeout=3)
                return [f"{one.endpoint.host}:{one.endpoint.port}" for one in cluster.brokers if one.state != "removed"]
            except grpc.RpcError as error:
                print(f"{broker}: {error.details()}", file=sys.stderr)
    return []


def create(name: str, topic: str, bootstrap: str) -> None:
    """Creates a queue that begins with what is in the topic, unless there is one."""
    request = queue_pb2.CreateQueueRequest(queue=name, topic=topic, from_start=True)
    with grpc.insecure_channel(bootstrap) as channel:
        while True:
            try:
                queue_pb2_grpc.QueueServiceStub(channel).CreateQueue(request, timeout=30)
                return
            except grpc.RpcError as error:
                if error.code() == grpc.StatusCode.ALREADY_EXISTS:
                    return
                if error.code() != grpc.StatusCode.UNAVAILABLE:
                    raise
                time.sleep(1)  # This broker may not know a new topic yet.


def send(message: queue_pb2.QueueMessage) -> None:
    """What this worker does. It may take as long as it must; an exception has the message tried again."""
    print(f"sent {message.value.decode()}", flush=True)


if __name__ == "__main__":
    queue_name, topic_name, first_broker = sys.argv[1:]
    create(queue_name, topic_name, first_broker)
    Worker(queue_name, send).run(first_broker)
