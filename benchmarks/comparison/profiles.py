"""Samples the brokers with Linux perf, and writes where their CPU time goes as text."""

import re
import signal
import subprocess
from collections import Counter
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .clusters import HOME, JDK, Cluster
from .usage import COMPILER_THREADS

PROFILE_JVM_OPTION = "-XX:+PreserveFramePointer"


@contextmanager
def profiled(cluster: Cluster, file: Path) -> Iterator[None]:
    """Writes a summary to the file, and all stacks to one with the suffix .stacks. An inlined method counts as its caller."""
    pids, data = [str(pid) for pid in cluster.pids()], str(HOME / "perf.data")
    record = ["perf", "record", "-q", "-B", "-N", "--no-bpf-event", "-e", "cpu-clock", "-F", "997", "-g", "-o", data, "-p", ",".join(pids)]
    with subprocess.Popen(record, stdin=subprocess.DEVNULL) as perf:
        try:
            yield
        finally:
            perf.send_signal(signal.SIGINT)
    for pid in pids:
        subprocess.run([f"{JDK}jcmd", pid, "Compiler.perfmap"], check=True, stdout=subprocess.DEVNULL, timeout=60)
    samples = subprocess.check_output(["perf", "script", "--no-inline", "-i", data, "-F", "comm,ip,sym"], text=True, errors="replace", timeout=600)
    for path in (data, *(f"/tmp/perf-{pid}.map" for pid in pids)):
        Path(path).unlink()
    stacks = [_stack(sample) for sample in map(str.strip, samples.split("\n\n")) if sample and not sample.startswith(COMPILER_THREADS)]
    file.parent.mkdir(parents=True, exist_ok=True)
    file.write_text(_summary(stacks))
    file.with_suffix(".stacks").write_text("".join(f"{stack} {count}\n" for stack, count in Counter(map(";".join, stacks)).most_common()))


def _stack(sample: str) -> list[str]:
    """Returns the thread without its number, and then the methods from the outermost."""
    thread, *frames = sample.splitlines()
    return [re.sub(r"\d+", "N", thread.strip()), *(frame.partition("(")[0].split()[-1] for frame in reversed(frames))]


def _summary(stacks: list[list[str]]) -> str:
    own = [[frame for frame in stack if frame.startswith("io.millrace") and "$$Lambda" not in frame] for stack in stacks]
    sections = {
        "Threads": Counter(stack[0] for stack in stacks),
        "Innermost method": Counter(stack[-1] for stack in stacks),
        "Innermost method of Millrace": Counter(frames[-1] for frames in own if frames),
        "Methods of Millrace with their callees": Counter(frame for frames in own for frame in set(frames)),
    }
    lines = [f"{len(stacks)} samples, without the compilers"]
    for title, counts in sections.items():
        lines += ["", title, *(f"{count / len(stacks):6.1%} {name}" for name, count in counts.most_common(40) if count >= len(stacks) / 200)]
    return "\n".join(lines) + "\n"
