"""The share group scenarios of show/kafka-groups.sh. Usage: shares.py SCENARIO PORT NEW-DIRECTORY"""

import json
import re
import signal
from collections import Counter

from cluster import KAFKA, SCENARIO, TIMEOUT_SECONDS, Process, await_brokers, brokers, cluster, run, tool, until
from confluent_kafka import Message, Producer

TOPIC, GROUP, PARTITIONS = "jobs", "workers", 6
Record = tuple[int, int]


def group_command(*arguments: str, group: str = GROUP) -> str:
    return run(*tool("consumer.group.ShareGroupCommand", "--group", group, "--timeout", "60000", *arguments))


def rewind(topic: str = TOPIC, group: str = GROUP) -> None:
    group_command("--reset-offsets", "--topic", topic, "--to-earliest", "--execute", group=group)


def queues() -> list[str]:
    return re.findall(r"share\.\S+", run("./millrace", "queue", "list"))


class Member(Process):
    def __init__(self) -> None:
        super().__init__(tool("VerifiableShareConsumer", "--topic", TOPIC, "--group-id", GROUP, "--acknowledgement-mode", "sync"))

    def records(self, name: str) -> list[tuple[Record, int]]:
        """Returns the records in the successful events of a kind, each with the time of its event."""
        events = (event for event in self.events(name) if event.get("success", True))
        return [((part["partition"], at), one["timestamp"]) for one in events for part in one["partitions"] for at in part["offsets"]]


def write(producer: Producer, commits: bool) -> set[Record]:
    """Writes a transaction of 300 records with mixed priorities."""
    written: set[Record] = set()

    def stored(error: object, message: Message) -> None:
        assert error is None, error
        written.add((message.partition(), message.offset()))

    producer.begin_transaction()
    for i in range(300):
        producer.produce(TOPIC, str(i), partition=i % PARTITIONS, headers={"millrace-priority": str(i % 5)}, on_delivery=stored)
    assert producer.flush(TIMEOUT_SECONDS) == 0
    (producer.commit_transaction if commits else producer.abort_transaction)(TIMEOUT_SECONDS)
    return written


def offsets() -> tuple[int, int]:
    """Returns the sums of the start offsets and of the lag."""
    header, *rows = (line.split() for line in group_command("--describe").splitlines() if line.startswith(("GROUP", GROUP)))
    assert len(rows) == PARTITIONS, rows
    start, lag = (sum(int(row[header.index(column)]) for row in rows) for column in ("START-OFFSET", "LAG"))
    return start, lag


def deliveries() -> None:
    rewind()
    members = [Member() for _ in range(3)]
    producer = Producer({"bootstrap.servers": KAFKA, "transactional.id": "writer", "log_level": 0})
    producer.init_transactions(TIMEOUT_SECONDS)
    committed: set[Record] = set()
    aborted: set[Record] = set()

    def write_and_check_members() -> bool:
        aborted.update(write(producer, commits=False))
        committed.update(write(producer, commits=True))
        return all("records_consumed" in one.output() for one in members)

    def history(name: str) -> list[tuple[Record, int]]:
        return [record for one in members for record in one.records(name)]

    for victim in members[0], brokers[0], members[1], brokers[1]:
        until("records at every member", write_and_check_members)
        with victim.killed():
            write_and_check_members()
        await_brokers()
    until("all committed records", lambda: committed <= dict(history("records_consumed")).keys())
    until("the end of the lag", lambda: offsets()[1] == 0)
    for one in members:
        one.stop(signal.SIGKILL)
    consumed = history("records_consumed")
    accepted = dict(sorted(history("offsets_acknowledged"), reverse=True))
    counts = Counter(record for record, _ in consumed)
    assert counts.keys() == committed, sorted(counts.keys() - committed)[:5]
    returned = [record for record, at in consumed if at > accepted.get(record, at)]
    assert accepted and not returned, returned[:5]
    print(f"{len(committed)} committed records arrived, {len(consumed) - len(counts)} of them again, and none of {len(aborted)} aborted ones")
    print(f"none of {len(accepted)} records returned after an acknowledged accept")
    releases()


def releases() -> None:
    run("./millrace", "topic", "create", "poison", "--partitions", "1")
    run("./millrace", "produce", "poison", "--format", "lines", text="unprocessable\n")
    rewind("poison", "releasing")
    consumer = Process(tool("consumer.ConsoleShareConsumer", "--topic", "poison", "--group", "releasing", "--release"))
    (queue,) = (name for name in queues() if ".releasing." in name)
    until("five deliveries", lambda: consumer.output().count("unprocessable") >= 5)
    until("a dead message", lambda: "released" in run("./millrace", "queue", "browse", queue, "--dead"))
    assert consumer.output().count("unprocessable") == 5
    print("a record that was released five times is a dead message")


def administration() -> None:
    count = 200_000
    run("./millrace", "produce", TOPIC, "--format", "lines", text=("x" * 100 + "\n") * count)
    rewind()
    assert offsets() == (0, count)
    options = ["--topic", TOPIC, "--group", GROUP, "--num-records", str(count), "--timeout", "120000", "--hide-header"]
    *_, total = (line.split(", ") for line in run(*tool("ShareConsumerPerformance", *options)).splitlines() if line.count(", ") == 6)
    assert int(total[5]) >= count, total
    print(f"ShareConsumerPerformance read {total[5]} records at {float(total[4]):,.0f} records/s, including its start")
    until("an empty group", lambda: "Empty" in group_command("--describe", "--state"))
    assert offsets() == (count, 0)
    rewind()
    assert offsets() == (0, count)
    assert "(share)" in run("./millrace", "group", "list")
    described = json.loads(run("./millrace", "group", "describe", GROUP, "--output", "json"))
    assert described["group"]["protocol"] == "share" and len(described["partitions"]) == PARTITIONS, described
    print(run("./millrace", "group", "describe", GROUP), end="")
    assert len(queues()) == 1
    group_command("--delete")
    assert not queues() and GROUP not in run("./millrace", "group", "list")
    print("kafka-share-groups described, reset and deleted the group")


if __name__ == "__main__":
    with cluster():
        run("./millrace", "topic", "create", TOPIC, "--partitions", str(PARTITIONS))
        {"deliveries": deliveries, "administration": administration}[SCENARIO]()
