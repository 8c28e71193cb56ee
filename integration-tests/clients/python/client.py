"""The functions of orders.py with 1,000 records: a group resumes where it committed, and the broker filters.

PYTHONPATH=stubs:examples/python python3 client.py localhost:7070
"""

import json
import uuid
from concurrent.futures import ThreadPoolExecutor

from millrace.v1 import admin_pb2, common_pb2, fetch_pb2, produce_pb2

from orders import Producer, Publisher, admin, read, reading, writing


def publish_concurrently() -> None:
    topic = f"concurrent-{uuid.uuid4()}"
    admin.CreateTopic(admin_pb2.CreateTopicRequest(name=topic, partitions=1), timeout=30)
    producer = Producer(topic)
    records = [produce_pb2.PublishRecord(value=str(number).encode()) for number in range(300)]
    with ThreadPoolExecutor(30) as threads:
        offsets = list(threads.map(lambda record: producer.send(record).result(), records))
    assert sorted(offsets) == list(range(300))


def main() -> None:
    publish_concurrently()
    topic = f"orders-{uuid.uuid4()}"
    admin.CreateTopic(admin_pb2.CreateTopicRequest(name=topic, partitions=4), timeout=30)

    orders = [
        produce_pb2.PublishRecord(
            key=f"customer-{number % 37}".encode(),
            value=json.dumps({"number": number, "note": "x" * 500}).encode(),
            headers=[common_pb2.RecordHeader(key="region", value=region(number))],
        )
        for number in range(1000)
    ]
    batches = [orders[first : first + 100] for first in range(0, 1000, 100)]
    publisher = Publisher()
    for records in batches[:5]:
        publisher.publish(topic, records)
    # As a stream, requests leave without waiting, and are stored and answered one after the other.
    requests = (publisher.request(topic, records) for records in batches[5:])
    assert len(list(writing.PublishStream(requests))) == 5

    seen: set[int] = set()
    last_of_key: dict[bytes, int] = {}

    def handle(records: list) -> None:
        for record in records:
            number = json.loads(record.value)["number"]
            assert number > last_of_key.get(record.key, -1), f"{record.key} is in order"
            assert record.headers[0].value == region(number)
            assert number not in seen, f"{number} comes once"
            last_of_key[record.key] = number
            seen.add(number)

    read(topic, "billing", lambda records: handle(records) is not None)  # It goes away after the first message.
    before = len(seen)
    assert 0 < before < 1000, f"the first message has {before} records"
    read(topic, "billing", lambda records: handle(records) is None)
    assert len(seen) == 1000

    north = 0
    filtered = reading.Subscribe(
        fetch_pb2.SubscribeRequest(
            topic=topic,
            **{"from": fetch_pb2.StartPoint(start=True)},
            stop_at_end=True,
            where=[fetch_pb2.HeaderFilter(key="region", values=[b"north"])],
            without_values=True,
        ),
    )
    for message in filtered:
        assert all(record.headers[0].value == b"north" and not record.value for record in message.records)
        north += len(message.records)
    assert north == 500

    print(
        f"1,000 records published; {before} read and committed, then the other {1000 - before}; {north} pass the filter"
    )


def region(number: int) -> bytes:
    return b"north" if number % 2 else b"south"


if __name__ == "__main__":
    main()
