#!/usr/bin/env python3
"""Measures Millrace beside Apache Kafka and RabbitMQ, and prints the table of docs/reference/performance.md.

Each system runs as three brokers on loopback, with its default settings. The systems take turns in short rounds, and
each figure is the median of its rounds. Needs Linux, a JDK and 30 GB of disk in MR_BENCH_HOME (default: a temporary
folder). The rows with RabbitMQ need the package rabbitmq-server.
"""

import argparse
import csv
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

HERE = Path(__file__).resolve().parent
HOME = Path(os.environ.setdefault("MR_BENCH_HOME", str(Path(tempfile.gettempdir(), "mrbench"))))
JDK = f"{os.environ['JAVA_HOME']}/bin/" if "JAVA_HOME" in os.environ else ""
CLASS_PATH = f"{HOME}/classes/compare:{HOME}/dist/millrace/lib/*"

# The port of each system's first broker, by protocol. The other brokers have the next two.
PORTS = {("millrace", "native"): 17071, ("millrace", "kafka"): 17571, ("millrace", "amqp"): 17671, ("kafka", "kafka"): 19092, ("rabbitmq", "amqp"): 15681}

Figures = dict[str, float]
Round = Callable[[int], Figures]
"""Runs a workload for a number of seconds."""


@dataclass(frozen=True)
class Workload:
    name: str
    client: str
    rows: dict[str, str]
    """The title of each row, by the name of its figure."""


# A workload uses the topic of the previous one if it has the same client. With the client "native", Kafka gets "kafka-batches".
STREAMS = (
    Workload("produce", "kafka-batches", {"mb_per_s": "Produce, Kafka's client with 256 KiB batches, MB/s", "cpu": "CPU seconds of the brokers per GB"}),
    Workload("replay", "kafka-batches", {"mb_per_s": "Replay, Kafka's client, MB/s"}),
    Workload("produce", "native", {"mb_per_s": "Produce, each system's own client, MB/s"}),
    Workload("replay", "native", {"mb_per_s": "Replay, each system's own client, MB/s"}),
    Workload("produce", "kafka", {"mb_per_s": "Produce, Kafka's client with default settings, MB/s"}),
    Workload("one-at-a-time", "kafka", {"median_ms": "One record at a time, median ms"}),
    Workload("end-to-end", "kafka", {"median_ms": "End to end at 1,000 records/s, median ms", "p99_ms": "The same, 99th percentile"}),
    Workload("failover", "kafka", {"pause_s": "Longest pause after `kill -9` of a leader, s"}),
)
QUEUES = Workload("queue", "amqp", {"rate": "Queue with ten consumers, messages/s", "median_ms": "Its median latency, ms"})


def script(system: str, name: str, **environment: str) -> None:
    command = HERE / system / name
    subprocess.run([command], env={**os.environ, "KAFKA": "1", "AMQP": "1", **environment}, check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)


@contextmanager
def cluster(system: str) -> Iterator[None]:
    try:
        script(system, "up.sh")
        yield
    finally:
        script(system, "down.sh")
        shutil.rmtree(HOME / "data" / system, ignore_errors=True)


def addresses(system: str, protocol: str) -> list[str]:
    return [f"127.0.0.1:{PORTS[system, protocol] + index}" for index in range(3)]


def pid(system: str, broker: int) -> int:
    return int((HOME / "run" / system / f"node{broker}.pid").read_text())


def cpu_seconds(system: str) -> float:
    fields = [Path(f"/proc/{pid(system, broker)}/stat").read_text().rpartition(")")[2].split() for broker in (1, 2, 3)]
    return sum(int(each[11]) + int(each[12]) for each in fields) / os.sysconf("SC_CLK_TCK")


class Load:
    """A client process with a topic of its own. See LoadMain."""

    def __init__(self, system: str, client: str) -> None:
        self.system = system
        self.log = HOME / "logs" / f"{system}-{client}.log"
        kind = "kafka-batches" if (system, client) == ("kafka", "native") else client
        bootstrap = ",".join(addresses(system, kind.partition("-")[0]))
        java = [f"{JDK}java", "-Xms512m", "-Xmx512m", "-XX:+UseParallelGC", "-Dslf4j.provider=org.slf4j.helpers.NOP_FallbackServiceProvider"]
        with self.log.open("w") as log:
            command = [*java, "-cp", CLASS_PATH, "io.millrace.bench.compare.LoadMain", kind, bootstrap, client]
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log, text=True)

    def call(self, workload: str, number: int) -> Figures:
        assert self.process.stdin and self.process.stdout
        print(workload, number, file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        if not answer:
            raise SystemExit(f"The workload {workload} failed on {self.system}:\n{self.log.read_text()}")
        return {name: float(value) for name, _, value in (pair.partition("=") for pair in answer.split())}

    def run(self, workload: str, seconds: int) -> Figures:
        if workload == "failover":
            return self.failover()
        before = cpu_seconds(self.system)
        figures = self.call(workload, seconds)
        if workload == "produce":
            figures["cpu"] = (cpu_seconds(self.system) - before) / figures["mb"] * 1000
            # Otherwise the next system would wait for the disk while Kafka's page cache is written.
            os.sync()
        return figures

    def failover(self) -> Figures:
        leader = int(self.call("leader", 0)["broker"])
        figures = self.call("kill", pid(self.system, leader))
        script(self.system, "up.sh", ONLY=str(leader))
        time.sleep(10)  # The restarted broker catches up.
        return figures


def perf_test(system: str, seconds: int, warm_up: int) -> Figures:
    """One producer with 200 unconfirmed messages and ten consumers with a prefetch of 100 share a quorum queue."""
    uris = ",".join(f"amqp://{address}" for address in addresses(system, "amqp"))
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as output:
        java = [f"{JDK}java", "-Xms512m", "-Xmx512m", "-cp", f"{HOME}/lib/rabbitmq/*", "com.rabbitmq.perf.PerfTest"]
        clients = ["--uris", uris, "--producers", "1", "--consumers", "10", "--confirm", "200", "--qos", "100"]
        messages = ["--queue", f"queue-{time.time_ns()}", "--quorum-queue", "--size", "1024", "--flag", "persistent"]
        duration = ["--time", str(warm_up + seconds + 1), "--output-file", output.name]
        subprocess.run([*java, *clients, *messages, *duration], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=warm_up + seconds + 120)
        with open(output.name, encoding="utf-8") as file:
            rows = [row for row in csv.DictReader(file) if float(row["time (s)"]) > warm_up]
    return {
        "rate": statistics.mean(float(row["received (msg/s)"]) for row in rows),
        "median_ms": statistics.median(float(row["median consumer latency (µs)"]) for row in rows) / 1000,
    }


def measure(workload: Workload, systems: dict[str, Round], options: argparse.Namespace) -> None:
    """Prints the rows of a workload. The system that starts changes with each round."""
    results: dict[str, list[Figures]] = {system: [] for system in systems}
    for number in range(options.rounds):
        for system in list(systems)[:: -1 if number % 2 else 1]:
            results[system].append(systems[system](options.seconds))
    for figure, title in workload.rows.items():
        cells = [cell([each[figure] for each in results.get(system, [])]) for system in ("millrace", "kafka", "rabbitmq")]
        print(f"| {title} | {' | '.join(cells)} |", flush=True)


def cell(values: list[float]) -> str:
    def text(value: float) -> str:
        return f"{value:,.0f}" if value >= 20 else f"{value:.1f}" if value >= 1 else f"{value:.2f}"

    return f"{text(statistics.median(values))} ({text(min(values))}–{text(max(values))})" if values else ""


def compare_streams(workloads: Sequence[Workload], systems: list[str], options: argparse.Namespace) -> None:
    for client in dict.fromkeys(workload.client for workload in workloads):
        with ExitStack() as running:
            loads = {system: Load(system, client) for system in systems}
            for load in loads.values():
                running.enter_context(load.process)
                load.run("produce", options.warm_up)
            for workload in (each for each in workloads if each.client == client):
                if workload.name not in ("produce", "failover"):
                    for load in loads.values():
                        load.run(workload.name, options.warm_up)
                measure(workload, {system: partial(load.run, workload.name) for system, load in loads.items()}, options)


def main() -> None:
    names = list(dict.fromkeys(workload.name for workload in (*STREAMS, QUEUES)))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=names, default=names, help="run these workloads only")
    parser.add_argument("--alone", action="store_true", help="measure Millrace only")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    parser.add_argument("--seconds", type=int, default=4, help="duration of a round (default: %(default)s)")
    parser.add_argument("--warm-up", type=int, default=12, help="seconds of each workload before it is measured (default: %(default)s)")
    options = parser.parse_args()

    script("millrace", "fetch.sh")
    sources = sorted((HERE / "src/main/java/io/millrace/bench/compare").glob("*.java"))
    subprocess.run([f"{JDK}javac", "-proc:none", "-d", HOME / "classes/compare", "-cp", CLASS_PATH, *sources], check=True)
    print("| Workload | Millrace | Kafka | RabbitMQ |\n| --- | --- | --- | --- |", flush=True)
    streams = [workload for workload in STREAMS if workload.name in options.only]
    if streams:
        systems = ["millrace"] if options.alone else ["millrace", "kafka"]
        if not options.alone:
            script("kafka", "fetch.sh")
        with ExitStack() as running:
            for system in systems:
                running.enter_context(cluster(system))
            compare_streams(streams, systems, options)
    if QUEUES.name in options.only:
        systems = ["millrace"] if options.alone else ["millrace", "rabbitmq"]
        script("rabbitmq", "fetch.sh")
        with ExitStack() as running:
            for system in systems:
                running.enter_context(cluster(system))
            measure(QUEUES, {system: partial(perf_test, system, warm_up=options.warm_up) for system in systems}, options)


if __name__ == "__main__":
    main()
