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
const BATCH_BYTES = 1_000_000;
const BUFFER_BYTES = 32_000_000;
const producer = randomUUID();
let sequence = 0;
const waiting = [];
let bufferedBytes = 0;
let isSending = false;

/**
 * Resolves when all the records are stored. Calls may be concurrent: they wait in a buffer while a request is in flight,
 * and the next request carries them together, in their order. A call fails at once if the buffer is full.
 */
function publish(topic, records) {
  const bytes = records.reduce((sum, record) => sum + sizeOf(record), 0);
  if (bufferedBytes + bytes > BUFFER_BYTES) return Promise.reject(new Error('the buffer is full; nothing was sent'));
  bufferedBytes += bytes;
  return new Promise((resolve, reject) => {
    waiting.push({ topic, records, bytes, resolve, reject });
    if (!isSending) sendWaiting();
  }).finally(() => (bufferedBytes -= bytes));
}

function sizeOf({ key, value, headers = [] }) {
  return headers.reduce((sum, header) => sum + sizeOf(header), 100 + (key?.length ?? 0) + (value?.length ?? 0));
}

/** Sends one request at a time, because the broker refuses a sequence that another one has overtaken. */
async function sendWaiting() {
  isSending = true;
  while (waiting.length > 0) {
    const { topic } = waiting[0];
    let bytes = 0;
    const end = waiting.findIndex((each) => each.topic !== topic || (bytes += each.bytes) > BATCH_BYTES);
    const calls = waiting.splice(0, end < 0 ? waiting.length : Math.max(end, 1));
    try {
      const results = await send({ topic, records: calls.flatMap((each) => each.records), producer, sequence: sequence++ });
      for (const { records, resolve, reject } of calls) {
        const failed = results.splice(0, records.length).find((result) => result.error);
        if (failed) reject(new Error(failed.error.message));
        else resolve();
      }
    } catch (error) {
      calls.forEach((each) => each.reject(error));
    }
  }
  isSending = false;
}

/** Retries for two minutes. Producer and sequence keep a second try from storing the records twice. */
async function send(request) {
  const deadline = Date.now() + 120_000; // An oversized request also fails with RESOURCE_EXHAUSTED.
  for (;;) {
    try {
      const { results } = await call(writing, 'publish', request);
      if (!results.some((result) => result.error?.retryable) || Date.now() > deadline) return results;
    } catch (error) {
      const isWorthARetry = [UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN].includes(error.code);
      if (!isWorthARetry || Date.now() > deadline) throw error;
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
