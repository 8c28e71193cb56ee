// Publishes orders, and reads them for a group, which continues where it committed.
//
//   node orders.js localhost:7070

const { randomUUID } = require('node:crypto');
const { setTimeout: pause } = require('node:timers/promises');
const grpc = require('@grpc/grpc-js');
const protoLoader = require('@grpc/proto-loader');

const { millrace } = grpc.loadPackageDefinition(
  protoLoader.loadSync(
    ['admin', 'produce', 'fetch', 'group'].map((name) => `millrace/v1/${name}.proto`),
    { includeDirs: [__dirname], longs: Number, enums: String, defaults: true },
  ),
);
const address = process.argv[2] ?? 'localhost:7070';
const insecure = grpc.credentials.createInsecure();
const admin = new millrace.v1.AdminService(address, insecure);
const writing = new millrace.v1.ProduceService(address, insecure);
const reading = new millrace.v1.FetchService(address, insecure);
const positions = new millrace.v1.PositionService(address, insecure);

function call(service, method, request) {
  const options = { deadline: Date.now() + 30_000 };
  return new Promise((resolve, reject) => {
    service[method](request, options, (error, answer) => (error ? reject(error) : resolve(answer)));
  });
}

/** Creates a topic, unless there is one. */
async function create(topic) {
  try {
    await call(admin, 'createTopic', { name: topic, partitions: 4 });
  } catch (error) {
    if (error.code !== grpc.status.ALREADY_EXISTS) throw error;
  }
}

const { UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN } = grpc.status;
const producer = randomUUID();
let sequence = 0;

/** Sends records until all of them are stored. Producer and sequence keep a second try from storing them twice. */
async function publish(topic, records) {
  const request = { topic, records, producer, sequence: sequence++ };
  for (;;) {
    try {
      const { results } = await call(writing, 'publish', request);
      const failed = results.find((result) => result.error);
      if (!failed) return;
      if (!failed.error.retryable) throw new Error(failed.error.message);
    } catch (error) {
      if (![UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN].includes(error.code)) throw error;
    }
    await pause(200);
  }
}

/** All records of a topic, up to its present end. */
async function* readAll(topic) {
  for await (const message of reading.read({ base: { topic }, to: { end: true } })) {
    yield* message.records;
  }
}

/** Reads for a group, up to the present end or until `handle` returns false, and commits what was handled. */
async function read(topic, group, handle) {
  const stream = reading.read({ base: { topic, group }, to: { end: true } });
  stream.on('error', () => {}); // The loop below throws it; a stream that is cancelled has one more.
  try {
    for await (const message of stream) {
      if (message.positions.length === 0) continue; // The first response and the heartbeats have nothing to commit.
      const goOn = handle(message.records);
      const { results } = await call(positions, 'commit', { group, parts: message.positions });
      const failed = results.find((result) => result.error);
      if (failed) throw new Error(failed.error.message);
      if (!goOn) return;
    }
  } finally {
    stream.cancel();
  }
}

async function main() {
  await create('orders');
  const customers = ['ada', 'bob', 'eve'];
  await publish(
    'orders',
    customers.map((customer) => ({ key: Buffer.from(customer), value: Buffer.from(`tea for ${customer}`) })),
  );
  console.log(`published ${customers.length} orders`);

  let count = 0;
  for await (const _ of readAll('orders')) count++;
  console.log(`the topic has ${count} records`);

  await read('orders', 'billing', (records) => {
    for (const record of records) console.log(`billed ${record.key}: ${record.value}`);
    return true;
  });
}

if (require.main === module) main().then(() => process.exit());
module.exports = { address, admin, call, create, producer, publish, read, reading, writing };
