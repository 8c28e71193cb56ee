// Real Kafka and AMQP clients, connected to the addresses that the console shows.

import { createRequire } from 'node:module';
import { call } from './support.js';

const { Kafka, logLevel } = createRequire(new URL('../kafka/', import.meta.url))('kafkajs');
const amqplib = createRequire(new URL('../amqp/', import.meta.url))('amqplib');

async function addressOf(protocol) {
  const { listeners } = await call('Broker.DescribeBroker');
  return listeners.filter(({ name }) => name === protocol).map(({ host, port }) => `${host}:${port}`)[0];
}

export const kafka = new Kafka({
  clientId: 'checkout',
  brokers: [await addressOf('kafka')],
  logLevel: logLevel.NOTHING,
  connectionTimeout: 30000,
});
export const admin = kafka.admin();
export const producer = kafka.producer({ idempotent: true });
await Promise.all([admin.connect(), producer.connect()]);

export async function connectAmqp(name) {
  const connection = await amqplib.connect(`amqp://${await addressOf('amqp')}`, { clientProperties: { connection_name: name } });
  connection.on('error', () => {}); // calls on a closed connection fail too
  return { connection, channel: await connection.createConfirmChannel() };
}

export const { channel, connection } = await connectAmqp('shop');

export async function send(exchange, key, body, options) {
  channel.publish(exchange, key, Buffer.from(body), options);
  await channel.waitForConfirms();
}

/** Starts a consumer that restarts after an error, as applications do. */
export async function consume(groupId, topic, onMessage) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 200, heartbeatInterval: 500, retry: { retries: 1, initialRetryTime: 200 } });
  await consumer.subscribe({ topic, fromBeginning: true });
  await consumer.run({ autoCommitThreshold: 1, eachMessage: async ({ message }) => onMessage(message) });
  return consumer;
}
