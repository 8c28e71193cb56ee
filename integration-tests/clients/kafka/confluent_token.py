"""A member of a group that logs in with the newest token in a file. Prints its records, assignments and connects.

python3 confluent_token.py localhost:9092 AUTHORITIES TOKEN-FILE TOPIC GROUP
"""

import json
import sys
import time
from pathlib import Path

from confluent_kafka import Consumer, libversion

# librdkafka asks for a token again shortly before this time has passed.
TOKEN_SECONDS = 2
# Earlier versions cannot log in again on an open connection (KIP-368).
FIRST_THAT_RENEWS = 0x02020000


def main(servers: str, authorities: str, token: str, topic: str, group: str) -> None:
    def newest_token(_config: str) -> tuple[str, float]:
        return Path(token).read_text().strip(), time.time() + TOKEN_SECONDS

    def print_connects(statistics: str) -> None:
        brokers = json.loads(statistics)["brokers"].values()
        print("connects:", sum(each["connects"] for each in brokers if each["source"] != "configured"))

    consumer = Consumer(
        {
            "bootstrap.servers": servers,
            "security.protocol": "SASL_SSL",
            "ssl.ca.location": authorities,
            "sasl.mechanism": "OAUTHBEARER",
            "oauth_cb": newest_token,
            "group.id": group,
            "auto.offset.reset": "earliest",
            "fetch.wait.max.ms": 100,
            "statistics.interval.ms": 500,
            "stats_cb": print_connects,
        }
    )
    name, number = libversion()
    print(f"librdkafka {name}", "renews its login" if number >= FIRST_THAT_RENEWS else "connects again to log in")
    consumer.subscribe([topic], on_assign=lambda _consumer, partitions: print("assigned:", len(partitions)))
    while True:
        message = consumer.poll(0.1)
        if message is not None:
            print(message.error() or message.value().decode())


main(*sys.argv[1:])
