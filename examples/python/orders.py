"""Publishes orders, reads them all, and reads them for a group, which continues where it committed.

python3 orders.py [BROKERS]
"""

import os
import queue
import sys
import threading
import time
import uuid
from collections.abc import Callable, Iterator, Sequence
from concurrent.futures import Future

import grpc
from millrace.v1 import (
    admin_pb2,
    admin_pb2_grpc,
    fetch_pb2,
    fetch_pb2_grpc,
    group_pb2,
    group_pb2_grpc,
    produce_pb2,
    produce_pb2_grpc,
)

brokers = sys.argv[1] if len(sys.argv) > 1 else os.environ.get("MILLRACE_BOOTSTRAP", "localhost:7070")
channel = grpc.insecure_channel(brokers.split(",")[0])
admin = admin_pb2_grpc.AdminServiceStub(channel)
writing = produce_pb2_grpc.ProduceServiceStub(channel)
reading = fetch_pb2_grpc.FetchServiceStub(channel)
positions = group_pb2_grpc.PositionServiceStub(channel)

WORTH_A_RETRY = (
    grpc.StatusCode.UNAVAILABLE,
    grpc.StatusCode.DEADLINE_EXCEEDED,
    grpc.StatusCode.RESOURCE_EXHAUSTED,
    grpc.StatusCode.UNKNOWN,
)


def create(topic: str) -> None:
    """Creates a topic, unless there is one."""
    try:
        admin.CreateTopic(admin_pb2.CreateTopicRequest(name=topic, partitions=4), timeout=30)
    except grpc.RpcError as error:
        if error.code() != grpc.StatusCode.ALREADY_EXISTS:
            raise


class Publisher:
    """Sends requests for one thread. Producer and sequence keep a second try from storing the records twice."""

    def __init__(self) -> None:
        self.producer = str(uuid.uuid4())
        self.sequence = 0

    def request(self, topic: str, records: list[produce_pb2.PublishRecord]) -> produce_pb2.PublishRequest:
        self.sequence += 1
        return produce_pb2.PublishRequest(topic=topic, records=records, producer=self.producer, sequence=self.sequence)

    def publish(self, topic: str, records: list[produce_pb2.PublishRecord]) -> None:
        for result in self.send(topic, records):
            if result.HasField("error"):
                raise RuntimeError(result.error.message)

    def send(self, topic: str, records: list[produce_pb2.PublishRecord]) -> list[produce_pb2.PublishResult]:
        """Returns the result of each record, after retries for up to two minutes."""
        request = self.request(topic, records)
        deadline = time.monotonic() + 120  # An oversized request also fails with RESOURCE_EXHAUSTED.
        while True:
            try:
                results = writing.Publish(request, timeout=30).results
                if not any(result.error.retryable for result in results) or time.monotonic() > deadline:
                    return list(results)
            except grpc.RpcError as error:
                if error.code() not in WORTH_A_RETRY or time.monotonic() > deadline:
                    raise
            time.sleep(0.2)


class Producer:
    """Buffers the records of any number of threads, and sends them in their order, one batch at a time."""

    BATCH_BYTES = 1_000_000
    BUFFER_RECORDS = 10_000

    def __init__(self, topic: str) -> None:
        self.topic = topic
        self.publisher = Publisher()
        self.waiting: queue.Queue[tuple[produce_pb2.PublishRecord, Future[int]]] = queue.Queue(self.BUFFER_RECORDS)
        threading.Thread(target=self.run, daemon=True).start()

    def send(self, record: produce_pb2.PublishRecord) -> Future[int]:
        """Returns the future offset. Wait for it before the program ends. Raises queue.Full after a minute without room."""
        stored: Future[int] = Future()
        stored.set_running_or_notify_cancel()
        self.waiting.put((record, stored), timeout=60)
        return stored

    def run(self) -> None:
        while True:
            batch = [self.waiting.get()]
            size = batch[0][0].ByteSize()
            while size < self.BATCH_BYTES and not self.waiting.empty():
                batch.append(self.waiting.get())
                size += batch[-1][0].ByteSize()
            try:
                results = self.publisher.send(self.topic, [record for record, _ in batch])
            except Exception as error:
                for _, stored in batch:
                    stored.set_exception(error)
                continue
            for (_, stored), result in zip(batch, results, strict=True):
                if result.HasField("error"):
                    stored.set_exception(RuntimeError(result.error.message))
                else:
                    stored.set_result(result.offset)


def read_all(topic: str) -> Iterator[fetch_pb2.SubscribedRecord]:
    """Yields all records of a topic, up to its present end."""
    request = fetch_pb2.ReadRequest(base={"topic": topic}, to={"end": True})
    for message in reading.Read(request):
        yield from message.records


def commit(request: group_pb2.CommitRequest) -> None:
    """Commits positions. Parts whose leader is changing are retried for two minutes."""
    deadline = time.monotonic() + 120
    while True:
        results = zip(request.parts, positions.Commit(request, timeout=30).results, strict=True)
        failed = [(part, result.error) for part, result in results if result.HasField("error")]
        if not failed:
            return
        for _, error in failed:
            if not error.retryable or time.monotonic() > deadline:
                raise RuntimeError(error.message)
        request = group_pb2.CommitRequest(group=request.group, parts=[part for part, _ in failed])
        time.sleep(0.2)


def read(topic: str, group: str, handle: Callable[[Sequence[fetch_pb2.SubscribedRecord]], bool]) -> None:
    """Reads for a group, up to the present end or until `handle` returns False, and commits what was handled."""
    request = fetch_pb2.ReadRequest(base={"topic": topic, "group": group}, to={"end": True})
    stream = reading.Read(request)
    for message in stream:
        if not message.positions:  # The first response and the heartbeats have nothing to commit.
            continue
        go_on = handle(message.records)
        commit(group_pb2.CommitRequest(group=group, parts=message.positions))
        if not go_on:
            stream.cancel()
            return


def main() -> None:
    create("orders")
    customers = ["ada", "bob", "eve"]
    orders = [
        produce_pb2.PublishRecord(key=customer.encode(), value=f"tea for {customer}".encode()) for customer in customers
    ]
    producer = Producer("orders")
    for stored in [producer.send(order) for order in orders]:
        stored.result()
    print(f"published {len(orders)} orders")

    print(f"the topic has {sum(1 for _ in read_all('orders'))} records")

    def bill(records: Sequence[fetch_pb2.SubscribedRecord]) -> bool:
        for record in records:
            print(f"billed {record.key.decode()}: {record.value.decode()}")
        return True

    read("orders", "billing", bill)


if __name__ == "__main__":
    try:
        main()
    except grpc.RpcError as failure:
        sys.exit(f"{failure.code().name}: {failure.details()}")
