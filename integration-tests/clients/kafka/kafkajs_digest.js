// kafkajs reads a number of committed records, and prints a digest of each partition's offsets, times, keys, values and headers.
// node kafkajs_digest.js BOOTSTRAP TOPIC RECORDS
const { createHash, randomUUID } = require('node:crypto');
const { Kafka, logLevel } = require('kafkajs');

async function main(servers, topic, records) {
  const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING });
  const consumer = kafka.consumer({ groupId: `kafkajs-${randomUUID()}`, maxWaitTimeInMs: 100 });
  const digests = [];
  let count = 0;
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  await new Promise((resolve, reject) => {
    consumer.on(consumer.events.CRASH, ({ payload }) => payload.restart || reject(payload.error));
    const eachBatch = async ({ batch }) => {
      digests[batch.partition] ??= createHash('sha256');
      for (const { offset, timestamp, key, value, headers } of batch.messages) {
        digests[batch.partition].update(JSON.stringify([offset, timestamp, key, value, headers]));
      }
      count += batch.messages.length;
      if (count >= records) resolve();
    };
    consumer.run({ autoCommit: false, eachBatch }).catch(reject);
  });
  await consumer.disconnect();
  console.log(`kafkajs: ${count} records, ${digests.map((digest) => digest.digest('hex')).join(' ')}`);
}

main(process.argv[2], process.argv[3], Number(process.argv[4])).catch((error) => {
  console.error(error);
  process.exit(1);
});
