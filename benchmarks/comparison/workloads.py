"""Defines the topics that are written once, and the workloads that share them."""

from dataclasses import dataclass, replace

from .clusters import Cluster

Figures = dict[str, float]


@dataclass(frozen=True)
class History:
    topic: str
    partitions: int
    writer: str
    """A client of LoadMain."""
    megabytes: int = 0
    """0 means the flight events."""
    run_length: int = 1
    """The number of consecutive records for one partition."""
    records_per_flush: int = 0
    """Gives every system the same batches. With linger.ms=5, 100 corresponds to 20,000 records/s."""
    copies: int = 1
    """How often the flight events are written."""


LARGE = History("large", 6, "kafka-batches", 256, 250)
HUNDRED = History("hundred", 100, "kafka", 150, 15)
THOUSAND = History("thousand", 1000, "kafka", 150, 15)
FLIGHTS = History("flights", 100, "kafka-flushed", records_per_flush=100)
FLIGHTS_LZ4 = History("flights-lz4", 100, "kafka-flushed-lz4", records_per_flush=100)
FLIGHT_BATCHES = History("flight-batches", 100, "kafka-batches", copies=10)
FRESH = History("fresh", 6, "kafka-batches", 3000, 250)
SINGLES = History("singles", 100, "kafka-flushed", 100, records_per_flush=100)


@dataclass(frozen=True)
class Reading:
    history: History
    action: str = "replay"
    is_cold: bool = False
    is_one_partition: bool = False


# They are measured in this order. A latency workload adds records, so it follows the replay of its topic.
READINGS = {
    "fresh": Reading(FRESH, "fresh"),
    "replay": Reading(LARGE),
    "replay-cold": Reading(LARGE, is_cold=True),
    "replay-one": Reading(LARGE, is_one_partition=True),
    "flight-batches": Reading(FLIGHT_BATCHES),
    "librdkafka": Reading(LARGE, "kcat"),
    "replay-100": Reading(HUNDRED),
    "flights": Reading(FLIGHTS, is_cold=True),
    "flights-one": Reading(FLIGHTS, is_cold=True, is_one_partition=True),
    "flights-lz4": Reading(FLIGHTS_LZ4, is_cold=True),
    "flights-lz4-one": Reading(FLIGHTS_LZ4, is_cold=True, is_one_partition=True),
    "singles": Reading(SINGLES, is_cold=True),
    "singles-one": Reading(SINGLES, is_cold=True, is_one_partition=True),
    "latency-100": Reading(HUNDRED, "latency"),
    "tail": Reading(LARGE, "tail"),
    "replay-1000": Reading(THOUSAND),
    "latency-1000": Reading(THOUSAND, "latency"),
    "memory": Reading(LARGE, "memory"),
}


@dataclass(frozen=True)
class Turn:
    cluster: Cluster
    client: str
    workload: str
    flushes: bool = False
    """Whether the topic has Kafka's setting flush.messages=1."""

    @property
    def title(self) -> str:
        return f"{self.cluster.title}{' with flush' if self.flushes else ''}, {self.client}"

    def history(self, round_number: int | None) -> History:
        """Returns the topic for a round, or for the warm-up.

        Millrace reads a large range differently the first time, so each cold replay of large batches has its own topic.
        """
        shared = READINGS[self.workload].history
        is_own = self.workload == "replay-cold" and round_number is not None
        return replace(shared, topic=f"unread.{self.client}.{round_number}") if is_own else shared
