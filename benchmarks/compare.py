#!/usr/bin/env python3
"""Measures Millrace beside Apache Kafka and RabbitMQ, and prints the tables of docs/reference/performance.md.

Each system runs on loopback, with its default settings. After their JVMs have compiled, the systems take turns in short
rounds, and each figure is the median of its rounds. Progress and single turns go to standard error. MILLRACE_JAVA_OPTS
applies to all builds of Millrace. Needs Linux, a JDK and 50 GB of disk in MR_BENCH_HOME (default: a temporary folder).
The rows with RabbitMQ need the package rabbitmq-server, and --fsync-delay needs a C compiler.
"""

import argparse
import os
import signal
import sys
from collections.abc import Sequence
from contextlib import ExitStack
from pathlib import Path

from comparison.clusters import Cluster, install_millrace, script, slow_fsync_library
from comparison.loads import Load, Turn, load_generator
from comparison.rounds import Rounds, log
from comparison.rows import CLIENTS, FAILOVER, QUEUE, SETUPS, SMALL_WRITES, Row, Setup
from comparison.tables import Table

MAX_BUILDS = 8  # Each takes ten ports from ranges of a hundred.
MAX_QUEUE_WARM_UP_SECONDS = 180
QUICK_WARM_UP_SECONDS = 12


def parse_options() -> argparse.Namespace:
    groups = list(dict.fromkeys(row.group for setup in SETUPS.values() for row in setup.rows))
    limits = ", ".join(f"{name} {setup.max_warm_up_seconds}" for name, setup in SETUPS.items())
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=groups, default=groups, help="measure these groups of rows only")
    parser.add_argument("--setups", nargs="+", choices=list(SETUPS), default=list(SETUPS), help="three brokers, one broker, or three with TLS (default: all)")
    parser.add_argument("--clients", nargs="+", choices=list(CLIENTS), default=list(CLIENTS), help="Millrace's clients (default: both)")
    parser.add_argument("--alone", action="store_true", help="leave out Kafka and RabbitMQ")
    parser.add_argument("--build", action="append", type=build, default=[], metavar="NAME=FOLDER", help="add a column for the jars of another checkout or release; repeatable")
    parser.add_argument("--quick", action="store_true", help="compare builds in minutes: no optimising compiler, and other defaults (small writes, cluster, alone, short warm-up and turns)")
    parser.add_argument("--fsync-delay", type=positive, metavar="MS", help="add this time to each fsync of all brokers")
    parser.add_argument("--rounds", type=count, default=5, help="default: %(default)s")
    parser.add_argument("--kills", type=count, default=3, help="rounds of the group failover (default: %(default)s)")
    parser.add_argument("--seconds", type=positive, default=2, help="duration of a turn (default: %(default)s)")
    parser.add_argument("--warm-up", type=positive, metavar="SECONDS", help=f"maximum time of the warm-up for each system (default: {limits})")
    if parser.parse_args().quick:
        parser.set_defaults(only=[row.group for row in SMALL_WRITES], setups=["cluster"], alone=True, seconds=1, warm_up=QUICK_WARM_UP_SECONDS)
    options = parser.parse_args()
    if len(options.build) > MAX_BUILDS:
        parser.error(f"--build is allowed at most {MAX_BUILDS} times")
    if not any(selected_rows(SETUPS[name], options) for name in options.setups):
        parser.error("no row matches --only, --setups and --clients")
    return options


def build(text: str) -> tuple[str, Path]:
    name, folder = text.split("=", 1)
    return name, Path(folder)


def positive(text: str) -> float:
    if not 0 < float(text) < float("inf"):
        raise ValueError(text)
    return float(text)


def count(text: str) -> int:
    return int(positive(str(int(text))))


def selected_rows(setup: Setup, options: argparse.Namespace) -> list[Row]:
    return [row for row in setup.rows if row.group in options.only and row.client.partition("-")[0] in (*options.clients, "amqp")]


def fill(table: Table, rounds: Rounds, number: int, seconds: float) -> None:
    table.print_head()
    for workload in dict.fromkeys(row.workload for row in table.rows):
        table.print_rows(workload, rounds.measure([turn for turn in table.turns() if turn.workload == workload], number, seconds))
    for warning in rounds.warnings:
        print(f"\n{warning}", flush=True)


def compare(setup: Setup, load: Load, preload: str, options: argparse.Namespace) -> None:
    """Starts each cluster once, and prints the tables of a setup."""
    rows = selected_rows(setup, options)
    queue, failover = ([row for row in rows if row in kind] for kind in (QUEUE, FAILOVER))
    streams = [row for row in rows if row not in queue + failover]
    max_warm_up_seconds = options.warm_up or setup.max_warm_up_seconds

    def cluster(title: str, system: str, number: int = 0) -> Cluster:
        return Cluster(title, system, setup.brokers, setup.has_tls, preload, number)

    def start(stack: ExitStack, clusters: Sequence[Cluster]) -> None:
        for each in clusters:
            log(f"{setup.title}: starting {each.title}")
            stack.enter_context(each.running())

    builds = [cluster(name, "millrace", number) for number, name in enumerate(["Millrace", *(name for name, _ in options.build)])]
    kafka = [cluster("Kafka", "kafka")] if (streams or failover) and not options.alone else []
    rabbitmq = [] if options.alone else [cluster("RabbitMQ", "rabbitmq")]
    with ExitStack() as running:
        start(running, builds + kafka)
        if streams:
            table, rounds = Table(setup.title, streams, builds + kafka), Rounds(load, builds + kafka)
            # Small requests reach the compilers' thresholds with little disk space, so they are part of every warm-up.
            small = [Turn(each, "kafka", workload) for each in rounds.clusters for workload in ("one-at-a-time", "end-to-end")]
            rounds.warm_up(list(dict.fromkeys(small + table.turns())), 1, max_warm_up_seconds)
            fill(table, rounds, options.rounds, options.seconds)
        if queue:
            with ExitStack() as also_running:
                start(also_running, rabbitmq)
                table, rounds = Table(setup.title, queue, builds + rabbitmq), Rounds(load, builds + rabbitmq)
                rounds.warm_up(table.turns(), 5, min(max_warm_up_seconds, MAX_QUEUE_WARM_UP_SECONDS))
                fill(table, rounds, options.rounds, options.seconds)
        if failover:  # This is last, because a restarted broker is cold.
            fill(Table(setup.title, failover, builds + kafka), Rounds(load, builds + kafka), options.kills, options.seconds)
        load.disconnect()


def main() -> None:
    options = parse_options()
    signal.signal(signal.SIGTERM, lambda number, _: sys.exit(128 + number))  # Stops the brokers too.
    profile = os.environ.setdefault("MILLRACE_JVM_PROFILE", "trial" if options.quick else "service")
    script("millrace", "fetch.sh")
    for number, (_, folder) in enumerate(options.build, 1):
        install_millrace(number, folder)
    if not options.alone:
        script("kafka", "fetch.sh")
    script("rabbitmq", "fetch.sh")
    preload = slow_fsync_library(options.fsync_delay) if options.fsync_delay else ""
    print(f"Millrace's JVM options: {profile} {os.environ.get('MILLRACE_JAVA_OPTS', '')}".rstrip())
    if preload:
        print(f"Each fsync takes {options.fsync_delay:g} ms longer.")
    with load_generator(*(["-XX:TieredStopAtLevel=1"] if options.quick else [])) as load:
        for name in options.setups:
            if selected_rows(SETUPS[name], options):
                compare(SETUPS[name], load, preload, options)
    log("Done")


if __name__ == "__main__":
    main()
