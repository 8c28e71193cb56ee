"""Runs one workload on one cluster."""

import csv
import os
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from datetime import datetime

from .clusters import BENCHMARKS, HOME, Cluster

JDK = f"{os.environ['JAVA_HOME']}/bin/" if "JAVA_HOME" in os.environ else ""
CLASS_PATH = f"{HOME}/classes/compare:{HOME}/dist/millrace/lib/*:{HOME}/lib/rabbitmq/*"
LOG = HOME / "logs" / "load.log"
PERF_TEST_LEAD_IN_SECONDS = 5
PREFETCH_BY_WORKLOAD = {"queue": 100, "queue-prefetch-1": 1}
RESTART_SECONDS = 5
SHARE_GROUP_MEGABYTES = 256
# A tool's JVM lives for seconds, which its optimising compiler would take from the brokers.
SHORT_LIVED_JAVA = [f"{JDK}java", "-Xms512m", "-Xmx512m", "-XX:TieredStopAtLevel=1"]

Figures = dict[str, float]


@dataclass(frozen=True)
class Turn:
    cluster: Cluster
    client: str
    workload: str
    flushes: bool = False
    """Whether the topic has Kafka's setting flush.messages=1."""


class Load:
    """One client JVM for all clusters and workloads, so that it compiles its code once. See LoadMain."""

    def __init__(self, process: subprocess.Popen[str]) -> None:
        self.process = process

    def run(self, turn: Turn, seconds: float, max_megabytes: int) -> Figures:
        if turn.workload in PREFETCH_BY_WORKLOAD:
            return _perf_test(turn.cluster, PREFETCH_BY_WORKLOAD[turn.workload], max(1, round(seconds)))
        if turn.workload == "share-group":
            return self._share_group(turn)
        if turn.workload == "failover":
            return self._failover(replace(turn, workload="one-partition"))
        return self._on_topic(turn, turn.workload, millis=round(seconds * 1000), megabytes=max_megabytes)

    def disconnect(self) -> None:
        self._call(command="disconnect")

    def _failover(self, turn: Turn) -> Figures:
        self.run(turn, 1, 1)  # The topic exists, and accepts writes.
        leader = int(self._on_topic(turn, "leader")["broker"])
        figures = self._on_topic(turn, "kill", pid=turn.cluster.pids()[leader - 1])
        turn.cluster.restart(leader)
        time.sleep(RESTART_SECONDS)  # The broker rejoins.
        return figures

    def _share_group(self, turn: Turn) -> Figures:
        """One consumer of a new group reads and acknowledges a backlog. The tool's own rate includes the time to join."""
        group = time.time_ns()
        count = int(self._on_topic(turn, "prepare-share-group", group=group, megabytes=SHARE_GROUP_MEGABYTES)["count"])
        java = [*SHORT_LIVED_JAVA, "-cp", f"{HOME}/lib/kafka/*", "org.apache.kafka.tools.ShareConsumerPerformance"]
        source = ["--bootstrap-server", ",".join(turn.cluster.addresses("kafka")), "--topic", _topic(turn), "--group", str(group)]
        output = ["--num-records", str(count), "--timeout", "120000", "--hide-header", "--show-detailed-stats", "--reporting-interval", "20"]
        done = subprocess.run([*java, *source, *output], check=True, stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=300)
        # Each line has: start, end, MB, MB/s, records/s, records so far, ms. The first is printed at the first record.
        first, *_, total = (line.split(", ") for line in done.stdout.splitlines() if line.count(", ") == 6)
        if int(total[5]) < count:
            raise SystemExit(f"The share consumer of {turn.cluster.title} received {total[5]} of {count} records.")
        began, ended = (datetime.strptime(line[1], "%Y-%m-%d %H:%M:%S:%f").timestamp() for line in (first, total))
        return {"rate": float(total[4]), "steady_rate": int(total[5]) / (ended - began)}

    def _on_topic(self, turn: Turn, command: str, **parameters: int) -> Figures:
        return self._call(
            command=command,
            client=turn.client,
            bootstrap=",".join(turn.cluster.addresses(turn.client.partition("-")[0])),
            authority=HOME / "certs/ca.pem" if turn.cluster.has_tls else "",
            topic=_topic(turn),
            partitions=1 if turn.workload in ("one-at-a-time", "one-partition") else 6,
            replicas=turn.cluster.brokers,
            flushes=turn.flushes,
            **parameters,
        )

    def _call(self, **request: object) -> Figures:
        assert self.process.stdin and self.process.stdout
        print(*(f"{name}={value}" for name, value in request.items()), sep="\t", file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        if not answer:
            raise SystemExit(f"The load generator failed on {request}:\n{LOG.read_text()}")
        return {name: float(value) for name, _, value in (pair.partition("=") for pair in answer.split())}


def _topic(turn: Turn) -> str:
    writer = "produce" if turn.workload == "replay" else turn.workload
    return f"{writer}.{turn.client}{'.flush' if turn.flushes else ''}"


@contextmanager
def load_generator(*jvm_options: str) -> Iterator[Load]:
    sources = sorted((BENCHMARKS / "src/main/java/io/millrace/bench/compare").glob("*.java"))
    subprocess.run([f"{JDK}javac", "-proc:none", "-d", HOME / "classes/compare", "-cp", CLASS_PATH, *sources], check=True)
    memory = ["-Xms2g", "-Xmx2g", "-Xmn256m", "-XX:+UseParallelGC"]
    quiet = ["-Xlog:disable", "-Xlog:all=warning:stderr", "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider"]
    command = [f"{JDK}java", *memory, *quiet, *jvm_options, "-cp", CLASS_PATH, "io.millrace.bench.compare.LoadMain"]
    LOG.parent.mkdir(exist_ok=True)
    with LOG.open("w") as log, subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True) as process:
        try:
            yield Load(process)
        finally:
            process.kill()


def _perf_test(cluster: Cluster, prefetch: int, seconds: int) -> Figures:
    """One producer with 200 unconfirmed messages and ten consumers share a quorum queue."""
    uris = ",".join(f"amqp://{address}" for address in cluster.addresses("amqp"))
    total = PERF_TEST_LEAD_IN_SECONDS + seconds + 1
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as output:
        java = [*SHORT_LIVED_JAVA, "-cp", f"{HOME}/lib/rabbitmq/*", "com.rabbitmq.perf.PerfTest"]
        clients = ["--uris", uris, "--producers", "1", "--consumers", "10", "--confirm", "200", "--qos", str(prefetch)]
        messages = ["--queue", f"queue-{time.time_ns()}", "--quorum-queue", "--size", "1024", "--flag", "persistent"]
        duration = ["--time", str(total), "--output-file", output.name]
        subprocess.run([*java, *clients, *messages, *duration], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=total + 120)
        with open(output.name, encoding="utf-8") as file:
            rows = [row for row in csv.DictReader(file) if float(row["time (s)"]) > PERF_TEST_LEAD_IN_SECONDS]
    return {
        "rate": statistics.mean(float(row["received (msg/s)"]) for row in rows),
        "median_ms": statistics.median(float(row["median consumer latency (µs)"]) for row in rows) / 1000,
    }
