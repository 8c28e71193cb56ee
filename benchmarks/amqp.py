#!/usr/bin/env python3
"""Runs PerfTest, RabbitMQ's load program, against queues of Millrace and quorum queues of RabbitMQ in turn.

One producer with confirms and ten consumers share a queue of persistent 1 KiB messages. Each system has three brokers,
and the clients are connected to all of them. Each round starts new brokers, and PerfTest picks the broker of each
client at random. Prints the median of the rounds for each prefetch and figure, beside the aim. Ends with exit code 0
only where every aim is met.
"""
from __future__ import annotations

import argparse
import csv
import os
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass

from jobs import HERE, HOME, JAVA_HOME, scripts

PERF_TEST = os.path.join(HERE, "..", "integration-tests", "outside", "perf-test")

# The AMQP port of each system's first broker; the others have the next ones.
PORTS = {"millrace": 17671, "rabbitmq": 15671}
BROKERS = 3

# At least so many times RabbitMQ's messages a second, by prefetch
AIMS = {100: 3.0, 1: 1.0}


@dataclass(frozen=True)
class Figures:
    """What the consumers saw: the messages a second, and the median time from publish to delivery."""

    rate: float
    latency_millis: float


def fetch() -> None:
    if not os.path.isdir(os.path.join(PERF_TEST, "lib")):
        wrapper = os.path.join(HERE, "..", "mvnw")
        subprocess.run([wrapper, "-q", "-B", "-f", PERF_TEST, "dependency:copy-dependencies"], check=True)


def load(system: str, prefetch: int, options: argparse.Namespace) -> Figures:
    uris = ",".join(f"amqp://127.0.0.1:{PORTS[system] + broker}" for broker in range(BROKERS))
    with tempfile.TemporaryDirectory() as folder:
        rows = os.path.join(folder, "rows.csv")
        program = [os.path.join(JAVA_HOME, "bin", "java"), "-Xms512m", "-Xmx512m", "-cp", os.path.join(PERF_TEST, "lib", "*"), "com.rabbitmq.perf.PerfTest"]
        connections = ["--uris", uris, "--producers", "1", "--consumers", "10"]
        queue = ["--queue", f"prefetch-{prefetch}", "--quorum-queue", "--qos", str(prefetch)]
        messages = ["--size", "1024", "--flag", "persistent", "--confirm", str(options.unconfirmed)]
        run = ["--time", str(options.warm + options.seconds), "--output-file", rows]
        subprocess.run(
            [*program, *connections, *queue, *messages, *run], check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, timeout=options.warm + options.seconds + 120
        )
        return figures(rows, options.warm)


def figures(path: str, warm_seconds: int) -> Figures:
    """Reads the rows that PerfTest writes each second, without those of the warm-up."""
    with open(path, encoding="utf-8") as file:
        rows = [row for row in csv.DictReader(file) if float(row["time (s)"]) > warm_seconds]
    if not rows:
        raise ValueError("PerfTest has measured nothing: allow it more --seconds")
    return Figures(
        statistics.mean(float(row["received (msg/s)"]) for row in rows),
        statistics.median(float(row["median consumer latency (µs)"]) for row in rows) / 1000,
    )


def measure(system: str, options: argparse.Namespace) -> dict[int, Figures]:
    folder = scripts(system, options.harness)
    if system == "millrace":
        subprocess.run([os.path.join(folder, "fetch.sh")], check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)
    environment = {**os.environ, "MR_BENCH_HOME": HOME, "AMQP": "1"}
    try:
        subprocess.run([os.path.join(folder, "up.sh")], env=environment, check=True, stdin=subprocess.DEVNULL, stdout=sys.stderr)
        found = {prefetch: load(system, prefetch, options) for prefetch in options.only}
    finally:
        subprocess.run([os.path.join(folder, "down.sh")], env=environment, stdin=subprocess.DEVNULL, check=False)
    for prefetch, one in found.items():
        print(f"  {system}, prefetch {prefetch}: {one.rate:,.0f} messages/s, median latency {one.latency_millis:.1f} ms", flush=True)
    return found


def median(rounds: list[Figures]) -> Figures:
    return Figures(statistics.median(one.rate for one in rounds), statistics.median(one.latency_millis for one in rounds))


def show(what: str, ours: float, theirs: float, is_met: bool, aim: str) -> bool:
    print(f"amqp: {what}: Millrace {ours:,.1f}, RabbitMQ {theirs:,.1f}: {ours / max(theirs, 1e-9):.2f} times, aim {aim}: {'met' if is_met else 'MISSED'}", flush=True)
    return is_met


def compare(prefetch: int, ours: Figures, theirs: Figures) -> bool:
    times = AIMS[prefetch]
    is_fast = show(f"prefetch {prefetch}, messages/s", ours.rate, theirs.rate, ours.rate >= times * theirs.rate, f"at least {times:g}")
    is_early = show(f"prefetch {prefetch}, median latency in ms", ours.latency_millis, theirs.latency_millis, ours.latency_millis <= theirs.latency_millis, "at most 1")
    return is_fast and is_early


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("harness", nargs="?", help="the folder of the benchmark harness, which starts RabbitMQ; without it, Millrace runs alone")
    parser.add_argument("--only", type=int, nargs="+", choices=list(AIMS), default=list(AIMS), metavar="PREFETCH", help="one prefetch alone")
    parser.add_argument("--unconfirmed", type=int, default=200, help="the number of messages that the producer sends ahead of their confirms")
    parser.add_argument("--warm", type=int, default=30, help="seconds before each measurement, in which brokers and clients compile themselves")
    parser.add_argument("--seconds", type=int, default=20, help="seconds of each measurement")
    parser.add_argument("--rounds", type=int, default=3, help="default: %(default)s")
    options = parser.parse_args()
    fetch()
    systems = list(PORTS) if options.harness else ["millrace"]
    rounds = [[measure(system, options) for system in systems] for _ in range(options.rounds)]
    if not options.harness:
        return
    results = [
        compare(prefetch, median([ours[prefetch] for ours, _ in rounds]), median([theirs[prefetch] for _, theirs in rounds]))
        for prefetch in options.only
    ]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
