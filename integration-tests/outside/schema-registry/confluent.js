// Confluent's JavaScript client, for RegistryClientsTest. The first argument is the descriptor set of order.proto.
const fs = require('node:fs');
const protobuf = require('@bufbuild/protobuf');
const { FileDescriptorSetSchema } = require('@bufbuild/protobuf/wkt');
const confluent = require('@confluentinc/schemaregistry');
const { SCHEMAS, runSteps } = require('../../clients/schemas/steps.js');

const [descriptors, url, ...steps] = process.argv.slice(2);
const registry = protobuf.createFileRegistry(protobuf.fromBinary(FileDescriptorSetSchema, fs.readFileSync(descriptors)));
const client = new confluent.SchemaRegistryClient({ baseURLs: [url] });
const MESSAGES = { protobuf: registry.getMessage('shop.Order'), nested: registry.getMessage('shop.Order.Line') };
const VALUE = confluent.SerdeType.VALUE;

async function write(topic, record) {
  if (topic in MESSAGES) {
    const serializer = new confluent.ProtobufSerializer(client, VALUE, { autoRegisterSchemas: true, registry });
    return serializer.serialize(topic, protobuf.fromJson(MESSAGES[topic], record));
  }
  const useSchemaId = await client.register(`${topic}-value`, SCHEMAS[topic]);
  const Serializer = topic === 'json' ? confluent.JsonSerializer : confluent.AvroSerializer;
  return new Serializer(client, VALUE, { useSchemaId, validate: true }).serialize(topic, record);
}

async function read(topic, value) {
  if (topic in MESSAGES) {
    const message = await new confluent.ProtobufDeserializer(client, VALUE, {}).deserialize(topic, value);
    return protobuf.toJson(MESSAGES[topic], message);
  }
  const Deserializer = topic === 'json' ? confluent.JsonDeserializer : confluent.AvroDeserializer;
  return new Deserializer(client, VALUE, { validate: true }).deserialize(topic, value);
}

runSteps(steps, write, read);
