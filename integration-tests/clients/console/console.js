// Uses the console of a new broker as a person would, and takes pictures of each page: desktop and phone, light and dark.
//
//   npm ci && node console.js http://localhost:7071 /tmp/pictures
//     --clients           also checks effects with the clients in ../kafka and ../amqp
//     --partitions 10000  also prints how long the broker took for the slowest answer of each page
//     --again 10000       prints that again, and does nothing else

import { BEHAVIOR } from './behavior.js';
import { base64, call, go, inspectAll, onPage, withBrowser } from './support.js';

const [option, measured] = process.argv.slice(4);

const MARKUP = '<img src=x onerror="window.hacked=1"><script>window.hacked=1</script>';
const WIDE = 'a-topic-with-many-partitions';

const PAGES = {
  overview: '#/',
  topics: '#/topics',
  records: '#/topic/orders',
  readers: '#/topic/orders/consumers',
  partitions: '#/topic/orders/partitions',
  settings: '#/topic/orders/settings',
  publish: '#/topic/orders/publish',
  groups: '#/groups',
  group: '#/group/billing',
  queues: '#/queues',
  queue: '#/queue/emails',
  dead: '#/queue/emails/dead',
  'queue-settings': '#/queue/emails/settings',
  exchanges: '#/exchanges',
  clients: '#/clients',
  transactions: '#/transactions',
  brokers: '#/brokers',
  broker: '#/broker/1',
  'broker-settings': '#/broker/1/settings?filter=kafka',
  quotas: '#/quotas',
};

const claim = (group, topic, length) =>
  call('Position.Claim', {
    group,
    memberId: base64('0123456789abcdef'),
    start: { start: true },
    parts: Array.from({ length }, (_, partition) => ({ topic, partition })),
  });

const orders = (length) =>
  Array.from({ length }, (_, order) => {
    const customer = `customer-${order % 20}`;
    const value = order % 50 === 49 ? MARKUP : JSON.stringify({ order, customer, items: [{ sku: 'A-17', count: 2 }], total: '12.50' });
    return { key: base64(customer), value: base64(value), headers: [{ key: 'source', value: base64(MARKUP) }] };
  });

async function createObjects() {
  await call('Admin.CreateTopic', { name: 'orders', partitions: 3 });
  await call('Produce.Publish', { topic: 'orders', records: orders(300) });
  await claim('billing', 'orders', 3);
  await call('Queue.CreateQueue', { queue: 'emails', createTopic: true, settings: { maxMessages: 4 } });
  await call('Produce.Publish', { topic: 'emails', records: orders(7) });
  await call('Quota.AlterQuotas', { entity: { type: 'NAMESPACE', name: 'default' }, set: [{ kind: 'STORED_BYTES', value: 50e9 }] });
  if (measured) {
    await call('Admin.CreateTopic', { name: WIDE, partitions: Number(measured) });
    await claim('wide', WIDE, Number(measured));
    await call('Queue.CreateQueue', { queue: 'wide', topic: WIDE, fromStart: true });
  }
}

/** Prints the slowest call of each page, as the median of five loads. */
async function slowestAnswers(page) {
  let calls = [];
  page.on('requestfinished', (request) => {
    if (request.method() === 'POST') calls.push([Math.round(request.timing().responseEnd), request.url().split('/').pop()]);
  });
  for (const [name, hash] of Object.entries({
    ...PAGES,
    many: `#/topic/${WIDE}/partitions`,
    wideGroup: '#/group/wide',
    wideQueue: '#/queue/wide',
  })) {
    const longest = [];
    for (let round = 0; round < 5; round++) {
      await page.goto('about:blank');
      calls = [];
      await go(page, hash);
      await page.waitForLoadState('networkidle');
      longest.push(calls.sort((a, b) => b[0] - a[0])[0]);
    }
    const [millis, method] = longest.sort((a, b) => a[0] - b[0])[2];
    console.log(`answers: ${name}: slowest ${millis} ms (${method})`);
  }
}

const emptyCluster = (page) => inspectAll(page, { overview: '#/', groups: '#/groups' }, 'empty-');
const everyPage = (page) => inspectAll(page, PAGES);

await withBrowser(async (browser) => {
  if (option !== '--again') {
    const withClients = option === '--clients' ? ['./tasks.js', './client-actions.js', './odd-input.js'] : [];
    const { TASKS = [], CLIENT_ACTIONS = [], ODD_INPUT = [] } = Object.assign({}, ...(await Promise.all(withClients.map((file) => import(file)))));
    await onPage(browser, 'desktop', emptyCluster, createObjects, ...BEHAVIOR, ...CLIENT_ACTIONS, ...ODD_INPUT, ...TASKS, everyPage);
    await onPage(browser, 'phone', ...TASKS, everyPage);
  }
  if (measured) await onPage(browser, 'desktop', slowestAnswers);
});
console.log('the console works');
process.exit(0); // the clients are still connected
