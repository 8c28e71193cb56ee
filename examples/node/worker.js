// Works on a queue, until it is interrupted. Survives a change of leader, also in the middle of a message.
//
//   node worker.js emails orders localhost:7070

const { randomBytes } = require('node:crypto');
const { setTimeout: pause } = require('node:timers/promises');
const grpc = require('@grpc/grpc-js');
const protoLoader = require('@grpc/proto-loader');

const { millrace } = grpc.loadPackageDefinition(
  protoLoader.loadSync(
    ['admin', 'queue'].map((name) => `millrace/v1/${name}.proto`),
    { includeDirs: [__dirname], longs: Number, enums: String, defaults: true, oneofs: true },
  ),
);
const [queue, topic, bootstrap] = process.argv.slice(2);

/** What this worker does. It may take as long as it must; an error has the message tried again. */
async function send(message) {
  console.log(`sent ${message.value}`);
}

function client(Service, broker) {
  return new Service(broker, grpc.credentials.createInsecure());
}

function call(Service, broker, method, request = {}) {
  const service = client(Service, broker);
  return new Promise((resolve, reject) => {
    service[method](request, { deadline: Date.now() + 5_000 }, (error, answer) => {
      service.close();
      if (error) reject(error);
      else resolve(answer);
    });
  });
}

// A stream to every broker: each hands out the messages of the partitions that it leads, one at a time here.
const session = randomBytes(16);
const streams = new Map(); // by broker
const inHand = new Set();
const answers = new Map(); // to settlements, by id
let settlements = 0;

/** Reads what a broker sends. A stream that breaks is opened again with the same session, which keeps the leases. */
function connect(broker) {
  const service = client(millrace.v1.QueueService, broker);
  const stream = service.work();
  streams.set(broker, stream);
  stream.write({ hello: { queue, sessionId: session } });
  stream.write({ credit: { messages: 1, bytes: 1 << 20 } });
  stream.on('data', ({ deliveries, settled }) => {
    for (const message of deliveries?.messages ?? []) work(broker, message);
    if (settled) answers.get(settled.id)?.(settled.results[0]);
  });
  let isOver = false;
  const again = async (error) => {
    if (isOver) return;
    isOver = true;
    console.error(`${broker}: ${error?.details ?? 'the stream has ended'}`);
    service.close();
    await pause(1_000);
    connect(broker);
  };
  stream.on('error', again);
  stream.on('end', again);
}

async function work(broker, message) {
  inHand.add(message);
  let outcome = { settleAs: 'ACK' };
  try {
    await send(message);
  } catch (error) {
    outcome = { settleAs: 'RETRY', reason: error.message };
  }
  inHand.delete(message);
  await settle(message, outcome);
  streams.get(broker).write({ credit: { messages: 1, bytes: message.value.length + 1 } });
}

/** Says how a message ended, until the broker that leads its partition has heard it. */
async function settle(message, outcome) {
  const id = ++settlements;
  const heard = new Promise((resolve) => {
    // Other brokers answer that they do not lead the partition: worth a retry. Without an error, or with the lease over, it is settled.
    answers.set(id, (result) => (result.error?.retryable ? undefined : resolve(true)));
  });
  do {
    tell(message, outcome, id);
  } while (!(await Promise.race([heard, pause(1_000)])));
  answers.delete(id);
}

/** Tells every broker: the one that leads the partition acts on it. */
function tell({ partition, offset, attempt }, outcome, id = 0) {
  for (const stream of streams.values()) {
    stream.write({ settle: { id, settlements: [{ partition, offset, attempt, ...outcome }] } });
  }
}

/** All brokers of the cluster, from the first that answers. */
async function brokers() {
  for (const broker of [bootstrap, ...streams.keys()]) {
    try {
      const cluster = await call(millrace.v1.AdminService, broker, 'describeCluster');
      return cluster.brokers.filter((one) => one.state !== 'removed').map(({ endpoint }) => `${endpoint.host}:${endpoint.port}`);
    } catch (error) {
      console.error(`${broker}: ${error.details}`);
    }
  }
  return [];
}

/** Creates the queue, which begins with what is in the topic, unless there is one. */
async function create() {
  for (;;) {
    try {
      return await call(millrace.v1.QueueService, bootstrap, 'createQueue', { queue, topic, fromStart: true });
    } catch (error) {
      if (error.code === grpc.status.ALREADY_EXISTS) return null;
      if (error.code !== grpc.status.UNAVAILABLE) throw error;
      await pause(1_000); // This broker may not know a new topic yet.
    }
  }
}

async function main() {
  await create();
  // Every second the worker shows that it lives, and extends the leases of what it has in hand.
  for (let second = 0; ; second++) {
    if (second % 10 === 0) for (const broker of await brokers()) if (!streams.has(broker)) connect(broker);
    for (const stream of streams.values()) stream.write({ ping: { number: second + 1 } });
    for (const message of inHand) tell(message, { settleAs: 'EXTEND' });
    await pause(1_000);
  }
}

main();
