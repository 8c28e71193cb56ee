// Creates many topics, and prints how long pages take from a blank tab until they show their data.
//
//   node scale.js http://localhost:7071 /tmp/pictures 10000

import { admin } from './clients.js';
import { base, call, inspect, inspectAll, onPage, until, withBrowser } from './support.js';

const total = Number(process.argv[4]);
const names = Array.from({ length: total }, (_, index) => `tenant-${String(index).padStart(5, '0')}`);
const last = names.at(-1);

/** Each with an element that proves that its data has arrived. */
const PAGES = {
  overview: ['#/', '.verdict[aria-busy="false"]'],
  topics: ['#/topics', 'td.title a'],
  'topics-filtered': [`#/topics?filter=${last}`, 'td.title a'],
  'topics-by-size': ['#/topics?sort=-Size', `tr:first-child a[href$="${last}"]`],
  topic: [`#/topic/${last}`, 'td.data'],
  ...Object.fromEntries(
    ['groups', 'queues', 'exchanges', 'clients', 'transactions', 'brokers', 'broker/1', 'quotas', 'access'].map((page) => [
      page.replace('/1', ''),
      [`#/${page}`, 'main:has(h1):not(:has([aria-busy="true"], .problem))'],
    ]),
  ),
};

async function measure(page) {
  for (const [name, [hash, selector]] of Object.entries(PAGES)) {
    const times = [];
    for (let round = 0; round < 3; round++) {
      await page.goto('about:blank');
      await page.goto(`${base}/${hash}`);
      const shownAt = await until(name, () => page.evaluate((wanted) => document.querySelector(wanted) && performance.now(), selector));
      times.push(Math.round(shownAt));
    }
    times.sort((a, b) => a - b);
    console.log(`console with ${total} topics: ${name} is usable after ${times[1]} ms (median of 3 loads; slowest ${times[2]} ms)`);
    if (name.startsWith('topic') || name === 'overview') await inspect(page, `many-${name}`);
  }
}

for (let from = 0; from < total; from += 250) {
  await admin.createTopics({
    topics: names.slice(from, from + 250).map((topic) => ({ topic, numPartitions: 1 })),
    waitForLeaders: false,
    timeout: 30000,
  });
}
await call('Produce.Publish', { topic: last, records: [{}] });
await until(
  'the sizes are sampled',
  async () => (await call('Admin.ReadHistory', { figures: ['topic.bytes'], of: [last], samples: 1 })).series[0]?.values[0] > 0,
);
const onPhone = (page) => inspectAll(page, { topics: '#/topics' }, 'many-');
await withBrowser(async (browser) => {
  await onPage(browser, 'desktop', measure);
  await onPage(browser, 'phone', onPhone);
});
process.exit(0); // the clients are still connected
