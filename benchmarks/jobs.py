#!/usr/bin/env python3
"""Runs work queues of Millrace, and quorum queues of RabbitMQ, in turn: publish, confirm, deliver and ack of 1 KiB messages, one producer, ten workers, prefetch 100, three brokers each.

Prints a line for each way of working.
"""
import argparse, glob, json, os, shutil, subprocess, tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
HOME = os.environ.setdefault("MR_BENCH_HOME", os.path.join(tempfile.gettempdir(), "mrbench"))
JAVA_HOME = os.environ.setdefault("JAVA_HOME", os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("java")))))

# (system, option of its load program, what it is)
RUNS = [
    ("millrace", "together", "Millrace, one queue, messages handled together"),
    ("millrace", "single", "Millrace, one queue, messages handled one by one"),
    ("millrace", "fetch", "Millrace, the same topic without a queue"),
    ("rabbitmq", "1:1", "RabbitMQ, one quorum queue, each acked by itself"),
    ("rabbitmq", "6:25", "RabbitMQ, six quorum queues, acked 25 at a time"),
]


def compile_load(system):
    """The load program with the driver of one system; returns its class path."""
    classes = os.path.join(HOME, "classes", "jobs-" + system)
    shutil.rmtree(classes, ignore_errors=True)
    os.makedirs(classes)
    both = ":".join(os.path.join(HOME, "lib", each, "*") for each in ("millrace", system))
    sources = [os.path.join(HERE, "jobs", "src", "mrjobs", name + ".java") for name in ("Jobs", "Load", "MillraceJobs")]
    if system == "rabbitmq":
        sources.append(os.path.join(HERE, "jobs", "src", "mrjobs", "RabbitJobs.java"))
    subprocess.run([JAVA_HOME + "/bin/javac", "--release", "17", "-nowarn", "-d", classes, "-cp", both, *sources], check=True)
    return classes + ":" + both


def measure(system, option, class_path, options):
    pids = [open(file).read().strip() for file in sorted(glob.glob(os.path.join(HOME, "run", system, "node*.pid")))]
    load = [JAVA_HOME + "/bin/java", "-Xms512m", "-Xmx512m", "-Dslf4j.internal.verbosity=ERROR", "-cp", class_path, "mrjobs.Load", system, option, str(options.warm), str(options.seconds), ",".join(pids)]
    found = subprocess.run(load, stdout=subprocess.PIPE, text=True, check=True, timeout=options.warm + options.seconds + 120)
    return json.loads(found.stdout.splitlines()[-1])


def show(what, row):
    rate = row["messages"] / row["seconds"]
    each = 1e6 / max(1, row["messages"])
    print(f"queue: {what}: {rate:,.0f} messages/s, {row['brokers_cpu_s'] * each:.1f} µs of broker CPU and {row['client_cpu_s'] * each:.1f} µs of client CPU for each" + (f", {row['failed']} failed" if row["failed"] else ""), flush=True)


def run(system, options):
    folder = os.path.join(HERE, system)
    subprocess.run([os.path.join(folder, "fetch.sh")], check=True, stdout=subprocess.DEVNULL)
    class_path = compile_load(system)
    subprocess.run([os.path.join(folder, "up.sh")], check=True, stdout=subprocess.DEVNULL)
    try:
        for each, option, what in RUNS:
            if each == system and options.only in (None, option):
                show(what, measure(system, option, class_path, options))
    finally:
        subprocess.run([os.path.join(folder, "down.sh")])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rabbitmq", action="store_true", help="measure RabbitMQ too; needs the package rabbitmq-server")
    parser.add_argument("--only", choices=[option for _, option, _ in RUNS], help="one way of working alone")
    parser.add_argument("--warm", type=int, default=60, help="seconds before each measurement; for most of a minute the client is busy compiling itself")
    parser.add_argument("--seconds", type=int, default=15, help="seconds of each measurement")
    options = parser.parse_args()
    for system in ["millrace"] + (["rabbitmq"] if options.rabbitmq else []):
        if any(each == system and options.only in (None, option) for each, option, _ in RUNS):
            run(system, options)


if __name__ == "__main__":
    main()
