"""The scenarios of show/transactions.sh. Usage: transactions.py SCENARIO PORT NEW-DIRECTORY [MINUTES [RELEASED-CHECKOUT...]]"""

import json
import re
import signal
import sys
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pika
from cluster import AMQP_PORT, HERE, KAFKA, OUT, PORT, SCENARIO, TIMEOUT_SECONDS
from cluster import Process, cluster, inject_faults, java, run, tool, until
from confluent_kafka import Producer
from copy_check import CLIENT, KEYS, MINUTES, PARTITIONS, Copy, Reader, create_topics
from delaying_proxy import DelayingProxy

OUTSIDE = HERE.parent


def program(source: Path, heap: str = "128m") -> list[str]:
    """Compiles a program, so that its restarts are fast, and returns its command."""
    options = ["-J-XX:TieredStopAtLevel=1", "-proc:none", "-d", f"{OUT}/classes"]
    run("javac", *options, "-cp", f"{source.parent}/lib/*", str(source))
    return [*java(source.parent, heap), source.stem]


def properties(name: str, *lines: str) -> str:
    file = OUT / f"{name}.properties"
    file.write_text("\n".join([f"bootstrap.servers={KAFKA}", *lines]))
    return str(file)


def transactional_producer(name: str, bootstrap: str = KAFKA) -> Producer:
    producer = Producer(CLIENT | {"transactional.id": name, "bootstrap.servers": bootstrap, "transaction.timeout.ms": 900_000})
    producer.init_transactions(TIMEOUT_SECONDS)
    return producer


def send(producer: Producer, topic: str, value: str) -> None:
    """Writes a value to every partition."""
    for number in producer.list_topics(topic, TIMEOUT_SECONDS).topics[topic].partitions:
        producer.produce(topic, value, partition=number)
    assert producer.flush(TIMEOUT_SECONDS) == 0


def copy_with_tools() -> Copy:
    # A copier exits when it has copied the backlog that it found, or after its transaction has timed out.
    may_exit = r"ProducerFenced|InvalidProducerEpoch|claimed by another|(?s:\A(?!.*unexpected error).*ShutdownComplete)"

    def copier(number: int, size: int) -> Process:
        return Process([
            *java(OUTSIDE / ("kafka-3" if number % 2 else "kafka")), "org.apache.kafka.tools.TransactionalMessageCopier",
            "--broker-list", KAFKA, "--input-topic", "input", "--input-partition", "-1", "--output-topic", "output",
            "--consumer-group", "copiers", "--group-mode", "--use-group-metadata", "--enable-random-aborts",
            "--transactional-id", f"copier-{number}", "--transaction-size", str(size), "--transaction-timeout", "10000",
        ], may_exit)

    copy = Copy(backlog=4000)
    members = [copier(number, 10) for number in range(4)]
    copy.disturb(members)
    for one in members:
        one.stop(signal.SIGKILL)
        assert re.search(r'"totalProcessed":[1-9]', one.log.read_text()), f"a copier committed nothing: {one.output()}"
    # Only a timeout ends the transactions of the other three.
    last = copier(0, 1000)
    copy.verify()
    last.stop(signal.SIGKILL)
    return copy


def copiers() -> None:
    def command(*arguments: str) -> list[list[str]]:
        header, *rows = [line.split() for line in run(*tool("TransactionsCommand", *arguments)).splitlines()]
        assert "ProducerId" in header, header
        return rows

    copy_with_tools()
    until("all transactions to end", lambda: all(re.match("Empty|Complete", row[3]) for row in command("list")))
    listed = sorted(command("list"))
    assert [row[0] for row in listed] == [f"copier-{number}" for number in range(4)], listed
    name, _, producer, state = listed[1]
    [described] = command("describe", "--transactional-id", name)
    assert described[1:3] == [name, producer] and described[4:6] == [state, "10000"], described
    hanging = command("find-hanging", "--topic", "output", "--max-transaction-timeout", "0")
    assert not hanging, hanging
    print("kafka-transactions lists four IDs, describes one, and finds no hanging transaction")


def streams_smoke() -> None:
    results = "echo max min min-suppressed min-raw dif sum cnt avg tagg sws-raw sws-suppressed".split()
    create_topics("data", "fk", *results, partitions=2)
    config = properties("streams", "processing.guarantee=exactly_once_v2", "session.timeout.ms=10000")
    command = [*java(HERE, "512m"), "org.apache.kafka.streams.tests.StreamsSmokeTest", config]
    members = [Process([*command, "process"]) for _ in range(2)]
    until("the applications", lambda: all("-> RUNNING" in one.output() for one in members))
    # The driver writes 20,000 records in 90 s, and then checks all results.
    driver = Process([*command, "run"], is_service=False)
    inject_faults(min(MINUTES, 1.5), members, Reader("echo").poll, total=20_000)
    until("the driver", lambda: driver.process.poll() is not None, 600)
    verdicts = re.findall(r"(?m)^(?:ALL-RECORDS|PROCESSED|SUCCESS|FAIL).*", driver.output())
    print("StreamsSmokeTest:", *verdicts)
    assert verdicts == ["ALL-RECORDS-DELIVERED", "SUCCESS"], driver.output()[-2000:]
    assert not any("-> PENDING_ERROR" in one.log.read_text() for one in members), "an application failed"


def streams_restore() -> None:
    command = [*program(HERE / "StreamsCounter.java"), KAFKA, str(KEYS)]
    copy = Copy()
    members = [Process(command) for _ in range(2)]

    def is_compacted() -> bool:
        updates = copy.output.poll()
        if updates < 10 * KEYS:
            return False
        kept = len(Reader("counter-counts-changelog").to_end().values())
        return kept < updates / 2

    until("a compaction of the changelog", is_compacted)
    copy.disturb(members)
    copy.verify(needs_aborts=False)
    until("one record for each key", lambda: len(Reader("counter-counts-changelog").to_end().values()) == KEYS)
    print(f"the changelog is compacted to {KEYS} records")


def flink() -> None:
    command = [*program(OUTSIDE / "flink/FlinkCopier.java", "512m"), KAFKA, f"{OUT}/checkpoints"]
    copy = Copy()
    job = Process(command)
    copy.disturb([job])
    copy.verify(needs_aborts=False)
    restarts = job.log.read_text().count("Starting from checkpoint")
    print(f"{restarts} restarts from a checkpoint")
    assert restarts


def spring(protocol: str) -> None:
    command = program(OUTSIDE / "spring-kafka/SpringCopier.java")
    copy = Copy()
    members = [Process([*command, KAFKA, name, protocol], "The consumer stopped: FENCED") for name in "ab"]
    copy.disturb(members)
    copy.verify()
    assert "copiers" in run(*tool("consumer.group.ConsumerGroupCommand", "--list", "--type", protocol))
    assignments = sum(one.log.read_text().count("Assigned input") for one in members)
    print(f"group.protocol={protocol}: {assignments} assignments of {PARTITIONS} partitions")
    assert assignments > PARTITIONS


def connect() -> None:
    def worker(port: int) -> Process:
        config = properties(
            f"worker-{port}", f"listeners=http://127.0.0.1:{port}", "group.id=connect", "plugin.discovery=service_load",
            "exactly.once.source.support=enabled", "scheduled.rebalance.max.delay.ms=1000",
            *(f"{kind}.storage.topic=connect-{kind}" for kind in ("config", "offset", "status")),
            *(f"{part}.converter=org.apache.kafka.connect.storage.StringConverter" for part in ("key", "value")),
        )
        return Process([*java(HERE, "256m"), "org.apache.kafka.connect.cli.ConnectDistributed", config])

    def call(method: str, path: str, body: dict[str, str] | None = None) -> str:
        """Returns the response of the first worker; nothing if the worker is not ready."""
        url = f"http://127.0.0.1:{PORT + 8}/connectors/lines/{path}"
        request = Request(url, json.dumps(body).encode() if body else None, {"Content-Type": "application/json"}, method=method)
        try:
            return build_opener(ProxyHandler({})).open(request, timeout=30).read().decode()
        except OSError:
            return ""

    source = (OUT / "lines.txt").open("wb", buffering=0)
    copy = Copy(lambda number: source.write(b"%d\n" % number))
    workers = [worker(PORT + 8)]
    connector = {"connector.class": "FileStreamSource", "topic": "output", "file": source.name, "exactly.once.support": "required"}
    until("the connector", lambda: bool(call("PUT", "config", connector)))
    until("the first records", lambda: copy.output.poll() > 0)
    workers.append(worker(PORT + 9))
    # Random faults could miss the worker that runs the task.
    workers[0].stop(signal.SIGKILL)
    workers[0].start()
    copy.disturb(workers)
    copy.verify(needs_aborts=False)
    until("a running connector and task", lambda: call("GET", "status").count('"RUNNING"') == 2)


def libraries() -> None:
    copy = Copy()
    # A copier exits if it has lost its transaction or its partitions.
    fenced = "_FENCED|INVALID_PRODUCER_EPOCH|ILLEGAL_GENERATION|UNKNOWN_MEMBER_ID"
    members = [Process([sys.executable, f"{HERE}/confluent_copier.py", KAFKA, name], fenced + "|_TIMED_OUT") for name in "ab"]
    # kafkajs does not retry every request after a failover.
    failover = "KafkaJSConnection|KafkaJSNumberOfRetriesExceeded|retriable: true"
    members.append(Process(["node", f"{HERE}/kafkajs_copier.js", KAFKA], f"{fenced}|{failover}"))
    copy.disturb(members)
    copy.verify()


def delayed_end() -> None:
    create_topics("output")
    proxy = DelayingProxy()
    producer = transactional_producer("delayed", proxy.bootstrap)
    ends = {"commit": producer.commit_transaction, "abort": producer.abort_transaction}
    for first, second in ("commit", "abort"), ("abort", "commit"):
        producer.begin_transaction()
        send(producer, "output", f"{first} 1")
        proxy.delay_next()
        ends[first](TIMEOUT_SECONDS)
        producer.begin_transaction()
        send(producer, "output", f"{second} 2")
        proxy.deliver()
        send(producer, "output", f"{second} 3")
        ends[second](TIMEOUT_SECONDS)
    reader = Reader("output")
    until("the committed records", lambda: reader.poll() >= 3 * PARTITIONS)
    assert list(reader.partitions.values()) == [[b"commit 1", b"commit 2", b"commit 3"]] * PARTITIONS, reader.partitions
    print("a commit and an abort arrived in the middle of the next transaction, and had no effect")


def add_uncommitted_tail(topic: str) -> Producer:
    """Ends each partition with an aborted and an open transaction."""
    producer = transactional_producer(f"tail-{topic}")
    producer.begin_transaction()
    send(producer, topic, "aborted")
    producer.abort_transaction(TIMEOUT_SECONDS)
    producer.begin_transaction()
    send(producer, topic, "open")
    return producer


def released_readers() -> None:
    expected = sorted(map(str, range(copy_with_tools().written)))
    producer = add_uncommitted_tail("output")
    for checkout in map(Path, sys.argv[5:]):
        source = OUTSIDE / "released/ReleasedReaders.java"
        released = java(checkout / "deploy/target", "256m")
        readers = Process([*released, str(source), f"127.0.0.1:{PORT}", checkout.name], is_service=False)
        assert readers.process.wait(TIMEOUT_SECONDS + 30 * MINUTES) == 0, readers.output()[-2000:]
        for kind in "consumer", "group", "Subscribe", "worker":
            values = re.findall(rf"(?m)^{kind} (.*)", readers.output())
            print(f"{checkout.name}, {kind}: {len(values)} records")
            # Groups and queues deliver at least once.
            assert sorted(set(values) if kind in ("group", "worker") else values) == expected
        cli = [*released, "-Dlogback.configurationFile=io/millrace/cli/logback.xml", "io.millrace.cli.Main"]
        lines = run(*cli, "consume", "output", "--group", f"{checkout.name}-cli", "--format", "json").splitlines()
        print(f"{checkout.name}, millrace consume --group: {len(lines)} records")
        assert sorted(json.loads(line)["value"] for line in lines) == expected
    producer.abort_transaction(TIMEOUT_SECONDS)


def amqp_reader() -> None:
    channel = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", AMQP_PORT, heartbeat=0)).channel()
    channel.queue_declare("copies", durable=True)
    # An AMQP queue has a topic of its own.
    producer = transactional_producer("amqp")
    [topic] = producer.list_topics(timeout=TIMEOUT_SECONDS).topics
    deliveries = channel.consume("copies", inactivity_timeout=TIMEOUT_SECONDS)

    def receive(expected: str) -> None:
        method, _, body = next(deliveries)
        assert body == expected.encode(), body
        channel.basic_ack(method.delivery_tag)

    for number in range(60):
        producer.begin_transaction()
        send(producer, topic, str(number))
        if number % 3 == 1:
            producer.abort_transaction(TIMEOUT_SECONDS)
        else:
            producer.commit_transaction(TIMEOUT_SECONDS)
            receive(str(number))
    tail = add_uncommitted_tail(topic)
    channel.cancel()
    assert channel.basic_get("copies")[0] is None
    tail.abort_transaction(TIMEOUT_SECONDS)
    assert channel.basic_get("copies")[0] is None
    until("an empty queue", lambda: channel.queue_declare("copies", passive=True).method.message_count == 0, 30)
    print("pika received 40 committed messages and no other, and the queue is empty")


SCENARIOS = {
    "copiers": copiers,
    "streams-smoke": streams_smoke,
    "streams-restore": streams_restore,
    "flink": flink,
    "spring-classic": lambda: spring("classic"),
    "spring-consumer": lambda: spring("consumer"),
    "connect": connect,
    "libraries": libraries,
    "delayed-end": delayed_end,
    "released-readers": released_readers,
    "amqp-reader": amqp_reader,
}

if __name__ == "__main__":
    with cluster():
        SCENARIOS[SCENARIO]()
