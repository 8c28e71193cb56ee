"""Publishes orders, reads them all, and reads them for a group, which continues where it committed.

python3 orders.py localhost:7070
"""

import sys
import time
import uuid
from collections.abc import Callable, Iterator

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

channel = grpc.insecure_channel(sys.argv[1] if len(sys.argv) > 1 else "localhost:7070")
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
    """Sends records until all of them are stored. Producer and sequence keep a second try from storing them twice."""

    def __init__(self) -> None:
        self.producer = str(uuid.uuid4())
        self.sequence = 0

    def request(self, topic: str, records: list) -> produce_pb2.PublishRequest:
        self.sequence += 1
        return produce_pb2.PublishRequest(topic=topic, records=records, producer=self.producer, sequence=self.sequence)

    def publish(self, topic: str, records: list) -> None:
        request = self.request(topic, records)
        deadline = time.monotonic() + 120  # An oversized request also fails with RESOURCE_EXHAUSTED.
        while True:
            try:
                results = writing.Publish(request, timeout=30).results
                failed = [result.error for result in results if result.HasField("error")]
                if not failed:
                    return
                if not failed[0].retryable or time.monotonic() > deadline:
                    raise RuntimeError(failed[0].message)
            except grpc.RpcError as error:
                if error.code() not in WORTH_A_RETRY or time.monotonic() > deadline:
                    raise
            time.sleep(0.2)


def read_all(topic: str) -> Iterator:
    """All records of a topic, up to its present end."""
    request = fetch_pb2.ReadRequest(base={"topic": topic}, to={"end": True})
    for message in reading.Read(request):
        yield from message.records


def read(topic: str, group: str, handle: Callable[[list], bool]) -> None:
    """Reads for a group, up to the present end or until `handle` returns False, and commits what was handled."""
    request = fetch_pb2.ReadRequest(base={"topic": topic, "group": group}, to={"end": True})
    stream = reading.Read(request)
    for message in stream:
        if not message.positions:  # The first response and the heartbeats have nothing to commit.
            continue
        go_on = handle(message.records)
        commit = group_pb2.CommitRequest(group=group, parts=message.positions)
        for result in positions.Commit(commit, timeout=30).results:
            if result.HasField("error"):
                raise RuntimeError(result.error.message)
        if not go_on:
            stream.cancel()
            return


def main() -> None:
    create("orders")
    customers = ["ada", "bob", "eve"]
    orders = [
        produce_pb2.PublishRecord(key=customer.encode(), value=f"tea for {customer}".encode()) for customer in customers
    ]
    Publisher().publish("orders", orders)
    print(f"published {len(orders)} orders")

    print(f"the topic has {sum(1 for _ in read_all('orders'))} records")

    def bill(records: list) -> bool:
        for record in records:
            print(f"billed {record.key.decode()}: {record.value.decode()}")
        return True

    read("orders", "billing", bill)


if __name__ == "__main__":
    main()
