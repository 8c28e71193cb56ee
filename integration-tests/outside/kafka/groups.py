"""The scenarios of show/kafka-groups.sh. Usage: groups.py SCENARIO PORT NEW-DIRECTORY"""

import json
import os
import re
import signal
import subprocess
import sys
import time
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from typing import Any

SCENARIO, PORT, OUT = sys.argv[1], int(sys.argv[2]), Path(sys.argv[3])
HERE = Path(__file__).parent
JAVA = ["java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-cp", f"{HERE}/lib/*"]
KAFKA = ",".join(f"127.0.0.1:{PORT + 10 * broker + 5}" for broker in range(3))
TOPIC, GROUP, PARTITIONS = "orders", "readers", 32
CONSUMER = ["--group-protocol", "consumer"]
TIMEOUT_SECONDS = 150
processes: list["Process"] = []


def tool(name: str, *arguments: str) -> list[str]:
    return [*JAVA, f"org.apache.kafka.tools.{name}", "--bootstrap-server", KAFKA, *arguments]


def run(*command: str, text: str = "") -> str:
    result = subprocess.run(command, input=text, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    assert result.returncode == 0, result
    return result.stdout


def group_command(*arguments: str) -> str:
    return run(*tool("consumer.group.ConsumerGroupCommand", "--group", GROUP, *arguments))


def until(what: str, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        for one in processes:
            assert one.stopped_at or one.process.poll() is None, f"a process failed: {one.log.read_text()[-2000:]}"
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.5)


class Process:
    """A background process that prints events as JSON lines."""

    def __init__(self, command: list[str]) -> None:
        self.log = OUT / f"{len(processes)}.log"
        self.stopped_at = 0.0
        with self.log.open("w") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)
        processes.append(self)

    def events(self, prefix: str) -> list[dict[str, Any]]:
        return [json.loads(line) for line in self.log.read_text().split("\n")[:-1] if f'"name":"{prefix}' in line]

    def stop(self, how: signal.Signals = signal.SIGTERM) -> None:
        self.process.send_signal(how)
        self.process.wait(TIMEOUT_SECONDS)
        self.stopped_at = time.time() * 1000


class Member(Process):
    def __init__(self, *options: str) -> None:
        super().__init__(tool("VerifiableConsumer", "--topic", TOPIC, "--group-id", GROUP, *options))

    def periods(self) -> list[tuple[int, float, float]]:
        """Returns each partition that the member has had, with the times of its assignment and its release."""
        since: dict[int, float] = {}
        ended = []
        for event in self.events("partitions_"):
            for number in (one["partition"] for one in event["partitions"]):
                if event["name"] == "partitions_assigned":
                    since[number] = event["timestamp"]
                elif number in since:
                    ended.append((number, since.pop(number), event["timestamp"]))
        return ended + [(number, start, self.stopped_at or float("inf")) for number, start in since.items()]

    def current(self) -> set[tuple[int, float]]:
        return {(number, start) for number, start, end in self.periods() if end == float("inf")}

    def partitions(self) -> list[int]:
        return sorted(number for number, _ in self.current())


def balance(members: list[Member]) -> None:
    def is_balanced() -> bool:
        sizes = [len(one.current()) for one in members]
        return sum(sizes) == PARTITIONS and max(sizes) - min(sizes) <= 1

    until("equal shares", is_balanced)


def produce() -> Process:
    return Process(tool("VerifiableProducer", "--topic", TOPIC, "--throughput", "50", "--repeating-keys", "1000"))


def await_commits(members: list[Member]) -> None:
    now = time.time() * 1000

    def has_committed(member: Member) -> bool:
        return any(event["success"] and event["timestamp"] > now for event in member.events("offsets_committed"))

    until("a commit of each member", lambda: all(map(has_committed, members)))


def verify(producer: Process) -> None:
    """Stops the producer, and checks the histories of all members so far."""
    producer.stop()
    members = [one for one in processes if isinstance(one, Member)]
    written = {(event["partition"], event["offset"]) for event in producer.events("producer_send_success")}

    def read() -> Counter[tuple[int, int]]:
        ranges = (part for one in members for event in one.events("records_consumed") for part in event["partitions"])
        return Counter((one["partition"], at) for one in ranges for at in range(one["minOffset"], one["maxOffset"] + 1))

    until("all acknowledged records", lambda: written <= read().keys())
    periods = sorted(period for one in members for period in one.periods())
    overlaps = [(a, b) for a, b in zip(periods, periods[1:], strict=False) if a[0] == b[0] and b[1] < a[2]]
    repeated = sum(count > 1 for count in read().values())
    print(f"{len(written)} acknowledged records, all read, {repeated} repeated")
    print(f"{len(periods)} assignments of partitions, {len(overlaps)} overlapping")
    assert written and not overlaps, overlaps


def failures() -> None:
    members = [Member(*CONSUMER) for _ in range(4)]
    producer = produce()
    balance(members)
    before = [one.current() for one in members]
    coordinator = re.findall(r"\((\d+)\)", group_command("--describe", "--state"))[0]
    os.kill(json.loads((OUT / f"data/broker-{coordinator}/ready").read_text())["pid"], signal.SIGKILL)
    await_commits(members)
    until("a stable group", lambda: "Stable" in group_command("--describe", "--state"))
    assert [one.current() for one in members] == before
    print("coordinator killed: no partition moved")
    for how in signal.SIGTERM, signal.SIGKILL:
        before = [one.current() for one in members]
        members.pop().stop(how)
        start = time.monotonic()
        balance(members)
        assert all(kept <= one.current() for kept, one in zip(before, members, strict=False))
        print(f"{how.name} to a member: only its {len(before[-1])} partitions moved, in {time.monotonic() - start:.0f} s")
    verify(producer)


def features() -> None:
    def static(name: str) -> Member:
        return Member(*CONSUMER, "--group-remote-assignor", "range", "--group-instance-id", name)

    first, second = static("a"), static("b")
    producer = produce()
    balance([first, second])
    await_commits([first, second])
    before = second.current()
    first.stop()
    first = static("a")
    balance([first, second])
    assert first.partitions() == list(range(PARTITIONS // 2)) and second.current() == before
    print("range: a static member has partitions 0 to 15 after its restart; the other member kept its own")
    assert re.search(r"range\s+Stable\s+2", group_command("--describe", "--state"))
    verify(producer)
    first.stop()
    second.stop()

    for topic in "logs-1", "logs-2", "logs-old":
        run("./millrace", "topic", "create", topic, "--partitions", "1")
    matched = sorted(run(*JAVA, f"{HERE}/PatternMember.java", KAFKA, "logs-[0-9]+").split())
    print("the pattern logs-[0-9]+ is assigned", *matched)
    assert matched == ["logs-1-0", "logs-2-0"]

    until("the static members' sessions to expire", lambda: "Empty" in group_command("--describe", "--state"))
    group_command("--reset-offsets", "--to-earliest", "--topic", TOPIC, "--execute")
    assert re.findall(rf"{TOPIC}\s+\d+\s+(\d+)", group_command("--describe")) == ["0"] * PARTITIONS
    print(f"kafka-consumer-groups has reset {PARTITIONS} offsets")


def migration() -> None:
    cooperative = "org.apache.kafka.clients.consumer.CooperativeStickyAssignor"
    # A member rebalances eagerly if one of its assignors does.
    eager = f"{cooperative},org.apache.kafka.clients.consumer.RangeAssignor"
    classic = [["--group-protocol", "classic", "--assignment-strategy", one] for one in [eager, cooperative] * 2]
    names = [[], [], ["--group-instance-id", "a"], ["--group-instance-id", "b"]]
    members = [Member(*options, *name) for options, name in zip(classic, names, strict=True)]
    producer = produce()
    balance(members)
    for protocols in [CONSUMER] * 4, classic:
        for number, options in enumerate(protocols):
            members[number].stop()
            members[number] = Member(*options, *names[number])
            balance(members)
        await_commits(members)
        print(f"all members use group.protocol={protocols[0][1]}")
    verify(producer)
    for one in members:
        one.stop()
    until("the static members' sessions to expire", lambda: "Empty" in group_command("--describe", "--state"))
    run("./millrace", "produce", TOPIC, "--format", "lines", text="later\n")
    read = run("./millrace", "consume", TOPIC, "--group", GROUP, "--format", "json").splitlines()
    assert [json.loads(line)["value"] for line in read] == ["later"], read[:5]
    print("millrace consume reads only the record that was written afterwards")


def main() -> None:
    OUT.mkdir()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.environ["MILLRACE_BOOTSTRAP"] = f"127.0.0.1:{PORT}"
    try:
        options = ["--nodes", "3", "--port", str(PORT), "--kafka", "--data", f"{OUT}/data"]
        cluster = Process(["./millrace", "cluster", "local", *options])
        until("the cluster", lambda: "bootstrap.servers" in cluster.log.read_text())
        run("./millrace", "topic", "create", TOPIC, "--partitions", str(PARTITIONS))
        {"failures": failures, "features": features, "migration": migration}[SCENARIO]()
    finally:
        for one in processes[1:]:
            one.stop(signal.SIGKILL)
        processes[0].stop()


if __name__ == "__main__":
    main()
