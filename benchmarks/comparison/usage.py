"""Reads from /proc what processes use."""

import os
from collections.abc import Iterable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

COMPILER_THREADS = ("C1 CompilerThre", "C2 CompilerThre")  # Linux cuts the names.


@dataclass(frozen=True)
class Usage:
    cpu_seconds: float
    compiler_seconds: float
    """The part of the CPU time that the JIT compilers used."""
    written_bytes: int
    read_bytes: int
    """From the disk, not from the page cache."""

    def since(self, earlier: "Usage") -> "Usage":
        # With many CPUs the JVM ends idle compiler threads, and their time leaves the sum.
        compiler_seconds = max(0, self.compiler_seconds - earlier.compiler_seconds)
        return Usage(self.cpu_seconds - earlier.cpu_seconds, compiler_seconds, self.written_bytes - earlier.written_bytes, self.read_bytes - earlier.read_bytes)

    @property
    def compiler_share(self) -> float:
        return self.compiler_seconds / self.cpu_seconds if self.cpu_seconds else 0


def usage_of(pids: Iterable[int]) -> Usage:
    """Returns the sum since the start of the processes."""
    cpu, compiler, written, read = 0.0, 0.0, 0, 0
    for process in (Path(f"/proc/{pid}") for pid in pids):
        cpu += _name_and_seconds(process)[1]
        io = dict(line.split(": ") for line in (process / "io").read_text().splitlines())
        written += int(io["write_bytes"])
        read += int(io["read_bytes"])
        for thread in (process / "task").iterdir():
            with suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                name, seconds = _name_and_seconds(thread)
                compiler += seconds if name in COMPILER_THREADS else 0
    return Usage(cpu, compiler, written, read)


def _name_and_seconds(task: Path) -> tuple[str, float]:
    name, _, rest = (task / "stat").read_text(errors="replace").partition("(")[2].rpartition(")")
    fields = rest.split()
    return name, (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
