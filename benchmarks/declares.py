#!/usr/bin/env python3
"""Measures what AMQP queues cost: declares a second, heap for each idle queue, and the processor time of idle queues.

Starts brokers of this checkout with default settings, one and then three, on free ports of the loopback interface. Each figure is
the difference to the same brokers before they had these queues. Heap is that of reachable objects, for each broker.
"""
import argparse
import os
import random
import re
import selectors
import socket
import statistics
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

HOME = Path(__file__).resolve().parent.parent
HZ = os.sysconf("SC_CLK_TCK")
FIGURES = ("declares a second", "bytes of heap for a queue", "% of a core while idle")

METHOD, FRAME_END = 1, b"\xce"
START, START_OK, TUNE, TUNE_OK, OPEN, OPEN_OK = (10, 10), (10, 11), (10, 30), (10, 31), (10, 40), (10, 41)
CHANNEL_OPEN, CHANNEL_OPEN_OK, DECLARE, DECLARE_OK = (20, 10), (20, 11), (50, 10), (50, 11)


def short(text: str) -> bytes:
    data = text.encode()
    return bytes([len(data)]) + data


def long(data: bytes) -> bytes:
    return struct.pack(">I", len(data)) + data


class Client:
    """A connection with one channel, which declares one queue after the other. It shares the processors with the brokers."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.reader = self.socket.makefile("rb")
        self.socket.sendall(b"AMQP\x00\x00\x09\x01")
        self.receive(START)
        self.send(0, START_OK, long(b"") + short("PLAIN") + long(b"\x00guest\x00guest") + short("en_US"))
        limits = self.receive(TUNE)
        self.send(0, TUNE_OK, limits[:6] + struct.pack(">H", 0))
        self.send(0, OPEN, short("/") + b"\x00\x00")
        self.receive(OPEN_OK)
        self.send(1, CHANNEL_OPEN, short(""))
        self.receive(CHANNEL_OPEN_OK)

    def send(self, channel: int, method: tuple[int, int], arguments: bytes) -> None:
        self.socket.sendall(struct.pack(">BHIHH", METHOD, channel, 4 + len(arguments), *method) + arguments + FRAME_END)

    def receive(self, wanted: tuple[int, int]) -> bytes:
        _, _, length, *method = struct.unpack(">BHIHH", self.reader.read(11))
        arguments = self.reader.read(length - 3)[:-1]
        if tuple(method) != wanted:
            raise RuntimeError(f"the broker answered {method} instead of {wanted}: {arguments!r}")
        return arguments

    def declare(self, queue: str) -> None:
        self.send(1, DECLARE, b"\x00\x00" + short(queue) + b"\x02" + long(b""))  # durable

    def close(self) -> None:
        self.reader.close()
        self.socket.close()


def declare(ports: list[int], queues: int, connections: int, prefix: str) -> float:
    """Declares the queues, and returns how many a second."""
    clients = [Client(ports[i % len(ports)]) for i in range(min(queues, connections))]
    names = (f"{prefix}-{number}" for number in range(queues))
    with selectors.DefaultSelector() as answers:
        begun = time.monotonic()
        for client in clients:
            answers.register(client.socket, selectors.EVENT_READ, client)
            client.declare(next(names))
        while answers.get_map():
            ready = answers.select(60)
            if not ready:
                raise RuntimeError("the brokers have answered no declare for a minute")
            for key, _ in ready:
                key.data.receive(DECLARE_OK)
                if name := next(names, None):
                    key.data.declare(name)
                else:
                    answers.unregister(key.fileobj)
        seconds = time.monotonic() - begun
    for client in clients:
        client.close()
    return queues / seconds


def free_ports(count: int) -> list[int]:
    """Returns different ports below the ephemeral ones, which the system may assign to another socket of a starting broker."""
    ports = []
    for port in random.sample(range(20_000, 30_000), 1_000):
        with suppress(OSError), socket.create_server(("127.0.0.1", port)):
            ports.append(port)
        if len(ports) == count:
            return ports
    raise RuntimeError(f"{count} free ports between 20,000 and 30,000 are needed")


class Brokers:
    """Some brokers, as processes of their own. More than one form a cluster."""

    def __init__(self, count: int, folder: Path, heap: str) -> None:
        free = free_ports(4 * count)
        self.ports = free[:count]
        internal = [free[count + 3 * i : count + 3 * i + 3] for i in range(count)]
        seeds = ",".join(f"127.0.0.1:{ports[0]}" for ports in internal)
        self.processes: list[subprocess.Popen[bytes]] = []
        self.ready = [folder / f"ready-{i}" for i in range(count)]
        for i in range(count):
            command = [str(HOME / "millrace"), "broker", "--data", str(folder / f"data-{i}"), "--port", "0", "--http-port", "0"]
            command += ["--amqp-port", str(self.ports[i]), "--ready-file", str(self.ready[i])]
            if count > 1:
                settings = {"broker-id": i + 1, "seeds": seeds, "port": internal[i][0], "raft-port": internal[i][1]}
                settings["payload-port"] = internal[i][2]
                for key, value in settings.items():
                    command += ["--set", f"cluster.{key}={value}"]
            with open(folder / f"log-{i}.txt", "wb") as log:
                environment = {**os.environ, "MILLRACE_HEAP": heap}
                self.processes.append(subprocess.Popen(command, stdout=log, stderr=log, env=environment))

    def await_ready(self) -> None:
        deadline = time.monotonic() + 180
        while not all(path.exists() for path in self.ready):
            if time.monotonic() > deadline or any(process.poll() is not None for process in self.processes):
                logs = sorted(self.ready[0].parent.glob("log-*.txt"))
                ends = "\n".join(f"{log.name}:\n{log.read_text('utf-8', 'replace')[-2_000:]}" for log in logs)
                raise RuntimeError(f"a broker does not start. The ends of the logs:\n{ends}")
            time.sleep(0.2)

    def heap(self) -> float:
        """Returns the bytes of reachable objects of a broker, in the mean."""
        total = 0
        for process in self.processes:
            histogram = subprocess.run(
                ["jcmd", str(process.pid), "GC.class_histogram"], check=True, capture_output=True, text=True
            ).stdout
            found = re.search(r"^Total +\d+ +(\d+)", histogram, re.MULTILINE)
            if not found:
                raise RuntimeError("jcmd printed no histogram: is the process a JVM?")
            total += int(found.group(1))
        return total / len(self.processes)

    def cpu_seconds(self) -> float:
        ticks = 0
        for process in self.processes:
            fields = Path(f"/proc/{process.pid}/stat").read_text().rsplit(")", 1)[1].split()
            ticks += int(fields[11]) + int(fields[12])
        return ticks / HZ

    def idle_cores(self, seconds: float) -> float:
        """Returns the part of a core that all brokers take together."""
        before, begun = self.cpu_seconds(), time.monotonic()
        time.sleep(seconds)
        return (self.cpu_seconds() - before) / (time.monotonic() - begun)

    def stop(self) -> None:
        for process in self.processes:
            process.terminate()
        for process in self.processes:
            process.wait(60)


@contextmanager
def warm_brokers(count: int, options: argparse.Namespace) -> Iterator[Brokers]:
    """Starts brokers and declares the first queues: a fresh JVM interprets its first calls, and they load classes."""
    with tempfile.TemporaryDirectory() as folder:
        brokers = Brokers(count, Path(folder), options.heap)
        try:
            brokers.await_ready()
            cold = declare(brokers.ports, options.warm_up, options.connections, "warm-up")
            print(f"{count} broker(s): the first {options.warm_up:,} queues after the start, while the JVMs compile: {cold:,.0f} a second")
            time.sleep(options.settle)
            yield brokers
        finally:
            brokers.stop()


def declare_all(brokers: Brokers, options: argparse.Namespace) -> float:
    before = brokers.cpu_seconds()
    rate = declare(brokers.ports, options.queues, options.connections, "queue")
    each = 1e3 * (brokers.cpu_seconds() - before) / options.queues
    print(f"  the next {options.queues:,}: {rate:,.0f} a second; {each:.2f} ms of processor time for a declare, of all brokers together")
    return rate


def measure(count: int, options: argparse.Namespace) -> dict[str, float]:
    """The rate is the median of all rounds, each with new brokers. The last round also measures the idle queues."""
    rates = []
    for _ in range(options.rounds - 1):
        with warm_brokers(count, options) as brokers:
            rates.append(declare_all(brokers, options))
    with warm_brokers(count, options) as brokers:
        cores, heap = brokers.idle_cores(options.idle), brokers.heap()
        rates.append(declare_all(brokers, options))
        time.sleep(options.settle)
        more = brokers.idle_cores(options.idle) - cores
        each = (brokers.heap() - heap) / options.queues
    return dict(zip(FIGURES, (statistics.median(rates), each, 100 * more)))


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--queues", type=int, default=10_000)
    parser.add_argument("--connections", type=int, default=100)
    parser.add_argument("--brokers", default="1,3", help="sizes of the clusters, with commas (default: %(default)s)")
    parser.add_argument("--warm-up", type=int, default=5_000, help="queues that are declared before the measurement (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3, help="measurements of the declares a second (default: %(default)s)")
    parser.add_argument("--heap", default="512m", help="of each broker (default: %(default)s)")
    parser.add_argument("--settle", type=float, default=20, help="seconds of rest before each measurement")
    parser.add_argument("--idle", type=float, default=20, help="seconds for which idle brokers are measured")
    options = parser.parse_args()
    for count in map(int, options.brokers.split(",")):
        figures = measure(count, options)
        print(f"{options.queues:,} queues, {options.connections} connections, {count} broker(s), load {os.getloadavg()[0]:.1f}")
        for name, value in figures.items():
            print(f"  {value:10,.1f} {name}", flush=True)
    return 0


if __name__ == "__main__":
    sys.exit(main())
