// The schemas and the command line that the JavaScript clients of RegistryClientsTest share.
const fs = require('node:fs');
const path = require('node:path');

const schema = (schemaType, file, name, subject) => ({
  schemaType,
  schema: fs.readFileSync(path.join(__dirname, file), 'utf8'),
  references: name ? [{ name, subject, version: 1 }] : [],
});

exports.SCHEMAS = {
  plain: schema('AVRO', 'customer.avsc'),
  avro: schema('AVRO', 'order.avsc', 'shop.Customer', 'customer.avsc'),
  json: schema('JSON', 'order.json', 'customer.json', 'customer.json'),
  protobuf: schema('PROTOBUF', 'order.proto', 'customer.proto', 'customer.proto'),
};

exports.runSteps = async (steps, write, read) => {
  for (let i = 0; i < steps.length; i += 3) {
    const [action, topic, data] = steps.slice(i);
    if (action === 'write') {
      console.log('result', (await write(topic, JSON.parse(data))).toString('base64'));
    } else {
      console.log('result', JSON.stringify(await read(topic, Buffer.from(data, 'base64'))));
    }
  }
};
