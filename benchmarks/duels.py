#!/usr/bin/env python3
"""Runs Millrace and another system in turn and prints what each did, beside the aim: Apache Kafka, and the streams of RabbitMQ where its server is installed.

Ends with exit code 0 only where every aim is met. Both run with their default settings, unless the table says 'tuned'; Millrace forces every record to the disks of a majority before it acknowledges.
"""
import argparse, collections, json, os, shutil, statistics, subprocess, sys, tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
HOME = os.environ.get("MR_BENCH_HOME", os.path.join(tempfile.gettempdir(), "mrbench"))


def mb_s(row):
    return row.get("mb_s")


def records_s(row):
    return row.get("msgs_s")


def work(row, amount):
    """CPU seconds of brokers and client for each unit of what went through."""
    return (row["brokers_cpu_s"] + row["cpu_s"].get("client", 0)) / amount if amount and "brokers_cpu_s" in row else None


def cpu_per_gb(row):
    return work(row, row.get("mb_s", 0) * row.get("secs", 20) / 1000)


def cpu_per_million(row):
    return work(row, row.get("msgs_s", 0) * row.get("secs", 20) / 1e6)


def latency(kind, percentile):
    return lambda row: row.get(kind, {}).get(percentile)


def of_brokers(key):
    """A figure of each broker, summed up."""
    return lambda row: sum(row[key].values()) if key in row else None


AT_LEAST, AT_MOST = "≥", "≤"

# Suites, and what they must show: (what, unit, figure, row of Millrace, row of the other, the other's name, at least or at most, how many times the other's)
AIMS = {
    "produce": (["duel:w1"], [
        ("produce 1 KiB, 3 brokers", "MB/s", mb_s, "duel_produce_1k", "duel_produce_1k_kafka_tuned", "Kafka, tuned", AT_LEAST, 4),
        ("", "CPU s/GB", cpu_per_gb, "duel_produce_1k", "duel_produce_1k_kafka_tuned", "Kafka, tuned", AT_MOST, 0.2),
        ("", "MB/s", mb_s, "duel_produce_1k", "duel_produce_1k_kafka_default", "Kafka", AT_LEAST, 10)]),
    "small": (["duel:w1small"], [
        ("produce 100 B, 3 brokers", "records/s", records_s, "duel_produce_100b", "duel_produce_100b_kafka_tuned", "Kafka, tuned", AT_LEAST, 1.5),
        ("", "CPU s/million", cpu_per_million, "duel_produce_100b", "duel_produce_100b_kafka_tuned", "Kafka, tuned", AT_MOST, 0.5)]),
    "replay": (["duel:w2"], [
        ("replay 1 KiB", "MB/s", mb_s, "duel_replay_1024", "duel_replay_1024", "Kafka", AT_LEAST, 1.5),
        ("replay 100 B", "records/s", records_s, "duel_replay_100", "duel_replay_100", "Kafka", AT_LEAST, 1.5)]),
    "latency": (["duel:w3"], [
        ("end to end, 5,000 records/s", "ms, p50", latency("e2e_ms", "p50"), "duel_e2e_5k", "duel_e2e_5k_kafka_default", "Kafka", AT_MOST, 0.1),
        ("", "ms, p99", latency("e2e_ms", "p99"), "duel_e2e_5k", "duel_e2e_5k_kafka_default", "Kafka", AT_MOST, 0.1)]),
    "mixed": (["millrace:w4", "kafka:w4"], [
        ("20 MB/s in, one at the tail, one replays", "ms at the tail, p99", latency("e2e_ms", "p99"), "W4_20mbs_tail_replay", "W4_20mbs_tail_replay", "Kafka", AT_MOST, 0.1),
        ("", "MB/s replayed", lambda row: row.get("replay_mb_s"), "W4_20mbs_tail_replay", "W4_20mbs_tail_replay", "Kafka", AT_LEAST, 1)]),
    "failover": (["duel:w5"], [
        ("kill -9 of a leader", "ms, longest gap", lambda row: row.get("gap_ms_worst"), "W5_leader", "duel_failover", "Kafka", AT_MOST, 0.05)]),
    "start": (["millrace:w6", "kafka:w6"], [
        ("start of a broker to the first ack", "ms", lambda row: row.get("start_to_first_ack_ms"), "W6_startup", "W6_startup", "Kafka", AT_MOST, 0.5),
        ("idle", "MiB", of_brokers("rss_idle_mib"), "W6_startup", "W6_startup", "Kafka", AT_MOST, 0.5)]),
    "partitions": (["millrace:w7", "kafka:w7"], [
        ("1,000 partitions, idle", "CPU s in 20 s", of_brokers("idle20_cpu_s"), "W7_idle_1000", "W7_idle_1000_partitions", "Kafka", AT_MOST, 0.25),
        ("", "MiB", of_brokers("rss_mib"), "W7_idle_1000", "W7_idle_1000_partitions", "Kafka", AT_MOST, 1),
        ("1,000 partitions, produce 1 KiB", "records/s", records_s, "W7_produce_1000", "W7_produce_1000_partitions_default", "Kafka", AT_LEAST, 100)]),
    "one-node": (["duel:w8"], [
        ("produce 1 KiB, one broker", "MB/s", mb_s, "duel_w8", "duel_w8", "Kafka, tuned", AT_LEAST, 1.5),
        ("replay 1 KiB, one broker", "MB/s", mb_s, "duel_w8_replay", "duel_w8_replay", "Kafka, tuned", AT_LEAST, 1)]),
    "streams": (["duel:rabbit"], [
        ("produce 1 KiB, 3 brokers", "MB/s", mb_s, "duel_rabbit_1024", "duel_produce_stream", "RabbitMQ", AT_LEAST, 2.5),
        ("", "CPU s/GB", cpu_per_gb, "duel_rabbit_1024", "duel_produce_stream", "RabbitMQ", AT_MOST, 1 / 3),
        ("replay 1 KiB, 3 brokers", "MB/s", mb_s, "duel_rabbit_replay_1024", "duel_consume_stream", "RabbitMQ", AT_LEAST, 1.3)]),
}


def run(harness, runs, suites, results):
    environment = {**os.environ, "MR_BENCH_HOME": HOME, "MR_BENCH_PEERS": HERE, "MR_BENCH_RESULTS": results}
    # Some suites start a broker on what is there, and a single one does not start on the data of three.
    shutil.rmtree(os.path.join(HOME, "data", "millrace"), ignore_errors=True)
    subprocess.run([os.path.join(harness, "run.py"), "--runs", str(runs), *suites], env=environment, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True, check=True)


def rows(results):
    """{(whether it is Millrace, name of the run): what each round gave}; without those that failed."""
    found = collections.defaultdict(list)
    for system in ("millrace", "kafka", "rabbitmq"):
        path = os.path.join(results, system + ".jsonl")
        for line in open(path) if os.path.exists(path) else ():
            row = json.loads(line)
            # RabbitMQ's rounds with records of 100 bytes have the names of those with 1 KiB.
            if "error" not in row and not (system == "rabbitmq" and row["mb_s"] * 1e6 < row["msgs_s"] * 500):
                found[system == "millrace", row["name"]].append(row)
    return found


def median(figure, given):
    values = [value for value in map(figure, given) if value is not None]
    return statistics.median(values) if values else None


def number(value):
    return "-" if value is None else f"{value:,.0f}" if value >= 100 else f"{value:.3g}"


def show(aims, found):
    missed = 0
    for what, unit, figure, ours, theirs, other, direction, times in aims:
        mine, its = median(figure, found[True, ours]), median(figure, found[False, theirs])
        ratio = mine / its if mine is not None and its else None
        met = ratio is not None and (ratio >= times if direction == AT_LEAST else ratio <= times)
        missed += not met
        print(f"{what:42} {unit:20} {number(mine):>9} {number(its):>9} {other:13} {number(ratio):>6} × {direction} {times:g} {'met' if met else 'MISSED'}", flush=True)
    return missed


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("harness", help="the folder of the benchmark harness")
    parser.add_argument("--runs", type=int, default=3, help="rounds of each, of which the table shows the median")
    parser.add_argument("--only", nargs="+", choices=AIMS, default=list(AIMS), metavar="DUEL", help="some of: " + " ".join(AIMS))
    options = parser.parse_args()
    missed = 0
    print(f"{'':42} {'':20} {'Millrace':>9} {'other':>9} {'':13} {'ratio':>6}   aim")
    for each in options.only:
        suites, aims = AIMS[each]
        with tempfile.TemporaryDirectory() as results:
            try:
                run(options.harness, options.runs, suites, results)
            except subprocess.CalledProcessError as failed:
                print(f"{each}: did not run: {(failed.stderr.strip() or str(failed)).splitlines()[-1]}", flush=True)
            missed += show(aims, rows(results))
    sys.exit(1 if missed else 0)


if __name__ == "__main__":
    main()
