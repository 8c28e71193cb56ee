"""Measures the memory of one Millrace broker, also while consumers do not read their responses."""

import select
import socket
import struct
import subprocess
import time
from contextlib import ExitStack

from .clusters import JDK, Cluster
from .generator import WorkloadError
from .workloads import Figures, History

MIB = 1 << 20
STALLED_CONSUMERS = 200
STALL_SECONDS = 5


def live_memory(cluster: Cluster, when: str) -> Figures:
    """Returns MiB after a full collection."""
    subprocess.run([f"{JDK}jcmd", str(cluster.pids()[0]), "GC.run"], check=True, stdout=subprocess.DEVNULL, timeout=60)
    return {
        f"heap_{when}": sum(cluster.metric("jvm_memory_used_bytes", 'area="heap"')) / MIB,
        f"direct_{when}": sum(cluster.metric("jvm_buffer_memory_used_bytes", 'id="direct"')) / MIB,
    }


def memory_with_stalled_consumers(cluster: Cluster, history: History) -> Figures:
    host, port = cluster.addresses("kafka")[0].split(":")
    with ExitStack() as stack:
        consumers = [stack.enter_context(socket.create_connection((host, int(port)), timeout=30)) for _ in range(STALLED_CONSUMERS)]
        for consumer in consumers:
            consumer.sendall(_fetch_request(history))
        time.sleep(STALL_SECONDS)
        answered = select.select(consumers, [], [], 0)[0]
        if not any(int.from_bytes(each.recv(4, socket.MSG_PEEK), "big") > MIB for each in answered):
            raise WorkloadError("The broker sent no records to any stalled consumer.")
        figures = live_memory(cluster, "stalled")
    return figures


def _fetch_request(history: History) -> bytes:
    """Returns a Fetch of version 7 that opens a session at offset 0, with the default limits of Kafka's consumer."""
    header = struct.pack(">hhih", 1, 7, 0, 0)
    limits = struct.pack(">iiiibii", -1, 500, 1, 50 * MIB, 0, 0, 0)
    topic = struct.pack(">ih", 1, len(history.topic)) + history.topic.encode() + struct.pack(">i", history.partitions)
    partitions = b"".join(struct.pack(">iqqi", number, 0, -1, MIB) for number in range(history.partitions))
    request = header + limits + topic + partitions + struct.pack(">i", 0)
    return struct.pack(">i", len(request)) + request
