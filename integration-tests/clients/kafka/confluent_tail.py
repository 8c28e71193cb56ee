"""Prints the partition, offset and value of each record, and an empty line while there is none. Fails at an offset reset.

python3 confluent_tail.py TOPIC PARTITIONS bootstrap.servers=localhost:9092 [SETTING=VALUE...]
"""

import sys

from confluent_kafka import Consumer, KafkaError, TopicPartition


def main(topic: str, partitions: int, settings: list[str]) -> None:
    config = {"group.id": "unused", "enable.auto.commit": "false", "auto.offset.reset": "error"}
    consumer = Consumer(config | dict(setting.split("=", 1) for setting in settings))
    consumer.assign([TopicPartition(topic, number, 0) for number in range(partitions)])
    while True:
        message = consumer.poll(0.5)
        if message is None:
            print(flush=True)
        elif not message.error():
            print(message.partition(), message.offset(), message.value().decode(), flush=True)
        elif message.error().code() == KafkaError._AUTO_OFFSET_RESET:
            sys.exit(str(message.error()))
        else:
            print(message.error(), file=sys.stderr)


main(sys.argv[1], int(sys.argv[2]), sys.argv[3:])
