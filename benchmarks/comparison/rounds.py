"""Lets the clusters take turns: first until their JVMs have compiled, then to measure them."""

import os
import shutil
import sys
import time
from collections.abc import Sequence

from .clusters import HOME, Cluster
from .loads import Figures, Load, Turn
from .usage import usage_of

# A cluster is warm when the compilers of its brokers and of the client had at most this share of their CPU time, twice in a row.
WARM_COMPILER_SHARE = 0.05
WARM_SLICES = 2

# Nothing is deleted while a cluster runs, since that work would fall into other turns. These limits of a turn bound the disk space.
WARM_UP_MEGABYTES = 32
ROUND_MEGABYTES = 256
MIN_FREE_BYTES = 4e9

IDLE_CHECK_SECONDS = 0.2
IDLE_CPU_SECONDS = 0.045
IDLE_WRITTEN_BYTES = 1e6
MAX_IDLE_WAIT_SECONDS = 5

_START = time.monotonic()


def log(text: str) -> None:
    minutes, seconds = divmod(round(time.monotonic() - _START), 60)
    print(f"{minutes:2}:{seconds:02} {text}", file=sys.stderr, flush=True)


class Rounds:
    def __init__(self, load: Load, clusters: Sequence[Cluster]) -> None:
        self.load = load
        self.clusters = clusters
        self.warnings: list[str] = []
        """The reasons to distrust the figures."""

    def warm_up(self, turns: Sequence[Turn], turn_seconds: float, max_seconds_per_cluster: float) -> None:
        """Runs each turn at least once. A cluster that is warm leaves its time to the others."""
        shares: dict[Cluster, list[float]] = {cluster: [] for cluster in self.clusters}
        deadline = time.monotonic() + max_seconds_per_cluster * len(shares)
        while shares:
            for cluster, history in list(shares.items()):
                pids = [*cluster.pids(), self.load.process.pid]
                before = usage_of(pids)
                for turn in turns:
                    if turn.cluster == cluster:
                        self._run(turn, turn_seconds, WARM_UP_MEGABYTES)
                history.append(usage_of(pids).since(before).compiler_share)
                log(f"Warming up {cluster.title}: the compilers have {history[-1]:.0%} of the CPU time")
                if len(history) >= WARM_SLICES and max(history[-WARM_SLICES:]) <= WARM_COMPILER_SHARE:
                    del shares[cluster]
            if time.monotonic() >= deadline:
                break
        for cluster, history in shares.items():
            self.warnings.append(f"The warm-up of {cluster.title} reached its maximum time, with {history[-1]:.0%} of the CPU time in the compilers.")

    def measure(self, turns: Sequence[Turn], rounds: int, seconds: float) -> dict[Turn, list[Figures]]:
        """Returns the figures of each round. The order of the turns is reversed after each round."""
        results: dict[Turn, list[Figures]] = {turn: [] for turn in turns}
        self._await_idle()
        log(f"Measuring {turns[0].workload}")
        disturbed = 0
        for number in range(rounds):
            for turn in turns[:: -1 if number % 2 else 1]:
                pids = turn.cluster.pids()
                before = usage_of(pids)
                figures = self._run(turn, seconds, ROUND_MEGABYTES)
                disturbed += not self._await_idle()
                if "records" in figures:
                    # The wait is included, so that work that the brokers do after the acknowledgement counts.
                    used = usage_of(pids).since(before)
                    cpu = used.cpu_seconds - used.compiler_seconds
                    figures |= {"cpu_ms": cpu * 1000 / figures["records"], "cpu_per_gb": cpu * 1000 / figures["mb"], "compiler_share": used.compiler_share}
                results[turn].append(figures)
                name = f"{turn.cluster.title}{' with flush' if turn.flushes else ''}, {turn.client}"
                log(f"  {name}: {' '.join(f'{figure}={value:.4g}' for figure, value in sorted(figures.items()))}")
        if disturbed and turns[0].workload != "failover":  # A restarted broker compiles for minutes.
            self.warnings.append(f"After {disturbed} of {rounds * len(turns)} turns of {turns[0].workload}, brokers were still busy when the next turn began.")
        return results

    def _run(self, turn: Turn, seconds: float, max_megabytes: int) -> Figures:
        if shutil.disk_usage(HOME).free < MIN_FREE_BYTES:
            raise SystemExit(f"The disk of {HOME} is nearly full. Free some space, or select fewer rows, rounds or builds.")
        return self.load.run(turn, seconds, max_megabytes)

    def _await_idle(self) -> bool:
        """Writes the page cache, and waits for followers, compilers and other background work. Returns false if that takes too long."""
        os.sync()
        deadline = time.monotonic() + MAX_IDLE_WAIT_SECONDS
        after = [usage_of(cluster.pids()) for cluster in self.clusters]
        while time.monotonic() < deadline:
            time.sleep(IDLE_CHECK_SECONDS)
            before, after = after, [usage_of(cluster.pids()) for cluster in self.clusters]
            used = [now.since(earlier) for now, earlier in zip(after, before, strict=True)]
            if all(each.cpu_seconds <= IDLE_CPU_SECONDS and each.written_bytes <= IDLE_WRITTEN_BYTES for each in used):
                return True
        return False
