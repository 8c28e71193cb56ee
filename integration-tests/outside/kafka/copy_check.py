"""Feeds the topic `input`, and compares the committed records of the topic `output` with it. Uses librdkafka."""

import sys
import threading
from collections import Counter
from collections.abc import Callable, Sequence

from cluster import KAFKA, TIMEOUT_SECONDS, Process, inject_faults, until
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic

MINUTES = float(sys.argv[4]) if len(sys.argv) > 4 else 2
CLIENT = {"bootstrap.servers": KAFKA, "log_level": 0, "reconnect.backoff.max.ms": 1000}
PARTITIONS, KEYS = 8, 400


def create_topics(*names: str, partitions: int = PARTITIONS) -> None:
    admin = AdminClient(CLIENT)
    for created in admin.create_topics([NewTopic(name, partitions) for name in names], operation_timeout=30).values():
        created.result()


class Reader:
    """Reads a topic from its start."""

    def __init__(self, topic: str, isolation: str = "read_committed") -> None:
        self.consumer = Consumer(CLIENT | {
            "group.id": "check", "enable.auto.commit": False, "enable.partition.eof": True,
            "isolation.level": isolation, "auto.offset.reset": "error", "check.crcs": True,
        })
        numbers = self.consumer.list_topics(topic, TIMEOUT_SECONDS).topics[topic].partitions
        self.consumer.assign([TopicPartition(topic, number, OFFSET_BEGINNING) for number in numbers])
        self.partitions: dict[int, list[bytes]] = {number: [] for number in numbers}
        self.ends: dict[int, int] = {}

    def poll(self) -> int:
        """Returns the number of records so far."""
        while (message := self.consumer.poll(0)) is not None:
            if message.error():
                assert message.error().code() == KafkaError._PARTITION_EOF, message.error()
                self.ends[message.partition()] = message.offset()
            else:
                self.partitions[message.partition()].append(message.value())
        return sum(map(len, self.partitions.values()))

    def values(self) -> list[bytes]:
        return [value for values in self.partitions.values() for value in values]

    def to_end(self) -> "Reader":
        def is_at_end() -> bool:
            self.poll()
            return self.ends.keys() == self.partitions.keys()

        until("the end of a topic", is_at_end)
        self.consumer.close()
        return self


class Copy:
    """Writes the numbers from 0 on, 200 a second. One reader follows the output throughout the faults."""

    def __init__(self, write: Callable[[int], object] | None = None, backlog: int = 0) -> None:
        create_topics("input", "output")
        self.producer = Producer(CLIENT | {"enable.idempotence": True, "linger.ms": 50})
        self.output = Reader("output")
        self.written = 0
        self.stopping = threading.Event()
        self.feeder = threading.Thread(target=self.feed, args=(write or self.produce, backlog), daemon=True)
        self.feeder.start()

    def produce(self, number: int) -> None:
        self.producer.produce("input", str(number), str(number % KEYS), number % PARTITIONS)
        self.producer.poll(0)

    def feed(self, write: Callable[[int], object], backlog: int) -> None:
        while self.written < backlog or not self.stopping.wait(0.2):
            for _ in range(40):
                write(self.written)
                self.written += 1

    def disturb(self, clients: Sequence[Process]) -> None:
        """Injects faults, and then ends the input."""
        inject_faults(MINUTES, clients, self.output.poll)
        assert self.feeder.is_alive()
        self.stopping.set()
        self.feeder.join()
        print(f"{self.output.poll()} records committed by the end of the faults")
        assert self.producer.flush(TIMEOUT_SECONDS) == 0

    def verify(self, needs_aborts: bool = True) -> None:
        """The output must have each number once, in ascending order in each partition, and no open transaction."""
        try:
            until("the whole output", lambda: self.output.poll() >= self.written, TIMEOUT_SECONDS + 10 * MINUTES)
            stored = Reader("output", "read_uncommitted").to_end()

            def is_stable() -> bool:
                self.output.poll()
                return all(self.output.ends.get(number, 0) >= end for number, end in stored.ends.items())

            until("the end of all transactions", is_stable)
        finally:
            found, expected = Counter(map(int, self.output.values())), Counter(range(self.written))
            print(f"{self.written} records: {(expected - found).total()} missing, {(found - expected).total()} repeated")
        assert found == expected
        assert all(values == sorted(values, key=int) for values in self.output.partitions.values()), "wrong order"
        assert Reader("output").to_end().partitions == self.output.partitions, "a later reader has other records"
        aborted = len(stored.values()) - self.written
        markers = sum(stored.ends.values()) - len(stored.values())
        print(f"the log also has {aborted} aborted records and {markers} markers")
        assert markers and (aborted or not needs_aborts)
        self.output.consumer.close()
