#!/usr/bin/env python3
"""Shows what TLS costs: three brokers without it and three with it on every connection, in turn.

Each round starts new brokers. Prints the median of the rounds for each figure, beside
the aim. Ends with exit code 0 only where every aim is met.
"""
from __future__ import annotations

import argparse
import shutil
import statistics
import sys

from growth import Cluster, installation

RECORD_BYTES = 1024
LOADS = {30: 20, 5: 7}  # MB/s at which the latency is measured, and the seconds before
REPLAY_BYTES = 4e9  # in addition to the records of the measurements
MOST_LOSS = 0.15
MOST_RISE = 0.10


def measure(home: str, is_encrypted: bool) -> dict[str, float]:
    """Returns the figures of one round by their names.

    Full speed is measured early and briefly: many virtual disks become slow after some ten gigabytes. The records for the
    replay follow, since its client needs ten seconds to compile itself.
    """
    figures = {}
    with Cluster(3, home, is_encrypted) as cluster:
        cluster.command("topic", "create", "bench", "--partitions", 6)
        records = ["--topic", "bench", "--record-bytes", RECORD_BYTES]
        for load, warm_up in LOADS.items():
            row = cluster.bench(*records, "--warm-up", warm_up, "--seconds", 8, "--rate", round(load * 1e6 / RECORD_BYTES))
            figures[f"median at {load} MB/s, ms"] = row["latency"]["p50"]
        figures["produce, MB/s"] = cluster.bench(*records, "--warm-up", 8, "--seconds", 5)["megabytesPerSecond"]
        stored = 0
        while stored < REPLAY_BYTES:
            stored += cluster.bench(*records, "--warm-up", 0, "--seconds", 15)["bytes"]
        figures["replay, MB/s"] = cluster.bench("bench", "--warm-up", 8, "--seconds", 4, workload="consume")["megabytesPerSecond"]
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
    parser.add_argument("--runs", type=int, default=3, help="rounds, of about five minutes each; they need 35 GB of disk")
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
