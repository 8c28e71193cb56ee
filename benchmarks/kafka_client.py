#!/usr/bin/env python3
"""Runs Kafka's own Java client against three brokers of Millrace and three of Apache Kafka in turn.

One producer with large batches writes records of 1 KiB, and one consumer replays them. Millrace's own client then
writes the same. Prints the median of the rounds for each figure, beside the aim. Ends with exit code 0 only where every
aim is met.
"""
from __future__ import annotations

import argparse
import json
import os
import shutil
import statistics
import subprocess
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

from jobs import HOME, JAVA_HOME, scripts

ENVIRONMENT = {**os.environ, "MR_BENCH_HOME": HOME, "KAFKA": "1"}
PRODUCE = ["produce", "warm=15", "secs=20"]
REPLAY = ["consume", "create=0", "secs=15"]
LARGE_BATCHES = ["p.batch.size=262144", "p.linger.ms=5", "p.buffer.memory=67108864"]


@dataclass(frozen=True)
class Target:
    """A client of the harness, and the brokers that it is connected to."""

    system: str
    client: str
    first_port: int


KAFKA_PORT = Target("millrace", "kafka", 17571)
GRPC_PORT = Target("millrace", "millrace", 17071)
APACHE_KAFKA = Target("kafka", "kafka", 19092)


@dataclass(frozen=True)
class Figures:
    """MB/s of producer and consumer, and the brokers' processor seconds for each GB that was produced."""

    produce: float
    cost: float
    replay: float


def run(*command: str) -> str:
    return subprocess.run(command, env=ENVIRONMENT, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, text=True).stdout


@contextmanager
def brokers(system: str, harness: str) -> Iterator[str]:
    """Starts new brokers, and yields their processes as the harness takes them."""
    try:
        run(f"{scripts(system, harness)}/up.sh")
        yield ",".join(f"{path.stem}={path.read_text().strip()}" for path in sorted(Path(HOME, "run", system).glob("node*.pid")))
    finally:
        run(f"{scripts(system, harness)}/down.sh")
        shutil.rmtree(Path(HOME, "data", system), ignore_errors=True)
        os.sync()


def load(target: Target, processes: str, workload: list[str]) -> dict[str, float]:
    bootstrap = ",".join(f"127.0.0.1:{target.first_port + broker}" for broker in range(3))
    java = [f"{JAVA_HOME}/bin/java", "-Xms1g", "-Xmx2g", "-Dslf4j.internal.verbosity=ERROR"]
    program = ["-cp", f"{HOME}/classes/{target.client}:{HOME}/lib/{target.client}/*", "mrbench.Main", f"{target.client.title()}Driver"]
    output = run(*java, *program, *workload, f"bootstrap={bootstrap}", f"pids={processes}", "topic=bench", "size=1024")
    row: dict[str, float] = json.loads([line for line in output.splitlines() if line.startswith("{")][-1])
    if row.get("errors"):
        raise RuntimeError(f"{row['errors']} records were not stored by {target.system}")
    return row


def measure(target: Target, harness: str) -> Figures:
    with brokers(target.system, harness) as processes:
        produced = load(target, processes, PRODUCE + (LARGE_BATCHES if target.client == "kafka" else []))
        replayed = load(target, processes, REPLAY)
    gigabytes = produced["mb_s"] * produced["secs"] / 1000
    figures = Figures(produced["mb_s"], produced["brokers_cpu_s"] / gigabytes, replayed["mb_s"])
    print(f"  {target.client} client, {target.system}: produce {figures.produce:.0f} MB/s, {figures.cost:.1f} CPU s/GB; replay {figures.replay:.0f} MB/s", flush=True)
    return figures


def median(rounds: list[Figures]) -> Figures:
    return Figures(*(statistics.median(getattr(each, name) for each in rounds) for name in ("produce", "cost", "replay")))


def show(what: str, ours: float, theirs: float, other: str, least: float = 0, most: float = float("inf")) -> bool:
    is_met = least <= ours / theirs <= most
    aim = f"at least {least:g}" if least else f"at most {most:.3g}"
    print(f"kafka: {what}: Millrace {ours:,.1f}, {other} {theirs:,.1f}: {ours / theirs:.2f} times, aim {aim}: {'met' if is_met else 'MISSED'}", flush=True)
    return is_met


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("harness", help="the folder of the benchmark harness")
    parser.add_argument("--runs", type=int, default=3, help="rounds, of about three minutes each")
    options = parser.parse_args()
    for system in ("millrace", "kafka"):
        run(f"{scripts(system, options.harness)}/fetch.sh")
        run(f"{options.harness}/build.sh", system, scripts(system, options.harness))
    rounds = [[measure(target, options.harness) for target in (KAFKA_PORT, APACHE_KAFKA, GRPC_PORT)] for _ in range(options.runs)]
    ours, kafka, grpc = (median(list(each)) for each in zip(*rounds))
    results = [
        show("produce, MB/s", ours.produce, kafka.produce, "Kafka", least=2.5),
        show("produce, CPU s/GB of the brokers", ours.cost, kafka.cost, "Kafka", most=1 / 3),
        show("produce, CPU s/GB of the brokers", ours.cost, grpc.cost, "its gRPC API", most=1.2),
        show("replay, MB/s", ours.replay, kafka.replay, "Kafka", least=1),
    ]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
