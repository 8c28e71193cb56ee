// The functions of orders.js with 1,000 records: a group that goes away in the middle resumes where it committed, and a filter works at the broker.
//
//   npm ci && cp -r ../../../proto/src/main/protobuf/millrace . && node client.js localhost:7070

const assert = require('node:assert');
const { randomUUID } = require('node:crypto');
const { admin, call, producer, publish, read, reading, writing } = require('./orders.js');

let sequence = 1_000_000; // Behind those of `publish`.

/** The same as a stream: requests leave without waiting, and are stored and answered one after the other. Gives the number of answers. */
function publishAll(topic, batches) {
  return new Promise((resolve, reject) => {
    const stream = writing.publishStream();
    let answers = 0;
    stream.on('data', () => answers++);
    stream.on('error', reject); // The requests from number `answers` on may not be stored, or not wholly.
    stream.on('end', () => resolve(answers));
    batches.forEach((records) => stream.write({ topic, records, producer, sequence: sequence++ }));
    stream.end();
  });
}

/** Calls that overlap, as in a server, are all stored once and in order. An invalid one fails alone. */
async function publishConcurrently() {
  const topic = `concurrent-${randomUUID()}`;
  await call(admin, 'createTopic', { name: topic, partitions: 1 });
  const values = Array.from({ length: 300 }, (_, number) => `${number}`);
  const calls = values.map((value) => publish(topic, [{ value: Buffer.from(value) }]));
  await assert.rejects(publish(topic, [{ value: Buffer.from('x'), partition: 7 }]));
  await Promise.all(calls);
  const stored = [];
  await read(topic, 'all', (records) => stored.push(...records.map((record) => `${record.value}`)) >= 0);
  assert.deepEqual(stored, values);
}

async function main() {
  await publishConcurrently();
  const topic = `orders-${randomUUID()}`;
  await call(admin, 'createTopic', { name: topic, partitions: 4 });

  const orders = Array.from({ length: 1000 }, (_, number) => ({
    key: Buffer.from(`customer-${number % 37}`),
    value: Buffer.from(JSON.stringify({ number, note: 'x'.repeat(500) })),
    headers: [{ key: 'region', value: Buffer.from(number % 2 ? 'north' : 'south') }],
  }));
  const batches = Array.from({ length: 10 }, (_, batch) => orders.slice(100 * batch, 100 * batch + 100));
  for (const records of batches.slice(0, 5)) await publish(topic, records);
  assert.equal(await publishAll(topic, batches.slice(5)), 5);

  const seen = new Set();
  const lastOfKey = new Map();
  const handle = (records) => {
    for (const record of records) {
      const key = record.key.toString();
      const { number } = JSON.parse(record.value);
      assert(number > (lastOfKey.get(key) ?? -1), `${key} is in order`);
      assert.equal(record.headers[0].value.toString(), number % 2 ? 'north' : 'south');
      assert(!seen.has(number), `${number} comes once`);
      lastOfKey.set(key, number);
      seen.add(number);
    }
  };

  await read(topic, 'billing', (records) => handle(records)); // It goes away after the first message.
  const before = seen.size;
  assert(before > 0 && before < 1000, `the first message has ${before} records`);
  await read(topic, 'billing', (records) => {
    handle(records);
    return true;
  });
  assert.equal(seen.size, 1000);

  let north = 0;
  const where = [{ key: 'region', values: [Buffer.from('north')] }];
  const filtered = reading.subscribe({ topic, from: { start: true }, stopAtEnd: true, where, withoutValues: true });
  for await (const message of filtered) {
    assert(message.records.every((record) => record.headers[0].value.toString() === 'north' && !record.value));
    north += message.records.length;
  }
  assert.equal(north, 500);

  console.log(`1,000 records published; ${before} read and committed, then the other ${1000 - before}; ${north} pass the filter`);
}

main().then(() => process.exit(0), (error) => {
  console.error(error);
  process.exit(1);
});
