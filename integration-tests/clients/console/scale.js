// Creates many topics, and prints how long pages take from a blank tab until they show their data.
//
//   node scale.js http://localhost:7071 /tmp/pictures 10000

import { admin } from './clients.js';
import { base, call, inspect, onPage, until, withBrowser } from './support.js';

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
};

async function measure(page) {
  for (const [name, [hash, selector]] of Object.entries(PAGES)) {
    const times = [];
    for (let round = 0; round < 5; round++) {
      await page.goto('about:blank');
      await page.goto(`${base}/${hash}`);
      const shownAt = await until(name, () => page.evaluate((wanted) => document.querySelector(wanted) && performance.now(), selector));
      times.push(Math.round(shownAt));
    }
    times.sort((a, b) => a - b);
    console.log(`console with ${total} topics: ${name} is usable after ${times[2]} ms (median of 5 loads; slowest ${times[4]} ms)`);
    await inspect(page, `many-${name}`);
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
await withBrowser((browser) => onPage(browser, 'desktop', measure));
process.exit(0); // the clients are still connected
