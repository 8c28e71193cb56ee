"""Defines the rows of the tables."""

from dataclasses import dataclass

CLIENTS = {"kafka": "Kafka's client", "native": "native client"}


@dataclass(frozen=True)
class Row:
    group: str
    """The name for --only."""
    title: str
    workload: str
    figure: str
    client: str
    """The client of Millrace: kafka, kafka-batches, native or amqp."""
    rival_client: str
    """The client of the other system."""


def _default_clients(group: str, workload: str, title: str, **units: str) -> list[Row]:
    return [Row(group, f"{title}, {name}: {unit}", workload, figure, client, "kafka") for client, name in CLIENTS.items() for figure, unit in units.items()]


def _large_batches(group: str, workload: str, title: str, **units: str) -> list[Row]:
    clients = {"kafka-batches": CLIENTS["kafka"], "native": CLIENTS["native"]}
    return [Row(group, f"{title}, {name}: {unit}", workload, figure, client, "kafka-batches") for client, name in clients.items() for figure, unit in units.items()]


# Rows with the same workload are measured in the same rounds, and share the turns that they have in common.
SMALL_WRITES = [
    *_default_clients("one-at-a-time", "one-at-a-time", "One record at a time", median_ms="ms until consumed", ack_ms="ms until acknowledged", cpu_ms="CPU ms per record"),
    *_default_clients("end-to-end", "end-to-end", "1,000 records/s", median_ms="median ms", p99_ms="99th percentile ms", cpu_ms="CPU ms per record"),
    *_default_clients("one-partition", "one-partition", "One partition", mb_per_s="MB/s"),
    *_default_clients("six-partitions", "produce", "Six partitions", mb_per_s="MB/s"),
]
BATCHES = _large_batches("batches", "produce", "Large batches", mb_per_s="MB/s", cpu_per_gb="CPU seconds per GB")
REPLAY = _large_batches("replay", "replay", "Replay", mb_per_s="MB/s")
TRANSACTIONS = [Row("transactions", "One producer, 100 records each: transactions/s", "transactions", "rate", "kafka", "kafka")]
SHARE_GROUP = [
    Row("share-group", "`ShareConsumerPerformance`: records/s", "share-group", "rate", "kafka", "kafka"),
    Row("share-group", "`ShareConsumerPerformance`, after the first record: records/s", "share-group", "steady_rate", "kafka", "kafka"),
]
QUEUE = [
    Row("queue", "Ten consumers with prefetch 100: messages/s", "queue", "rate", "amqp", "amqp"),
    Row("queue", "Ten consumers with prefetch 100: median ms", "queue", "median_ms", "amqp", "amqp"),
    Row("queue", "Ten consumers with prefetch 1: messages/s", "queue-prefetch-1", "rate", "amqp", "amqp"),
    Row("request-reply", "Request and direct reply: median ms", "request-reply", "median_ms", "amqp", "amqp"),
]
FAILOVER = [Row("failover", "Longest pause after `kill -9` of a leader: s", "failover", "pause_s", "kafka", "kafka")]


@dataclass(frozen=True)
class Setup:
    title: str
    brokers: int
    has_tls: bool
    max_warm_up_seconds: float
    """For each system."""
    rows: list[Row]


SETUPS = {
    "cluster": Setup("Three brokers", 3, False, 480, [*SMALL_WRITES, *BATCHES, *REPLAY, *TRANSACTIONS, *SHARE_GROUP, *QUEUE, *FAILOVER]),
    "standalone": Setup("One broker", 1, False, 160, SMALL_WRITES),
    "tls": Setup("Three brokers with TLS", 3, True, 300, BATCHES),
}
