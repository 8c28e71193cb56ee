"""Uses a secured broker. The arguments after NAME are those of login.py.

python3 secured.py declare NAME ...   declares an exchange, and a queue for its messages
python3 secured.py publish NAME ...   publishes to the exchange, and prints "allowed" or "refused"
python3 secured.py consume NAME ...   prints the messages of the queue; renews its login when the token's file changes
"""

import struct
import sys
from pathlib import Path

import pika
from login import connect

ACCESS_REFUSED = 403


class UpdateSecret:
    """The method connection.update-secret, which pika has from version 1.3 on. It also stands for the empty reply."""

    INDEX = 0x000A0046
    REPLY = 0x000A0047
    NAME = "Connection.UpdateSecret"

    def __init__(self, secret: str = "") -> None:
        self.secret = secret.encode()

    def encode(self) -> list[bytes]:
        return [struct.pack(">I", len(self.secret)), self.secret, b"\x07renewal"]

    def decode(self, _frame: bytes, _offset: int) -> None:
        pass


def renew(connection: pika.BlockingConnection, token: str) -> None:
    if hasattr(connection, "update_secret"):
        connection.update_secret(token, "renewal")
    else:
        pika.spec.methods[UpdateSecret.REPLY] = UpdateSecret
        connection._impl._send_method(0, UpdateSecret(token))


def declare(connection: pika.BlockingConnection, name: str) -> None:
    channel = connection.channel()
    channel.exchange_declare(name, "fanout", durable=True)
    channel.queue_declare(name, durable=True)
    channel.queue_bind(name, name)


def publish(connection: pika.BlockingConnection, name: str) -> None:
    channel = connection.channel()
    channel.confirm_delivery()
    try:
        channel.basic_publish(name, "", b"a message")
        print("allowed")
    except pika.exceptions.ChannelClosedByBroker as error:
        if error.reply_code != ACCESS_REFUSED:
            raise
        print("refused")


def consume(connection: pika.BlockingConnection, name: str, secret: Path) -> None:
    token = secret.read_text()
    channel = connection.channel()
    channel.basic_consume(name, lambda _channel, _method, _properties, body: print(body.decode()), auto_ack=True)
    print(f"pika {pika.__version__} consumes")
    while True:
        connection.process_data_events(0.1)
        if (newest := secret.read_text()) != token:
            token = newest
            renew(connection, token.strip())
            print("renewed")


def main(action: str, name: str, *login: str) -> None:
    with connect(*login) as connection:
        if action == "consume":
            consume(connection, name, Path(login[3]))
        else:
            {"declare": declare, "publish": publish}[action](connection, name)


main(*sys.argv[1:])
