#!/usr/bin/env python3
"""Shows what TLS costs: three brokers without it and three with it on every connection.

Both clusters run all the time, and take turns of a few seconds. So a slow minute of the machine or its disk affects
both. Each figure is the median of the rounds, and its change is the median of the changes within a round.
A round takes half a minute and 3 GB of disk.
"""
from __future__ import annotations

import argparse
import contextlib
import json
import statistics
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass

from growth import HERE, Cluster, installation



@dataclass(frozen=True)
class Turn:
    name: str
    workload: str
    seconds: float
    load: int = 0  # MB/s at which the latency is measured; 0: the throughput is measured


@dataclass(frozen=True)
class Result:
    figure: float
    cost: float  # processor seconds of brokers and client for each GB


TURNS = [
    Turn("produce, MB/s", "produce", 1.5),
    Turn("replay, MB/s", "replay", 1.5),
    Turn("median at 5 MB/s, ms", "produce", 2.5, 5),
    Turn("median at 30 MB/s, ms", "produce", 2.5, 30),
]
WARM_UP = [Turn("", "produce", 8, 30), Turn("", "produce", 4), Turn("", "replay", 10)]


@dataclass(frozen=True)
class Side:
    """A cluster and its client."""

    cluster: Cluster
    client: subprocess.Popen[str]

    def take(self, turn: Turn) -> Result:
        assert self.client.stdin and self.client.stdout
        print(turn.workload, turn.seconds, turn.load, file=self.client.stdin, flush=True)
        line = next((line for line in self.client.stdout if line.startswith("{")), None)  # the JVM prints warnings here too
        if line is None:
            raise RuntimeError("the client has ended: see its message above")
        row = json.loads(line)
        seconds = self.cluster.cpu_between(row["from"], row["to"]) + row["clientCpuSeconds"]
        return Result(row["median" if turn.load else "megabytesPerSecond"], seconds / max(1, row["bytes"]) * 1e9)


@contextlib.contextmanager
def side(home: str, is_encrypted: bool) -> Iterator[Side]:
    with Cluster(3, home, is_encrypted, number=int(is_encrypted)) as cluster:
        options = ["-Xms1g", "-Xmx1g", "-Dio.netty.leakDetection.level=disabled", "-Dlogback.configurationFile=io/millrace/cli/logback.xml"]
        command = ["java", *options, "-cp", f"{home}/dist/millrace/lib/*", f"{HERE}/tls/TlsTurns.java", cluster.bootstrap, *cluster.options[1:]]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as client:
            started = Side(cluster, client)
            for turn in WARM_UP:
                started.take(turn)
            yield started


def compare(plain: Side, encrypted: Side, turn: Turn, number: int) -> tuple[Result, Result]:
    """Returns the results without and with TLS. The side that begins changes with each round."""
    if number % 2:
        return plain.take(turn), encrypted.take(turn)
    first = encrypted.take(turn)
    return plain.take(turn), first


def show(turn: Turn, pairs: list[tuple[Result, Result]]) -> None:
    changes = sorted(encrypted.figure / plain.figure - 1 for plain, encrypted in pairs)
    change = statistics.median(changes)
    plain, encrypted = (
        f"{statistics.median(one.figure for one in results):.1f} ({statistics.median(one.cost for one in results):.1f} CPU s/GB)"
        for results in zip(*pairs)
    )
    print(f"tls: {turn.name}: {plain} without, {encrypted} with: {change:+.1%}")
    print("  each round, in percent:", " ".join(f"{100 * one:+.0f}" for one in changes), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=9, help="default: %(default)s")
    options = parser.parse_args()
    with installation() as home, side(home, False) as plain, side(home, True) as encrypted:
        rounds = [[compare(plain, encrypted, turn, number) for turn in TURNS] for number in range(options.rounds)]
    for turn, pairs in zip(TURNS, zip(*rounds)):
        show(turn, list(pairs))


if __name__ == "__main__":
    main()
