"""Runs a command in the background, evaluates its probes, and notes in `events` what an engine would have restarted."""
from __future__ import annotations

import os
import subprocess
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from pathlib import Path

from fields import Failure
from sandbox import STATE, Sandbox, load, publish_names, save

EVENTS = STATE / "events"


@dataclass
class Probe:
    command: list[str]
    period_seconds: float
    timeout_seconds: float
    failures: int

    def succeeds(self) -> bool:
        try:
            return subprocess.run(self.command, capture_output=True, timeout=self.timeout_seconds, check=False).returncode == 0
        except subprocess.TimeoutExpired:
            return False


@dataclass
class Process:
    """The liveness and readiness probes begin when the startup probe has succeeded. No process is started again."""
    name: str
    box: Sandbox
    command: list[str]
    grace_seconds: float = 10
    startup: Probe | None = None
    liveness: Probe | None = None
    readiness: Probe | None = None
    umask: int = 0o022
    clean_exits: tuple[int, ...] = (0, 143)

    def file(self, kind: str) -> Path:
        return STATE / f"{self.name}.{kind}"

    def start(self, *hosts: str) -> None:
        save(self.file("process"), self)
        self.file("names").write_text(" ".join([self.box.address, self.name, *hosts]))
        publish_names()
        if os.fork() == 0:
            log = os.open(self.file("log"), os.O_RDWR | os.O_CREAT | os.O_APPEND)
            for stream in (0, 1, 2):
                os.dup2(log, stream)
            try:
                self.supervise()
            except (OSError, subprocess.SubprocessError) as error:
                self.note(f"cannot be supervised: {error}")
            finally:
                self.file("ended").touch()
                os._exit(0)

    def supervise(self) -> None:
        child = subprocess.Popen(self.box.command(self.command), stdin=subprocess.DEVNULL, umask=self.umask)
        threading.Thread(target=self.watch, daemon=True).start()
        while child.poll() is None and not self.file("stop").exists():
            time.sleep(0.1)
        if child.poll() is not None:
            self.note(f"ended by itself with exit code {child.returncode}")
            return
        child.terminate()
        try:
            if child.wait(self.grace_seconds) not in self.clean_exits:
                self.note(f"stopped with exit code {child.returncode}")
        except subprocess.TimeoutExpired:
            child.kill()
            self.note(f"was killed, because it did not stop within {self.grace_seconds} s")

    def watch(self) -> None:
        if self.startup:
            self.repeat("startup", self.startup)
        if self.liveness:
            threading.Thread(target=self.repeat, args=("liveness", self.liveness), daemon=True).start()
        if self.readiness:
            self.repeat("readiness", self.readiness)
        else:
            self.file("ready").touch()

    def repeat(self, kind: str, probe: Probe) -> None:
        failures = 0
        while not self.file("stop").exists():
            due = time.monotonic() + probe.period_seconds
            failures = 0 if probe.succeeds() else failures + 1
            if kind == "startup" and failures == 0:
                return
            if kind == "readiness" and failures == 0:
                self.file("ready").touch()
            elif kind == "readiness" and failures == probe.failures:
                self.file("ready").unlink(missing_ok=True)
            elif failures == probe.failures and not self.file("stop").exists():
                self.note(f"failed its {kind} probe {failures} times in a row")
            time.sleep(max(0, due - time.monotonic()))

    def note(self, event: str) -> None:
        with EVENTS.open("a") as events:
            events.write(f"{self.name} {event}\n")

    def await_ready(self) -> None:
        await_true(f"{self.name} is ready", 300, lambda: self.file("ready").exists() or self.file("ended").exists())
        if self.file("ended").exists():
            raise Failure(f"{self.name} has ended:\n{self.file('log').read_text()[-1500:]}")

    def stop(self) -> None:
        self.file("stop").touch()
        await_true(f"{self.name} has stopped", self.grace_seconds + 5, self.file("ended").exists)
        for kind in ("process", "names", "ready", "stop", "ended"):
            self.file(kind).unlink(missing_ok=True)
        publish_names()


def find(name: str) -> Process:
    process: Process = load(STATE / f"{name}.process")
    return process


def await_true(what: str, seconds: float, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise Failure(f"waited {seconds} s in vain until {what}")
        time.sleep(0.1)
