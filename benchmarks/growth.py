#!/usr/bin/env python3
"""Measures how the cost of an append grows: with brokers, partitions, the size of records, clients, and what is stored already.

For each row a cluster of its own with default settings on this machine, loaded as fast as it takes. Cost is processor time of brokers and client for each GB. The exponent says how cost grows along an axis: 0 not at all, 1 in proportion; none may be above 1.
"""
import argparse, bisect, contextlib, glob, json, math, os, subprocess, sys, tempfile, threading, time

HERE = os.path.dirname(os.path.abspath(__file__))
HZ = os.sysconf("SC_CLK_TCK")

# What stays as it is along the other axes.
BASE = {"brokers": 3, "partitions": 6, "bytes": 1024, "clients": 1, "stored": 0}
AXES = {
    "brokers": [1, 3, 5],
    "partitions": [1, 10, 100, 1000, 10000],
    "bytes": [100, 1024, 10240, 102400, 1048576],
    "clients": [1, 4, 16, 64],
    "stored": [1, 10, 50],  # GB, on one broker
}


def cpu_seconds(pids):
    total = 0
    for pid in pids:
        fields = open(f"/proc/{pid}/stat").read().rsplit(")", 1)[1].split()
        total += int(fields[11]) + int(fields[12])
    return total / HZ


@contextlib.contextmanager
def installation():
    """A folder with this checkout, built, as the duels' scripts want it."""
    with tempfile.TemporaryDirectory() as home:
        subprocess.run([f"{HERE}/millrace/fetch.sh"], env={**os.environ, "MR_BENCH_HOME": home}, check=True, stdin=subprocess.DEVNULL)
        yield home


class Cluster:
    """Brokers of the duels' scripts, whose processor time is written down five times a second."""

    def __init__(self, brokers, home, tls=False, number=0):
        """Clusters with different numbers can run at the same time."""
        self.home, self.name = home, f"millrace{number or ''}"
        self.bootstrap = ",".join(f"127.0.0.1:{17070 + 10 * number + i}" for i in range(1, brokers + 1))
        self.environment = {**os.environ, "MR_BENCH_HOME": home, "NODES": str(brokers), "TLS": str(int(tls)), "CLUSTER": str(number or "")}
        self.options = ["--ca", f"{home}/certs/ca.pem"] if tls else []
        self.times, self.cpu, self.ended = [], [], threading.Event()

    def __enter__(self):
        subprocess.run([f"{HERE}/millrace/up.sh"], env=self.environment, check=True, stdin=subprocess.DEVNULL)
        self.pids = [int(open(path).read()) for path in glob.glob(f"{self.home}/run/{self.name}/node*.pid")]
        self.watcher = threading.Thread(target=self.watch, daemon=True)
        self.watcher.start()
        return self

    def watch(self):
        while not self.ended.wait(0.2):
            self.times.append(time.time() * 1000)
            self.cpu.append(cpu_seconds(self.pids))

    def cpu_between(self, start, end):
        def at(moment):
            i = min(max(1, bisect.bisect(self.times, moment)), len(self.times) - 1)
            (t0, t1), (c0, c1) = self.times[i - 1:i + 1], self.cpu[i - 1:i + 1]
            return c0 + (c1 - c0) * (moment - t0) / (t1 - t0)
        return at(end) - at(start)

    def command(self, *words: object) -> str:
        """Runs a command of `millrace` against the cluster, and returns its output."""
        run = subprocess.run([f"{self.home}/dist/millrace/millrace", *map(str, words), "-b", self.bootstrap, *self.options],
                             stdin=subprocess.DEVNULL, capture_output=True, text=True)
        if run.returncode:
            raise RuntimeError(run.stderr.strip())
        return run.stdout

    def bench(self, *options, workload: str = "produce"):
        """What `millrace bench` says, and the processor time of brokers and client together."""
        row = json.loads(self.command("bench", workload, "-o", "json", *options))
        return {**row, "cpuSeconds": self.cpu_between(row["from"], row["to"]) + row["clientCpuSeconds"]}

    def __exit__(self, *_):
        self.ended.set()
        self.watcher.join()
        subprocess.run([f"{HERE}/millrace/down.sh"], env=self.environment, stdin=subprocess.DEVNULL)
        os.sync()


def measure(home, seconds, shape):
    with Cluster(shape["brokers"], home) as cluster:
        if shape["stored"]:
            fill(cluster, shape["stored"])
        row = cluster.bench("--partitions", shape["partitions"], "--replication", min(3, shape["brokers"]), "--record-bytes", shape["bytes"], "--clients", shape["clients"],
                            "--warm-up", 8, "--seconds", seconds)
        return row["megabytesPerSecond"], row["recordsPerSecond"], row["cpuSeconds"] / (row["bytes"] / 1e9), row["latency"]["p99"]


def fill(cluster, gigabytes):
    """Records that stay while the measured ones come."""
    bootstrap = "127.0.0.1:17071"
    subprocess.run([f"{cluster.home}/dist/millrace/millrace", "topic", "create", "filled", "-b", bootstrap, "--partitions", "6"], check=True, stdout=subprocess.DEVNULL)
    stored = 0
    while stored < gigabytes:
        stored += cluster.bench("--topic", "filled", "--warm-up", 0, "--seconds", 10)["bytes"] / 1e9


def exponent(xs, ys):
    """Slope of the line through the logarithms, by least squares."""
    xs, ys = [math.log(x) for x in xs], [math.log(y) for y in ys]
    mx, my = sum(xs) / len(xs), sum(ys) / len(ys)
    return sum((x - mx) * (y - my) for x, y in zip(xs, ys)) / sum((x - mx) ** 2 for x in xs)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--only", nargs="+", choices=AXES, default=list(AXES), metavar="AXIS", help="some of: " + " ".join(AXES))
    parser.add_argument("--seconds", type=int, default=12, help="how long each row is measured")
    parser.add_argument("--most", type=float, default=float("inf"), help="leave out values above this")
    options = parser.parse_args()
    worse = 0
    with installation() as home:
        print(f"{'':10} {'':>9} {'MB/s':>8} {'records/s':>11} {'CPU s/GB':>9} {'p99 ms':>8}")
        for axis in options.only:
            values = [value for value in AXES[axis] if value <= options.most]
            costs = []
            for value in values:
                shape = {**BASE, axis: value, **({"brokers": 1} if axis == "stored" else {})}
                mb_s, records_s, cost, p99 = measure(home, options.seconds, shape)
                # What a record costs, where records grow; else what a byte costs.
                costs.append(cost * value if axis == "bytes" else cost)
                print(f"{axis:10} {value:>9,} {mb_s:8.1f} {records_s:11,.0f} {cost:9.2f} {p99:8.1f}", flush=True)
            if len(values) > 1:
                grows = exponent(values, costs)
                worse += grows > 1.05
                print(f"{'':10} {'':>9} cost of a {'record' if axis == 'bytes' else 'byte'} grows with the power {grows:.2f} of {axis}", flush=True)
    sys.exit(1 if worse else 0)


if __name__ == "__main__":
    main()
