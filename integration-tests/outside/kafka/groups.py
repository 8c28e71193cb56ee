"""The scenarios of show/kafka-groups.sh. Usage: groups.py SCENARIO PORT NEW-DIRECTORY"""

import json
import re
import signal
import time
from collections import Counter

from cluster import HERE, JAVA, KAFKA, SCENARIO, Process, brokers, cluster, processes, run, tool, until

TOPIC, GROUP, PARTITIONS = "orders", "readers", 32
CONSUMER = ["--group-protocol", "consumer"]


def group_command(*arguments: str) -> str:
    return run(*tool("consumer.group.ConsumerGroupCommand", "--group", GROUP, *arguments))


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
    brokers[int(coordinator) - 1].stop(signal.SIGKILL)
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
    with cluster():
        run("./millrace", "topic", "create", TOPIC, "--partitions", str(PARTITIONS))
        {"failures": failures, "features": features, "migration": migration}[SCENARIO]()


if __name__ == "__main__":
    main()
