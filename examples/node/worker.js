// Processes a queue until it is interrupted. It survives a change of leader, also in the middle of a message.
//
//   node worker.js QUEUE TOPIC [BROKERS]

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
const [queue, topic, bootstrap = process.env.MILLRACE_BOOTSTRAP ?? 'localhost:7070', extra] = process.argv.slice(2);
// Only the number of messages limits this worker, so it grants more bytes than any message has.
const CREDIT = { credit: { messages: 1, bytes: 1 << 30 } };

/** Processes one message, which may take any time. If it throws, the queue retries the message. */
async function send(message) {
  console.log(`sent ${message.value}`);
}

function client(Service, broker) {
  // Messages can exceed gRPC's default of 4 MiB.
  return new Service(broker, grpc.credentials.createInsecure(), { 'grpc.max_receive_message_length': -1 });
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

// The worker has a stream to every broker, because each delivers only the messages of the partitions that it leads.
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
  stream.write(CREDIT);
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
  streams.get(broker).write(CREDIT);
}

/** Sends the result of a message until the leader of its partition has answered. */
async function settle(message, outcome) {
  const id = ++settlements;
  const heard = new Promise((resolve) => {
    // The other brokers answer with a retryable error. Any other answer is final, including an expired lease.
    answers.set(id, (result) => (result.error?.retryable ? undefined : resolve(true)));
  });
  do {
    tell(message, outcome, id);
  } while (!(await Promise.race([heard, pause(1_000)])));
  answers.delete(id);
}

/** Sends a settlement to every broker. Only the leader of the partition applies it. */
function tell({ partition, offset, attempt }, outcome, id = 0) {
  for (const stream of streams.values()) {
    stream.write({ settle: { id, settlements: [{ partition, offset, attempt, ...outcome }] } });
  }
}

/** Returns the addresses of all brokers, from the first one that answers. */
async function brokers() {
  for (const broker of [...bootstrap.split(','), ...streams.keys()]) {
    try {
      const cluster = await call(millrace.v1.AdminService, broker, 'describeCluster');
      return cluster.brokers.filter((one) => one.state !== 'removed').map(({ endpoint }) => `${endpoint.host}:${endpoint.port}`);
    } catch (error) {
      console.error(`${broker}: ${error.details}`);
    }
  }
  return [];
}

/** Creates the queue unless it exists. A new queue starts at the beginning of the topic. */
async function create() {
  const known = bootstrap.split(',');
  for (let attempt = 0; ; attempt++) {
    const broker = known[attempt % known.length];
    try {
      return await call(millrace.v1.QueueService, broker, 'createQueue', { queue, topic, fromStart: true });
    } catch (error) {
      if (error.code === grpc.status.ALREADY_EXISTS) return null;
      if (error.code !== grpc.status.UNAVAILABLE) throw error;
      console.error(`retrying after an error of ${broker}: ${error.details}`);
      await pause(1_000);
    }
  }
}

async function main() {
  if (!topic || extra) throw new Error('Usage: node worker.js QUEUE TOPIC [BROKERS]');
  await create();
  // Every second, the worker sends a ping and extends the leases of the messages that it is processing.
  for (let second = 0; ; second++) {
    if (second % 10 === 0) for (const broker of await brokers()) if (!streams.has(broker)) connect(broker);
    for (const stream of streams.values()) stream.write({ ping: { number: second + 1 } });
    for (const message of inHand) tell(message, { settleAs: 'EXTEND' });
    await pause(1_000);
  }
}

main().catch((error) => {
  console.error(error.message);
  process.exit(1);
});
