// The committed position of a group is below the log start. kafkajs commits offset -2, and resumes at the log start.
// node kafkajs_reset.js localhost:9092
const { randomUUID } = require('node:crypto');
const { Kafka, logLevel } = require('kafkajs');

async function main(servers) {
  const kafka = new Kafka({ brokers: servers.split(','), logLevel: logLevel.NOTHING });
  const topic = `kafkajs-reset-${randomUUID()}`;
  const groupId = `readers-of-${topic}`;
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic, numPartitions: 1, replicationFactor: 1 }] });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: Array.from({ length: 10 }, (_, number) => ({ value: String(number) })) });
  await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '2' }] });
  await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '6' }] });

  const member = kafka.consumer({ groupId });
  await member.connect();
  await member.subscribe({ topic, fromBeginning: true });
  const offset = await new Promise((resolve, reject) => {
    member.on(member.events.CRASH, ({ payload }) => reject(payload.error));
    member.run({ eachMessage: async ({ message }) => resolve(message.offset) }).catch(reject);
  });
  console.log(`kafkajs: resumed at offset ${offset}`);
}

main(process.argv[2]).then(
  () => process.exit(0),
  (error) => {
    console.error(error);
    process.exit(1);
  },
);
