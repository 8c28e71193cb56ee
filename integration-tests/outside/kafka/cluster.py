"""Three brokers, client processes and random faults, for scripts with the arguments SCENARIO PORT NEW-DIRECTORY."""

import json
import os
import random
import re
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager
from itertools import count
from math import inf
from pathlib import Path
from typing import Any

SCENARIO, PORT, OUT = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
HERE = Path(__file__).parent
PORTS = [PORT, PORT + 10, PORT + 20]
KAFKA = ",".join(f"127.0.0.1:{port + 5}" for port in PORTS)
AMQP_PORT = PORT + 6
TIMEOUT_SECONDS = 150
processes: list["Process"] = []
brokers: list["Broker"] = []
unexpected_exits: list[Path] = []


def java(project: Path, heap: str = "128m") -> list[str]:
    options = [f"-Xmx{heap}", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", f"-Djava.io.tmpdir={OUT}"]
    return ["java", *options, "-cp", f"{project}/lib/*:{OUT}/classes"]


JAVA = java(HERE)


def tool(name: str, *arguments: str) -> list[str]:
    return [*JAVA, f"org.apache.kafka.tools.{name}", "--bootstrap-server", KAFKA, *arguments]


def run(*command: str, text: str = "") -> str:
    result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    assert result.returncode == 0, result
    return result.stdout


def until(what: str, condition: Callable[[], bool], seconds: float = TIMEOUT_SECONDS) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        for one in processes:
            one.supervise()
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.5)


class Process:
    """A background process. A service must keep running, unless its last output matches `may_exit`: then it is restarted."""

    def __init__(self, command: list[str], may_exit: str = "", is_service: bool = True) -> None:
        self.command = command
        self.may_exit = may_exit
        self.is_service = is_service
        self.log = OUT / f"{len(processes)}.log"
        self.start()
        processes.append(self)

    def start(self) -> None:
        self.stopped_at = 0.0
        with self.log.open("ab") as log:
            self.log_start = log.tell()
            self.process = subprocess.Popen(self.command, stdout=log, stderr=log)

    def output(self) -> str:
        """Returns the output since the last start."""
        return self.log.read_bytes()[self.log_start :].decode(errors="replace")

    def supervise(self) -> None:
        if self.is_service and not self.stopped_at and self.process.poll() is not None:
            last = self.output()[-6000:]
            assert self.may_exit, f"a process failed: {last}"
            if not re.search(self.may_exit, last):
                # The run continues, so that it also shows whether records were lost.
                unexpected_exits.append(self.log)
                print(f"unexpected exit in {self.log}: {last[-1000:]}")
                assert len(unexpected_exits) < 5
            self.start()

    def events(self, prefix: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1] if f'"name":"{prefix}' in line]

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.process.send_signal(how)
        self.process.wait(TIMEOUT_SECONDS)
        self.stopped_at = time.time() * 1000

    @contextmanager
    def killed(self) -> Iterator[None]:
        self.supervise()
        self.stop(signal.SIGKILL)
        yield
        self.start()

    @contextmanager
    def paused(self) -> Iterator[None]:
        self.process.send_signal(signal.SIGSTOP)
        yield
        self.process.send_signal(signal.SIGCONT)


class Broker(Process):
    def __init__(self, number: int, port: int) -> None:
        self.ready = OUT / f"data/broker-{number}/ready"
        self.ready.parent.mkdir(parents=True)
        settings = {
            "cluster.broker-id": number,
            "cluster.seeds": ",".join(f"127.0.0.1:{one + 2}" for one in PORTS),
            "cluster.port": port + 2,
            "cluster.raft-port": port + 3,
            "cluster.payload-port": port + 4,
            "kafka.port": port + 5,
            "amqp.port": port + 6,
            "amqp.management-port": -1,
        }
        command = ["./millrace", "broker", "--data", f"{self.ready.parent}/data", "--ready-file", str(self.ready)]
        command += ["--port", str(port), "--http-port", str(port + 1)]
        super().__init__(command + [word for key, value in settings.items() for word in ("--set", f"{key}={value}")])

    def start(self) -> None:
        self.ready.unlink(missing_ok=True)
        super().start()


def await_brokers() -> None:
    until("the brokers", lambda: all(one.ready.exists() for one in brokers))


def inject_faults(minutes: float, clients: Sequence[Process], progress: Callable[[], int], total: float = inf) -> None:
    """Kills or pauses a random broker or client at a time. After every second fault, `progress` must rise or be `total`."""

    def await_progress() -> None:
        before = progress()
        until("the clients to make progress", lambda: progress() >= min(before + 1, total))

    await_progress()
    start = time.monotonic()
    faults: Counter[str] = Counter()
    for turn in count():
        # The first two turns have every kind of fault.
        if turn >= 2 and time.monotonic() > start + 60 * minutes:
            break
        for kind, victims in ("brokers", brokers), ("clients", clients):
            time.sleep(random.uniform(0, 3))
            victim = random.choice(victims)
            kills = turn == 0 if turn < 2 else random.random() < 0.5
            with victim.killed() if kills else victim.paused():
                # Long pauses exceed the session and transaction timeouts of 10 s.
                time.sleep(random.uniform(0, 3) if kills else random.choice([1, 3, 5, 13]))
            faults[f"{kind} {'killed' if kills else 'paused'}"] += 1
        await_brokers()
        await_progress()
    summary = ", ".join(f"{number} {what}" for what, number in sorted(faults.items()))
    print(f"{time.monotonic() - start:.0f} s of faults: {summary}")


@contextmanager
def cluster() -> Iterator[None]:
    """Starts the brokers, and ends all processes afterwards."""
    OUT.mkdir()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    # Builds if necessary. A restarted broker must not.
    subprocess.run(["./millrace", "prepare"], check=True)
    os.environ["MILLRACE_NO_BUILD"] = "1"
    os.environ["MILLRACE_BOOTSTRAP"] = ",".join(f"127.0.0.1:{port}" for port in PORTS)
    try:
        brokers.extend(Broker(number, port) for number, port in enumerate(PORTS, 1))
        await_brokers()
        yield
        assert not unexpected_exits, unexpected_exits
    finally:
        for one in processes:
            one.stop(signal.SIGKILL)
