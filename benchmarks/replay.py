#!/usr/bin/env python3
"""Reads single partitions of a topic that has many, all written evenly: of Millrace before and after it has regrouped its files, and of Apache Kafka.

One broker each, with default settings but for smaller segment files, so that some are full. What is read comes from the disk.
"""
import argparse, glob, json, os, re, shutil, subprocess, sys, tempfile, time, urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
HOME = os.environ.setdefault("MR_BENCH_HOME", os.path.join(tempfile.gettempdir(), "mrbench"))
JAVA_HOME = os.environ.setdefault("JAVA_HOME", os.path.dirname(os.path.dirname(os.path.realpath(shutil.which("java")))))
METRICS = "http://127.0.0.1:17171/metrics"

# The cleaner begins as soon as there is something to do: where it must not yet, it is as slow as it can be.
SEGMENTS = {"MILLRACE_STORAGE_SEGMENT_BYTES": "32MiB"}
HELD_BACK = {**SEGMENTS, "MILLRACE_STORAGE_REWRITE_RATE": "64KiB"}


class System:
    def __init__(self, name, program, scripts):
        self.name, self.program, self.scripts = name, program, scripts
        if name == "millrace" or not glob.glob(f"{HOME}/lib/{name}/*.jar"):
            self.script("fetch.sh")
        classes = f"{HOME}/classes/replay-{name}"
        shutil.rmtree(classes, ignore_errors=True)
        self.class_path = f"{classes}:{HOME}/lib/{name}/*"
        sources = [f"{HERE}/replay/src/mrreplay/{each}.java" for each in ("Log", "Replay", program)]
        subprocess.run([f"{JAVA_HOME}/bin/javac", "--release", "17", "-nowarn", "-d", classes, "-cp", self.class_path, *sources], check=True)

    def script(self, script, **environment):
        subprocess.run([os.path.join(self.scripts, script)], env={**os.environ, **environment}, check=True, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def up(self, **environment):
        """Starts the broker; with KEEP=1 on what it has stored, of which nothing is in memory."""
        self.script("down.sh")
        os.sync()
        for folder, _, files in os.walk(f"{HOME}/data/{self.name}"):
            for file in files:
                with open(os.path.join(folder, file)) as stored:
                    os.posix_fadvise(stored.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
        self.script("up.sh", NODES="1", **environment)

    def run(self, *arguments):
        load = [f"{JAVA_HOME}/bin/java", "-Xms512m", "-Xmx512m", "-cp", self.class_path, "mrreplay.Replay", self.program, *map(str, arguments)]
        return subprocess.run(load, check=True, stdout=subprocess.PIPE, text=True).stdout

    def read(self, partitions):
        device = os.stat(f"{HOME}/data").st_dev
        found = json.loads(self.run("read", partitions, f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").splitlines()[-1])
        return found["bytes"] / 1e6 / found["seconds"], found["reads"] / (found["bytes"] / 1e6)


def figure(name):
    page = urllib.request.urlopen(METRICS).read().decode()
    return sum(float(value) for value in re.findall(rf"^{name}(?:{{.*}})? (\S+)$", page, re.MULTILINE))


def await_regrouped():
    """Until files were moved, and none are any more."""
    moved = 0
    while moved == 0 or figure("millrace_shard_moved_files_total") > moved:
        moved = figure("millrace_shard_moved_files_total")
        time.sleep(10)


def show(what, figures):
    print(f"replay: one partition of {what}: %.1f MB/s, %.0f reads of the disk for each MB" % figures, flush=True)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--partitions", type=int, default=10_000, help="of Millrace")
    parser.add_argument("--kafka-partitions", type=int, default=1_000)
    parser.add_argument("--records", type=int, default=64, help="of 1,000 bytes, for each partition")
    options = parser.parse_args()

    millrace = System("millrace", "MillraceLog", f"{HERE}/millrace")
    try:
        millrace.up(**HELD_BACK)
        millrace.run("write", options.partitions, options.records)
        millrace.up(KEEP="1", **HELD_BACK)
        before = millrace.read(options.partitions)
        show(f"{options.partitions:,} in Millrace, as they were written", before)
        millrace.up(KEEP="1", **SEGMENTS)
        await_regrouped()
        millrace.up(KEEP="1", **SEGMENTS)
        after = millrace.read(options.partitions)
        show(f"{options.partitions:,} in Millrace, regrouped", after)
    finally:
        millrace.script("down.sh")

    kafka = System("kafka", "KafkaLog", f"{HERE}/kafka")
    try:
        kafka.up()
        kafka.run("write", options.kafka_partitions, options.records)
        kafka.up(KEEP="1")
        show(f"{options.kafka_partitions:,} in Apache Kafka", kafka.read(options.kafka_partitions))
    finally:
        kafka.script("down.sh")
    sys.exit(0 if after[1] < before[1] else 1)


if __name__ == "__main__":
    main()
