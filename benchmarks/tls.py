#!/usr/bin/env python3
"""Shows what TLS costs: three brokers without it and three with it on every connection, in turn.

Each round starts new brokers, and warms them up at full speed. Prints the median of the rounds for each figure, beside
the aim. Ends with exit code 0 only where every aim is met.
"""
from __future__ import annotations

import argparse
import shutil
import statistics
import sys

from growth import Cluster, installation

RECORD_BYTES = 1024
LOADS = (5, 30)  # MB/s at which the latency is measured
MOST_LOSS = 0.15
MOST_RISE = 0.10


def measure(home: str, is_encrypted: bool) -> dict[str, float]:
    """Returns the figures of one round by their names. The replay's client needs ten seconds to compile itself."""
    with Cluster(3, home, is_encrypted) as cluster:
        cluster.command("topic", "create", "bench", "--partitions", 6)
        records = ["--topic", "bench", "--record-bytes", RECORD_BYTES]
        figures = {"produce, MB/s": cluster.bench(*records, "--warm-up", 20, "--seconds", 30)["megabytesPerSecond"]}
        figures["replay, MB/s"] = cluster.bench("bench", "--warm-up", 9, "--seconds", 5, workload="consume")["megabytesPerSecond"]
        for load in LOADS:
            row = cluster.bench(*records, "--warm-up", 8, "--seconds", 8, "--rate", round(load * 1e6 / RECORD_BYTES))
            figures[f"median at {load} MB/s, ms"] = row["latency"]["p50"]
    shutil.rmtree(f"{home}/data")
    print(f"  {'with' if is_encrypted else 'without'} TLS:", "; ".join(f"{name}: {value:.1f}" for name, value in figures.items()), flush=True)
    return figures


def show(name: str, plain: float, encrypted: float) -> bool:
    change = encrypted / plain - 1
    is_latency = name.endswith("ms")
    is_met = change <= MOST_RISE if is_latency else change >= -MOST_LOSS
    aim = MOST_RISE if is_latency else -MOST_LOSS
    print(f"tls: {name}: {plain:.1f} without, {encrypted:.1f} with: {change:+.0%}, aim {aim:+.0%}: {'met' if is_met else 'MISSED'}", flush=True)
    return is_met


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--runs", type=int, default=3, help="rounds, of about four minutes each; they need 45 GB of disk")
    options = parser.parse_args()
    with installation() as home:
        rounds = [(measure(home, False), measure(home, True)) for _ in range(options.runs)]
    results = [
        show(name, statistics.median(plain[name] for plain, _ in rounds), statistics.median(encrypted[name] for _, encrypted in rounds))
        for name in rounds[0][0]
    ]
    sys.exit(0 if all(results) else 1)


if __name__ == "__main__":
    main()
