#!/usr/bin/env python3
"""Shows what appends cost at each load, from a trickle to as much as three brokers take: their latency, and the processor time of brokers and client for each GB.

One cluster with default settings on this machine, which has run at full speed before. The last row replays those records.
"""
import argparse

from growth import Cluster, installation

RECORD_BYTES = 1024
WARM_UP_SECONDS = 30


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--loads", nargs="+", type=float, default=[1, 3, 10, 30, 100], metavar="MB/s", help="what is offered, before as much as can be")
    parser.add_argument("--seconds", type=int, default=12, help="how long each load is measured")
    options = parser.parse_args()
    with installation() as home, Cluster(3, home) as cluster:
        measure(cluster, options)


def measure(cluster, options):
    cluster.command("topic", "create", "replay", "--partitions", 6)
    cluster.bench("--topic", "replay", "--warm-up", 0, "--seconds", WARM_UP_SECONDS)
    print(f"{'offered':>8} {'MB/s':>8} {'p50 ms':>8} {'p99 ms':>8} {'CPU s/GB':>9} {'CPU s/s':>8}", flush=True)
    for load in [*options.loads, None]:
        rate = ["--rate", round(load * 1e6 / RECORD_BYTES)] if load else []
        row = cluster.bench("--record-bytes", RECORD_BYTES, "--warm-up", 5, "--seconds", options.seconds, *rate)
        cpu, latency = row["cpuSeconds"], row["latency"]
        print(f"{load or 'all':>8} {row['megabytesPerSecond']:8.1f} {latency['p50']:8.1f} {latency['p99']:8.1f} {cpu / (row['bytes'] / 1e9):9.2f} {cpu / options.seconds:8.2f}", flush=True)
    row = cluster.bench("replay", "--warm-up", 2, "--seconds", options.seconds, workload="consume")
    print(f"{'replay':>8} {row['megabytesPerSecond']:8.1f} {'':17} {row['cpuSeconds'] / (row['bytes'] / 1e9):9.2f}", flush=True)


if __name__ == "__main__":
    main()
