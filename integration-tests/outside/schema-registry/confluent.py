"""Confluent's Python client, for RegistryClientsTest. The first argument is the descriptor set of order.proto."""

import base64
import json
import sys
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format, message_factory

descriptors, url, *steps = sys.argv[1:]
client = SchemaRegistryClient({"url": url})
files = Path(__file__).parents[2] / "clients/schemas"
Order = message_factory.GetMessages(descriptor_pb2.FileDescriptorSet.FromString(Path(descriptors).read_bytes()).file)["shop.Order"]
MESSAGES = {"protobuf": Order, "nested": message_factory.GetMessageClass(Order.DESCRIPTOR.nested_types_by_name["Line"])}
SCHEMAS = {
    "plain": Schema((files / "customer.avsc").read_text(), "AVRO"),
    "avro": Schema((files / "order.avsc").read_text(), "AVRO", [SchemaReference("shop.Customer", "customer.avsc", 1)]),
    "json": Schema((files / "order.json").read_text(), "JSON", [SchemaReference("customer.json", "customer.json", 1)]),
}


def write(context: SerializationContext, record: dict) -> bytes:
    if message := MESSAGES.get(context.topic):
        return ProtobufSerializer(message, client)(json_format.ParseDict(record, message()), context)
    serializer = JSONSerializer if context.topic == "json" else AvroSerializer
    return serializer(schema_registry_client=client, schema_str=SCHEMAS[context.topic])(record, context)


def read(context: SerializationContext, value: bytes) -> dict:
    if message := MESSAGES.get(context.topic):
        return json_format.MessageToDict(ProtobufDeserializer(message, schema_registry_client=client)(value, context))
    deserializer = JSONDeserializer if context.topic == "json" else AvroDeserializer
    return deserializer(schema_registry_client=client, schema_str=None)(value, context)


for action, topic, data in zip(steps[::3], steps[1::3], steps[2::3], strict=True):
    context = SerializationContext(topic, MessageField.VALUE)
    if action == "write":
        print("result", base64.b64encode(write(context, json.loads(data))).decode())
    else:
        print("result", json.dumps(read(context, base64.b64decode(data))))
