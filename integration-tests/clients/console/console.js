// Uses the console of a broker as a person would, by keyboard and by mouse, and takes pictures of each page: light, dark, and as on a phone.
//
//   npm ci && node console.js http://localhost:7071 /tmp/pictures
//   node console.js http://localhost:7071 /tmp/pictures --partitions 10000    and says how long the broker took for the slowest answer of each page
//   node console.js http://localhost:7071 /tmp/pictures --again 10000         says it again, and nothing else

import assert from 'node:assert/strict';
import { mkdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { chromium } from 'playwright-core';

const [base = 'http://localhost:7071', pictures = '/tmp/pictures', option, measured] = process.argv.slice(2);
const axe = await readFile(fileURLToPath(import.meta.resolve('axe-core/axe.min.js')), 'utf8');
mkdirSync(pictures, { recursive: true });

const base64 = (text) => Buffer.from(text).toString('base64');

async function call(method, request, headers = {}) {
  for (const begun = Date.now(); ;) {
    const response = await fetch(`${base}/api/millrace.v1.${method}`, {
      method: 'POST', headers: { 'Content-Type': 'application/json', ...headers }, body: JSON.stringify(request),
    });
    const answer = await response.json();
    if (response.ok) return answer;
    // Shards of a young cluster change their leaders.
    assert.ok(answer.error?.retryable && Date.now() - begun < 30000, `${method}: ${JSON.stringify(answer)}`);
    await new Promise((resolve) => setTimeout(resolve, 200));
  }
}

// ---- something to look at

/** What would run if any of it became markup. */
const EVIL = '<img src=x onerror="window.hacked=1"><script>window.hacked=1</script>';

const WIDE = 'a-topic-with-many-partitions';

async function fill() {
  await call('AdminService/CreateTopic', { name: 'orders', partitions: 3 });
  await call('AdminService/CreateTopic', { name: WIDE, partitions: Number(measured ?? 1000) });
  await call('QueueService/CreateQueue', { queue: 'emails', topic: 'orders', fromStart: true, settings: { maxMessages: 20 } });
  await publish(300);
  await call('PositionService/Claim', {
    group: 'billing', memberId: base64('0123456789abcdef'), start: { start: true },
    parts: [0, 1, 2].map((partition) => ({ topic: 'orders', partition })),
  });
  await call('QueueService/ParkKey', { queue: 'emails', key: base64('customer-7'), reason: 'asks for it' });
  if (measured) {
    await call('PositionService/Claim', {
      group: 'wide', memberId: base64('0123456789abcdef'), start: { start: true },
      parts: Array.from({ length: Number(measured) }, (_, partition) => ({ topic: WIDE, partition })),
    });
    await call('QueueService/CreateQueue', { queue: 'wide', topic: WIDE, fromStart: true });
  }
}

let next = 0;
async function publish(count) {
  const records = [];
  for (let i = 0; i < count; i++, next++) {
    const value = next % 50 === 49 ? EVIL : JSON.stringify({ order: next, customer: `customer-${next % 20}`, items: [{ sku: 'A-17', count: 2 }], total: '12.50' });
    records.push({ key: base64(`customer-${next % 20}`), value: base64(value), headers: [{ key: 'source', value: base64(EVIL) }] });
  }
  await call('ProduceService/Publish', { topic: 'orders', records });
}

const PAGES = {
  overview: '#/', topics: '#/topics', records: '#/topic/orders', partitions: '#/topic/orders/partitions', settings: '#/topic/orders/settings',
  publish: '#/topic/orders/publish', many: `#/topic/${WIDE}/partitions`, groups: '#/groups', group: '#/group/billing', queues: '#/queues',
  queue: '#/queue/emails', transactions: '#/transactions', brokers: '#/brokers',
};
const LOOKS = {
  light: { colorScheme: 'light', viewport: { width: 1280, height: 860 } },
  dark: { colorScheme: 'dark', viewport: { width: 1280, height: 860 } },
  phone: { colorScheme: 'light', viewport: { width: 390, height: 844 }, deviceScaleFactor: 2, isMobile: true, hasTouch: true },
};

async function open(browser, look) {
  // The rules of the page would keep the checker out.
  const context = await browser.newContext({ ...LOOKS[look], bypassCSP: true });
  const page = await context.newPage();
  const problems = [];
  page.on('pageerror', (error) => problems.push(String(error)));
  page.on('console', (message) => message.type() === 'error' && problems.push(message.text()));
  page.on('request', (request) => underWay.add(request));
  page.on('requestfailed', (request) => failed.push(`${request.url()}: ${request.failure().errorText}`));
  for (const end of ['requestfinished', 'requestfailed']) page.on(end, (request) => underWay.delete(request));
  return { page, context, problems };
}

/** Requests without an answer, of all pages. */
const underWay = new Set();
/** Requests that the browser could not end, and why; leaving a page ends some. */
const failed = [];

async function go(page, hash) {
  await page.goto(`${base}/${hash}`);
  try {
    // By time: a busy browser draws no frame for a while, and asks no more then.
    await page.waitForFunction(() => document.querySelector('main h1') && !document.querySelector('.loading'), null, { polling: 100 });
  } catch (error) {
    const open = [...underWay].map((request) => `${request.method()} ${request.url()}`);
    throw new Error(`${hash} is not there; without an answer: ${open.join(', ') || 'nothing'}; failed: ${failed.slice(-5).join(', ') || 'nothing'}; it says: ${await page.locator('main').textContent()}`, { cause: error });
  }
}

// ---- what is measured

/** All pages, with the longest time that a call of each of them took; two are of a group and a queue that have every partition of the wide topic. */
async function answers(browser) {
  const { page, context } = await open(browser, 'light');
  let calls = [];
  page.on('requestfinished', (request) => {
    if (request.url().includes('/api/')) calls.push([Math.round(request.timing().responseEnd), request.url().split('/').pop()]);
  });
  for (const [name, hash] of Object.entries({ ...PAGES, wideGroup: '#/group/wide', wideQueue: '#/queue/wide' })) {
    const longest = [];
    for (let round = 0; round < 5; round++) {
      calls = [];
      await page.goto('about:blank');
      await go(page, hash);
      await page.waitForLoadState('networkidle');
      longest.push(calls.sort((a, b) => b[0] - a[0])[0] ?? [0, 'none']);
    }
    longest.sort((a, b) => a[0] - b[0]);
    const [millis, method] = longest[2];
    console.log(`answers: ${name}: slowest ${millis} ms (${method})`);
  }
  await context.close();
}

// ---- what is checked

async function everyPage(browser, look) {
  const { page, context, problems } = await open(browser, look);
  for (const [name, hash] of Object.entries(PAGES)) {
    await page.goto('about:blank'); // or it would be no more than a turn within the page
    const begun = Date.now();
    await go(page, hash);
    const took = Date.now() - begun;
    await page.screenshot({ path: join(pictures, `${name}-${look}.png`), fullPage: true });
    const isWide = await page.evaluate(() => document.documentElement.scrollWidth > document.documentElement.clientWidth);
    assert.equal(isWide, false, `${name} fits into the window (${look})`);
    const isCut = await page.evaluate(() => [...document.querySelectorAll('nav')].some((one) => one.scrollHeight > one.clientHeight));
    assert.equal(isCut, false, `${name} has no scroll bar beside its tabs (${look})`);
    assert.equal(await page.locator('.problem').count(), 0, `${name} has no error (${look}): ${await page.locator('.problem').allTextContents()}; without an answer: ${failed.slice(-5).join(', ')}`);
    await page.evaluate(axe);
    const found = await page.evaluate(() => window.axe.run(document));
    const serious = found.violations.filter((one) => ['serious', 'critical'].includes(one.impact));
    assert.deepEqual(serious.map((one) => `${one.id}: ${one.nodes.map((node) => node.html).slice(0, 3).join(' ')}`), [], `${name} can be used by everybody (${look})`);
    console.log(`${look} ${name}: ${took} ms`);
  }
  assert.equal(await page.evaluate(() => window.hacked), undefined, 'nothing of a record runs');
  assert.deepEqual(problems, [], `no errors in the browser (${look})`);
  await context.close();
}

async function byKeyboard(browser) {
  const { page, context, problems } = await open(browser, 'light');
  await go(page, '#/');
  assert.match(await page.locator('h1').textContent(), /Cluster is healthy/);

  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await page.waitForFunction(() => document.querySelector('h1')?.textContent === 'Topics');
  await page.getByRole('link', { name: 'orders' }).waitFor();
  await page.keyboard.press('/');
  await page.keyboard.type('orde');
  await page.waitForFunction(() => document.querySelectorAll('tbody tr').length === 1);
  await page.getByRole('link', { name: 'orders' }).press('Enter');

  // A record, opened in place: text stays text.
  const evil = page.locator('tr.opens', { hasText: 'onerror' }).first();
  await evil.getByRole('button').press('Enter');
  await page.locator('tr.detail:visible pre', { hasText: '<script>' }).first().waitFor();
  const json = page.locator('tr.opens', { hasText: '"order"' }).first();
  await json.getByRole('button').press('Enter');
  await page.locator('tr.detail:visible pre', { hasText: '"total": "12.50"' }).first().waitFor();
  await page.screenshot({ path: join(pictures, 'record-open.png') });
  assert.equal(await page.evaluate(() => window.hacked), undefined);

  await page.getByRole('link', { name: 'Publish' }).press('Enter');
  await page.getByLabel('Key').fill('customer-1');
  await page.getByLabel('Value').fill('{"hello": "world"}');
  await page.getByLabel('Headers').fill('source: the console');
  await page.keyboard.press('Control+Enter');
  await page.getByText(/Stored in partition \d at offset/).waitFor();
  await page.getByRole('link', { name: 'View records' }).press('Enter');
  await page.locator('td.value', { hasText: '{"hello": "world"}' }).waitFor();

  assert.deepEqual(problems, [], 'no errors in the browser');
  await context.close();
}

async function transactionAbort(browser) {
  const id = { transactionalId: 'billing-1' };
  const { producer } = await call('TransactionService/InitTransactions', { ...id, timeoutMillis: 600000 });
  await call('TransactionService/WriteTransaction', { ...id, producer });
  const { page, context } = await open(browser, 'light');
  await go(page, '#/transactions');
  await page.getByRole('button', { name: 'Abort' }).click();
  await page.getByRole('button', { name: 'Yes' }).click();
  await page.getByText('No open transactions.').waitFor();
  assert.equal((await call('TransactionService/DescribeTransaction', id)).transaction.state, 'COMPLETE_ABORT');
  await context.close();
}

async function queueWork(browser) {
  const { page, context } = await open(browser, 'light');
  await go(page, '#/queue/emails');
  await page.getByText('customer-7').first().waitFor();
  await page.getByRole('button', { name: 'Unpark' }).click();
  await page.getByRole('button', { name: 'Yes' }).click();
  await page.waitForFunction(() => !document.querySelector('[data-key^="unpark"]'));
  await page.getByLabel('Key to park').fill('customer-3');
  await page.getByRole('button', { name: 'Park', exact: true }).click();
  await page.getByRole('button', { name: 'Unpark' }).waitFor();
  const queue = await call('QueueService/DescribeQueue', { queue: 'emails' });
  assert.deepEqual(queue.parked.map((one) => one.key), [base64('customer-3')]);
  await context.close();
}

/** The records were imported: what counts is how long they wait here, not how old they are. */
/** Every dead message of a queue with many partitions is on one of the pages. */
async function deadMessages(browser) {
  await call('AdminService/CreateTopic', { name: 'jobs', partitions: 12 });
  await call('QueueService/CreateQueue', { queue: 'jobs', topic: 'jobs', fromStart: true, settings: { maxMessages: 1, keyed: false } });
  for (let partition = 0; partition < 12; partition++) {
    await call('ProduceService/Publish', { topic: 'jobs', records: Array.from({ length: 10 }, () => ({ partition, value: base64('job') })) });
  }
  const { page, context } = await open(browser, 'light');
  await go(page, '#/queue/jobs');
  await page.getByText('Page 1; 108 messages in total').waitFor({ timeout: 60000 });
  const places = new Set();
  for (let number = 1; number <= 3; number++) {
    if (number > 1) await page.getByRole('button', { name: 'Next' }).click();
    await page.getByText(`Page ${number};`).waitFor();
    for (const place of await page.locator('main button.open').allTextContents()) places.add(place);
  }
  assert.equal(places.size, 108);
  assert.ok(await page.getByRole('button', { name: 'Next' }).isDisabled());
  await page.getByText('12 messages pending. Ready and unacked messages are not listed here').waitFor();
  await context.close();
}

async function groupWork(browser) {
  const time = Date.UTC(2000, 0, 1);
  await call('AdminService/CreateTopic', { name: 'imported', partitions: 1 });
  await call('ProduceService/Publish', { topic: 'imported', records: [{ value: base64('old'), timestampMillis: time }] });
  await call('PositionService/Claim', {
    group: 'importers', memberId: base64('0123456789abcdef'), start: { start: true }, parts: [{ topic: 'imported', partition: 0 }],
  });
  const { page, context } = await open(browser, 'light');
  await go(page, '#/group/importers');
  assert.doesNotMatch(await page.locator('dt:text-is("Time lag") + dd').textContent(), / d /);
  const pause = page.getByRole('button', { name: 'Pause' });
  const resume = page.getByRole('button', { name: 'Resume' });
  await pause.waitFor();
  assert.equal(await resume.count(), 0);
  await pause.click();
  await page.getByRole('button', { name: 'Yes' }).click();
  await resume.waitFor();
  assert.equal(await pause.count(), 0);
  await page.getByText('Paused.', { exact: true }).waitFor();
  await page.screenshot({ path: join(pictures, 'group-paused.png') });
  await resume.click();
  await page.getByRole('button', { name: 'Yes' }).click();
  await pause.waitFor();
  assert.equal(await resume.count(), 0);
  await context.close();
}

/** A second namespace adds a choice. Each namespace shows its own topics. */
async function namespaces(browser) {
  await call('NamespaceService/CreateNamespace', { name: 'acme' });
  await call('AdminService/CreateTopic', { name: 'carts', partitions: 1 }, { 'Millrace-Namespace': 'acme' });
  const { page, context } = await open(browser, 'light');
  await go(page, '#/topics');
  await page.getByRole('link', { name: 'orders' }).waitFor();
  assert.equal(await page.getByRole('link', { name: 'carts' }).count(), 0);
  await page.getByLabel('Namespace').selectOption('acme');
  await page.getByRole('link', { name: 'carts' }).waitFor();
  assert.equal(await page.getByRole('link', { name: 'orders' }).count(), 0);
  await page.screenshot({ path: join(pictures, 'namespace.png') });
  await context.close();
}

async function errors(browser) {
  const { page, context } = await open(browser, 'light');
  await page.goto(`${base}/#/group/nobody`);
  const problem = page.getByRole('alert').first();
  await problem.waitFor();
  assert.match(await page.locator('main').textContent(), /UNKNOWN_GROUP/);
  await page.screenshot({ path: join(pictures, 'error.png') });
  await context.close();
}

/** A browser drops its requests when the machine's network changes, as when a container starts: here each file and each call for the first time. */
async function networkChanges(browser) {
  const { page, context } = await open(browser, 'light');
  const dropped = new Set();
  await page.route('**', (route) => {
    const url = route.request().url();
    if (route.request().isNavigationRequest() || url.endsWith('/again.js') || dropped.has(url)) return route.continue();
    dropped.add(url);
    return route.abort('connectionaborted');
  });
  await go(page, '#/topics');
  await page.getByRole('link', { name: 'orders' }).waitFor();
  assert.equal(await page.locator('.problem').count(), 0);
  assert.ok([...dropped].some((url) => url.endsWith('/topics.js')) && [...dropped].some((url) => url.endsWith('/ListTopics')), `dropped: ${[...dropped]}`);
  await context.close();
}

async function everything(browser) {
  await fill();
  await byKeyboard(browser);
  await queueWork(browser);
  await transactionAbort(browser);
  await deadMessages(browser);
  await groupWork(browser);
  await namespaces(browser);
  await errors(browser);
  await networkChanges(browser);
  for (let i = 0; i < 5; i++) await publish(40 * i);
  await Promise.all(Object.keys(LOOKS).map((look) => everyPage(browser, look)));
}

const browser = await chromium.launch({ executablePath: process.env.CHROMIUM ?? '/usr/bin/chromium', args: ['--no-sandbox'] });
try {
  if (option !== '--again') await everything(browser);
  if (measured) await answers(browser);
  console.log('the console works');
} finally {
  await browser.close();
}
