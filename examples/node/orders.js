// Publishes orders, and reads them for a group, which continues where it committed.
//
//   node orders.js [BROKERS]

const { randomUUID } = require('node:crypto');
const { setTimeout: pause } = require('node:timers/promises');
const { promisify } = require('node:util');
const grpc = require('@grpc/grpc-js');
const protoLoader = require('@grpc/proto-loader');

/** @typedef {{ key?: Buffer, value?: Buffer, headers?: Entry[] }} Entry a record or a header */
/** @typedef {{ error?: { message: string, retryable: boolean } }} Result */

/** @type {any} The services are loaded at run time, and have no static types. */
const { millrace } = grpc.loadPackageDefinition(
  protoLoader.loadSync(
    ['admin', 'produce', 'fetch', 'group'].map((name) => `millrace/v1/${name}.proto`),
    { includeDirs: [__dirname], longs: Number, enums: String, defaults: true },
  ),
);
const [address] = (process.argv[2] ?? process.env.MILLRACE_BOOTSTRAP ?? 'localhost:7070').split(',');
const insecure = grpc.credentials.createInsecure();
const admin = new millrace.v1.AdminService(address, insecure);
const writing = new millrace.v1.ProduceService(address, insecure);
const reading = new millrace.v1.FetchService(address, insecure);
const positions = new millrace.v1.PositionService(address, insecure);

/**
 * @param {any} service
 * @param {string} method
 * @param {object} request
 * @returns {Promise<any>}
 */
function call(service, method, request) {
  return promisify(service[method]).call(service, request, { deadline: Date.now() + 30_000 });
}

/**
 * Creates a topic unless it exists.
 * @param {string} topic
 */
async function create(topic) {
  try {
    await call(admin, 'createTopic', { name: topic, partitions: 4 });
  } catch (/** @type {any} */ error) {
    if (error.code !== grpc.status.ALREADY_EXISTS) throw error;
  }
}

const { UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN } = grpc.status;
const BATCH_BYTES = 1_000_000;
const BUFFER_BYTES = 32_000_000;
const producer = randomUUID();
let sequence = 0;
/** @type {{ topic: string, records: Entry[], bytes: number, resolve: Function, reject: Function }[]} */
const waiting = [];
let bufferedBytes = 0;
let isSending = false;

/**
 * Resolves when all the records are stored. Calls may be concurrent: they wait in a buffer while a request is in flight,
 * and the next request carries them together, in their order. A call fails at once if the buffer is full.
 * @param {string} topic
 * @param {Entry[]} records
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

/**
 * @param {Entry} entry
 * @returns {number}
 */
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
        if (failed?.error) reject(new Error(failed.error.message));
        else resolve();
      }
    } catch (error) {
      calls.forEach((each) => each.reject(error));
    }
  }
  isSending = false;
}

/**
 * Retries for two minutes. Producer and sequence keep a second try from storing the records twice.
 * @param {object} request
 */
async function send(request) {
  const deadline = Date.now() + 120_000; // An oversized request also fails with RESOURCE_EXHAUSTED.
  for (;;) {
    try {
      /** @type {{ results: Result[] }} */
      const { results } = await call(writing, 'publish', request);
      if (!results.some((result) => result.error?.retryable) || Date.now() > deadline) return results;
    } catch (/** @type {any} */ error) {
      const isWorthARetry = [UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED, UNKNOWN].includes(error.code);
      if (!isWorthARetry || Date.now() > deadline) throw error;
    }
    await pause(200);
  }
}

/**
 * Yields all records of a topic, up to its present end.
 * @param {string} topic
 */
async function* readAll(topic) {
  for await (const message of reading.read({ base: { topic }, to: { end: true } })) {
    yield* message.records;
  }
}

/**
 * Commits positions. Parts whose leader is changing are retried for two minutes.
 * @param {string} group
 * @param {object[]} parts
 */
async function commit(group, parts) {
  const deadline = Date.now() + 120_000;
  for (;;) {
    /** @type {{ results: Result[] }} */
    const { results } = await call(positions, 'commit', { group, parts });
    for (const { error } of results) {
      if (error && (!error.retryable || Date.now() > deadline)) throw new Error(error.message);
    }
    parts = parts.filter((_, index) => results[index].error);
    if (parts.length === 0) return;
    await pause(200);
  }
}

/**
 * Reads for a group, up to the present end or until `handle` returns false, and commits what was handled.
 * @param {string} topic
 * @param {string} group
 * @param {(records: Entry[]) => boolean} handle
 */
async function read(topic, group, handle) {
  const stream = reading.read({ base: { topic, group }, to: { end: true } });
  stream.on('error', () => {}); // The loop throws the first error, and the cancellation causes another one.
  try {
    for await (const message of stream) {
      if (message.positions.length === 0) continue; // The first response and the heartbeats have nothing to commit.
      const goOn = handle(message.records);
      await commit(group, message.positions);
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

  const all = await Array.fromAsync(readAll('orders'));
  console.log(`the topic has ${all.length} records`);

  await read('orders', 'billing', (records) => {
    for (const record of records) console.log(`billed ${record.key}: ${record.value}`);
    return true;
  });
}

if (require.main === module) {
  main().then(
    () => process.exit(),
    (error) => {
      console.error(error.message);
      process.exit(1);
    },
  );
}
module.exports = { address, admin, call, create, producer, publish, read, reading, writing };
