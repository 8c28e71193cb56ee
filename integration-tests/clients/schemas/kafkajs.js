// The registry client of KafkaJS, for RegistryClientsTest.
const { SchemaRegistry } = require('@kafkajs/confluent-schema-registry');
const { SCHEMAS, runSteps } = require('./steps.js');

const [host, ...steps] = process.argv.slice(2);
const registry = new SchemaRegistry({ host });

async function write(topic, record) {
  const { schemaType: type, schema, references } = SCHEMAS[topic];
  const { id } = await registry.register({ type, schema, references }, { subject: `${topic}-value` });
  return registry.encode(id, record);
}

runSteps(steps, write, (topic, value) => registry.decode(value));
