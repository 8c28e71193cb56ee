"""Steps of clients while a broker fails. A step that fails ends with an exception.

python3 life.py PORT STEP [QUEUE]
"""

import itertools
import sys
import time
from collections.abc import Callable

import pika

connection = pika.BlockingConnection(pika.ConnectionParameters("127.0.0.1", int(sys.argv[1])))
channel = connection.channel()


def refusal(queue: str, passive: bool) -> int:
    """Returns the reply code of an exclusive declare; 0: it succeeded."""
    try:
        connection.channel().queue_declare(queue, passive=passive, exclusive=True)
        return 0
    except pika.exceptions.ChannelClosedByBroker as closed:
        return int(closed.reply_code)


def within(seconds: int, condition: Callable[[], bool]) -> None:
    deadline = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < deadline, f"not within {seconds} s"
        time.sleep(0.2)


def declare(queue: str) -> None:
    channel.queue_declare(queue, durable=True)


def hold() -> None:
    for queue in ("claimed", "exclusive"):
        channel.queue_declare(queue, exclusive=True)
    for queue in ("renewed", "auto-delete"):
        channel.queue_declare(queue, auto_delete=True)
        channel.basic_consume(queue, print)
        channel.queue_declare(queue, passive=True)
    print("holding", flush=True)
    channel.start_consuming()


def count() -> None:
    while True:
        channel.queue_purge("counted")
        print(channel.queue_declare("counted", passive=True).method.message_count, flush=True)


def echo(queue: str) -> None:
    """Receives its own messages, at most ten a second, and keeps the first one unacked."""
    channel.confirm_delivery()
    deliveries = channel.consume(queue)
    for number in itertools.count():
        channel.basic_publish("", queue, str(number).encode(), mandatory=True)
        method, _, body = next(deliveries)
        assert int(body) == number, f"message {body!r} arrived instead of {number}"
        if number > 0:
            channel.basic_ack(method.delivery_tag)
        print(number, flush=True)
        connection.sleep(0.1)


def locked(queue: str) -> None:
    assert refusal(queue, passive=False) == 405


def claim(queue: str) -> None:
    """Succeeds before the 10 s after which the queue is deleted anyway."""
    within(8, lambda: refusal(queue, passive=False) == 0)


def renew(queue: str) -> None:
    channel.queue_declare(queue, auto_delete=True)
    channel.confirm_delivery()
    channel.basic_publish("", queue, b"kept", mandatory=True)


def gone(queue: str) -> None:
    within(50, lambda: refusal(queue, passive=True) == 404)


def kept(queue: str) -> None:
    assert channel.basic_get(queue)[2] == b"kept"


globals()[sys.argv[2]](*sys.argv[3:])
