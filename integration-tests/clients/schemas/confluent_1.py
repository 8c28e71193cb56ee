"""The Avro serializer of confluent-kafka 1.x, for RegistryClientsTest. It does not support references."""

import base64
import json
import sys
from pathlib import Path

from confluent_kafka import avro

url, *steps = sys.argv[1:]
serializer = avro.MessageSerializer(avro.CachedSchemaRegistryClient({"url": url}))
schema = avro.load(Path(__file__).with_name("customer.avsc"))

for action, topic, data in zip(steps[::3], steps[1::3], steps[2::3], strict=True):
    if action == "write":
        print("result", base64.b64encode(serializer.encode_record_with_schema(topic, schema, json.loads(data))).decode())
    else:
        print("result", json.dumps(serializer.decode_message(base64.b64decode(data))))
