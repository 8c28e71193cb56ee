"""Checks that a Celery worker on three full queues serves all of them, and runs urgent tasks first.

AMQP_URL=amqp://127.0.0.1// python3 priorities.py
"""

import os
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path

from celery import Celery
from kombu import Exchange, Queue

QUEUES = ["mail", "reports", "images"]
ORDINARY = 60
URGENT = 5

app = Celery("priorities", broker=os.environ["AMQP_URL"])
app.conf.task_queues = [Queue(name, Exchange(name), routing_key=name, max_priority=10) for name in QUEUES]


@app.task(name="append")
def append(log: str, line: str) -> None:
    with open(log, "a", encoding="utf-8") as file:
        file.write(line + "\n")


def run_backlog(log: Path) -> list[tuple[str, int]]:
    """Fills the queues and starts a worker. Returns the queue and the priority of each task, in order of execution."""
    tasks = [(queue, priority) for queue in QUEUES for priority in [1] * ORDINARY + [9] * URGENT]
    with app.connection_for_write() as connection:
        for queue, priority in tasks:
            append.apply_async((str(log), f"{queue} {priority}"), queue=queue, priority=priority, connection=connection)
    # With one process, the order of execution is the order of delivery.
    command = [sys.executable, "-m", "celery", "-A", "priorities", "worker", "-c", "1"]
    deadline = time.monotonic() + 120
    with subprocess.Popen(command, cwd=Path(__file__).parent) as worker:
        try:
            while len(lines := log.read_text(encoding="utf-8").splitlines()) < len(tasks):
                assert worker.poll() is None and time.monotonic() < deadline, f"only {len(lines)} tasks ran"
                time.sleep(0.2)
        finally:
            worker.terminate()
    return [(queue, int(priority)) for queue, priority in map(str.split, lines)]


def main() -> None:
    with tempfile.NamedTemporaryFile() as log:
        done = run_backlog(Path(log.name))
    shares = Counter(queue for queue, _ in done[:90])
    print("the first 90 tasks:", dict(shares))
    for name in QUEUES:
        assert shares[name] >= 15, f"the queue {name} is starved"
        priorities = [priority for queue, priority in done if queue == name]
        assert priorities == [9] * URGENT + [1] * ORDINARY, f"the priorities of {name} ran as {priorities}"


if __name__ == "__main__":
    main()
